package skep.bootstrap.run;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.host.Script.Outcome;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Stage;
import skep.bootstrap.plan.Work;
import skep.bootstrap.run.RunContext.WaitLimits;

/// Carries out a plan, stage by stage. If a host fails, its steps end there; the other hosts finish
/// the stage, and no further stage begins. The state reached by then is always safe.
public final class Bootstrapper {
  private final RunContext context;
  private final StepRunner runner;
  private final Map<String, HostException> failures = new TreeMap<>();
  private final Map<String, Integer> done = new TreeMap<>();

  public Bootstrapper(RunContext context) {
    this(context, WaitLimits.USUAL);
  }

  public Bootstrapper(RunContext context, WaitLimits limits) {
    this.context = context;
    this.runner = new StepRunner(context, limits);
  }

  /// Result of a run.
  ///
  /// @param changes steps that changed something, by host
  /// @param failures error messages by host
  /// @param left steps that were not started
  public record Result(
      Map<String, Integer> changes, Map<String, HostException> failures, List<BootstrapStep> left) {
    public int changeCount() {
      return changes.values().stream().mapToInt(Integer::intValue).sum();
    }
  }

  /// @param owner name of this run, shown to others who find the hosts locked
  /// @throws HostException when another run has locked one of the hosts
  public Result run(BootstrapPlan plan, String owner) throws HostException {
    var left = new ArrayList<>(plan.steps());
    if (plan.isEmpty()) {
      return new Result(done, failures, left);
    }
    try (var _ = HostLock.take(List.copyOf(context.hosts().values()), owner)) {
      for (var stage : plan.stages()) {
        if (!failures.isEmpty()) {
          break;
        }
        run(stage, left);
      }
    }
    return new Result(done, failures, left);
  }

  private void run(Stage stage, List<BootstrapStep> left) {
    var byHost = new LinkedHashMap<String, List<BootstrapStep>>();
    for (var step : ordered(stage)) {
      byHost.computeIfAbsent(step.host(), _ -> new ArrayList<>()).add(step);
    }
    if (!stage.isParallel()) {
      for (var entry : byHost.entrySet()) {
        if (failures.isEmpty()) {
          run(entry.getKey(), entry.getValue(), left);
        }
      }
      return;
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      byHost.forEach((host, steps) -> threads.execute(() -> run(host, steps, left)));
    }
  }

  /// The leader is restarted last.
  private List<BootstrapStep> ordered(Stage stage) {
    if (stage.steps().stream().noneMatch(step -> step.work() instanceof Work.Roll)) {
      return stage.steps();
    }
    var last = new ArrayList<BootstrapStep>();
    var first = new ArrayList<BootstrapStep>();
    for (var step : stage.steps()) {
      (isLeader(step.host()) ? last : first).add(step);
    }
    first.addAll(last);
    return first;
  }

  private boolean isLeader(String name) {
    try {
      return context.admin().health(context.host(name)).isSelfLeader();
    } catch (HostException _) {
      return false;
    }
  }

  private void run(String host, List<BootstrapStep> steps, List<BootstrapStep> left) {
    for (var step : steps) {
      synchronized (left) {
        left.remove(step);
      }
      try {
        if (runner.run(step)) {
          count(host);
        }
      } catch (HostException e) {
        fail(step, e);
        return;
      } catch (RuntimeException e) {
        fail(step, new HostException(Reason.FAILED, "a bug in skep: " + e, "report it"));
        return;
      }
    }
  }

  private synchronized void count(String host) {
    done.merge(host, 1, Integer::sum);
  }

  private synchronized void fail(BootstrapStep step, HostException e) {
    failures.put(step.host(), e);
    context.journal().write(context.journal().line(step.host(), step.id(), "failed"));
    context.listener().step(step.host(), step.id(), step.title(), "failed", e.text());
  }

  /// Lock that prevents two runs from changing the same hosts: a directory on each host with the
  /// owner's name and a time that is renewed. A lock that was not renewed for 30 s is taken over;
  /// that of a dead process on this machine at once.
  static final class HostLock implements AutoCloseable {
    private static final Duration HEARTBEAT = Duration.ofSeconds(10);
    private static final int STALE_SECONDS = 30;
    private static final int HELD = 3;

