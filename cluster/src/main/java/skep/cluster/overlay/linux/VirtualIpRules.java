package skep.cluster.overlay.linux;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlayTask;

/// The nftables rules that balance connections to virtual addresses, in the format of `nft -f`.
/// Pure. IPv4 only, like virtual addresses.
///
/// Each new connection goes to the next task, in strict order. Every rule names the interface, so
/// that a container cannot reach services of other networks. A UDP flow is marked with its task's
/// address, which allows deleting the flow when the task has left. A TCP connection, which outlasts
/// that, is marked with the complement of the address. Other forwarded connections, such as those
/// of [PortTunnel], get the mark 1, so that they survive when the unmarked flows are deleted.
///
/// @param backends addresses of tasks, by virtual address; without tasks, clients are refused
/// @param legs this node's own addresses in the networks, where names are resolved
record VirtualIpRules(SortedMap<VirtualIp, List<String>> backends, SortedSet<String> legs) {
  static final VirtualIpRules NONE = new VirtualIpRules(new TreeMap<>(), new TreeSet<>());

  private static final String TABLE = "ip skep";

  /// A mark with its task, as `nft list` prints them: `0x0a000115 : 10.0.1.21`.
  private static final Pattern MARK = Pattern.compile("0x[0-9a-f]{8} : ([0-9.]+)");

  VirtualIpRules {
    backends = Collections.unmodifiableSortedMap(new TreeMap<>(backends));
    legs = Collections.unmodifiableSortedSet(new TreeSet<>(legs));
  }

  /// @param device this node's interface in the network
  record VirtualIp(String device, String ip) implements Comparable<VirtualIp> {
    private static final Comparator<VirtualIp> ORDER =
        Comparator.comparing(VirtualIp::device).thenComparing(VirtualIp::ip);

    @Override
    public int compareTo(VirtualIp other) {
      return ORDER.compare(this, other);
    }

    private String chain() {
      return "%s_%s".formatted(device, ip);
    }

    private String element() {
      return "\"%s\" . %s".formatted(device, ip);
    }
  }

  /// @param silent addresses of tasks that get no connections while their service has another task
  static VirtualIpRules of(OverlayTable table, String nodeId, Set<String> silent) {
    var backends = new TreeMap<VirtualIp, List<String>>();
    var legs = new TreeSet<String>();
    for (var network : table.networks()) {
      var own = network.member(nodeId);
      if (own.isEmpty()) {
        continue;
      }
      legs.addAll(ipv4(own.get().legs()));
      for (var service : network.services()) {
        var all = service.balanced().stream().flatMap(task -> ipv4(task.ips()).stream()).toList();
        var answering = all.stream().filter(ip -> !silent.contains(ip)).toList();
        var tasks = answering.isEmpty() ? all : answering;
        for (var ip : ipv4(service.virtualIps())) {
          backends.put(new VirtualIp(network.settings().legDevice(), ip), tasks);
        }
      }
    }
    return new VirtualIpRules(backends, legs);
  }

  private static List<String> ipv4(List<String> ips) {
    return ips.stream().filter(ip -> !ip.contains(":")).toList();
  }

  /// Name of a chain that shows which rules are loaded.
  static String generationChain(long generation) {
    return "generation_" + generation;
  }

