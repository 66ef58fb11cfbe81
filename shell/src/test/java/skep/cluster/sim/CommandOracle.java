package skep.cluster.sim;

import static skep.cluster.sim.SimProject.MIGRATE;
import static skep.cluster.sim.SimProject.SERVICES;
import static skep.cluster.sim.SimProject.WEB;
import static skep.cluster.sim.UserInvariants.code;
import static skep.cluster.sim.UserInvariants.replicas;
import static skep.cluster.sim.UserInvariants.service;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.sim.SimContainers.Code;
import skep.cluster.sim.SimContainers.Container;
import skep.cluster.sim.SimProject.Quality;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Maintenance;
import skep.model.Service;
import skep.model.TaskSpec;

/// A change by command that replaces tasks is judged as `up` is, and one that replaces none leaves
/// the running deployments alone. The quality of an image tells which verdict is right.
final class CommandOracle {
  /// Longer than any undisturbed trial and its take-back.
  private static final Duration VERDICT_LIMIT = Duration.ofMinutes(6);

  private final SimScheduler world;
  private final SimProject project;
  private final SimContainers containers;
  private final UserInvariants invariants;
  private final UserScript script;

  /// The verdicts of undisturbed attempts, by the ids of their commands.
  private final Map<String, DeploymentVerdict> verdicts = new TreeMap<>();

  private Optional<Attempt> attempt = Optional.empty();
  private boolean hasSmallChange;

  /// A new image for a service of a project that was well, without a verdict yet. Only changes that
  /// replace no task have followed.
  private record Attempt(
      UserCommand command, String service, Code old, Code tried, String deployment, Instant at) {}

  CommandOracle(
      SimScheduler world,
      SimProject project,
      SimContainers containers,
      UserInvariants invariants,
      UserScript script) {
    this.world = world;
    this.project = project;
    this.containers = containers;
    this.invariants = invariants;
    this.script = script;
  }

  /// Whether the command only edits or scales, and neither replaces tasks nor stops or starts a
  /// service.
  static boolean isSmall(UserCommand command, ClusterState before, ClusterState after) {
    return (command.kind == Kind.SCALE || command.kind == Kind.SERVICE_UPDATE)
        && SERVICES.stream().allMatch(name -> keepsTasks(name, before, after));
  }

  private static boolean keepsTasks(String name, ClusterState before, ClusterState after) {
    var old = service(before, name);
    var now = service(after, name);
    return old.map(it -> it.spec().taskTemplate()).equals(now.map(it -> it.spec().taskTemplate()))
        && old.map(it -> replicas(it) > 0).equals(now.map(it -> replicas(it) > 0));
  }

  /// What the service's tasks run. A restart is no other version.
  static TaskSpec version(Service service) {
    return service.spec().taskTemplate().withForceUpdate(0);
  }

  /// The service, if it has got another version between these states.
  private static Optional<Service> renewed(String name, ClusterState before, ClusterState after) {
    return service(after, name)
        .filter(now ->
            before.service(now.id()).stream()
                .anyMatch(it -> !version(it).isEquivalent(version(now))));
  }

  /// @param command the one that wrote this batch
  void committed(
      ClusterState before, ClusterState after, Batch batch, Optional<UserCommand> command) {
    var deployments =
        batch.actions().stream()
            .filter(action -> action instanceof StoreAction.Put(Deployment _))
            .flatMap(action -> after.object(Deployment.KIND, action.id()).stream())
            .toList();
    var begun =
        deployments.stream()
            .filter(it -> before.object(Deployment.KIND, it.id()).isEmpty())
            .toList();
    if (command.isPresent() && isSmall(command.get(), before, after)) {
      checkSmallChange(command.get(), before, after, begun);
    } else if (command.isPresent()) {
      attempt = Optional.empty();
      for (var name : SERVICES) {
        renewed(name, before, after).ifPresent(it -> checkJudged(command.get(), it, before, begun));
      }
    }
    attempt = attempt.filter(it -> invariants.isCalmSince(it.at()));
    for (var deployment : deployments) {
      attempt
          .filter(it -> it.deployment().equals(deployment.id()) && !deployment.isRunning())
          .ifPresent(it -> checkVerdict(it, deployment.verdict(), after));
    }
  }

  private void checkSmallChange(
      UserCommand command, ClusterState before, ClusterState after, List<Deployment> begun) {
    if (!begun.isEmpty()) {
      invariants.fail(Check.SMALL_CHANGE, "%s replaces no task, but begins a deployment", command);
    }
    hasSmallChange |= command.hasChangedSomething;
    for (var old : before.all(Deployment.KIND).values()) {
      if (!old.isRunning() || !command.hasChangedSomething) {
        continue;
      }
      script.saw(Situation.SMALL_CHANGE_DURING_DEPLOYMENT);
      // Fewer replicas may be all that a rollout was waiting for.
      if (after
          .object(Deployment.KIND, old.id())
          .filter(it ->
              it.isRunning()
                  || (command.kind == Kind.SCALE && it.verdict() != DeploymentVerdict.REPLACED))
          .isEmpty()) {
        invariants.fail(
            Check.SMALL_CHANGE,
            "%s replaces no task, but ends release %d",
            command,
            old.revision());
      }
    }
  }

