package skep.ingress.nft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.command.HostCommand;

/// The parts of this node's firewall and routing that the data path changes, through programs that
/// every Docker host has. One thread at a time.
final class Firewall {
  private static final Path IP_FORWARD = Path.of("/proc/sys/net/ipv4/ip_forward");
  private static final String[] ACCEPT = {
    "DOCKER-USER", "-m", "connmark", "--mark", Rules.sentMark(), "-j", "ACCEPT"
  };
  private static final String SOURCE_MARK = "0x%x".formatted(Rules.SOURCE_MARK);

  /// Number of a routing table that nothing else uses.
  private static final String SOURCE_ROUTES = "23786";

  /// Loads a file of {@link Rules} atomically; returns the reason if that failed.
  Optional<String> load(String rules) {
    return failure(HostCommand.runWith(rules, "nft", "-f", "-"));
  }

  boolean hasChain(String table, String chain) {
    return HostCommand.run("nft", "list", "chain", "ip", table, chain).isDone();
  }

  /// Succeeds if there is no such table.
  void deleteTable(String table) {
    HostCommand.run("nft", "delete", "table", "ip", table);
  }

  /// Makes the node forward what the rules redirect; returns the reason if that failed. Docker's
  /// own rules drop unsolicited packets to a container's network, and an accept in another table
  /// does not override that.
  Optional<String> letThrough() {
    // Engine 29 with `"firewall-backend": "nftables"` ignores DOCKER-USER, even if one is left.
    if (HostCommand.run("nft", "list", "table", "ip", "docker-bridges").isDone()) {
      return Optional.of("the nftables backend of the Docker Engine is not supported");
    }
    try {
      if (!Files.readString(IP_FORWARD).strip().equals("1")) {
        return Optional.of("the node does not forward packets (sysctl net.ipv4.ip_forward=1)");
      }
    } catch (IOException e) {
      return Optional.of(IP_FORWARD + " cannot be read: " + e.getMessage());
    }
    if (iptables("-C", ACCEPT).isDone()) {
      return Optional.empty();
    }
    var inserted = iptables("-I", ACCEPT);
    if (inserted.isDone() || forwardsAll()) {
      return Optional.empty();
    }
    return failure(inserted);
  }

  void letThroughNoMore() {
    iptables("-D", ACCEPT);
  }

  /// Whether conntrack can delete entries. Without that, UDP clients stay with a removed task.
  boolean canForget() {
    return HostCommand.run("conntrack", "--version").isDone();
  }

  /// Deletes the conntrack entries between clients of `published` and a task, so the next packet
  /// counts as new.
  void forget(String protocol, int published, Acceleration.Destination destination) {
    HostCommand.run(
        "conntrack",
        "-D",
        "-p",
        protocol,
        "--orig-port-dst",
        Integer.toString(published),
        "--dst-nat",
        destination.ip());
  }

  /// Routes packets marked by {@link Rules#source} to this node; returns the reason if that failed.
  Optional<String> routeSources() {
    var rules = HostCommand.run("ip", "rule", "list", "fwmark", SOURCE_MARK);
    if (rules.isDone() && rules.output().contains(SOURCE_ROUTES)) {
      return Optional.empty();
    }
    var routed =
        HostCommand.run(
            "ip", "route", "replace", "local", "0.0.0.0/0", "dev", "lo", "table", SOURCE_ROUTES);
    return routed.isDone()
        ? failure(
            HostCommand.run("ip", "rule", "add", "fwmark", SOURCE_MARK, "lookup", SOURCE_ROUTES))
        : failure(routed);
  }

  void routeSourcesNoMore() {
    HostCommand.run("ip", "rule", "del", "fwmark", SOURCE_MARK, "lookup", SOURCE_ROUTES);
    HostCommand.run("ip", "route", "flush", "table", SOURCE_ROUTES);
  }

  /// The network interfaces of this node's containers.
  SortedSet<String> bridges() {
    // 3: docker0: <BROADCAST,MULTICAST,UP,LOWER_UP> ...
    var listed = HostCommand.run("ip", "-o", "link", "show", "type", "bridge");
    var bridges = new TreeSet<String>();
    for (var line : listed.output().lines().toList()) {
      var words = line.split(": ");
      if (listed.isDone() && words.length > 2) {
        bridges.add(words[1]);
      }
    }
    return bridges;
  }

  /// Whether this host has no Docker rules and forwards everything.
  private static boolean forwardsAll() {
    var rules = HostCommand.run("iptables", "-w", "-S", "FORWARD");
    return rules.isDone() && rules.output().strip().equals("-P FORWARD ACCEPT");
  }

  private static HostCommand.Result iptables(String verb, String... rule) {
    var words = new String[rule.length + 3];
    words[0] = "iptables";
    words[1] = "-w";
    words[2] = verb;
    System.arraycopy(rule, 0, words, 3, rule.length);
    return HostCommand.run(words);
  }

  private static Optional<String> failure(HostCommand.Result result) {
    return result.isDone() ? Optional.empty() : Optional.of(result.why());
  }
}