  /// All rules, replacing existing ones.
  ///
  /// @param generation also determines the first task, because the kernel starts counting again
  String load(long generation) {
    var text = new StringBuilder();
    // Without the daemon and its standby, a lookup is not refused but waits for its next attempt.
    text.append(
        """
        table %1$s
        delete table %1$s
        table %1$s {
          set legs { type ipv4_addr; }
          map vips { type ifname . ipv4_addr : verdict; }
          chain %2$s { }
          chain pre {
            type nat hook prerouting priority dstnat; policy accept;
            iifname . ip daddr vmap @vips
          }
          chain forwarded {
            type filter hook forward priority filter; policy drop;
            ct mark 0 ct mark set 1
            ct status dnat accept
            iifname "%3$s" oifname "%4$s" accept
            iifname "%4$s" oifname "%3$s" accept
          }
          chain post {
            type nat hook postrouting priority srcnat; policy accept;
            oifname != "%3$s" ct status dnat masquerade
          }
          chain names {
            type filter hook output priority filter; policy accept;
            ip saddr @legs icmp type destination-unreachable @th,240,16 53 drop
            ip saddr @legs tcp sport 53 tcp flags & rst == rst drop
          }
        }
        """
            .formatted(TABLE, generationChain(generation), PortTunnel.TO_HOST, WireGuard.DEVICE));
    appendChanges(text, NONE, generation);
    return text.toString();
  }

  /// A virtual address without tasks has a route, but no rules.
  boolean hasSameRules(VirtualIpRules other) {
    return legs.equals(other.legs)
        && Stream.concat(backends.keySet().stream(), other.backends.keySet().stream())
            .allMatch(vip -> backendsOf(vip).equals(other.backendsOf(vip)));
  }

  /// The changes from `before` to these rules.
  String change(VirtualIpRules before, long generationBefore, long generation) {
    var text = new StringBuilder();
    text.append("add chain %s %s\n".formatted(TABLE, generationChain(generation)));
    text.append("delete chain %s %s\n".formatted(TABLE, generationChain(generationBefore)));
    appendChanges(text, before, generation);
    return text.toString();
  }

  private void appendChanges(StringBuilder text, VirtualIpRules before, long generation) {
    if (!legs.equals(before.legs)) {
      text.append("flush set %s legs\n".formatted(TABLE));
      if (!legs.isEmpty()) {
        text.append("add element %s legs { %s }\n".formatted(TABLE, String.join(", ", legs)));
      }
    }
    var all = new TreeSet<VirtualIp>(before.backends.keySet());
    all.addAll(backends.keySet());
    for (var vip : all) {
      var old = before.backendsOf(vip);
      var now = backendsOf(vip);
      var chain = vip.chain();
      if (now.equals(old)) {
        continue;
      }
      if (now.isEmpty()) {
        text.append("delete element %s vips { %s }\n".formatted(TABLE, vip.element()));
        text.append("flush chain %s %s\n".formatted(TABLE, chain));
        text.append("delete chain %s %s\n".formatted(TABLE, chain));
        continue;
      }
      text.append("%s chain %s %s\n".formatted(old.isEmpty() ? "add" : "flush", TABLE, chain));
      appendTurns(text, chain, now, generation);
      if (old.isEmpty()) {
        text.append(
            "add element %s vips { %s : goto %s }\n".formatted(TABLE, vip.element(), chain));
      }
    }
  }

  private static void appendTurns(
      StringBuilder text, String chain, List<String> tasks, long generation) {
    int count = tasks.size();
    IntFunction<String> task = i -> tasks.get(Math.floorMod(i + generation, count));
    for (var protocol : List.of("tcp", "udp")) {
      UnaryOperator<String> mark = ip -> hex(protocol.equals("tcp") ? tcpMark(ip) : mark(ip));
      var rule = "add rule %s %s meta l4proto %s ".formatted(TABLE, chain, protocol);
      text.append(rule)
          .append(
              "ct mark set numgen inc mod %d map { %s }\n"
                  .formatted(count, turns(count, i -> mark.apply(task.apply(i)))));
      text.append(rule)
          .append(
              "dnat to ct mark map { %s }\n"
                  .formatted(
                      tasks.stream()
                          .map(ip -> mark.apply(ip) + " : " + ip)
                          .collect(Collectors.joining(", "))));
    }
  }

  private static String turns(int count, IntFunction<String> value) {
    return IntStream.range(0, count)
        .mapToObj(i -> i + " : " + value.apply(i))
        .collect(Collectors.joining(", "));
  }

