package skep.core.deployments;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.canary.Canaries;
import skep.core.canary.SideCounts;
import skep.core.canary.Trials;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.revisions.Revisions;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.core.urls.ReleaseDecision;
import skep.core.urls.ReleaseEvidence;
import skep.core.urls.ReleaseEvidence.ReleaseKind;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.core.urls.ReleaseJudge;
import skep.core.urls.Surroundings;
import skep.core.urls.Surroundings.ReleaseStage;
import skep.core.urls.Surroundings.TaskCoverage;
import skep.core.urls.TaskPacer;
import skep.core.urls.UrlPacer;
import skep.core.urls.UrlPacer.UrlProbe;
import skep.core.urls.UrlTargets;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.UrlWatch;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.RouteOutcomes;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.ClusterObject;
import skep.model.Comparison;
import skep.model.ComposeOrder;
import skep.model.DeployHold;
import skep.model.Node.NodeState;
import skep.model.RolloutLabels;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlBaseline;

/// Gathers the evidence of one [OpenRelease] for [ReleaseJudge]. Only baselines and decisions are
/// stored, so a new leader begins again.
public final class ReleaseWatch {
  /// The decision is stored this long before the monitor time ends, so that it delays nothing.
  private static final Duration LEAD = Duration.ofMillis(500);

  /// A successor that stays prepared for this long waits for room, which old tasks may have to
  /// make.
  private static final Duration PREPARED_MAX = Duration.ofSeconds(3);

  /// The routes' counters from the start of the release.
  private final Map<Match, RouteOutcomes> atStart;

  private final TreeMap<String, UrlPacer> pacers = new TreeMap<>();

  /// By [#version]: when its first task was ready, and the latest counts of its two sides.
  private final TreeMap<String, Instant> readyAt = new TreeMap<>();

  private final TreeMap<String, SideCounts> sides = new TreeMap<>();
  private final TreeSet<String> readyTasks = new TreeSet<>();
  private final TreeMap<String, UrlTarget> targets = new TreeMap<>();
  private final TreeSet<String> requiredUrls = new TreeSet<>();
  private final TaskPacer taskPacer = new TaskPacer();
  private long targetsRevision = -1;
  private Instant startedAt;
  private boolean isRolledOut;

  /// What the leader has to do now.
  ///
  /// @param changes the objects with the decision, as far as they change
  public record Step(List<UrlProbe> probes, List<ClusterObject> changes) {}

  public ReleaseWatch(Map<Match, RouteOutcomes> counters, Instant now) {
    atStart = counters;
    startedAt = now;
  }

  /// @param counts of all versions on trial
  public Step step(
      ClusterState state,
      OpenRelease release,
      List<SideCounts> counts,
      Map<Match, RouteOutcomes> counters,
      Map<String, NodeFacts> nodes,
      Instant now) {
    var timeout = release.timeout(state);
    var members = Revisions.servicesOf(state, release.stack());
    var admitted = new TreeMap<String, List<String>>();
    var counted = new TreeMap<String, SideCounts>();
    var oldTasks = new TreeSet<String>();
    var services = new ArrayList<ServiceEvidence>();
    boolean hasGap = isDependencyDown(state, release, members) || isHostMissing(state, members);
    if (!isRolledOut && release.check().filter(UrlCheck::isRunning).isPresent()) {
      isRolledOut = true;
      startedAt = now;
      release.services().forEach(service -> countOldTasks(service, counters, now));
    }
    for (var service : release.services()) {
      var ready = new ArrayList<String>();
      var serving = serving(state, service);
      serving.forEach(task ->
          (service.rollout().isHeld() || service.isOutdated(task, state::node) ? oldTasks : ready)
              .add(task.id()));
      // ReleaseCrashes judges a service that crashes, so the URL's timeout restarts after each
      // crash.
      var crashes = release.crashes(state, service);
      hasGap |= crashes.filter(ReleaseCrashes::isCrashing).isPresent();
      if (readyTasks.addAll(ready)
          && (!isRolledOut || crashes.filter(it -> it.observedUntil().isAfter(now)).isPresent())) {
        readyAt.putIfAbsent(version(service), now);
        startedAt = now;
      }
      counts.stream()
          .filter(it -> it.report().serviceId().equals(service.id()))
          .filter(it -> it.report().specVersion().equals(service.specVersion()))
          .forEach(it -> sides.put(version(service), it));
      Optional.ofNullable(sides.get(version(service)))
          .ifPresent(it -> counted.put(service.name(), it));
      services.add(evidence(state, release, service, now));
      admitted.put(service.name(), ready);
      hasGap |= serving.isEmpty() && services.getLast().observedAt().isEmpty();
    }
    boolean isStarting = services.stream().anyMatch(it -> it.observedAt().isEmpty());
    if (timeout.isPositive() && targetsRevision != state.revision()) {
      findTargets(state, release, members);
    }
    var around =
        new Surroundings(
            stage(state, release),
            hasGap ? TaskCoverage.GAP : isStarting ? TaskCoverage.STARTING : TaskCoverage.READY,
            release.services().stream().map(Service::name).toList(),
            members.stream()
                .filter(it -> RolloutLabels.compares(it.labels()))
                .map(Service::name)
                .toList(),
            requiredUrls,
            oldTasks,
            startedAt.plus(UpdateConfig.DEFAULT_MONITOR));
    var probes = new ArrayList<UrlProbe>();
    var urls = new ArrayList<UrlEvidence>();
    for (var target : targets.values()) {
      var pacer = pacers.computeIfAbsent(target.name(), _ -> pacer(state, release, target, now));
      var own =
          release.services().stream().filter(it -> it.name().equals(target.service())).findFirst();
      if (!isRolledOut
          && !own.map(it -> readyAt.containsKey(version(it))).orElse(!readyAt.isEmpty())) {
        long siblings =
            targets.values().stream().filter(it -> it.service().equals(target.service())).count();
        probes.addAll(pacer.probeBefore(target, around, (int) siblings, now));
        continue;
      }
      probes.addAll(pacer.probe(target, around, now));
      var watch = pacer.watch();
      watch.count(ofUrl(counters, target));
      var takenPort = UrlTargets.takenPort(state, release.stack(), target, nodes);
      var url = watch.evidence(target, around, pacer.isOverdue(now), takenPort);
      urls.add(url);
      if (!around.oldTasksOf(target).isEmpty()) {
        admitted
            .getOrDefault(target.service(), new ArrayList<>())
            .removeIf(task -> !watch.admits(url, task, timeout, now));
      }
    }
    var lastStart =
        Stream.concat(
            Stream.of(startedAt),
            services.stream().flatMap(it -> it.canary().flatMap(CanaryProgress::endsAt).stream()));
    var evidence =
        new ReleaseEvidence(
            release.kind(),
            services,
            urls,
            timeout,
            Collections.max(lastStart.toList()),
            isRolledOut,
            now);
    var decision = ReleaseJudge.decide(evidence);
    var baselines = new ArrayList<UrlBaseline>();
    for (var target : targets.values()) {
      var watch = requireNonNull(pacers.get(target.name())).watch();
      baselines.add(
          decision instanceof ReleaseDecision.Succeeded
              ? watch.succeeded(target)
              : watch.measured(target, around.stage()));
    }
    var result = new ReleaseResult(state, release, evidence, decision);
    return new Step(probes, result.changes(counted, admitted, baselines));
  }

