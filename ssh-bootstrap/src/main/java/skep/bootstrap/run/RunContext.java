package skep.bootstrap.run;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.base.ProgressWait;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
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

    /// The host's current step now waits until `goal` is true.
    void waiting(String host, String goal);

    /// Progress of an upload.
    void upload(String host, String what, long sent, long total);

    /// A failure on a host that does not stop the run.
    void warn(String host, String text);

    /// Any other message.
    void say(String text);
  }

  /// Waits for a change in the swarm, by the rule of [ProgressWait].
  ///
  /// @param limit longest time without progress
  /// @param grace how long a daemon may stay unreachable, counted from the first of consecutive
  ///   failures
  /// @param poll time between two checks
  public record WaitLimits(Duration limit, Duration grace, Duration poll) {
    public static final WaitLimits USUAL =
        new WaitLimits(Duration.ofMinutes(3), Duration.ofSeconds(60), Duration.ofMillis(250));

    /// One poll of a wait.
    public interface Check {
      /// Describes the current state; empty if the goal is reached.
      Optional<String> pending() throws HostException;
    }

    public void await(String goal, Check check) throws HostException {
      await(goal, check, ProgressWait::new);
    }

    void await(String goal, Check check, Function<Duration, ProgressWait> timers)
        throws HostException {
      var wait = timers.apply(limit);
      var silence = timers.apply(grace);
      var last = "no answer";
      for (int responses = 0; wait.hasTimeLeft(); pause()) {
        try {
          var pending = check.pending();
          if (pending.isEmpty()) {
            return;
          }
          last = pending.get();
          wait.observe(last);
          responses++;
        } catch (HostException e) {
          // The first failure after a response starts the grace period.
          if (e.reason() != Reason.UNREACHABLE) {
            responses++;
          } else if (!silence.observe(responses).hasTimeLeft()) {
            throw e;
          }
          last = e.text();
        }
      }
      throw new HostException(
          Reason.TIMED_OUT,
          "gave up waiting until %s: %s".formatted(goal, last),
          "see `skep swarm status` and `skep node ls`, then type the same line again");
    }

    void pause() throws HostException {
      try {
        Thread.sleep(poll);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new HostException(Reason.FAILED, "interrupted", "");
      }
    }
  }
}