  private List<String> backendsOf(VirtualIp vip) {
    return Objects.requireNonNullElse(backends.get(vip), List.of());
  }

  /// Marks of UDP flows to delete, which would otherwise last as long as their client sends: those
  /// to removed tasks, and those that began when there was no task.
  SortedSet<Integer> staleMarks(VirtualIpRules before) {
    var stale = before.marks();
    stale.removeAll(marks());
    boolean hasFirstTask =
        backends.entrySet().stream()
            .anyMatch(
                each -> !each.getValue().isEmpty() && before.backendsOf(each.getKey()).isEmpty());
    if (hasFirstTask) {
      stale.add(0);
    }
    return stale;
  }

  /// The same for the rules of an earlier daemon.
  ///
  /// @param listed output of `nft list`
  SortedSet<Integer> staleMarks(String listed) {
    var stale = new TreeSet<Integer>(List.of(0));
    tasksIn(listed).forEach(ip -> stale.add(mark(ip)));
    stale.removeAll(marks());
    return stale;
  }

  /// The addresses of the tasks in the output of `nft list`.
  static List<String> tasksIn(String listed) {
    return MARK.matcher(listed).results().map(found -> found.group(1)).toList();
  }

  /// The addresses of the tasks that run behind virtual addresses, with or without new connections.
  static List<String> tasksIn(OverlayTable table) {
    return tasksIn(
        table,
        it ->
            Stream.of(it.tasks(), it.starting(), it.stopping(), it.waiting())
                .flatMap(List::stream));
  }

  /// The addresses of the chosen tasks of each service that has a virtual address.
  static List<String> tasksIn(
      OverlayTable table, Function<OverlayService, Stream<OverlayTask>> chosen) {
    return table.networks().stream()
        .flatMap(network -> network.services().stream())
        .filter(service -> !service.virtualIps().isEmpty())
        .flatMap(chosen)
        .flatMap(task -> ipv4(task.ips()).stream())
        .toList();
  }

  static int tcpMark(String ip) {
    return ~mark(ip);
  }

  private SortedSet<Integer> marks() {
    var marks = new TreeSet<Integer>();
    backends.values().forEach(ips -> ips.forEach(ip -> marks.add(mark(ip))));
    return marks;
  }

  private static int mark(String ip) {
    int mark = 0;
    for (var octet : ip.split("\\.")) {
      mark = mark << 8 | Integer.parseInt(octet);
    }
    return mark;
  }

  private static String hex(int mark) {
    return "0x%08x".formatted(mark);
  }

  /// Changes for `ip -batch` that make the namespace accept the virtual addresses.
  ///
  /// @param present existing routes, from `ip route show`
  String routes(String present) {
    var routed = new TreeSet<VirtualIp>();
    for (var line : present.lines().toList()) {
      var words = List.of(line.strip().split("\\s+"));
      int device = words.indexOf("dev") + 1;
      if (words.size() >= 4 && device > 0) {
        routed.add(new VirtualIp(words.get(device), words.get(1)));
      }
    }
    return routes(routed);
  }

  /// The same where the routes of `before` exist.
  String routes(VirtualIpRules before) {
    return routes(before.backends.keySet());
  }

  private String routes(Set<VirtualIp> routed) {
    var text = new StringBuilder();
    for (var gone : routed) {
      if (!backends.containsKey(gone)) {
        text.append("route del local %s dev %s table local\n".formatted(gone.ip(), gone.device()));
      }
    }
    for (var vip : backends.keySet()) {
      if (!routed.contains(vip)) {
        text.append(
            "route replace local %s dev %s table local proto %d\n"
                .formatted(vip.ip(), vip.device(), ROUTE_PROTOCOL));
      }
    }
    return text.toString();
  }

  /// Distinguishes the routes of virtual addresses from the kernel's own.
  static final int ROUTE_PROTOCOL = 137;
}