  private void countOldTasks(Service service, Map<Match, RouteOutcomes> counters, Instant now) {
    var counts = sides.get(version(service));
    for (var target : targets.values()) {
      if (counts != null && target.service().equals(service.name())) {
        var watch = requireNonNull(pacers.get(target.name())).watch();
        watch.countOldTasks(counts.report().counts(), ofUrl(counters, target), now);
      }
    }
  }

  private ReleaseStage stage(ClusterState state, OpenRelease release) {
    // Another deployment may judge the versions that a repetition waits for.
    boolean isUntouched =
        release.kind() != ReleaseKind.REPETITION
            && release.services().stream().noneMatch(it -> isTouched(state, it));
    return isRolledOut
        ? ReleaseStage.ROLLED_OUT
        : isUntouched ? ReleaseStage.UNTOUCHED : ReleaseStage.ROLLING;
  }

  private ServiceEvidence evidence(
      ClusterState state, OpenRelease release, Service service, Instant now) {
    var comparison = Trials.of(state, service).comparison();
    var canary = Canaries.open(state, service.id(), service.specVersion()).map(Canary::progress);
    var monitor =
        Collections.min(
            List.of(service.updateRules().monitorOrDefault(), UpdateConfig.DEFAULT_MONITOR));
    var observedAt =
        canary.isPresent()
            ? canary.get().endsAt()
            : Optional.ofNullable(readyAt.get(version(service)))
                .map(at -> at.plus(monitor).minus(LEAD));
    if (observedAt.isEmpty()
        && (isRolledOut
            || awaitsOldTasks(state, release, service, now)
            || finishesWork(state, release, service, now))) {
      observedAt = Optional.of(Instant.EPOCH);
    }
    var report = Optional.ofNullable(sides.get(version(service))).map(SideCounts::report);
    return new ServiceEvidence(
        service.name(),
        observedAt,
        report.map(CanaryReport::counts).orElse(CanaryCounts.NONE),
        report.map(CanaryReport::oldWaiting).orElse(0L),
        canary,
        comparison.filter(it -> it.takesBack() || canary.isPresent()).isPresent()
            && Trials.oldTasks(state, service).stream()
                .anyMatch(it -> IngressRouter.isServing(state, it)),
        release.crashes(state, service).filter(ReleaseCrashes::returnsWithoutOldTasks).isPresent(),
        comparison.flatMap(Comparison::doubtedUntil));
  }

