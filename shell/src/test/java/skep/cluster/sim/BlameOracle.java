package skep.cluster.sim;

import static skep.cluster.sim.CommandOracle.version;
import static skep.cluster.sim.SimProject.SERVICES;
import static skep.cluster.sim.UserInvariants.code;
import static skep.cluster.sim.UserInvariants.service;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.sim.SimContainers.Code;
import skep.cluster.sim.SimContainers.Container;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.ProblemList;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Service;
import skep.model.TaskSpec;

/// A plain rollback never leads to a version that skep has blamed. The list of problems tells what
/// is blamed, as it tells a user who watches `status`. The marks of the revisions are not read.
final class BlameOracle {
  private final SimScheduler world;
  private final SimProject project;
  private final SimContainers containers;
  private final UserInvariants invariants;
  private final UserScript script;
  private final List<Blamed> blamed = new ArrayList<>();

  /// The versions of the deployments that have succeeded.
  private final List<TaskSpec> succeeded = new ArrayList<>();

  /// @param failedAfter from its first start to its first crash, or else to the blame; empty if it
  ///   has never succeeded
  /// @param bringsImage whether no other version with its image had succeeded, so that later
  ///   versions with that image inherit the blame
  private record Blamed(
      String serviceId,
      String service,
      TaskSpec version,
      Instant at,
      Optional<Duration> failedAfter,
      boolean bringsImage) {

    boolean covers(TaskSpec other) {
      return bringsImage ? image(version).equals(image(other)) : version.isEquivalent(other);
    }
  }

  BlameOracle(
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

  private static String image(TaskSpec version) {
    return version.containerSpec().image();
  }

  /// Call it every few seconds. The list is costly, so it is read only while an image is bad.
  void readProblems(ManagerAccess leader) {
    var state = leader.state();
    if (state.services().values().stream()
        .allMatch(it -> project.quality(code(it).image()) == SimProject.Quality.GOOD)) {
      return;
    }
    var now = leader.asOf();
    var rows =
        state.services().values().stream()
            .map(service -> {
              var tasks = TaskHealth.of(state.tasksOfService(service.id()).values(), state::node);
              return ServiceHealth.of(service, tasks, state::node, now);
            })
            .toList();
    // Simulated managers answer at once.
    var reports = LeaderReports.read(leader, now).resultNow();
    for (var problem : ProblemList.of(rows, state.nodes().values(), List.of(), reports, now)) {
      if (problem.isFixedByRollback()) {
        service(state, SimProject.shortName(problem.services().getFirst()))
            // A good version may be behind a route that another service has broken.
            .filter(it ->
                problem.subject() == Problem.Subject.SERVICE
                    || project.quality(code(it).image()).failsVisitors())
            .ifPresent(it -> note(it, problem));
      }
    }
  }

  private void note(Service service, Problem problem) {
    var version = version(service);
    if (blamed.stream().anyMatch(it -> it.version().equals(version) && !isOutlasted(it))) {
      return;
    }
    var name = SimProject.shortName(service.name());
    script.add("# %s is blamed: %s".formatted(code(service), problem.kind()));
    var failedAfter =
        Optional.of(failedAfter(name, code(service)))
            .filter(_ -> succeeded.stream().anyMatch(version::isEquivalent));
    failedAfter.ifPresent(_ -> script.saw(Situation.BLAMED_AFTER_SUCCESS));
    boolean bringsImage =
        failedAfter.isPresent()
            && succeeded.stream()
                .filter(it -> image(it).equals(image(version)))
                .allMatch(version::isEquivalent);
    blamed.add(new Blamed(service.id(), name, version, world.now(), failedAfter, bringsImage));
  }

  private Duration failedAfter(String service, Code code) {
    var own = containers.of(service).filter(it -> it.hasStarted && it.code.equals(code)).toList();
    var start = own.stream().map(it -> it.startedAt).min(Instant::compareTo);
    var crash =
        own.stream()
            .filter(it -> it.signalledAt.isEmpty())
            .flatMap(it -> it.endedAt.stream())
            .min(Instant::compareTo);
    return Duration.between(start.orElse(world.now()), crash.orElse(world.now()));
  }

  /// Whether a container with the blamed image or version has since run twice as long as the
  /// failure took.
  private boolean isOutlasted(Blamed blame) {
    return blame.failedAfter().stream()
        .anyMatch(took ->
            containers
                .of(blame.service())
                .filter(it -> it.wasHealthy && blame.covers(it.task.spec().withForceUpdate(0)))
                .anyMatch(it -> ranSince(it, blame.at()).compareTo(took.multipliedBy(2)) >= 0));
  }

  private Duration ranSince(Container container, Instant time) {
    var start = container.startedAt.isAfter(time) ? container.startedAt : time;
    return Duration.between(start, container.endedAt.orElse(world.now()));
  }

  /// @param command the one that wrote this batch
  void committed(
      ClusterState before, ClusterState after, Batch batch, Optional<UserCommand> command) {
    command
        .filter(it -> it.kind == Kind.STACK_ROLLBACK || it.kind == Kind.SERVICE_ROLLBACK)
        .filter(it -> !it.has("--to"))
        .ifPresent(it ->
            SERVICES.stream()
                .filter(it::names)
                .flatMap(name -> service(after, name).stream())
                .forEach(service -> check(it, service, before)));
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(Deployment deployment)
          && deployment.verdict() == DeploymentVerdict.SUCCEEDED) {
        deployment.services().stream()
            .filter(it -> it.wantsTasks())
            .flatMap(it -> after.service(it.id()).stream())
            .forEach(it -> noteSuccess(version(it)));
      }
    }
  }

  /// A trial repeats the checks that a version has failed, so its success ends that blame.
  private void noteSuccess(TaskSpec version) {
    succeeded.add(version);
    blamed.removeIf(it -> it.failedAfter().isEmpty() && it.covers(version));
  }

  private void check(UserCommand rollback, Service service, ClusterState before) {
    var previous = before.service(service.id()).flatMap(Service::previousSpec);
    for (var blame : blamed) {
      if (!blame.serviceId().equals(service.id())) {
        continue;
      }
      if (blame.covers(version(service))) {
        if (!isOutlasted(blame)) {
          invariants.fail(Check.BLAME, "%s goes to %s, which was blamed", rollback, code(service));
        }
        script.saw(Situation.BLAME_OUTLASTED);
      } else if (blame.failedAfter().isPresent()
          && previous
              .filter(it -> blame.covers(it.taskTemplate().withForceUpdate(0)))
              .isPresent()) {
        script.saw(
            rollback.kind == Kind.STACK_ROLLBACK
                ? Situation.ROLLBACK_PAST_BLAMED_VERSION
                : Situation.SERVICE_ROLLBACK_PAST_BLAMED_VERSION);
      }
    }
  }
}