    /// The first is the only lock of skep 0.10.0 and earlier. On an upgraded host, the launcher has
    /// replaced it with a link to a lock that never expires, and this version leaves that alone.
    private static final String PLACES = "/run/skep-bootstrap.lock /run/skep-bootstrap.run";

    private final List<RemoteHost> hosts;
    private final Thread heart;

    private HostLock(List<RemoteHost> hosts) {
      this.hosts = hosts;
      this.heart = Thread.startVirtualThread(this::beat);
    }

    /// @param owner user, process and time, for people who are refused
    /// @throws HostException when another run has locked one of the hosts; then none is locked
    static HostLock take(List<RemoteHost> hosts, String owner) throws HostException {
      var held = new java.util.ArrayList<RemoteHost>();
      try {
        for (var host : hosts) {
          take(host, owner);
          held.add(host);
        }
        return new HostLock(List.copyOf(hosts));
      } catch (HostException e) {
        held.forEach(HostLock::release);
        throw e;
      }
    }

    private static void take(RemoteHost host, String owner) throws HostException {
      var self = LockHolder.self();
      var outcome = take(host, owner, self, "");
      var held = outcome.out().lines().toList();
      if (outcome.exit() == HELD && held.size() > 1 && LockHolder.isDead(held.getLast(), self)) {
        outcome = take(host, owner, self, held.getLast());
      }
      if (outcome.exit() == HELD) {
        throw new HostException(
            Reason.FAILED,
            "another run is working on it: " + (held.isEmpty() ? "" : held.getFirst().strip()),
            "wait for it; %d s after it has died its lock is taken over".formatted(STALE_SECONDS));
      }
      if (!outcome.isOk()) {
        throw new HostException(
            Reason.FAILED,
            "cannot lock it: " + outcome.complaint(),
            "see /run/skep-bootstrap.* there");
      }
    }

    /// @param dead a holder that is known to be dead; empty if unknown
    private static Outcome take(RemoteHost host, String owner, String self, String dead)
        throws HostException {
      var script =
          """
          if ! mkdir "$d" 2>/dev/null; then
            seen=$(stat -c %%Y "$d/owner" 2>/dev/null || stat -c %%Y "$d")
            if [ $(($(date +%%s) - seen)) -le %d ] && [ "$(sed -n 2p "$d/owner")" != %s ]; then cat "$d/owner"; exit %d; fi
            mv "$d" "$d.$$" && rm -rf "$d.$$" && mkdir "$d" || exit 1
          fi
          printf '%%s\\n' %s %s >"$d/owner"
          """
              .formatted(
                  STALE_SECONDS,
                  Script.quoted(dead.isEmpty() ? "nobody" : dead),
                  HELD,
                  Script.quoted(owner),
                  Script.quoted(self));
      return host.run(forEachPlace(script));
    }

    /// @param commands find the lock's directory in `$d`
    private static Script forEachPlace(String commands) {
      return Script.asRoot(
          "for d in %s; do\n[ ! -L \"$d\" ] || continue\n%s\ndone".formatted(PLACES, commands));
    }

    private void beat() {
      try {
        while (true) {
          Thread.sleep(HEARTBEAT);
          for (var host : hosts) {
            touch(host);
          }
        }
      } catch (InterruptedException _) {
        // Closed.
      }
    }

    private static void touch(RemoteHost host) {
      try {
        host.run(forEachPlace("touch \"$d/owner\""));
      } catch (HostException _) {
        // The next operation on the host reports the error.
      }
    }

    private static void release(RemoteHost host) {
      try {
        host.run(forEachPlace("rm -rf \"$d\""));
      } catch (HostException _) {
        // Another run takes the lock over when it expires.
      }
    }

    @Override
    public void close() {
      heart.interrupt();
      hosts.parallelStream().forEach(HostLock::release);
    }
  }
}
