package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostException;
import skep.bootstrap.plan.Deletions;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.Pacer;
import skep.common.TasksApi;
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
import skep.shell.waits.ClusterWaits;
import skep.spec.RebootTurn;
import skep.text.Failures;
import skep.text.JsonText;

/// Carries out a [RebootPlan], one host at a time. The leader decides which tasks leave a host, and
/// ends a [RebootTurn] without this command.
final class RebootRunner {
  private static final Duration POLL = Duration.ofMillis(500);

  /// `ufw limit` refuses an address from its sixth connection in 30 s.
  private static final Duration LOGIN_POLL = Duration.ofSeconds(7);

  /// In this time a node that is back reports its containers, and new tables reach all nodes.
  private static final Duration STEADY = Duration.ofSeconds(3);

  private final Hosts hosts;
  private final Pacer pacer;
  private final Duration timeout;
  private final Consumer<String> progress;

  /// The names of the hosts that have yet to be told to reboot. An interrupt reads them too.
  private final List<String> left = new CopyOnWriteArrayList<>();

  /// The name of the host whose turn is open.
  private volatile Optional<String> paused = Optional.empty();

  /// @param timeout of each wait
  /// @param progress receives a line for each step
  RebootRunner(Hosts hosts, Pacer pacer, Duration timeout, Consumer<String> progress) {
    this.hosts = hosts;
    this.pacer = pacer;
    this.timeout = timeout;
    this.progress = progress;
  }

  /// The machines.
  interface Hosts {
    /// The API of a manager other than `host`, if there is one.
    Api manager(RebootHost host) throws HostException;

    void reboot(RebootHost host) throws HostException;

    /// Logs in again.
    String bootId(RebootHost host) throws HostException;

    /// Whether the operator accepts that a reboot stops a member that its cluster needs.
    default boolean ignoresClusters() {
      return false;
    }
  }

  /// Returns what is still missing; empty: nothing.
  private interface Check {
    Optional<String> missing() throws HostException;
  }

  static String notBackHint(String host) {
    return "start it; if it never comes back: skep bootstrap replace %s USER@HOST".formatted(host)
        + Deletions.NODE;
  }

  /// What finishes the run if it stops now.
  String resume() {
    var turn = "if %1$s stays paused, `skep bootstrap reboot --if-required %1$s` ends its turn; ";
    return paused.map(turn::formatted).orElse("")
        + (left.isEmpty()
            ? "no other host has to be rebooted"
            : "to continue, run the command again for " + String.join(" ", left));
  }

  void run(RebootPlan plan) throws InterruptedException {
    plan.turns().stream().filter(Turn::reboots).forEach(turn -> left.add(turn.host().shownName()));
    try {
      // The last turn has waited for its own host, if it knew of balancers.
      var waited = Duration.ZERO;
      for (var turn : plan.turns()) {
        if (turn.balancerWait().length().compareTo(waited) > 0) {
          awaitOthers(turn);
        }
        waited = turn.balancerWait().length();
        take(turn);
      }
    } catch (HostException e) {
      throw withResume(Bootstrap.failed(e));
    } catch (UserError e) {
      throw withResume(e);
    }
  }

  private UserError withResume(UserError error) {
    var hint = error.hint().isEmpty() ? resume() : error.hint() + "; " + resume();
    return new UserError(error.exit(), Failures.message(error), hint);
  }

  /// A node that has just changed may have come back from a reboot, and balancers have yet to take
  /// it back.
  private void awaitOthers(Turn next) throws HostException, InterruptedException {
    var now = pacer.now();
    var last =
        hosts.manager(next.host()).get(NodesApi.list()).stream()
            .filter(node -> !node.id().equals(next.host().nodeId()))
            .map(Node::updatedAt)
            .max(Comparator.naturalOrder());
    if (next.reboots() && last.isPresent()) {
      awaitBalancers(next, last.get().isAfter(now) ? now : last.get(), "see the other nodes");
    }
  }

  private void take(Turn turn) throws HostException, InterruptedException {
    var host = turn.host();
    var start = pacer.now();
    awaitSwarm(host);
    if (turn.reboots()) {
      awaitClusters(host);
      if (!hosts.ignoresClusters()) {
        ClusterWaits.requireApart(hosts.manager(host), host.nodeId());
      }
    }
    var api = hosts.manager(host);
    var found = unsettled(api, host, true);
    paused = Optional.of(host.shownName());
    var unwell = turn.reboots() ? update(api, host, it -> begun(it, host, found)).unwell() : found;
    if (turn.reboots()) {
      reboot(turn, unwell);
    }
    awaitEngine(host);
    // Until the turn ends, tasks with bind mounts wait for the node, which may be gone again.
    try {
      awaitServices(host, unwell, false);
    } catch (UserError e) {
      if (missingEngine(host).isEmpty()) {
        end(host);
      }
      throw e;
    }
    awaitEngine(host);
    end(host);
    var returnedAt = pacer.now();
    awaitServices(host, unwell, true);
    awaitBalancers(turn, returnedAt, "take it back");
    var result = turn.reboots() ? "ok: rebooted, " : "ok: in service again, ";
    say(host, result + RunLines.seconds(Duration.between(start, pacer.now())));
  }

  private NodeSpec begun(RebootTurn turn, RebootHost host, Set<String> unwell) {
    return turn.begun(
        turn.node().description().bootId().orElse(host.bootId()), pacer.now(), unwell);
  }