  /// Whether the service may start only when old tasks of other services have stopped, so that
  /// these cannot wait for it.
  private static boolean awaitsOldTasks(
      ClusterState state, OpenRelease release, Service service, Instant now) {
    if (service.rollout().isHeld()) {
      var needed = new TreeSet<String>();
      addDependencies(state, service, needed);
      return service.rollout().hold().filter(DeployHold::hasFailed).isPresent()
          || release.services().stream()
              .anyMatch(it ->
                  needed.contains(it.name()) && Trials.of(state, it).comparison().isPresent());
    }
    return state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.desiredState() == TaskState.READY)
            .filter(task -> task.state() == TaskState.READY || task.nodeId().isEmpty())
            .map(task -> task.updatedAt().plus(PREPARED_MAX).isBefore(now))
            .reduce(Boolean::logicalAnd)
            .orElse(false)
        && Trials.oldTasks(state, service).size() > 0;
  }

  /// Whether an old task of the service is slow to stop, like a worker that finishes a job. The
  /// result is false if this service, or a service that depends on it, is in a comparison of its
  /// old and new versions.
  private static boolean finishesWork(
      ClusterState state, OpenRelease release, Service service, Instant now) {
    var needed = new TreeSet<String>();
    release.services().stream()
        .filter(it -> Trials.of(state, it).comparison().isPresent())
        .forEach(it -> addDependencies(state, it, needed));
    return !needed.contains(service.name())
        && state.tasksOfService(service.id()).values().stream()
            .filter(task ->
                task.desiredState() == TaskState.SHUTDOWN && task.state() == TaskState.RUNNING)
            .anyMatch(task -> task.updatedAt().plus(PREPARED_MAX).isBefore(now))
        && Trials.of(state, service).comparison().isEmpty();
  }

  private static void addDependencies(ClusterState state, Service service, Set<String> names) {
    for (var name : ComposeOrder.of(service.spec()).dependencies().keySet()) {
      if (names.add(name)) {
        Optional.ofNullable(state.serviceIds().get(name))
            .flatMap(state::service)
            .ifPresent(it -> addDependencies(state, it, names));
      }
    }
  }

  /// Whether a service that others depend on, and that the release leaves alone, has no sound task.
  private static boolean isDependencyDown(
      ClusterState state, OpenRelease release, List<Service> members) {
    var needed = new TreeSet<String>();
    members.forEach(it -> needed.addAll(ComposeOrder.of(it.spec()).dependencies().keySet()));
    return members.stream()
        .filter(it -> needed.contains(it.name()) && !release.services().contains(it))
        .anyMatch(it ->
            !it.spec().runsToEnd() && !Rollouts.isStopped(it) && serving(state, it).isEmpty());
  }

  /// Whether a task serves on a node without a session. If that host has died, the task's requests
  /// fail until the node counts as down.
  private static boolean isHostMissing(ClusterState state, List<Service> members) {
    return members.stream()
        .flatMap(it -> serving(state, it).stream())
        .flatMap(task -> task.nodeId().flatMap(state::node).stream())
        .anyMatch(node -> node.status().state() == NodeState.DISCONNECTED);
  }

  /// The URLs of the project, of the services that the command has named, and the ports of those
  /// that are compared with their old tasks.
  private void findTargets(ClusterState state, OpenRelease release, List<Service> members) {
    var changed = release.services().stream().map(Service::name).toList();
    var required = UrlTargets.of(state, release.check().map(UrlCheck::services).orElse(changed));
    targetsRevision = state.revision();
    targets.clear();
    requiredUrls.clear();
    required.forEach(it -> requiredUrls.add(it.name()));
    var ports =
        release.services().stream()
            .filter(
                it -> UrlTargets.hasWebPort(it) && Trials.of(state, it).comparison().isPresent())
            .map(it -> UrlTargets.of(state, List.of(it.name())));
    Stream.concat(
            Stream.of(required, UrlTargets.of(state, members.stream().map(Service::name).toList())),
            ports)
        .flatMap(List::stream)
        .forEach(it -> targets.putIfAbsent(it.name(), it));
  }

  private UrlPacer pacer(ClusterState state, OpenRelease release, UrlTarget target, Instant now) {
    var admitted =
        release.services().stream()
            .flatMap(it -> Trials.of(state, it).comparison().flatMap(Comparison::admitted).stream())
            .flatMap(List::stream)
            .toList();
    var baseline =
        release
            .baseline(state, target.name(), ofUrl(atStart, target), now)
            .withResponse(release.lastGoodResponse(state, target));
    boolean isRollback = release.kind() == ReleaseKind.ROLLBACK;
    return new UrlPacer(new UrlWatch(baseline, admitted, isRollback), taskPacer);
  }

  private static RouteOutcomes ofUrl(Map<Match, RouteOutcomes> counters, UrlTarget target) {
    return target.route().map(counters::get).orElse(RouteOutcomes.NONE);
  }

  /// Whether the release may have had an effect through this service: an update starts a task or
  /// has left none, or a new service runs.
  private static boolean isTouched(ClusterState state, Service service) {
    boolean isUpdate = service.previousSpec().isPresent();
    return (isUpdate && serving(state, service).isEmpty())
        || state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.specVersion().equals(service.specVersion()))
            .anyMatch(task -> (isUpdate ? task.desiredState() : task.state()) == TaskState.RUNNING);
  }

  private static List<Task> serving(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> IngressRouter.isServing(state, task))
        .toList();
  }

  private static String version(Service service) {
    return service.id() + " " + service.specVersion().index();
  }
}
