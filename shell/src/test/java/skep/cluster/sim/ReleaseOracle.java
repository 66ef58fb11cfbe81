package skep.cluster.sim;

import static skep.cluster.sim.SimProject.DB;
import static skep.cluster.sim.SimProject.SERVICES;
import static skep.cluster.sim.SimProject.WEB;
import static skep.cluster.sim.UserInvariants.code;
import static skep.cluster.sim.UserInvariants.replicas;
import static skep.cluster.sim.UserInvariants.service;

import java.time.Duration;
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
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;
import skep.core.canary.Canaries;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Canary;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Maintenance;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Trial;
import skep.model.UrlCheck.UrlOutcome;

/// A version that has not succeeded gets all requests only if somebody asks for that version, and a
/// deployment that is seen to fail its visitors is not `succeeded`. The nodes' tables tell what
/// visitors get, and the containers what has run. No fault and no other command is an excuse.
final class ReleaseOracle {
  /// A canary that has failed so many requests has not had too few.
  private static final int FAILURES_SEEN = 40;

  private final SimScheduler world;
  private final SimCluster cluster;
  private final SimProject project;
  private final SimContainers containers;
  private final UserInvariants invariants;
  private final UserScript script;

  /// Images that fail their visitors, and that were only to be tried beside good tasks.
  private final Set<String> doomed = new TreeSet<>();

  /// Images of deployments that have succeeded.
  private final Set<String> released = new TreeSet<>();

  /// What each deployment gave its services, by its id and the service's.
  private final Map<String, Code> deployed = new TreeMap<>();

  /// The good images that have served beside another version, and those that were taken for bad.
  final Set<String> goodCompared = new TreeSet<>();

  final Set<String> falseAlarms = new TreeSet<>();

  ReleaseOracle(
      SimScheduler world,
      SimCluster cluster,
      SimProject project,
      SimContainers containers,
      UserInvariants invariants,
      UserScript script) {
    this.world = world;
    this.cluster = cluster;
    this.project = project;
    this.containers = containers;
    this.invariants = invariants;
    this.script = script;
  }

  boolean isDoomed(String image) {
    return doomed.contains(image);
  }

  void wrote(UserCommand command, ClusterState before, ClusterState after) {
    for (var name : SERVICES) {
      var image = service(after, name).map(it -> code(it).image());
      if (image.isEmpty() || !command.names(name)) {
        continue;
      }
      if (command.asksForVersions()) {
        doomed.remove(image.get());
      }
      boolean isChanged = !image.equals(service(before, name).map(it -> code(it).image()));
      if (command.kind == Kind.STACK_ROLLBACK && !command.has("--to") && isChanged) {
        rolledBack(command, name, image.get(), before);
      }
    }
    if (command.has("--canary")) {
      noteCanary(command.release.image(WEB), before);
    }
    noteSituations(command, before, after);
  }

  private void rolledBack(UserCommand command, String name, String image, ClusterState before) {
    if (!released.contains(image)) {
      invariants.fail(Check.ROLLBACK, "%s goes to %s, which has not succeeded", command, image);
    }
    int number = Integer.parseInt(image.substring(name.length() + 1));
    if (before.all(Deployment.KIND).values().stream()
        .filter(it -> it.verdict() == DeploymentVerdict.FAILED)
        .flatMap(it -> it.services().stream().map(each -> deployed.get(it.id() + each.id())))
        .anyMatch(it -> it != null && it.image().equals(name + ":" + (number + 1)))) {
      script.saw(Situation.ROLLBACK_PAST_FAILED_RELEASE);
    }
  }

  /// A canary can only find out what the old tasks do better.
  private void noteCanary(String image, ClusterState before) {
    var old =
        service(before, WEB).stream()
            // After `stack deploy`, the old tasks have no route.
            .filter(web -> ServiceRules.of(web.labels()).usesProjectFiles())
            .flatMap(web -> before.tasksOfService(web.id()).values().stream())
            .filter(task -> task.isLive() && !doomed.contains(image(task)))
            .toList();
    if (project.quality(image).failsVisitors()
        && old.stream().anyMatch(task -> task.state() == TaskState.RUNNING)
        && old.stream().noneMatch(task -> project.quality(image(task)).failsVisitors())) {
      doomed.add(image);
    }
  }

  private static String image(Task task) {
    return task.spec().containerSpec().image();
  }

