package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostException;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.shell.bootstrap.RebootPlan.RebootHost;
import skep.shell.bootstrap.RebootPlan.Turn;

/// Carries out a [RebootPlan], one host at a time. The leader decides which tasks leave a host.
///
/// @param timeout of each wait
/// @param progress receives a line for each step
record RebootRunner(Hosts hosts, Pacer pacer, Duration timeout, Consumer<String> progress) {
  private static final Duration POLL = Duration.ofMillis(500);

  /// `ufw limit` refuses an address from its sixth connection in 30 s.
  private static final Duration LOGIN_POLL = Duration.ofSeconds(7);

  /// In this time a node that is back reports its containers, and new tables reach all nodes.
  private static final Duration STEADY = Duration.ofSeconds(3);

  /// The machines.
  interface Hosts {
    /// The API of a manager other than `host`, if there is one.
    Api manager(RebootHost host) throws HostException;

    void reboot(RebootHost host) throws HostException;

    /// Logs in again.
    String bootId(RebootHost host) throws HostException;
  }

  /// Returns what is still missing; empty: nothing.
  private interface Check {
    Optional<String> missing() throws HostException;
  }

  static String notBackHint(String host) {
    return "when it is back, the same command continues; if it never comes back: skep bootstrap replace %s USER@HOST"
        .formatted(host);
  }

  void run(RebootPlan plan) throws HostException, InterruptedException {
    var first = plan.turns().getFirst().host();
    for (var turn : plan.turns()) {
      update(hosts.manager(first), turn.host(), node -> node.queued(turn.host().bootId()));
    }
    for (var turn : plan.turns()) {
      take(turn);
    }
  }

  private void take(Turn turn) throws HostException, InterruptedException {
    var host = turn.host();
    var start = pacer.now();
    awaitSwarm(host);
    var api = hosts.manager(host);
    var unwellNow = unsettled(api, host, true);
    if (turn.hasRebooted() && !RebootProgress.of(api.swarm().node(host.nodeId())).hasBegun()) {
      // The node is back in service, and another pause would move its new tasks away.
      finish(host, unwellNow, start);
      return;
    }
    var unwell = update(api, host, node -> node.begun(unwellNow)).unwell();
    if (!turn.hasRebooted()) {
      try {
        say(host, "moving its tasks without data");
        awaitServices(host, unwell, false);
        awaitSwarm(host);
        handOver(host);
        say(host, "rebooting");
        hosts.reboot(host);
      } catch (UserError | HostException e) {
        update(hosts.manager(host), host, RebootProgress::ended);
        throw e;
      }
      await(
          host,
          LOGIN_POLL,
          Duration.ZERO,
          notBackHint(host.shownName()),
          () -> missingIf(hosts.bootId(host).equals(host.bootId()), "it has not rebooted"));
      say(host, "waiting for its node, the quorum and the services");
      awaitSwarm(host);
    }
    awaitEngine(host);
    // Until the turn ends, tasks with bind mounts wait for the node, which may be gone again.
    try {
      awaitServices(host, unwell, false);
    } catch (UserError e) {
      if (missingEngine(host).isEmpty()) {
        update(hosts.manager(host), host, RebootProgress::ended);
      }
      throw e;
    }
    awaitEngine(host);
    update(hosts.manager(host), host, RebootProgress::ended);
    finish(host, unwell, start);
  }

  private void finish(RebootHost host, Set<String> unwell, Instant start)
      throws HostException, InterruptedException {
    awaitServices(host, unwell, true);
    update(hosts.manager(host), host, RebootProgress::done);
    say(host, "ok: rebooted, " + RunLines.seconds(Duration.between(start, pacer.now())));
  }

  /// Waits for the host's node and for all managers.
  private void awaitSwarm(RebootHost host) throws InterruptedException {
    await(
        host,
        POLL,
        Duration.ZERO,
        "see skep node ls; the same command continues",
        () -> {
          var swarm = hosts.manager(host).swarm();
          var missing =
              swarm.nodes().stream()
                  .filter(
                      node ->
                          RebootPlan.isMissingManager(node)
                              || (node.id().equals(host.nodeId()) && !isReady(node)))
                  .map(Node::name)
                  .collect(Collectors.joining(", "));
          return missingIf(!missing.isEmpty(), "the swarm misses " + missing)
              .or(() -> missingIf(!swarm.status().writable(), "the swarm has no leader"));
        });
  }

  private void awaitEngine(RebootHost host) throws InterruptedException {
    var hint = "see `journalctl -u docker -u skep` on the host; " + notBackHint(host.shownName());
    await(host, POLL, Duration.ZERO, hint, () -> missingEngine(host));
  }

  /// A node whose Engine has not come up is READY for a while, but has no Engine version.
  private Optional<String> missingEngine(RebootHost host) throws HostException {
    var node = hosts.manager(host).swarm().node(host.nodeId());
    var ability = NodeAbility.of(node);
    boolean hasNoEngine = node.description().engine().engineVersion().isEmpty();
    return missingIf(hasNoEngine, "its Docker Engine has not started")
        .or(() -> missingIf(!ability.takesWork(), ability.reason()));
  }

