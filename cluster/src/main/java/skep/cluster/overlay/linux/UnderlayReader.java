package skep.cluster.overlay.linux;

import java.util.Collection;
import java.util.TreeSet;
import skep.base.Subprocess;
import skep.core.overlay.plan.Underlay;
import skep.model.IpRange;

/// Asks the kernel for the host's routes and links. Sends no packet.
final class UnderlayReader {
  /// A router with a full BGP table has more routes than fit into the daemon's heap.
  private static final String TABLES = "ip -o route show table all | head -n 20000";

  private UnderlayReader() {}

  /// @param nodes addresses of the swarm's nodes; those without a route are skipped
  static Underlay read(Collection<String> nodes) {
    var lookups = new StringBuilder("link show\naddr show\n");
    new TreeSet<>(nodes)
        .stream()
            .filter(address -> IpRange.parse(address).isPresent())
            .forEach(address -> lookups.append("route get ").append(address).append('\n'));

    return Underlay.parse(
        Subprocess.system("ip", "-o", "-d", "-force", "-batch", "-")
            .input(lookups.toString())
            .run()
            .stdout(),
        Subprocess.system("sh", "-c", TABLES).run().stdout());
  }
}