  private void checkJudged(
      UserCommand command, Service service, ClusterState before, List<Deployment> begun) {
    var own =
        begun.stream()
            .filter(it -> it.services().stream().anyMatch(each -> each.id().equals(service.id())))
            .findFirst();
    if (own.isEmpty()) {
      invariants.fail(Check.JUDGED, "%s deploys %s without a deployment", command, code(service));
    } else if (command.has("--image") && isWell(before)) {
      var name = SimProject.shortName(service.name());
      var old = code(before.service(service.id()).orElseThrow());
      attempt =
          Optional.of(new Attempt(command, name, old, code(service), own.get().id(), world.now()));
      hasSmallChange = false;
    }
  }

  /// Whether all services run their own, good versions, and visitors reach them.
  private boolean isWell(ClusterState state) {
    return state.all(Maintenance.KIND).isEmpty()
        && SERVICES.stream()
            .allMatch(name -> service(state, name).filter(it -> isWell(name, it)).isPresent());
  }

  private boolean isWell(String name, Service service) {
    var code = code(service);
    if (project.quality(code.image()) != Quality.GOOD || replicas(service) == 0) {
      return false;
    } else if (name.equals(MIGRATE)) {
      return containers.of(name).anyMatch(it -> it.code.equals(code) && it.hasCompleted)
          && containers.of(name).noneMatch(Container::isRunning);
    }
    var active = containers.of(name).filter(it -> it.isRunning() && !it.isStopping()).toList();
    var settled = world.now().minusSeconds(10);
    return active.size() == replicas(service)
        && active.stream()
            .allMatch(
                it -> it.code.equals(code) && it.wasHealthy && it.startedAt.isBefore(settled));
  }

  private void checkVerdict(Attempt ended, DeploymentVerdict verdict, ClusterState state) {
    attempt = Optional.empty();
    var command = ended.command();
    var quality = project.quality(ended.tried().image());
    verdicts.put(command.id, verdict);
    if (quality == Quality.CRASHES_LATER
        || invariants.releases.falseAlarms.contains(ended.tried().image())) {
      return;
    }
    boolean returns = quality != Quality.GOOD && project.takesBack(ended.service());
    // A comparison that fails while the old tasks serve takes back what is to pause otherwise.
    boolean mayReturn = quality.failsVisitors() && ended.service().equals(WEB);
    var expected =
        quality == Quality.GOOD
            ? DeploymentVerdict.SUCCEEDED
            : returns || (mayReturn && verdict == DeploymentVerdict.ROLLED_BACK)
                ? DeploymentVerdict.ROLLED_BACK
                : DeploymentVerdict.FAILED;
    if (verdict != expected) {
      invariants.fail(
          Check.COMMAND, "%s %s, but is %s, not %s", command, quality, verdict, expected);
    }
    var wanted = expected == DeploymentVerdict.ROLLED_BACK ? ended.old() : ended.tried();
    var stored = service(state, ended.service()).map(UserInvariants::code);
    var serving =
        containers.of(ended.service()).filter(Container::isServing).map(it -> it.code).toList();
    if (!stored.equals(Optional.of(wanted))
        || (expected != DeploymentVerdict.FAILED && !serving.contains(wanted))) {
      invariants.fail(
          Check.COMMAND, "%s leaves %s, and %s serve, not %s", command, stored, serving, wanted);
    }
    noteSituations(command, quality, expected);
  }

  private void noteSituations(UserCommand command, Quality quality, DeploymentVerdict verdict) {
    if (verdict != DeploymentVerdict.ROLLED_BACK) {
      script.saw(
          quality == Quality.GOOD
              ? Situation.COMMAND_SUCCEEDED
              : Situation.COMMAND_FAILED_AND_KEPT);
      return;
    }
    script.saw(
        quality.failsVisitors()
            ? Situation.COMMAND_FAILED_VISITORS_AND_TAKEN_BACK
            : Situation.COMMAND_CRASHED_AND_TAKEN_BACK);
    if (command.isDetached()) {
      script.saw(Situation.DETACHED_COMMAND_TAKEN_BACK);
    }
    if (hasSmallChange) {
      script.saw(Situation.SMALL_CHANGE_BEFORE_TAKE_BACK);
    }
  }

  /// A command that waits exits by the verdict.
  void ended(UserCommand command, int exit) {
    if (command.isDetached()) {
      return;
    }
    if (exit == 0 && attempt.filter(it -> it.command().equals(command)).isPresent()) {
      invariants.fail(Check.COMMAND, "%s exits with 0 before its verdict", command);
    }
    var verdict = verdicts.get(command.id);
    // A user who is cut off may miss a success, but never takes a failure for one.
    if (verdict != null
        && (verdict == DeploymentVerdict.SUCCEEDED
            ? exit != 0 && command.outages == 0
            : exit == 0)) {
      invariants.fail(Check.COMMAND, "%s is %s, but exits with %d", command, verdict, exit);
    }
  }

  void checkRegularly() {
    attempt
        .filter(it -> invariants.isCalmSince(it.at()))
        .filter(it -> it.at().plus(VERDICT_LIMIT).isBefore(world.now()))
        .ifPresent(it -> invariants.fail(Check.COMMAND, "%s gets no verdict", it.command()));
  }
}
