package skep.cluster.ingress.nft;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.base.Subprocess;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node;

/// Firewall rules that allow only nodes of the swarm to reach the host ports that Docker opens for
/// tasks, and nodes to reach nothing else through their tunnels. They also cut an existing inbound
/// connection, but never affect replies, so an outgoing connection may use such a port.
///
/// The rules stay in the kernel when the daemon ends. Not thread-safe.
public final class TaskPortGuard {
  private static final String TABLE = "skep";

  /// `203.0.113.9 . tcp . 32768 counter packets 2 bytes 120`
  private static final Pattern BLOCKED_SOURCE =
      Pattern.compile("([0-9a-f.:]+) \\. (tcp|udp) \\. (\\d+) counter packets (\\d+)");

  /// Whether there is something to guard: ports of tasks, or tunnels that lead to all ports of this
  /// host.
  public static boolean isNeeded(SortedSet<PublishedPort> ports, Collection<String> nodes) {
    return !ports.isEmpty() || nodes.stream().anyMatch(Node::isTunnelAddress);
  }

  /// Applies rules for exactly these ports and nodes, or removes them when they are not needed;
  /// returns the reason if that failed.
  ///
  /// @param nodes addresses of nodes; anything else is ignored. Without any, the nodes in the
  ///   kernel's rules stay
  public Optional<String> apply(SortedSet<PublishedPort> ports, Collection<String> nodes) {
    var numeric = numeric(nodes);
    if (!isNeeded(ports, numeric)) {
      remove();
      return Optional.empty();
    }
    var loaded = Subprocess.system("nft", "-f", "-").input(rules(ports, numeric)).run();
    return loaded.isOk() ? Optional.empty() : Optional.of(loaded.why());
  }

  /// Hosts that were blocked in the last hour, sorted by address and port; empty when the rules are
  /// gone.
  public Optional<List<BlockedSource>> blockedSources() {
    var listed = Subprocess.system("nft", "list", "table", "inet", TABLE).run();
    return listed.isOk() ? Optional.of(blockedSources(listed.stdout())) : Optional.empty();
  }

  /// Removes all restrictions.
  public void remove() {
    Subprocess.system("nft", "delete", "table", "inet", TABLE).run();
  }

  /// Replaces the table atomically, whether or not it exists; keeps its counters.
  static String rules(SortedSet<PublishedPort> ports, SortedSet<String> nodes) {
    var text =
        new StringBuilder(
            """
            add table inet skep
            add set inet skep nodes4 { type ipv4_addr; }
            add set inet skep nodes6 { type ipv6_addr; }
            add set inet skep task_ports { type inet_proto . inet_service; }
            add set inet skep strangers4 { type ipv4_addr . inet_proto . inet_service; \
            size 1024; flags dynamic,timeout; timeout 1h; }
            add set inet skep strangers6 { type ipv6_addr . inet_proto . inet_service; \
            size 1024; flags dynamic,timeout; timeout 1h; }
            add chain inet skep guard { type filter hook prerouting priority mangle; policy accept; }
            flush set inet skep task_ports
            flush chain inet skep guard
            """);
    if (!nodes.isEmpty()) {
      text.append("flush set inet skep nodes4\nflush set inet skep nodes6\n");
    }
    elements(text, "nodes4", nodes.stream().filter(node -> !node.contains(":")).toList());
    elements(text, "nodes6", nodes.stream().filter(node -> node.contains(":")).toList());
    elements(
        text,
        "task_ports",
        ports.stream().map(port -> port.protocol() + " . " + port.port()).toList());
    return text.append(
            """
            add rule inet skep guard iif lo accept
            add rule inet skep guard ct direction reply accept
            add rule inet skep guard ct state related accept
            add rule inet skep guard fib daddr type != local accept
            add rule inet skep guard iifname "skepports" ct state new \
            meta l4proto . th dport != @task_ports drop
            add rule inet skep guard meta l4proto . th dport != @task_ports accept
            add rule inet skep guard ip saddr @nodes4 accept
            add rule inet skep guard ip6 saddr @nodes6 accept
            add rule inet skep guard ct state != new drop
            add rule inet skep guard update @strangers4 { ip saddr . meta l4proto . th dport counter }
            add rule inet skep guard update @strangers6 { ip6 saddr . meta l4proto . th dport counter }
            add rule inet skep guard drop
            """)
        .toString();
  }

  private static void elements(StringBuilder text, String set, List<String> elements) {
    if (!elements.isEmpty()) {
      text.append("add element inet skep %s { ".formatted(set))
          .append(String.join(", ", elements))
          .append(" }\n");
    }
  }

  static List<BlockedSource> blockedSources(String listed) {
    var found = new ArrayList<BlockedSource>();
    var matcher = BLOCKED_SOURCE.matcher(listed);
    while (matcher.find()) {
      found.add(
          new BlockedSource(
              matcher.group(1),
              new PublishedPort(Integer.parseInt(matcher.group(3)), matcher.group(2)),
              Long.parseLong(matcher.group(4))));
    }
    return found.stream().sorted().toList();
  }

  /// The addresses come from other nodes, and root loads these rules, so everything except
  /// addresses is removed.
  private static SortedSet<String> numeric(Collection<String> nodes) {
    return nodes.stream()
        .flatMap(node -> literal(node).stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Optional<String> literal(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text).getHostAddress());
    } catch (IllegalArgumentException notAnAddress) {
      return Optional.empty();
    }
  }
}
