package skep.cluster.ingress.nft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.text.Failures;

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
    return failure(Subprocess.system("nft", "-f", "-").input(rules).run());
  }

  boolean hasChain(String table, String chain) {
    return Subprocess.system("nft", "list", "chain", "ip", table, chain).run().isOk();
  }

  /// Succeeds if there is no such table.
  void deleteTable(String table) {
    Subprocess.system("nft", "delete", "table", "ip", table).run();
  }

  /// Makes the node forward what the rules redirect; returns the reason if that failed. Docker's
  /// own rules drop unsolicited packets to a container's network, and an accept in another table
  /// does not override that.
  Optional<String> letThrough() {
    // Engine 29 with `"firewall-backend": "nftables"` ignores DOCKER-USER, even if one is left.
    if (Subprocess.system("nft", "list", "table", "ip", "docker-bridges").run().isOk()) {
      return Optional.of("the nftables backend of the Docker Engine is not supported");
    }
    try {
      if (!Files.readString(IP_FORWARD).strip().equals("1")) {
        return Optional.of("the node does not forward packets (sysctl net.ipv4.ip_forward=1)");
      }
    } catch (IOException e) {
      return Optional.of(IP_FORWARD + " cannot be read: " + Failures.message(e));
    }
    if (iptables("-C", ACCEPT).isOk()) {
      return Optional.empty();
    }
    var inserted = iptables("-I", ACCEPT);
    if (inserted.isOk() || forwardsAll()) {
      return Optional.empty();
    }
    return failure(inserted);
  }

  void letThroughNoMore() {
    iptables("-D", ACCEPT);
  }

  /// Whether conntrack can delete entries. Without that, UDP clients stay with a removed task.
  boolean canForget() {
    return Subprocess.system("conntrack", "--version").run().isOk();
  }

  /// Deletes the conntrack entries between clients of `published` and a task, so the next packet
  /// counts as new.
  void forget(String protocol, int published, Acceleration.Destination destination) {
    Subprocess.system(
            "conntrack",
            "-D",
            "-p",
            protocol,
            "--orig-port-dst",
            Integer.toString(published),
            "--dst-nat",
            destination.ip())
        .run();
  }

  /// Routes packets marked by {@link Rules#source} to this node; returns the reason if that failed.
  ///
  /// With `src_valid_mark`, which VPNs set, the kernel checks a packet's source by a lookup with
  /// its mark and from `lo`. The second rule, which goes first, keeps that out of the local route.
  Optional<String> routeSources() {
    var rules = Subprocess.system("ip", "rule", "list", "fwmark", SOURCE_MARK).run().stdout();
    if (rules.contains(SOURCE_ROUTES) && rules.contains("iif lo")) {
      return Optional.empty();
    }
    deleteSourceRules();
    // iproute2 before 4.17 cannot set a rule's protocol.
    return failure(addSourceRules(true)).flatMap(_ -> failure(addSourceRules(false)));
  }

  private static ProcessResult addSourceRules(boolean isProtected) {
    return Subprocess.system("ip", "-batch", "-").input(sourceRules(isProtected)).run();
  }

  /// @param isProtected whether the rules get the kernel's protocol. systemd-networkd deletes all
  ///   other foreign rules whenever it configures a link.
  static String sourceRules(boolean isProtected) {
    return """
    route replace local 0.0.0.0/0 dev lo table %2$s
    rule add fwmark %1$s lookup %2$s%3$s
    rule add fwmark %1$s iif lo lookup main%3$s
    """
        .formatted(SOURCE_MARK, SOURCE_ROUTES, isProtected ? " protocol kernel" : "");
  }

  void routeSourcesNoMore() {
    deleteSourceRules();
    Subprocess.system("ip", "route", "flush", "table", SOURCE_ROUTES).run();
  }

  private static void deleteSourceRules() {
    for (var table : List.of(SOURCE_ROUTES, "main")) {
      Subprocess.system("ip", "rule", "del", "fwmark", SOURCE_MARK, "lookup", table).run();
    }
  }

  /// The network interfaces of this node's containers.
  SortedSet<String> bridges() {
    // 3: docker0: <BROADCAST,MULTICAST,UP,LOWER_UP> ...
    var listed = Subprocess.system("ip", "-o", "link", "show", "type", "bridge").run();
    var bridges = new TreeSet<String>();
    for (var line : listed.stdout().lines().toList()) {
      var words = line.split(": ");
      if (listed.isOk() && words.length > 2) {
        bridges.add(words[1]);
      }
    }
    return bridges;
  }

  /// Whether this host has no Docker rules and forwards everything.
  private static boolean forwardsAll() {
    var rules = Subprocess.system("iptables", "-w", "-S", "FORWARD").run();
    // A warning says that there are legacy tables too, which may drop packets.
    return rules.isOk()
        && rules.stderr().isEmpty()
        && rules.stdout().strip().equals("-P FORWARD ACCEPT");
  }

  private static ProcessResult iptables(String verb, String... rule) {
    var words = new String[rule.length + 3];
    words[0] = "iptables";
    words[1] = "-w";
    words[2] = verb;
    System.arraycopy(rule, 0, words, 3, rule.length);
    return Subprocess.system(words).run();
  }

  private static Optional<String> failure(ProcessResult result) {
    return result.isOk() ? Optional.empty() : Optional.of(result.why());
  }
}