  private void noteSituations(UserCommand command, ClusterState before, ClusterState after) {
    var old =
        service(before, WEB)
            .filter(web -> doomed.contains(code(web).image()))
            .filter(web -> Canaries.open(before, web.id(), web.specVersion()).isPresent())
            .filter(web -> web.hold().isEmpty());
    var now = service(after, WEB);
    if (old.isPresent() && now.isPresent() && !old.get().spec().equals(now.get().spec())) {
      switch (command.kind) {
        case ENV_SET, SERVICE_UPDATE -> script.saw(Situation.CANARY_EDITED);
        case SCALE, STOP -> script.saw(Situation.CANARY_SCALED);
        case RESTART -> script.saw(Situation.CANARY_RESTARTED);
        default -> {}
      }
    }
  }

  /// @param command the one that wrote this batch
  void committed(
      ClusterState before, ClusterState after, Batch batch, Optional<UserCommand> command) {
    for (var action : batch.actions()) {
      switch (action) {
        case StoreAction.Put(Service service) ->
            before.service(service.id()).ifPresent(old -> checkReplicas(old, service, command));
        case StoreAction.Put(Deployment deployment) -> check(deployment, after);
        case StoreAction.Put(Canary canary) -> noteOutcome(canary, after);
        case StoreAction.Put(Trial trial) ->
            trial.comparison().ifPresent(it -> noteOutcome(trial.id(), it, before));
        case StoreAction.Put(Task task) -> checkStop(task, before, after);
        default -> {}
      }
    }
  }

  private void checkReplicas(Service old, Service service, Optional<UserCommand> command) {
    if (replicas(old) != replicas(service) && command.filter(it -> it.kind.scales()).isEmpty()) {
      invariants.fail(
          Check.REPLICAS,
          "%s goes from %d to %d replicas by %s",
          service.name(),
          replicas(old),
          replicas(service),
          command.map(UserCommand::toString).orElse("itself"));
    }
  }

  private void check(Deployment deployment, ClusterState state) {
    var url = deployment.urlCheck().map(it -> it.outcome());
    var web = service(state, WEB).map(it -> code(it).image()).orElse("");
    if (url.equals(Optional.of(UrlOutcome.FAILED))) {
      script.saw(Situation.URL_FAILED);
      // While the rollout is held, the failed requests went to an earlier version.
      if (project.quality(web) == Quality.GOOD
          && service(state, WEB).filter(it -> it.rollout().isHeld()).isEmpty()
          && deployment.urlCheck().get().reason().contains("requests failed")) {
        falseAlarms.add(web);
      }
    }
    for (var rollout : deployment.services()) {
      var key = deployment.id() + rollout.id();
      var now = state.service(rollout.id()).map(UserInvariants::code);
      now.ifPresent(code -> deployed.putIfAbsent(key, code));
      var code = deployed.get(key);
      if (deployment.verdict() != DeploymentVerdict.SUCCEEDED || code == null) {
        continue;
      }
      var name = SimProject.shortName(rollout.name());
      // The failure of a one-shot in a rollback is a warning.
      boolean mayFail =
          deployment.cause() == Deployment.DeploymentCause.ROLLBACK
              && name.equals(SimProject.MIGRATE);
      boolean hasRun =
          containers
              .of(name)
              .anyMatch(it -> it.code.equals(code) && (mayFail || it.hasSucceeded()));
      if (!now.equals(Optional.of(code)) || (rollout.wantsTasks() && !hasRun)) {
        invariants.fail(
            Check.VERDICT, "revision %d has succeeded without %s", deployment.revision(), code);
      }
      boolean isSeen =
          project.hasRoute()
              && rollout.wantsTasks()
              && state.all(Maintenance.KIND).isEmpty()
              && !url.equals(Optional.of(UrlOutcome.NO_URL))
              && project.quality(code.image()) == Quality.FAILS_REQUESTS;
      if (isSeen || (doomed.contains(code.image()) && rollout.wantsTasks())) {
        invariants.fail(
            Check.VERDICT, "revision %d has succeeded with %s", deployment.revision(), code);
      }
      released.add(code.image());
    }
  }

  private void noteOutcome(Canary canary, ClusterState state) {
    var image = state.service(canary.id()).map(it -> code(it).image()).orElse("");
    int failures =
        containers
            .of(WEB)
            .filter(it -> it.task.specVersion().equals(canary.specVersion()))
            .mapToInt(it -> cluster.visitors.failures.getOrDefault(it.task.id(), 0))
            .sum();
    if (canary.progress().outcome() == CanaryOutcome.TOO_FEW_REQUESTS && failures < FAILURES_SEEN) {
      doomed.remove(image);
    }
    if (canary.progress().outcome() == CanaryOutcome.FAILED) {
      tookForBad(canary.id(), canary.specVersion().index());
    }
  }