  /// Transfers the leadership, which avoids an election.
  private void handOver(RebootHost host) throws InterruptedException {
    await(
        host,
        POLL,
        Duration.ZERO,
        "see skep swarm status; the same command continues",
        () -> {
          var api = hosts.manager(host);
          var managers = api.swarm().nodes().stream().filter(Node::isManagerOrToBe).toList();
          var leader =
              managers.stream()
                  .filter(node -> node.managerStatus().filter(ManagerStatus::leader).isPresent())
                  .map(Node::id)
                  .findFirst();
          boolean leads = managers.size() > 1 && leader.equals(Optional.of(host.nodeId()));
          if (leads) {
            say(host, "handing over the leadership");
            api.post(ApiPath.of("skep", "transfer-leader"), "");
          }
          return missingIf(leads || leader.isEmpty(), "no other manager leads");
        });
  }

  /// @param unwell slots that are not waited for
  /// @param needsAll whether tasks for which no node has room are waited for
  private void awaitServices(RebootHost host, Set<String> unwell, boolean needsAll)
      throws InterruptedException {
    await(
        host,
        POLL,
        needsAll ? Duration.ZERO : STEADY,
        "skep service why SERVICE shows the cause; the same command continues with the hosts that"
            + " have not rebooted",
        () -> {
          var slots = unsettled(hosts.manager(host), host, needsAll);
          slots.removeAll(unwell);
          return missingIf(
              !slots.isEmpty(), "these tasks are not ready: " + String.join(", ", slots));
        });
  }

  /// The slots with a task that should serve and does not, or that has yet to end on the host. A
  /// host whose Engine hangs ends no task before its reboot.
  private static SortedSet<String> unsettled(Api api, RebootHost host, boolean needsAll) {
    var ready = api.swarm().nodes().stream().filter(RebootRunner::isReady).map(Node::id).toList();
    var node = api.swarm().node(host.nodeId());
    var tasks = api.swarm().tasks();
    return tasks.stream()
        .filter(task -> task.jobIteration().isEmpty() && !task.staysStopped())
        .filter(
            task ->
                (NodeAbility.of(node).takesWork() && isLeaving(task, node, tasks))
                    || (!task.desiredState().isTerminal()
                        && !serves(task, ready)
                        && (needsAll || !lacksNode(task))))
        .map(Task::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Whether `task` is stopping on `node`, or still serves there beside its successor.
  private static boolean isLeaving(Task task, Node node, List<Task> tasks) {
    if (task.state().isTerminal() || !task.nodeId().equals(Optional.of(node.id()))) {
      return false;
    }
    return task.desiredState().isTerminal()
        || (RebootProgress.of(node).hasBegun()
            && tasks.stream()
                .filter(other -> other.isLive() && other.name().equals(task.name()))
                .anyMatch(other -> other.createdAt().isAfter(task.createdAt())));
  }

  private static boolean serves(Task task, List<String> readyNodes) {
    return task.containerState() == TaskState.RUNNING
        && task.unhealthy().isEmpty()
        && task.status().cause().kind() != CauseKind.CONTACT_LOST
        && task.nodeId().filter(readyNodes::contains).isPresent();
  }

  private static boolean lacksNode(Task task) {
    var cause = task.status().cause().kind();
    return cause == CauseKind.NO_NODE || cause == CauseKind.CONSTRAINTS;
  }

  private static boolean isReady(Node node) {
    return node.status().state() == NodeState.READY;
  }

  private static Optional<String> missingIf(boolean isMissing, String what) {
    return isMissing ? Optional.of(what) : Optional.empty();
  }

  /// Waits until `check` has missed nothing for the time `steady`. Errors are expected meanwhile.
  private void await(RebootHost host, Duration poll, Duration steady, String hint, Check check)
      throws InterruptedException {
    var deadline = pacer.now().plus(timeout);
    var since = Optional.<Instant>empty();
    while (true) {
      Optional<String> missing;
      try {
        missing = check.missing();
      } catch (HostException e) {
        missing = Optional.of(e.text());
      } catch (ApiException | UnreachableException e) {
        missing = Optional.of(ApiException.reason(e));
      }
      var now = pacer.now();
      since = missing.isPresent() ? Optional.empty() : Optional.of(since.orElse(now));
      if (since.filter(begin -> !now.isBefore(begin.plus(steady))).isPresent()) {
        return;
      }
      if (missing.isPresent() && now.isAfter(deadline)) {
        throw new UserError(
            Exit.TIMED_OUT,
            "stopped at %s after waiting %d s: %s"
                .formatted(host.shownName(), timeout.toSeconds(), missing.get()),
            hint);
      }
      pacer.pause(poll);
    }
  }

  private static RebootProgress update(
      Api api, RebootHost host, Function<RebootProgress, NodeSpec> change) {
    return VersionConflicts.retried(
        () -> {
          var node = api.swarm().node(host.nodeId());
          var spec = change.apply(RebootProgress.of(node));
          var path = ApiPath.of("nodes", node.id(), "update");
          api.post(
              path.with("version", Long.toString(node.version().index())), ModelJson.write(spec));
          return new RebootProgress(spec);
        });
  }

  private void say(RebootHost host, String text) {
    progress.accept(host.shownName() + "  " + text);
  }
}
