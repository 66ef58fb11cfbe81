package skep.cluster.sim;

import static skep.cluster.sim.SimProject.DB;
import static skep.cluster.sim.SimProject.MIGRATE;
import static skep.cluster.sim.SimProject.SERVICES;
import static skep.cluster.sim.SimProject.WEB;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.cluster.sim.SimContainers.Code;
import skep.cluster.sim.SimContainers.Container;
import skep.cluster.sim.SimProject.Quality;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.sim.UserScript.Situation;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Canary;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.Deployment;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.ProjectVariables;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// What users may rely on. The log tells what each command wrote, and the engines tell what ran;
/// skep's own verdicts, such as holds and update states, excuse nothing.
final class UserInvariants implements SimContainers.Listener {
  /// Exit codes that say that nothing was changed.
  private static final Set<Integer> REFUSALS = Set.of(2, 3, 4, 6, 9);

  /// How long a fault may still have effects after its end.
  private static final Duration AFTERMATH = Duration.ofSeconds(60);

  private static final Set<Check> UNDER_ANY_RULES =
      Set.of(Check.VISITORS, Check.REPLICAS, Check.REFUSED, Check.HEALED);

  private static final Duration START_LIMIT = Duration.ofSeconds(45);

  private final SimScheduler world;
  private final SimCluster cluster;
  private final SimProject project;
  private final SimContainers containers;
  private final UserScript script;
  private final Set<Check> checks;
  private final Map<String, UserCommand> commands = new TreeMap<>();
  private final List<UserCommand> running = new ArrayList<>();
  private final List<Permit> permits = new ArrayList<>();

  /// Ids of the migration's tasks that may be interrupted.
  private final Set<String> interruptible = new TreeSet<>();

  /// Ids of the tasks that may stop without a successor.
  private final Set<String> expendable = new TreeSet<>();

  /// Ids of the tasks whose successor was made while their service had one replica.
  private final Set<String> replacedAsOnlyReplica = new TreeSet<>();

  final Set<String> removed = new TreeSet<>();
  final ReleaseOracle releases;
  final CommandOracle changes;
  final BlameOracle blame;

  /// Whether `stack deploy` has replaced the rules of `up`, which most checks assume.
  private boolean hasSwarmRules;

  /// The last time at which a host was broken, or a node was drained or down.
  private Instant troubledUntil = Instant.EPOCH;

  private int checkedBatches;

  /// The invariants, by the names that `-Dskep.check` takes.
  enum Check {
    /// Exit code 0 means that the command's version ran.
    RAN,
    /// A command whose services were replaced before they ran does not exit with 0.
    REPLACED,
    /// An `up` does not overwrite other code that was deployed after it had read.
    OVERLAP,
    /// No version starts before the dependencies that it was deployed with have succeeded.
    ORDER,
    /// A refused command has changed nothing.
    REFUSED,
    /// A healthy task stops only for a successor.
    SERVING,
    /// A version that fails requests as a canary replaces no task, and its `up` fails.
    CANARY,
    /// Nodes show the maintenance that was last asked for, and asking changes no service.
    MAINTENANCE,
    /// A volume has one writer, on one host.
    WRITER,
    /// A running one-shot is not interrupted unasked.
    ONE_SHOT,
    /// A start-first service starts beside a task that is still stopping.
    START_FIRST,
    /// A good `up` that nothing disturbs succeeds.
    PROGRESS,
    /// In the end, a good release runs.
    HEALED,
    /// Visitors get a bad canary only within its share.
    VISITORS,
    /// A stored `succeeded` means that the deployment's versions ran, and that none was seen to
    /// fail.
    VERDICT,
    /// A plain rollback goes to versions that have succeeded.
    ROLLBACK,
    /// A plain rollback of the project or of a service goes to no version that was blamed.
    BLAME,
    /// Each write that gives a service another version begins a deployment of that version.
    JUDGED,
    /// An undisturbed new image by command gets the verdict and the take-back that it deserves.
    COMMAND,
    /// A change that replaces no task begins no deployment, and ends none.
    SMALL_CHANGE,
    /// Only commands that name a number of replicas change it.
    REPLICAS,
    /// The database does not return to an older version by itself.
    DATA,
    /// Dependents that leave stop first.
    STOP_ORDER
  }

  /// A command's permission to start an image once other images have succeeded.
  ///
  /// @param awaited images by service; a service that is removed drops out
  private record Permit(String image, Map<String, String> awaited) {}

