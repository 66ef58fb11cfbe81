package skep.health.problems;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.Advice;
import skep.health.CauseText;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.ServiceHealth;
import skep.health.StandbyText;
import skep.health.Tone;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Node;
import skep.protocol.RevisionInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.VolumeState;

/// Finds the incidents for [Diagnosis#of]. A problem belongs to the first cause that explains it.
record Diagnoses(
    List<ServiceHealth> project,
    List<String> subjects,
    List<Problem> problems,
    Collection<Node> nodes,
    SwarmData data,
    List<RevisionInfo> revisions,
    Instant now) {

  List<Diagnosis> all() {
    var found = new ArrayList<Diagnosis>();
    for (var problem : problems) {
      nodes.stream()
          .filter(node -> problem.kind() == ProblemKind.NODE_DOWN && node.id().equals(problem.id()))
          .forEach(node -> deadNode(node, problem).ifPresent(found::add));
    }
    data.volumes().forEach(volume -> missingData(volume).ifPresent(found::add));
    release().ifPresent(found::add);
    blockedPath(unexplained(found)).ifPresent(found::add);
    if (!unexplained(found).isEmpty()) {
      disturbance(unexplained(found)).ifPresent(found::add);
    }
    for (var problem : problems) {
      var open =
          problems.stream()
              .filter(it -> found.stream().noneMatch(one -> one.explains(it)))
              .toList();
      if (open.contains(problem) && isRoot(problem, open)) {
        dependency(problem, open).ifPresent(found::add);
      }
    }
    project.forEach(row -> absence(row, unexplained(found)).ifPresent(found::add));
    // A task's failure names its own cause, but that of a request does not.
    for (var problem : unexplained(found)) {
      if (problem.kind() == ProblemKind.ROUTE_FAILING) {
        var cause = problem.text() + ", and skep does not know why";
        found.add(new Diagnosis(cause, problem.advice(), List.of(problem), Optional.empty()));
      }
    }
    return found;
  }

  private boolean isOwn(String service) {
    return project.stream().anyMatch(row -> row.name().equals(service));
  }

  private boolean isOwn(Problem problem) {
    return problem.services().stream().anyMatch(this::isOwn);
  }

  private Optional<Diagnosis> deadNode(Node node, Problem problem) {
    var waiting = problem.services().stream().filter(this::isOwn).toList();
    var effects = problem.effects().stream().filter(this::isOwn).toList();
    if (waiting.isEmpty() && effects.stream().noneMatch(Problem::isError)) {
      return Optional.empty();
    }
    var lost =
        data.volumes().stream()
            .filter(volume -> ProblemList.hasHomeOn(volume, node))
            .filter(volume -> volume.services().stream().anyMatch(this::isOwn))
            .toList();
    var consequences = new ArrayList<Problem>();
    for (var row : project) {
      if (waiting.contains(row.name())) {
        consequences.add(waits(row, node.name()));
      }
    }
    consequences.addAll(waiters(waiting));
    lost.forEach(volume -> consequences.add(unreachable(volume, node)));
    consequences.addAll(effects);

    var detail = NodeHealth.cause(node.status().message());
    var cause =
        "%s is down%s%s"
            .formatted(
                node.name(),
                detail.isEmpty() ? "" : " (" + detail + ")",
                waiting.isEmpty()
                    ? ""
                    : ", and %s %s for it"
                        .formatted(
                            String.join(", ", waiting), waiting.size() == 1 ? "waits" : "wait"));
    if (node.isCutOff()) {
      cause =
          "the leader does not reach %s, which runs and is reached by %s"
              .formatted(node.name(), node.status().reachedBy().orElseThrow());
    }
    var advice = limitedTo(neededBySubjects(lost), problem.advice());
    return Optional.of(new Diagnosis(cause, advice, consequences, Optional.of(problem)));
  }

  /// Returns a host's advice without the remedies of other volumes than `volumes`. The remaining
  /// volume remedies are in the order of `volumes`.
  private static Advice limitedTo(List<String> volumes, Advice advice) {
    var all = new ArrayList<>(advice.remedies());
    var ofVolumes =
        all.stream().filter(it -> it.target(StepKind.RECOVER_VOLUME).isPresent()).toList();
    int place = ofVolumes.isEmpty() ? 0 : all.indexOf(ofVolumes.getFirst());
    all.removeAll(ofVolumes);
    for (var name : volumes.reversed()) {
      all.addAll(
          place,
          ofVolumes.stream()
              .filter(it -> it.target(StepKind.RECOVER_VOLUME).orElseThrow().equals(name))
              .toList());
    }
    return new Advice(all);
  }

  /// Returns the incident of a volume whose home is up, but lacks the data or its latest writes.
  private Optional<Diagnosis> missingData(VolumeInfo volume) {
    var users = volume.services();
    boolean wentBack = volume.state() == VolumeState.WAITING && volume.newerCopy().isPresent();
    if ((volume.state() != VolumeState.MISSING && !wentBack)
        || users.stream().noneMatch(this::isOwn)) {
      return Optional.empty();
    }
    var caused = new ArrayList<>(problems);
    caused.removeIf(it -> !isOwn(it) || !(users.contains(it.name()) || failsWithout(it, users)));
    var listed =
        problems.stream()
            .filter(it -> it.subject() == Problem.Subject.VOLUME && it.id().equals(volume.name()))
            .toList();
    caused.addAll(
        listed.isEmpty()
            ? List.of(
                consequence(ProblemKind.VOLUME_UNAVAILABLE, volume.name(), volume.problem(), users))
            : listed);
    caused.addAll(waiters(users));
    var advice =
        Advice.ofVolume(
            ProblemKind.VOLUME_UNAVAILABLE, volume, data.volumes(), project, nodes, now);

    return Optional.of(new Diagnosis(volume.problem(), advice, caused, Optional.empty()));
  }

  /// Returns the names of the subjects' volumes, and then those of their dependencies' volumes. A
  /// volume that is being moved comes last, because it needs no command.
  private List<String> neededBySubjects(List<VolumeInfo> volumes) {
    return Stream.concat(subjects.stream(), ProblemList.dependencies(subjects, project).stream())
        .flatMap(name -> volumes.stream().filter(volume -> volume.services().contains(name)))
        .sorted(Comparator.comparing(volume -> StandbyText.runningMove(volume).isPresent()))
        .map(VolumeInfo::name)
        .distinct()
        .toList();
  }

  /// Returns the services whose tasks cannot start before one of `awaited` runs.
  private List<Problem> waiters(List<String> awaited) {
    return project.stream()
        .filter(row -> !awaited.contains(row.name()) && !ProblemList.awaitedServices(row).isEmpty())
        .filter(row -> needs(List.of(row.name()), awaited))
        .map(row -> waits(row, String.join(", ", ProblemList.awaitedServices(row))))
        .toList();
  }

  private boolean needs(List<String> services, List<String> others) {
    return ProblemList.dependencies(services, project).stream().anyMatch(others::contains);
  }

  private Problem waits(ServiceHealth row, String awaited) {
    var waits = "waits for %s (%s tasks run)".formatted(awaited, row.count());
    var text = row.name() + " " + CauseText.behindLink(row, nodes).orElse(waits);
    return consequence(ProblemKind.SERVICE_PENDING, row.name(), text, List.of(row.name()));
  }

  private static Problem unreachable(VolumeInfo volume, Node node) {
    var text = "the data of volume %s is on %s".formatted(volume.name(), node.name());
    return consequence(ProblemKind.VOLUME_UNAVAILABLE, volume.name(), text, volume.services());
  }

  private static Problem consequence(
      ProblemKind kind, String name, String text, List<String> services) {
    return new Problem(kind, name, name, Tone.BAD, text, text, "", services, List.of());
  }

  private Optional<Diagnosis> release() {
    var stack = project.getFirst().service().stack();
    var rollback = ProblemList.rollbackOf(stack);
    var caused =
        problems.stream()
            .filter(it -> isOwn(it) && it.isFixedByRollback() && it.fix().equals(rollback))
            .toList();
    if (caused.isEmpty()) {
      return Optional.empty();
    }
    var consequences = new ArrayList<>(caused);
    var broken = caused.stream().map(problem -> problem.services().getFirst()).toList();
    consequences.addAll(waiters(broken));
    problems.stream()
        .filter(problem -> !caused.contains(problem) && failsWithout(problem, broken))
        .forEach(consequences::add);
    var last = Optional.of(revisions).filter(it -> !it.isEmpty()).map(RevisionInfo::lastJudged);
    var blamed =
        last.flatMap(
                own -> revisions.stream().filter(it -> it.number() == own.blamedWith()).findFirst())
            .or(() -> last)
            .flatMap(RevisionInfo::deployment);
    boolean hasFailed = blamed.filter(it -> it.verdict() == DeploymentVerdict.FAILED).isPresent();
    var release =
        blamed
            .map(Deployment::title)
            .orElse(last.isEmpty() ? "the last release" : "the last update");
    return Optional.of(
        new Diagnosis(
            hasFailed ? release + " has failed" : "the trouble began with " + release,
            caused.getFirst().advice(),
            consequences,
            Optional.empty()));
  }

  /// Attributes failing routes to a blocked overlay path. Failing tasks are left out, because they
  /// report their own causes.
  private Optional<Diagnosis> blockedPath(List<Problem> failures) {
    var routes = failures.stream().filter(it -> it.kind() == ProblemKind.ROUTE_FAILING).toList();
    return problems.stream()
        .filter(it -> it.kind() == ProblemKind.PATH_BLOCKED && isOwn(it) && !routes.isEmpty())
        .findFirst()
        .map(it ->
            new Diagnosis(
                "an overlay path of %s is blocked".formatted(it.name()),
                it.advice(),
                Stream.concat(Stream.of(it), routes.stream()).toList(),
                Optional.empty()));
  }

  /// Explains failures of services or routes by a host that is not Down yet, or by new data in a
  /// volume.
  private Optional<Diagnosis> disturbance(List<Problem> failures) {
    for (var node : nodes) {
      var absence =
          problems.stream().filter(it -> ReleaseBlame.reportsAbsence(it, node)).findFirst();
      if (absence.filter(it -> it.kind() != ProblemKind.NODE_DOWN).isPresent()
          && ReleaseBlame.hasRunOn(project, node, now)) {
        var cause = node.name() + " does not answer, and has tasks of this project";
        return Optional.of(new Diagnosis(cause, absence.get().advice(), failures, absence));
      }
    }
    // Requests keep failing for a moment afterwards, but tasks have causes of their own.
    boolean hasRoute = failures.stream().anyMatch(it -> it.kind() == ProblemKind.ROUTE_FAILING);
    var recently = hasRoute ? now.minus(ReleaseBlame.AFTERMATH) : Instant.MAX;
    return data.volumes().stream()
        .filter(volume -> volume.services().stream().anyMatch(this::isOwn))
        .filter(volume -> ReleaseBlame.hasNewDataSince(volume, recently))
        .findFirst()
        .map(volume ->
            new Diagnosis(
                "the data of %s is being replaced, or was a moment ago".formatted(volume.name()),
                "Its services stop for that.",
                "skep volume inspect --pretty " + volume.name(),
                failures,
                Optional.empty()));
  }

  /// Attributes the failures of a service's route or dependents to that service, if it is stopped,
  /// is starting, or has been taken over by another tool.
  private Optional<Diagnosis> absence(ServiceHealth row, List<Problem> failures) {
    var own = List.of(row.name());
    var caused = new ArrayList<>(failures);
    caused.removeIf(it -> !it.services().getFirst().equals(row.name()) && !failsWithout(it, own));
    if (caused.isEmpty() || row.running() > 0) {
      return Optional.empty();
    }
    var foreign = ForeignContainers.problem(row);
    if (foreign.isPresent()) {
      caused.addFirst(foreign.get());
      var cause = "another tool has taken %s over".formatted(row.name());
      return Optional.of(new Diagnosis(cause, foreign.get().advice(), caused, Optional.empty()));
    }
    return DownService.of(row)
        .map(it -> new Diagnosis(it.text(), "", it.command(), caused, Optional.empty()));
  }

  /// The failures of the project that none of `found` explains, and no update is blamed for.
  private List<Problem> unexplained(List<Diagnosis> found) {
    return problems.stream()
        .filter(it -> isOwn(it) && isFailure(it) && !it.isFixedByRollback())
        .filter(it -> found.stream().noneMatch(one -> one.explains(it)))
        .toList();
  }

  private static boolean isFailure(Problem problem) {
    return problem.kind() == ProblemKind.SERVICE_FAILING
        || problem.kind() == ProblemKind.ROUTE_FAILING;
  }

  /// Whether it is the failure of a service or route that needs one of `broken` while it runs.
  /// Nothing that runs needs a job or a one-shot.
  private boolean failsWithout(Problem problem, List<String> broken) {
    var servers =
        project.stream()
            .filter(row -> broken.contains(row.name()) && !row.service().spec().runsToEnd())
            .map(ServiceHealth::name)
            .toList();
    return isFailure(problem) && needs(problem.services().subList(0, 1), servers);
  }

  /// Whether it is the error of a service whose own dependencies have none.
  private boolean isRoot(Problem problem, List<Problem> open) {
    var broken =
        open.stream()
            .filter(it -> it.isError() && isOwn(it))
            .filter(it ->
                it.kind() == ProblemKind.SERVICE_FAILING
                    || it.kind() == ProblemKind.SERVICE_PENDING)
            .toList();
    return broken.contains(problem)
        && !failsWithout(problem, broken.stream().map(Problem::name).toList());
  }

  private Optional<Diagnosis> dependency(Problem root, List<Problem> open) {
    var broken = List.of(root.name());
    var dependents = new ArrayList<>(waiters(broken));
    open.stream().filter(problem -> failsWithout(problem, broken)).forEach(dependents::add);
    if (dependents.isEmpty()) {
      return Optional.empty();
    }
    var names = dependents.stream().map(it -> it.services().getFirst()).distinct().toList();
    var cause =
        "%s %s, and %s %s on it"
            .formatted(
                root.name(),
                root.kind() == ProblemKind.SERVICE_FAILING ? "fails" : "cannot start",
                String.join(", ", names),
                names.size() == 1 ? "depends" : "depend");
    dependents.addFirst(root);
    return Optional.of(new Diagnosis(cause, root.advice(), dependents, Optional.empty()));
  }
}