  private void reboot(Turn turn, Set<String> unwell) throws HostException, InterruptedException {
    var host = turn.host();
    var pausedAt = pacer.now();
    try {
      say(host, "moving its tasks without data");
      awaitBalancers(turn, pausedAt, "take it out");
      awaitClusters(host);
      awaitServices(host, unwell, false);
      awaitSwarm(host);
      handOver(host);
      awaitClusters(host);
      // The host gets the whole limit of its turn to come back.
      var renewed =
          update(
              hosts.manager(host),
              host,
              it -> it.isOpen() ? begun(it, host, unwell) : it.node().spec());
      if (!renewed.isOpen()) {
        throw new UserError(
            Exit.CONFLICT,
            "stopped at %s: it is no longer paused for its reboot".formatted(host.shownName()),
            "skep changes shows who has changed the node");
      }
      say(host, "rebooting");
      hosts.reboot(host);
    } catch (UserError | HostException e) {
      end(host);
      throw e;
    }
    left.remove(host.shownName());
    await(
        host,
        LOGIN_POLL,
        Duration.ZERO,
        notBackHint(host.shownName()),
        () -> missingIf(hosts.bootId(host).equals(host.bootId()), "it has not rebooted"));
    say(host, "waiting for its node, the quorum and the services");
    awaitSwarm(host);
  }

  private void end(RebootHost host) throws HostException {
    var _ = update(hosts.manager(host), host, RebootTurn::ended);
    paused = Optional.empty();
  }

  /// @param since when the health path changed its response
  private void awaitBalancers(Turn turn, Instant since, String purpose)
      throws InterruptedException {
    var rest = Duration.between(pacer.now(), since.plus(turn.balancerWait().length()));
    if (rest.isPositive()) {
      long seconds = Math.ceilDiv(rest.toMillis(), 1000);
      say(turn.host(), "waiting %d s for load balancers to %s".formatted(seconds, purpose));
      pacer.pause(rest);
    }
  }

  /// Waits until the members of clusters on the host may be stopped. Once its turn has begun, the
  /// leader stops no other member.
  private void awaitClusters(RebootHost host) throws HostException, InterruptedException {
    if (hosts.ignoresClusters()) {
      ClusterWaits.ofNodes(hosts.manager(host), List.of(host.nodeId())).ignore();
      return;
    }
    var last = new ArrayList<ClusterWaits.HeldMember>();
    Check check =
        () -> {
          var held =
              new ClusterWaits(hosts.manager(host), it -> it.nodeId().equals(host.nodeId())).held();
          held.filter(it -> !last.contains(it)).ifPresent(it -> say(host, "waiting: " + it.text()));
          last.clear();
          held.ifPresent(last::add);
          return held.map(ClusterWaits.HeldMember::text);
        };
    try {
      await(host, POLL, Duration.ZERO, "see skep swarm status", check);
    } catch (UserError late) {
      throw last.isEmpty()
          ? late
          : new UserError(
              late.exit(), Failures.message(late), last.getFirst().hint(ClusterWaits.FLAG.name()));
    }
  }

  /// Waits for the host's node and for all managers.
  private void awaitSwarm(RebootHost host) throws InterruptedException {
    await(
        host,
        POLL,
        Duration.ZERO,
        "see skep node ls",
        () -> {
          var api = hosts.manager(host);
          var missing =
              api.get(NodesApi.list()).stream()
                  .filter(node ->
                      RebootPlan.isMissingManager(node)
                          || (node.id().equals(host.nodeId()) && !isReady(node)))
                  .map(Node::name)
                  .collect(Collectors.joining(", "));
          return missingIf(!missing.isEmpty(), "the swarm misses " + missing)
              .or(() ->
                  missingIf(!api.get(ManagersApi.status()).writable(), "the swarm has no leader"));
        });
  }

  private void awaitEngine(RebootHost host) throws InterruptedException {
    var hint = "see `journalctl -u docker -u skep` on the host";
    await(host, POLL, Duration.ZERO, hint, () -> missingEngine(host));
  }

  /// A node whose Engine has not come up is READY for a while, but has no Engine version.
  private Optional<String> missingEngine(RebootHost host) throws HostException {
    var node = hosts.manager(host).get(NodesApi.get(host.nodeId()));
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
        "see skep swarm status",
        () -> {
          var api = hosts.manager(host);
          var managers = api.get(NodesApi.list()).stream().filter(Node::isManagerOrToBe).toList();
          var leader =
              managers.stream()
                  .filter(node -> node.managerStatus().filter(ManagerStatus::leader).isPresent())
                  .map(Node::id)
                  .findFirst();
          boolean leads = managers.size() > 1 && leader.equals(Optional.of(host.nodeId()));
          if (leads) {
            say(host, "handing over the leadership");
            api.send(ManagersApi.transferLeader(Optional.empty()));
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
        "skep service why SERVICE shows the cause",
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
    var ready =
        api.get(NodesApi.list()).stream().filter(RebootRunner::isReady).map(Node::id).toList();
    var node = api.get(NodesApi.get(host.nodeId()));
    var tasks = api.get(TasksApi.list());
    return tasks.stream()
        .filter(task -> task.jobIteration().isEmpty() && !task.staysStopped())
        .filter(task ->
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
        || (new RebootTurn(node).isOpen()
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

  private static RebootTurn update(
      Api api, RebootHost host, Function<RebootTurn, NodeSpec> change) {
    return VersionConflicts.retried(() -> {
      var node = api.get(NodesApi.get(host.nodeId()));
      var spec = change.apply(new RebootTurn(node));
      if (!spec.equals(node.spec())) {
        var document = JsonText.read(ModelJson.write(spec));
        api.send(NodesApi.update(node.id(), node.version().index(), document, false));
      }
      return new RebootTurn(node.withSpec(spec));
    });
  }

  private void say(RebootHost host, String text) {
    progress.accept(host.shownName() + "  " + text);
  }
}
