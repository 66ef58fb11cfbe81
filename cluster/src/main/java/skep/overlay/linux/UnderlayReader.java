package skep.overlay.linux;

import java.util.Collection;
import java.util.TreeSet;
import skep.command.HostCommand;
import skep.model.IpRange;
import skep.overlay.plan.Underlay;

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
    // Errors would end up in the middle of other lines.
    return Underlay.parse(
        HostCommand.runWith(
                lookups.toString(), "sh", "-c", "exec ip -o -d -force -batch - 2>/dev/null")
            .output(),
        HostCommand.run("sh", "-c", TABLES).output());
  }
}
