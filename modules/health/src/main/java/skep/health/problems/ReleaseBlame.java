package skep.health.problems;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.RouteInfo;
import skep.health.Advice;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy;
import skep.health.Remedy.Consent;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.health.UpdateBlame;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.StatusTexts;
import skep.model.SuspectRelease;
import skep.model.Task.TaskState;
import skep.model.VolumeMove;
import skep.protocol.model.VolumeInfo;
import skep.spec.RebootTurn;

/// Decides whether a release is to blame for what fails now. Nothing else advises a rollback: every
/// interface reads the result from the [Problem].
///
/// A URL's failures count against a release only by a comparison with the last good one: the URL
/// responded well to the leader then and does not now, or it fails clearly more visitors.
///
/// @param problems the whole list, without blame
record ReleaseBlame(
    List<ServiceHealth> services,
    Collection<Node> nodes,
    SwarmReports reports,
    List<Problem> problems,
    Instant now) {

  /// Trouble that begins later than this after a rollout has another cause.
  private static final Duration PROBATION = Duration.ofMinutes(15);

  /// How long a crash or a restart explains further trouble.
  static final Duration AFTERMATH = Duration.ofMinutes(1);

  /// The problems, of which those that a release has caused advise its rollback.
  List<Problem> advised() {
    return problems.stream().map(this::advised).toList();
  }

  private Problem advised(Problem problem) {
    var subject = problem.services().stream().limit(1).flatMap(it -> find(it).stream()).findFirst();
    var blamed = subject.flatMap(row -> suspect(row).filter(it -> isBlamed(it, problem, row)));
    if (blamed.isEmpty()) {
      return problem;
    }
    var release = blamed.get();
    boolean isOfProject = !release.stack().isEmpty();
    var note =
        isOfProject && problem.kind() == ProblemKind.ROUTE_FAILING
            ? "; after release " + release.name()
            : "";
    var row = subject.get();
    var command =
        isOfProject
            ? ProblemList.rollbackOf(release.stack())
            : ProblemList.rollbackOf(row, services);
    var action =
        command.equals(Problem.rollbackOf(row.name()))
            ? "roll back %s to the version before its last update".formatted(row.name())
            : "roll back %s to its last good release".formatted(row.service().stack());
    var rollback =
        Remedy.of(StepKind.ROLL_BACK.of(row.name()), action, command, Consent.ROLL_BACK)
            .withLoss("That does not undo changes of data.");
    return new Problem(
        problem.kind(),
        problem.id(),
        problem.name(),
        problem.tone(),
        problem.cause() + note,
        problem.text() + note,
        problem.services(),
        Advice.of(rollback));
  }

  private Optional<ServiceHealth> find(String name) {
    return services.stream().filter(row -> row.name().equals(name)).findFirst();
  }

  /// Outside a project, and while no manager lists the releases, the service's last update stands
  /// in for a release. It has no stack and no name.
  private Optional<SuspectRelease> suspect(ServiceHealth row) {
    var service = row.service();
    if (!service.stack().isEmpty() && reports.releases().isPresent()) {
      return reports.releases().get().stream()
          .filter(release -> release.stack().equals(service.stack()))
          .findFirst();
    }
    if (!UpdateBlame.isRecent(service, Instant.MIN)) {
      return Optional.empty();
    }
    var update = service.updateStatus();
    var since = update.flatMap(UpdateStatus::startedAt).orElse(service.updatedAt());
    var end = update.flatMap(UpdateStatus::completedAt);
    var own = List.of(row.name());
    var unproven = service.rollout().isPaused() ? own : List.<String>of();
    return Optional.of(
        new SuspectRelease(
            "", "", since, since, end, own, unproven, List.of(), List.of(), List.of()));
  }

  private boolean isBlamed(SuspectRelease release, Problem problem, ServiceHealth row) {
    boolean isFromRelease =
        switch (problem.kind()) {
          // Any service of the release may have broken the route.
          case ROUTE_FAILING ->
              (release.hasBrokenRoute(problem.id()) || failsMoreVisitors(release, problem))
                  && !wasStopped(release, row);
          case PORT_FAILING -> isBrokenPort(release, problem) && !wasStopped(release, row);
          case SERVICE_FAILING, SERVICE_PENDING, UPDATE_PAUSED -> hasBroken(release, row);
          case DEPLOYMENT_STALLED -> release.unproven().contains(row.name());
          default -> false;
        };
    if (!isFromRelease) {
      return false;
    }
    var project = services.stream().filter(it -> isBeside(it.service(), row.service())).toList();
    return nodes.stream().noneMatch(it -> isMissed(it) && hasRunOn(project, it, release.since()))
        && problems.stream()
            .noneMatch(
                it -> it.kind() == ProblemKind.PATH_BLOCKED && it.services().contains(row.name()))
        // A rollback would also take an updater's image back, and that may have migrated the data.
        && project.stream()
            .map(ServiceHealth::service)
            .allMatch(it -> it.replacedImage(it.spec().taskTemplate()).isEmpty())
        && project.stream()
            .flatMap(member -> reports.data().volumesOf(member.name()).stream())
            .noneMatch(volume -> hasNewDataSince(volume, release.since()))
        && ProblemList.dependencies(List.of(row.name()), services).stream()
            .flatMap(name -> find(name).stream())
            .noneMatch(dependency -> isDisturbed(release, dependency));
  }

  private static boolean isBeside(Service one, Service other) {
    return one.stack().isEmpty() ? one.id().equals(other.id()) : one.stack().equals(other.stack());
  }

  /// A route stays a problem for a while after its errors have ended. They are then not the
  /// release's, which may be what has ended them.
  private boolean failsMoreVisitors(SuspectRelease release, Problem problem) {
    return reports.routes().stream()
        .filter(route -> route.route().equals(problem.id()) && route.isWorse())
        .filter(route -> route.failingSince().isPresent() || route.errorsPerSecond() > 0)
        .anyMatch(route -> isOnProbation(release, route.failingSince().orElse(now)));
  }

  /// The problem of a port that a node cannot open is another one, and is not the release's.
  private boolean isBrokenPort(SuspectRelease release, Problem problem) {
    return reports.ports().stream()
        .anyMatch(port -> IngressProblems.brokenPort(port, release).equals(Optional.of(problem)));
  }

  private static boolean isOnProbation(SuspectRelease release, Instant time) {
    return !time.isBefore(release.since())
        && release.judgedAt().filter(end -> end.plus(PROBATION).isBefore(time)).isEmpty();
  }

  /// Whether the release has changed a service that was well before, and fails since.
  private boolean hasBroken(SuspectRelease release, ServiceHealth row) {
    var failedAt = row.trouble().map(ReleaseBlame::failedAt).orElse(now);
    // A service's own update counts only if it has replaced the tasks, so their trouble is not
    // older.
    boolean isOfNewTask = release.stack().isEmpty() && failedAt.isBefore(release.since());
    var time = isOfNewTask ? release.since() : failedAt;
    boolean isBlocked = row.state() == ServiceState.PAUSED && row.service().rollout().isHeld();
    var ports = row.service().spec().endpointSpec();
    boolean needsSamePorts =
        row.service().previousSpec().filter(it -> it.endpointSpec().equals(ports)).isPresent();
    // Do not blame a successful release for crashes before its verdict, such as those before its
    // database was running.
    boolean isExcused =
        !release.stack().isEmpty()
            && !release.unproven().contains(row.name())
            && row.running() == row.desired()
            && release.judgedAt().filter(failedAt::isBefore).isPresent();
    // A version that has inherited the blame may only take longer to fail, as with a higher limit.
    boolean inherits = release.inheriting().contains(row.name());
    return release.services().contains(row.name())
        && !isExcused
        && HalfWrittenNetworks.rejected(row).isEmpty()
        && !(needsSamePorts
            && (ServiceRemedies.lacksPort(row) || ServiceRemedies.isPausedByPort(row)))
        && (isBlocked
            || UpdateBlame.fitsUpdate(row, inherits || release.newImages().contains(row.name())))
        && (release.unproven().contains(row.name()) || inherits || isOnProbation(release, time))
        && row.tasks().stream()
            .filter(task -> task.isFailed() && !task.isInterrupted())
            .filter(task -> !task.task().createdAt().isBefore(release.goodFrom()))
            .map(ReleaseBlame::failedAt)
            .noneMatch(
                at -> at.isBefore(release.since()) && at.plus(AFTERMATH).isAfter(release.since()));
  }

  /// By the leader's clock, like the times of releases.
  private static Instant failedAt(TaskHealth row) {
    var task = row.task();
    return row.isFailed() && task.updatedAt().isAfter(task.createdAt())
        ? task.updatedAt()
        : task.createdAt();
  }

  /// Whether a dependency is out of service, or was a moment ago, through no fault of the release.
  private boolean isDisturbed(SuspectRelease release, ServiceHealth dependency) {
    if (dependency.service().spec().runsToEnd()) {
      return false;
    }
    if (dependency.state() != ServiceState.RUNNING) {
      return dependency.trouble().isEmpty() || !hasBroken(release, dependency);
    }
    return hasJustStarted(release, dependency);
  }

  /// Whether somebody has stopped the service or taken it over, or had until a moment ago.
  private boolean wasStopped(SuspectRelease release, ServiceHealth row) {
    return row.state() != ServiceState.UPDATING
        && (DownService.of(row).isPresent()
            || ForeignContainers.problem(row).isPresent()
            || (row.state() == ServiceState.RUNNING && hasJustStarted(release, row)));
  }

  /// Whether a container has started a moment ago, and not as a part of the release.
  private boolean hasJustStarted(SuspectRelease release, ServiceHealth service) {
    var settled = release.judgedAt().orElse(now);
    return service.tasks().stream()
        .filter(TaskHealth::isRunning)
        .flatMap(row -> Stream.of(row.task().createdAt(), row.task().status().manual().since()))
        .anyMatch(start -> start.isAfter(settled) && start.plus(AFTERMATH).isAfter(now));
  }

  /// A node counts as Down only after some time. Its session and the other managers tell earlier.
  private boolean isMissed(Node node) {
    return node.status().state() != NodeState.READY
        || new RebootTurn(node).isOnTime(now)
        || problems.stream()
            .anyMatch(it -> reportsAbsence(it, node) || NodeHealth.isLinkOf(it, node))
        || reports.routes().stream()
            .map(RouteInfo::nodes)
            .flatMap(List::stream)
            .anyMatch(it -> it.nodeId().equals(node.id()) && StatusTexts.hasNoSession(it.text()));
  }

  static boolean reportsAbsence(Problem problem, Node node) {
    return problem.name().equals(node.name())
        && switch (problem.kind()) {
          case NODE_DOWN, NODE_SILENT, ENGINE_SILENT, MANAGER_UNREACHABLE -> true;
          default -> false;
        };
  }

  /// Whether the node runs a task of the project, or did until that was given up after `since`. The
  /// tasks of a rebooting node have ended in order.
  static boolean hasRunOn(List<ServiceHealth> project, Node node, Instant since) {
    return project.stream()
        .flatMap(row -> row.tasks().stream())
        .map(TaskHealth::task)
        .filter(task -> task.nodeId().equals(Optional.of(node.id())))
        .filter(task -> task.state() == TaskState.RUNNING || node.isRebooting())
        .anyMatch(task -> task.isLive() || task.updatedAt().isAfter(since));
  }

  /// Whether a restore or a promotion has replaced the volume's data, or a move stops its services.
  static boolean hasNewDataSince(VolumeInfo volume, Instant since) {
    return volume.move().stream()
        .anyMatch(move ->
            move.phase().isHolding()
                || (move.cause() != VolumeMove.MoveCause.MOVE && move.updatedAt().isAfter(since)));
  }
}
