package skep.cluster.ingress.nft;

import static java.util.stream.Collectors.joining;

import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.base.Subprocess;
import skep.cluster.loop.EventLoop;
import skep.ingress.HostAddresses;
import skep.ingress.table.TaskSocket;

/// Firewall rules by which no connection from this host to a published port of a task comes from
/// the gateway of the task's subnet. The proxy avoids that address by itself. These rules are for
/// `docker-proxy`, which relays IPv6 clients, and for Docker's masquerading of the host's addresses
/// when `userland-proxy` is off.
///
/// The rules stay in the kernel when the daemon ends. Runs on one loop.
public final class GatewayMask {
  private static final System.Logger LOG = System.getLogger(GatewayMask.class.getName());
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(5);
  private static final String TABLE = "skep_mask";

  private final EventLoop loop;
  private List<TaskSocket> wanted = List.of();
  private String loaded = "";
  private Optional<String> problem = Optional.empty();
  private boolean isRepairScheduled;

  private enum Family {
    /// The stand-in is the dummy address of RFC 7600.
    V4("ip", "127.0.0.0/8", "192.0.0.8"),
    /// The stand-in is in the discard prefix of RFC 6666.
    V6("ip6", "::1", "100::8");

    private final String word;
    private final String loopback;

    /// The source on a host that has no address of this family. NAT brings the responses back.
    private final String standIn;

    Family(String word, String loopback, String standIn) {
      this.word = word;
      this.loopback = loopback;
      this.standIn = standIn;
    }

    static Family of(TaskSocket socket) {
      return socket.ip().contains(":") ? V6 : V4;
    }
  }

  public GatewayMask(EventLoop loop) {
    this.loop = loop;
  }

  /// Applies rules for exactly these sockets; failures are logged, and tried again.
  public void apply(List<TaskSocket> sockets) {
    wanted = sockets;
    load(rules(sockets, HostAddresses.read()));
    scheduleRepair();
  }

  private void load(String rules) {
    var result = Subprocess.system("nft", "-f", "-").input(rules).run();
    loaded = result.isOk() ? rules : "";
    var now =
        result.isOk() || wanted.isEmpty() ? Optional.<String>empty() : Optional.of(result.why());
    if (now.isPresent() && !now.equals(problem)) {
      LOG.log(
          Level.WARNING,
          "tasks may see outside clients as the gateway of their subnet: nftables: " + now.get());
    }
    problem = now;
  }

  private void scheduleRepair() {
    if (!isRepairScheduled && !wanted.isEmpty()) {
      isRepairScheduled = true;
      var _ = loop.schedule(REPAIR_INTERVAL, this::repair);
    }
  }

  /// After a flush of the firewall, or a new address of the host.
  private void repair() {
    isRepairScheduled = false;
    if (wanted.isEmpty()) {
      return;
    }
    var rules = rules(wanted, HostAddresses.read());
    if (!rules.equals(loaded) || !new Firewall().hasChain(TABLE, "post")) {
      load(rules);
    }
    scheduleRepair();
  }

  /// Replaces the tables atomically. The last rule keeps any other source of the host as it is,
  /// because only the first NAT of a connection counts.
  static String rules(List<TaskSocket> sockets, HostAddresses host) {
    var text = new StringBuilder();
    for (var family : Family.values()) {
      text.append("table %1$s %2$s\ndelete table %1$s %2$s\n".formatted(family.word, TABLE));
      var own = sockets.stream().filter(socket -> Family.of(socket) == family).toList();
      if (own.isEmpty()) {
        continue;
      }
      var source =
          host.outward(InetAddress.ofLiteral(own.getFirst().ip()).getAddress(), "")
              .map(ip -> ip.getHostAddress().replaceFirst("%.*", ""))
              .orElse(family.standIn);
      text.append(
          """
          table %1$s %2$s {
            chain masked {
              %1$s saddr %3$s return
              fib saddr type != local return
              fib saddr . oif type local snat to %4$s
              snat to %1$s saddr
            }
            chain post {
              type nat hook postrouting priority srcnat - 20; policy accept;
              %1$s daddr . meta l4proto . th dport { %5$s } goto masked
            }
          }
          """
              .formatted(family.word, TABLE, family.loopback, source, elements(own)));
    }
    return text.toString();
  }

  private static String elements(List<TaskSocket> sockets) {
    return sockets.stream()
        .map(each -> "%s . %s . %d".formatted(each.ip(), each.protocol(), each.port()))
        .distinct()
        .collect(joining(", "));
  }
}
