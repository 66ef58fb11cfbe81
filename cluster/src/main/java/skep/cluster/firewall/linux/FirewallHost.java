package skep.cluster.firewall.linux;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.core.firewall.PortRange;
import skep.core.firewall.Ruleset;

/// What {@link HostFirewall} reads and changes on its host. Methods block; one thread at a time.
interface FirewallHost {

  /// Whether ufw or firewalld may be active. Starts no program.
  boolean mayFilter();

  /// Empty when no firewall is active.
  Optional<Ruleset> read() throws IOException;

  /// Whether the operator lets skep change the firewall.
  boolean isManaged();

  void run(List<String> command) throws IOException;

  /// Ports of overlay networks, tunnels and tasks.
  List<PortRange> dataPorts();

  /// Leaves out the addresses of this host, and those that it cannot receive from.
  List<String> others(List<String> addresses) throws IOException;

  /// Tells a bootstrap that waits for the rules: `ok`, or what went wrong.
  void report(String status);
}
