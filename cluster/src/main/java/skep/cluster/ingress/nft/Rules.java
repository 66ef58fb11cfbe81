package skep.cluster.ingress.nft;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Generates the rules for `nft -f`. Pure: equal arguments give equal text.
///
/// Each file first declares and deletes its table, which makes loading it an atomic replacement.
/// Conntrack keeps existing connections.
final class Rules {
  static final String TABLE = "skep_ingress";
  static final String SOURCE_TABLE = "skep_source";

  /// Marks packets of connections that a proxy's socket has under a client's address.
  static final int SOURCE_MARK = 0x5cea;

  /// Marks connections that were sent to a task.
  private static final int SENT_MARK = 0x5ce9;

  private static final String DISPATCH =
      """
          fib daddr type local tcp flags & (fin|syn|rst|ack) == syn tcp dport vmap @tcp_ports
          fib daddr type local udp dport vmap @udp_ports
      """;

  private Rules() {}

  /// In the format of iptables.
  static String sentMark() {
    return "0x%x".formatted(SENT_MARK);
  }

  /// `generation` is the name of a chain, which shows whether exactly these rules are loaded. It
  /// also determines the first task, because the kernel starts counting again with each
  /// replacement.
  ///
  /// @param bridges network interfaces of containers
  static String ingress(
      List<Acceleration.Port> ports, Collection<String> bridges, long generation) {
    var text = new StringBuilder();
    begin(text, TABLE);
    text.append("  chain ").append(generationChain(generation)).append(" { }\n");
    map(text, ports, "tcp");
    map(text, ports, "udp");
    for (var port : ports) {
      service(text, port, generation);
    }
    hooks(text, bridges);
    after(text, ports);
    return text.append("}\n").toString();
  }

  static String generationChain(long generation) {
    return "generation_" + generation;
  }

  /// Marks packets to sockets that use a client's address, so that they are routed to this node
  /// although they are addressed to the client.
  ///
  /// After NAT, which may have changed the socket's port. A connection that Docker redirected may
  /// have the same addresses as one of the proxy.
  static String source() {
    var text = new StringBuilder();
    begin(text, SOURCE_TABLE);
    return text.append(
            """
              chain pre {
                type filter hook prerouting priority dstnat + 10; policy accept;
                ct status dnat accept
                meta l4proto { tcp, udp, icmp } socket transparent 1 meta mark set 0x%x
              }
            }
            """
                .formatted(SOURCE_MARK))
        .toString();
  }

  private static void begin(StringBuilder text, String table) {
    text.append("table ip %s\ndelete table ip %s\ntable ip %s {\n".formatted(table, table, table));
  }

  private static void map(StringBuilder text, List<Acceleration.Port> ports, String protocol) {
    var elements = new ArrayList<String>();
    for (var port : ports) {
      if (port.published().protocol().equals(protocol)) {
        elements.add("%d : goto %s".formatted(port.published().port(), chain(port)));
      }
    }
    text.append("  map %s_ports {\n    type inet_service : verdict\n".formatted(protocol));
    if (!elements.isEmpty()) {
      text.append("    elements = { ").append(String.join(", ", elements)).append(" }\n");
    }
    text.append("  }\n");
  }

  private static void service(StringBuilder text, Acceleration.Port port, long generation) {
    var destinations = port.destinations();
    int count = destinations.size();
    var turns = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      var destination = destinations.get(Math.floorMod(i + generation, count));
      turns.add("%d : %s . %d".formatted(i, destination.ip(), destination.port()));
    }
    text.append("  chain %s {\n".formatted(chain(port)));
    text.append("    ct mark set 0x%x\n".formatted(SENT_MARK));
    text.append(
        "    meta l4proto %s dnat ip to numgen inc mod %d map { %s }\n  }\n"
            .formatted(port.published().protocol(), count, String.join(", ", turns)));
  }

  /// Only new TCP connections are redirected. A packet of a connection that conntrack has deleted
  /// reaches this node, which resets it, instead of another task, which might ignore it.
  ///
  /// The proxy serves two kinds of clients. This node on its loopback address: the kernel does not
  /// route 127.0.0.1 elsewhere. Containers on this node: another container on their bridge would
  /// answer them directly, from an address that they did not call, and a bridge does not send
  /// packets back to their origin.
  private static void hooks(StringBuilder text, Collection<String> bridges) {
    text.append(
        "  chain pre {\n    type nat hook prerouting priority dstnat - 10; policy accept;\n");
    if (!bridges.isEmpty()) {
      text.append("    iifname { %s } return\n".formatted(quoted(bridges)));
    }
    text.append(DISPATCH).append("  }\n");
    text.append("  chain out {\n    type nat hook output priority -110; policy accept;\n");
    text.append("    ip daddr 127.0.0.0/8 return\n").append(DISPATCH).append("  }\n");
  }

  private static void after(StringBuilder text, List<Acceleration.Port> ports) {
    var local = new TreeSet<String>();
    for (var port : ports) {
      for (var destination : port.destinations()) {
        if (destination.isLocal()) {
          local.add(destination.ip());
        }
      }
    }
    text.append(
        "  chain post {\n    type nat hook postrouting priority srcnat - 10; policy accept;\n");
    if (!local.isEmpty()) {
      text.append(
          "    ct mark 0x%x ip daddr { %s } return\n"
              .formatted(SENT_MARK, String.join(", ", local)));
    }
    text.append("    ct mark 0x%x masquerade\n  }\n".formatted(SENT_MARK));
  }

  private static String chain(Acceleration.Port port) {
    return port.published().protocol() + "_" + port.published().port();
  }

  private static String quoted(Collection<String> names) {
    SortedSet<String> sorted = new TreeSet<>(names);
    return "\"" + String.join("\", \"", sorted) + "\"";
  }
}
