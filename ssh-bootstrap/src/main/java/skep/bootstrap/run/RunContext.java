package skep.bootstrap.run;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.Work.Cargo;

/// Context of a run.
///
/// @param hosts by name; each is logged in
/// @param cargo files to upload if needed
/// @param away number of hosts that are skipped because they do not answer
/// @param addresses each host's `host:port` for other nodes
public record RunContext(
    Map<String, RemoteHost> hosts,
    int away,
    Map<Cargo, Path> cargo,
    Map<String, String> addresses,
    SwarmAdmin admin,
    Journal journal,
    RunListener listener) {

  public RunContext {
    hosts = new TreeMap<>(hosts);
    cargo = Map.copyOf(cargo);
    addresses = new TreeMap<>(addresses);
  }

  RemoteHost host(String name) {
    var host = hosts.get(name);
    if (host == null) {
      throw new IllegalStateException("no connection to " + name);
    }
    return host;
  }

  /// Receives the progress of a run; from several threads at once.
  public interface RunListener {

    /// @param state `begin`, `done`, `already`, `failed`, `skipped`
    /// @param detail for people; empty if there is nothing to add
    void step(String host, String id, String title, String state, String detail);

    /// Progress of an upload.
    void upload(String host, String what, long sent, long total);

    /// A failure on a host that does not stop the run.
    void warn(String host, String text);

    /// Any other message.
    void say(String text);
  }

  /// Time limits for waiting until the swarm is healthy.
  ///
  /// @param limit total time
  /// @param grace time for a daemon that does not answer at all
  /// @param poll time between two checks
  public record WaitLimits(Duration limit, Duration grace, Duration poll) {
    static final WaitLimits USUAL =
        new WaitLimits(Duration.ofMinutes(3), Duration.ofSeconds(60), Duration.ofMillis(250));
  }
}