  private void noteOutcome(String serviceId, Comparison comparison, ClusterState before) {
    var service = before.service(serviceId);
    if (service.isEmpty()) {
      return;
    }
    var image = code(service.get()).image();
    if (comparison.outcome() == CanaryOutcome.PASSED && project.quality(image) == Quality.GOOD) {
      goodCompared.add(image);
    }
    // A leader that cannot reach the new tasks has reason to stop them.
    if (comparison.hasFailed() && comparison.reason().contains("requests")) {
      tookForBad(serviceId, service.get().specVersion().index());
      if (comparison.takesBack() && before.all(Canary.KIND).isEmpty()) {
        script.saw(Situation.UPDATE_TAKEN_BACK);
      }
    }
  }

  /// Services that were written together have the same spec version, so the id has to match too.
  private void tookForBad(String serviceId, long specVersion) {
    containers
        .of(WEB)
        .filter(it -> it.task.serviceId().equals(serviceId))
        .filter(it -> it.task.specVersion().index() == specVersion)
        .map(it -> it.code.image())
        .filter(image -> project.quality(image) == Quality.GOOD)
        .forEach(falseAlarms::add);
  }

  /// A service that leaves is told to stop only after the dependents that leave with it have ended,
  /// or have had their time.
  private void checkStop(Task task, ClusterState before, ClusterState after) {
    var name = SimProject.shortName(task.serviceName());
    boolean isToldNow =
        task.desiredState().compareTo(TaskState.RUNNING) > 0
            && before
                .task(task.id())
                .filter(old -> old.isLive() && old.state() == TaskState.RUNNING)
                .isPresent();
    if (!isToldNow || !isLeaving(after, name) || !invariants.isCalmSince(world.now())) {
      return;
    }
    for (var dependent : SERVICES) {
      if (!SimProject.dependencies(dependent).contains(name) || !isLeaving(after, dependent)) {
        continue;
      }
      if (isLeaving(before, name) && containers.of(dependent).anyMatch(this::hasJustStopped)) {
        script.saw(Situation.STOPPED_IN_ORDER);
      }
      containers
          .of(dependent)
          .filter(it -> it.isRunning() && it.wasHealthy && !it.isStopping())
          .filter(it ->
              before.task(it.task.id()).filter(old -> old.state() == TaskState.RUNNING).isPresent())
          .forEach(it -> invariants.fail(Check.STOP_ORDER, "%s is stopped before %s", name, it));
    }
  }

  private boolean hasJustStopped(Container container) {
    return container.wasHealthy
        && container.signalledAt.filter(world.now().minusSeconds(5)::isBefore).isPresent();
  }

  private static boolean isLeaving(ClusterState state, String name) {
    return service(state, name).filter(it -> replicas(it) > 0).isEmpty();
  }

  /// The database never goes back by itself to a version that a later one has followed.
  void starts(Container container) {
    if (container.service.equals(DB)) {
      containers
          .of(DB)
          .filter(other ->
              other.hasStarted && other.task.serviceId().equals(container.task.serviceId()))
          .filter(other -> other.task.specVersion().index() > container.task.specVersion().index())
          .filter(other -> !other.code.equals(container.code))
          .filter(_ ->
              service(cluster.committed(), DB)
                  .filter(it -> code(it).equals(container.code))
                  .isEmpty())
          .forEach(later -> invariants.fail(Check.DATA, "%s starts after %s", container, later));
    }
  }

  /// Checks the nodes' tables twice a second. Ports and routes outside a canary's share lead only
  /// to `backends`.
  void watchVisitors() {
    for (var host : invariants.members()) {
      for (var route : host.ingress().table().httpRoutes()) {
        List<String> images =
            route.backends().stream()
                .flatMap(backend -> containers.ofTask(backend.taskId()).stream())
                .map(it -> it.code.image())
                .toList();
        if (images.stream().anyMatch(doomed::contains)) {
          invariants.fail(Check.VISITORS, "%s gives its visitors %s unasked", host.name, images);
        }
      }
    }
    world.schedule(Duration.ofMillis(500), this::watchVisitors);
  }
}