  UserInvariants(
      SimScheduler world,
      SimCluster cluster,
      SimProject project,
      SimContainers containers,
      UserScript script,
      Set<Check> checks) {
    this.world = world;
    this.cluster = cluster;
    this.project = project;
    this.containers = containers;
    this.script = script;
    this.checks = checks;
    this.releases = new ReleaseOracle(world, cluster, project, containers, this, script);
    this.changes = new CommandOracle(world, project, containers, this, script);
    this.blame = new BlameOracle(world, project, containers, this, script);
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency.
  void fail(Check check, String format, Object... arguments) {
    if (checks.contains(check) && (!hasSwarmRules || UNDER_ANY_RULES.contains(check))) {
      throw new AssertionError(check + ": " + String.format(format, arguments));
    }
  }

  /// A host, the network or the leader is broken from now on for so long.
  void troubled(Duration length) {
    var end = world.now().plus(length);
    if (end.isAfter(troubledUntil)) {
      troubledUntil = end;
    }
  }

  boolean isCalmSince(Instant time) {
    return troubledUntil.plus(AFTERMATH).isBefore(time);
  }

  void began(UserCommand command) {
    commands.put(command.id, command);
    running.add(command);
  }

  /// Reads the new entries of the log.
  void afterEvent() {
    var group = cluster.group();
    while (checkedBatches < group.log().size()) {
      var batch = group.log().get(checkedBatches);
      var before = group.stateAfter(checkedBatches);
      var after = group.stateAfter(++checkedBatches);
      Optional<UserCommand> writer = Optional.empty();
      for (var outcome : batch.outcomes()) {
        var command = commands.get(UserCommand.idIn(outcome.requestId()));
        if (command != null) {
          writer = Optional.of(command);
          command.hasChangedSomething |= changesSomething(command, before, after, batch);
          if (command.isDecisive(outcome.requestId())) {
            if (command.kind == Kind.UP && command.hasWritten()) {
              fail(Check.RAN, "%s has deployed twice", command);
            }
            wrote(command, before, after);
          }
        }
      }
      committed(before, after, batch);
      releases.committed(before, after, batch, writer);
      changes.committed(before, after, batch, writer);
      blame.committed(before, after, batch, writer);
    }
  }

  private void committed(ClusterState before, ClusterState after, Batch batch) {
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(Service service)) {
        script.detail(describe(service));
        if (service.rollout().isPaused() && !service.name().equals(SimProject.fullName(DB))) {
          script.saw(Situation.UPDATE_PAUSED);
        }
        if (batch.outcomes().isEmpty()
            && before.service(service.id()).filter(old -> !isSame(old, service)).isPresent()) {
          script.saw(Situation.AUTOMATIC_ROLLBACK);
        }
      }
      if (action instanceof StoreAction.Put(Deployment it) && !it.isRunning()) {
        script.detail("release %d: %s %s".formatted(it.revision(), it.outcome(), it.reason()));
      }
      if (action instanceof StoreAction.Put(Canary canary)) {
        script.detail(canary.progress().text());
        if (canary.progress().outcome() == CanaryOutcome.PASSED) {
          script.saw(Situation.CANARY_PASSED);
        }
      }
      if (action.kind().equals(Service.KIND)) {
        noteFewerReplicas(action.id(), before, after);
      }
      // The leader may not have heard yet that a container has become healthy.
      if (action.kind().equals(Task.KIND)
          && after.task(action.id()).filter(Task::isLive).isEmpty()
          && before
              .task(action.id())
              .filter(old -> old.isLive() && old.state() != TaskState.RUNNING)
              .isPresent()) {
        expendable.add(action.id());
      }
      // The leader cannot protect a container of which it has not heard yet.
      if (action.kind().equals(Task.KIND)
          && after.task(action.id()).filter(Task::isLive).isEmpty()
          && before
              .task(action.id())
              .filter(old -> old.isLive() && old.state().compareTo(TaskState.READY) < 0)
              .isPresent()) {
        interruptible.add(action.id());
      }
    }
    for (var state : List.of(before, after)) {
      for (var node : state.nodes().values()) {
        if (node.status().state() == NodeState.DOWN
            || node.spec().availability() == Availability.DRAIN) {
          troubled(Duration.ZERO);
          for (var task : state.tasks().values()) {
            if (task.nodeId().equals(Optional.of(node.id()))) {
              interruptible.add(task.id());
              expendable.add(task.id());
            }
          }
        }
      }
    }
  }

  /// [Check#REPLICAS] demands a command for that. `compose down` removes the dependents of a
  /// service too.
  private void noteFewerReplicas(String id, ClusterState before, ClusterState after) {
    long now = after.service(id).map(it -> replicas(it)).orElse(0L);
    if (before.service(id).filter(old -> replicas(old) > now).isPresent()) {
      var tasks = before.tasksOfService(id).keySet();
      expendable.addAll(tasks);
      if (now == 0) {
        interruptible.addAll(tasks);
      }
    }
    var existing =
        before.tasksOfService(id).values().stream().filter(it -> !it.state().isTerminal());
    var ids = existing.map(Task::id).toList();
    if (before.service(id).filter(old -> replicas(old) == 1).isPresent() && ids.size() > 1) {
      replacedAsOnlyReplica.addAll(ids);
    }
  }

  private static String describe(Service service) {
    return "%s is %s x%d, restart %d%s%s"
        .formatted(
            service.name(),
            code(service),
            replicas(service),
            service.spec().taskTemplate().forceUpdate(),
            service.updateStatus().map(update -> ", " + update.state()).orElse(""),
            service
                .hold()
                .map(hold -> ", held" + hold.awaited().map(it -> ": " + it.message()).orElse(""))
                .orElse(""));
  }

  private static boolean changesSomething(
      UserCommand command, ClusterState before, ClusterState after, Batch batch) {
    return SERVICES.stream()
            .anyMatch(name ->
                !service(before, name)
                    .map(Service::spec)
                    .equals(service(after, name).map(Service::spec)))
        || batch.actions().stream()
            .map(StoreAction::kind)
            .anyMatch(
                command.kind == Kind.NODE ? Node.KIND::equals : ProjectVariables.KIND::equals);
  }

  private void wrote(UserCommand command, ClusterState before, ClusterState after) {
    script.detail(command.id + " writes");
    hasSwarmRules |= command.kind == Kind.STACK_DEPLOY;
    var changed = SERVICES.stream().filter(name -> isTakenAway(name, before, after)).toList();
    if (command.kind == Kind.UP && !command.hasWritten()) {
      checkOlderUpDoesNotWin(command, before, after);
    }
    for (var other : running) {
      if (!other.equals(command)) {
        boolean isHarmless = other.hasWritten() && CommandOracle.isSmall(command, before, after);
        other.isDisturbed |= !changed.isEmpty() || (command.kind.deploys() && !isHarmless);
        changed.forEach(name -> noteReplacement(other, command, name, after));
      }
    }
    if (command.kind.deploys()) {
      noteDeployment(command, before, after);
    }
    command.wroteAt = command.wroteAt.or(() -> Optional.of(world.now()));
    noteRequestedStops(command, before, after);
    releases.wrote(command, before, after);
    noteSituations(command, before, after);
  }

  /// Whether the service was replaced, stopped or removed.
  private static boolean isTakenAway(String name, ClusterState before, ClusterState after) {
    var now = service(after, name);
    return service(before, name)
        .filter(old ->
            now.isEmpty()
                || !isSame(old, now.get())
                || (replicas(old) > 0 && replicas(now.get()) == 0))
        .isPresent();
  }

  private void noteReplacement(
      UserCommand waiting, UserCommand writer, String name, ClusterState after) {
    var own = waiting.deployed.get(name);
    boolean isBack =
        service(after, name).filter(it -> replicas(it) > 0 && code(it).equals(own)).isPresent();
    boolean hasDoneItsWork =
        service(after, name).filter(it -> code(it).equals(own)).isPresent()
            && containers.of(name).anyMatch(it -> it.code.equals(own) && it.hasCompleted);
    if (own != null
        && waiting.changed.contains(name)
        && !isBack
        && !hasDoneItsWork
        && notRun(waiting).isPresent()) {
      script.saw(Situation.REPLACED_WHILE_WAITING);
      waiting.replacement = Optional.of(writer + " replaced, stopped or removed " + name);
    }
  }

  private void noteDeployment(UserCommand command, ClusterState before, ClusterState after) {
    for (var name : command.kind == Kind.UP ? command.scope() : SERVICES) {
      var service = service(after, name);
      if (service.isEmpty()) {
        continue;
      }
      var code = code(service.get());
      boolean isChanged = service(before, name).filter(it -> isSame(it, service.get())).isEmpty();
      if (command.kind == Kind.UP) {
        code = new Code(command.release.image(name), code.environment(), code.memory());
        permits.add(new Permit(code.image(), awaited(command, name, after)));
      } else if ((command.asksForVersions() || command.has("--image")) && command.names(name)) {
        permits.add(new Permit(code.image(), new TreeMap<>()));
      }
      if ((isChanged || command.kind == Kind.UP) && replicas(service.get()) > 0) {
        command.deployed.put(name, code);
      }
      if (isChanged) {
        command.changed.add(name);
      }
    }
  }

  /// Nothing waits for a service that is deployed without replicas.
  private static Map<String, String> awaited(UserCommand up, String name, ClusterState after) {
    var awaited = new TreeMap<String, String>();
    for (var other : SimProject.dependencies(name)) {
      if (up.scope().contains(other)
          && service(after, other).filter(it -> replicas(it) > 0).isPresent()) {
        awaited.put(other, up.release.image(other));
      }
    }
    return awaited;
  }

  private void noteRequestedStops(UserCommand command, ClusterState before, ClusterState after) {
    boolean interrupts =
        command.has("--interrupt")
            || (Set.of(Kind.RESTART, Kind.STOP, Kind.DOWN, Kind.SCALE).contains(command.kind)
                && command.names(MIGRATE));
    for (var name : SERVICES) {
      var old = service(before, name);
      var now = service(after, name);
      if (old.isEmpty()) {
        continue;
      }
      var tasks = before.tasksOfService(old.get().id()).keySet();
      if (now.isEmpty()) {
        permits.forEach(permit -> permit.awaited().remove(name));
      }
      if (name.equals(MIGRATE) && interrupts) {
        interruptible.addAll(tasks);
      }
    }
  }

  private void noteSituations(UserCommand command, ClusterState before, ClusterState after) {
    if (command.kind == Kind.UP
        && isTakenAway(MIGRATE, before, after)
        && containers.of(MIGRATE).anyMatch(Container::isRunning)) {
      script.saw(Situation.DEPLOYED_DURING_MIGRATION);
    }
    boolean hasFailedHold =
        service(before, WEB)
            .flatMap(Service::hold)
            .flatMap(hold -> hold.awaited().filter(awaited -> awaited.hasFailed()))
            .isPresent();
    if (hasFailedHold
        && command.hasChangedSomething
        && (command.kind == Kind.SCALE || command.kind == Kind.RESTART)
        && command.names(SimProject.API)) {
      script.saw(Situation.DEPENDENCY_OF_FAILED_RELEASE_CHANGED);
    }
  }

  /// The releases are outside git, so none is known to be an ancestor of another.
  private void checkOlderUpDoesNotWin(UserCommand up, ClusterState before, ClusterState after) {
    for (var other : overtakers(up)) {
      for (var name : other.deployed.keySet()) {
        var theirs = Optional.of(other.release.image(name));
        if (image(before, name).equals(theirs) && !image(after, name).equals(theirs)) {
          fail(
              Check.OVERLAP,
              "%s overwrites %s of %s, which wrote after it had read",
              up,
              name,
              other);
        }
      }
    }
  }

  /// The `up`s that have deployed other code since this one read.
  private List<UserCommand> overtakers(UserCommand up) {
    return commands.values().stream()
        .filter(other -> other.kind == Kind.UP && !other.changed.isEmpty() && other.hasWritten())
        .filter(other -> !other.release.images().equals(up.release.images()))
        .filter(other -> up.readAt.filter(other.wroteAt.orElseThrow()::isAfter).isPresent())
        .filter(other -> up.wroteAt.filter(other.wroteAt.orElseThrow()::isAfter).isEmpty())
        .toList();
  }

  /// The hosts that have not ended for good.
  List<SimCluster.Host> members() {
    return cluster.hosts().values().stream().filter(it -> !removed.contains(it.name)).toList();
  }

  void ended(UserCommand command, int exit) {
    afterEvent();
    running.remove(command);
    if (REFUSALS.contains(exit)) {
      script.saw(Situation.REFUSED);
      if (command.hasChangedSomething) {
        fail(Check.REFUSED, "%s exits with %d, but has changed something", command, exit);
      }
    }
    if (command.kind == Kind.UP) {
      upEnded(command, exit);
    }
    changes.ended(command, exit);
    if (exit == 0 && !command.isDetached()) {
      notRun(command)
          .ifPresent(code -> fail(Check.RAN, "%s exits with 0, but %s never ran", command, code));
      command.replacement.ifPresent(
          how -> fail(Check.REPLACED, "%s exits with 0, although %s", command, how));
    }
  }

  private void upEnded(UserCommand up, int exit) {
    if (up.has("--canary") && releases.isDoomed(up.release.image(WEB))) {
      if (exit == 0) {
        fail(Check.CANARY, "%s fails requests, but exits with 0", up);
      } else if (containers
          .of(WEB)
          .anyMatch(it -> it.wasHealthy && releases.isDoomed(it.code.image()))) {
        script.saw(Situation.CANARY_TAKEN_BACK);
      }
    }
    checkVisitors(up, exit);
    if (!overtakers(up).isEmpty()) {
      script.saw(Situation.UP_OVERTAKEN_BEFORE_ITS_WRITE);
    }
    if (exit == 0 || exit == 1) {
      script.saw(exit == 0 ? Situation.UP_SUCCEEDED : Situation.UP_FAILED);
    }
    if (up.hasWritten() && up.outages > 0 && !up.hasLostResponse) {
      script.saw(Situation.CUT_OFF_WHILE_WAITING);
    }
    if (exit == 0 && !up.hasWritten()) {
      // It claims that its release is deployed already.
      for (var name : up.scope()) {
        var image = up.release.image(name);
        boolean isStopped =
            service(cluster.committed(), name).filter(it -> replicas(it) == 0).isPresent();
        if (!isStopped
            && containers.of(name).noneMatch(it -> it.code.image().equals(image) && ran(it, up))) {
          fail(Check.RAN, "%s exits with 0 without a write, but %s never ran", up, image);
        }
      }
    }
    boolean isGood =
        up.scope().stream()
            .allMatch(name -> project.quality(up.release.image(name)) == Quality.GOOD);
    // A release without `web` also fails its URL check if an earlier, failing `web` still serves.
    isGood &=
        up.scope().contains(WEB)
            || containers
                .of(WEB)
                .filter(Container::isServing)
                .noneMatch(it -> project.quality(it.code.image()) == Quality.FAILS_REQUESTS);
    boolean wasHeard = up.outages == 0 || up.hasReachedLeader;
    boolean isAlarmFalse = releases.falseAlarms.contains(up.release.image(WEB));
    if (exit != 0
        && isGood
        && wasHeard
        && !isAlarmFalse
        && !up.isDisturbed
        && isCalmSince(up.startedAt)) {
      fail(Check.PROGRESS, "%s is good and undisturbed, but exits with %d", up, exit);
    }
  }

  /// A plain `up` of a version that fails its visitors beside good tasks is taken back.
  private void checkVisitors(UserCommand up, int exit) {
    var image = up.release.image(WEB);
    var earlier = containers.of(WEB).filter(it -> !it.code.image().equals(image));
    var served =
        earlier
            .filter(it -> it.wasHealthy && it.createdAt.plusSeconds(10).isBefore(up.startedAt))
            .filter(it ->
                up.wroteAt.isPresent()
                    && it.signalledAt
                        .or(() -> it.endedAt)
                        .filter(up.wroteAt.get().plusSeconds(3)::isAfter)
                        .isEmpty())
            .map(it -> project.quality(it.code.image()))
            .toList();
    boolean isCompared =
        up.line.startsWith("up ")
            && up.changed.contains(WEB)
            && project.quality(image).failsVisitors()
            && !served.isEmpty()
            && served.stream().allMatch(Quality.GOOD::equals)
            && !up.isDisturbed
            && !hasSwarmRules
            && isCalmSince(up.startedAt);
    if (isCompared && exit == 0) {
      fail(Check.VISITORS, "%s fails half of its visitors, but exits with 0", up);
    }
  }

  /// A version that the command deployed, and that has not run.
  private Optional<Code> notRun(UserCommand command) {
    return command.deployed.entrySet().stream()
        .filter(each ->
            containers
                .of(each.getKey())
                .noneMatch(it -> it.code.equals(each.getValue()) && ran(it, command)))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  /// Each `up` runs the migration again, unless it believes that it still runs.
  private boolean ran(Container container, UserCommand command) {
    if (!container.service.equals(MIGRATE)) {
      return command.awaitsHealth() ? container.wasHealthy : container.hasStarted;
    }
    // The failure of a migration in a rollback is a warning.
    if (command.kind == Kind.STACK_ROLLBACK) {
      return container.hasStarted;
    }
    return container.hasCompleted
        && (command.kind != Kind.UP
            || !isCalmSince(command.startedAt)
            || container.endedAt.orElseThrow().plusSeconds(5).isAfter(command.startedAt));
  }

  @Override
  public void starts(Container container) {
    releases.starts(container);
    var image = container.code.image();
    var own = permits.stream().filter(permit -> permit.image().equals(image)).toList();
    if (own.stream().noneMatch(this::isFulfilled)) {
      fail(
          Check.ORDER,
          "%s starts, but was deployed to follow %s",
          container,
          own.stream().map(permit -> permit.awaited().values()).distinct().toList());
    }
    if (container.service.equals(DB)) {
      containers
          .of(DB)
          .filter(other ->
              other.isRunning() || (other.hasStarted && !other.host.equals(container.host)))
          .forEach(other -> fail(Check.WRITER, "%s starts, but %s has the data", container, other));
    }
    if (stoppingInSlotOf(container).isPresent()) {
      script.saw(Situation.STARTED_BESIDE_STOPPING_TASK);
    }
  }

  private boolean isFulfilled(Permit permit) {
    return permit.awaited().entrySet().stream()
        .allMatch(each ->
            containers
                .of(each.getKey())
                .anyMatch(it -> it.code.image().equals(each.getValue()) && it.hasSucceeded()));
  }

  @Override
  public void isSignalled(Container container) {
    var id = container.task.id();
    if (container.service.equals(MIGRATE) && !interruptible.contains(id)) {
      fail(Check.ONE_SHOT, "%s is interrupted unasked", container);
    }
    if (container.isServing() && !expendable.contains(id) && isCalmSince(world.now())) {
      checkSuccessor(container);
    }
  }

  private void checkSuccessor(Container old) {
    long replicas = service(cluster.committed(), old.service).map(it -> replicas(it)).orElse(0L);
    boolean startsFirst =
        project.startsFirst(
            old.service, replacedAsOnlyReplica.contains(old.task.id()) ? 1 : replicas);
    boolean hasSuccessor =
        containers
            .of(old.service)
            .filter(other -> !other.equals(old) && other.task.slot() == old.task.slot())
            .anyMatch(other ->
                other.isServing()
                    || (other.createdAt.isAfter(old.createdAt) && hasJustCrashedLate(other))
                    || (!startsFirst
                        && !other.hasStarted
                        && other.createdAt.isAfter(old.createdAt)));
    var others =
        containers
            .of(old.service)
            .filter(it -> !it.equals(old) && it.task.slot() == old.task.slot() && it.isServing())
            .toList();
    if (!others.isEmpty() && others.stream().allMatch(it -> releases.isDoomed(it.code.image()))) {
      fail(Check.CANARY, "%s is stopped for %s, which fails requests", old, others);
    }
    if (!hasSuccessor) {
      fail(Check.SERVING, "%s is stopped without a successor", old);
    }
  }

  /// The task before it was told to leave while it still served, and stops a few seconds later.
  private boolean hasJustCrashedLate(Container container) {
    return project.quality(container.code.image()) == Quality.CRASHES_LATER
        && container.signalledAt.isEmpty()
        && container.endedAt.filter(world.now().minusSeconds(5)::isBefore).isPresent();
  }

  /// Call it every few seconds. A broken version may wait for its restart delay instead.
  void checkWaitingStarts() {
    var state = cluster.committed();
    var limit = world.now().minus(START_LIMIT);
    if (!isCalmSince(limit) || service(state, WEB).flatMap(Service::hold).isPresent()) {
      return;
    }
    containers
        .of(WEB)
        .filter(it -> !it.hasStarted && it.createdAt.isBefore(limit))
        .filter(it -> project.quality(it.code.image()) == Quality.GOOD)
        .filter(it -> state.task(it.task.id()).filter(Task::isLive).isPresent())
        .forEach(waiting ->
            stoppingInSlotOf(waiting)
                .ifPresent(old -> fail(Check.START_FIRST, "%s waits for %s", waiting, old)));
  }

  private Optional<Container> stoppingInSlotOf(Container container) {
    return containers
        .of(container.service)
        .filter(other -> other.task.slot() == container.task.slot() && other.isStopping())
        .filter(other -> project.isSlowToStop(other.service))
        .findFirst();
  }

  static Optional<Service> service(ClusterState state, String name) {
    return Optional.ofNullable(state.serviceIds().get(SimProject.fullName(name)))
        .flatMap(state::service);
  }

  private static Optional<String> image(ClusterState state, String name) {
    return service(state, name).map(service -> code(service).image());
  }

  static Code code(Service service) {
    return Code.of(service.spec().taskTemplate());
  }

  private static boolean isSame(Service one, Service other) {
    return code(one).equals(code(other));
  }

  static long replicas(Service service) {
    return service.spec().mode().replicas();
  }
}
