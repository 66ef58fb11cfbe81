package skep.health.problems;

import static java.util.stream.Collectors.joining;
import static skep.health.ProjectStatus.StatusState.FAILING;
import static skep.health.ProjectStatus.StatusState.GAP;
import static skep.health.ProjectStatus.StatusState.NOTE;
import static skep.health.ProjectStatus.StatusState.OK;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.SwarmStatus;
import skep.health.BackupText;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemKind.Impact;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.QuorumText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.StackHealth;
import skep.health.Tone;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.Deployment;
import skep.model.Node;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.TaskImage;
import skep.protocol.RevisionInfo;
import skep.spec.DataMounts;
import skep.spec.ProjectData;

/// Decides a [ProjectStatus], for `skep status` and the dashboard. A pure function, like
/// [ProblemList], whose problems it sorts into topics. It adds what is no problem yet: missing
/// protection. Its commands name the project, so they are right in any directory.
public final class ProjectCheck {
  private static final String SET_WEBHOOK = "skep swarm update --webhook URL";

  private static final int MANAGERS_TO_LOSE_ONE = 3;

  /// The columns of a screen that the topic, the state and a frame take.
  private static final int MARGINS = 27;

  private final StackHealth project;
  private final SwarmView swarm;
  private final ProjectRecords records;
  private final Instant now;
  private final StatusSheet sheet;

  private ProjectCheck(StackHealth project, SwarmView swarm, ProjectRecords records, Instant now) {
    this.project = project;
    this.swarm = swarm;
    this.records = records;
    this.now = now;
    this.sheet = new StatusSheet(project, swarm, records, now);
  }

  /// @param screen its width in columns, if a person reads the status; then the release is worded
  ///   by [ReleaseText]
  public static ProjectStatus of(
      StackHealth project,
      SwarmView swarm,
      ProjectRecords records,
      Instant now,
      OptionalInt screen) {
    var check = new ProjectCheck(project, swarm, records, now);
    new RouteCheck(project, swarm, records, now, check.sheet).addLines();
    check.release(screen);
    project.services().forEach(check::replacedImage);
    records.gaps().forEach(check.sheet::add);
    check.health();
    check.clusters().forEach(ClusterCheck::addLines);
    check.data();
    check.alerts();
    check.swarm();
    project.services().forEach(row -> check.ports(row.service()));
    return check.sheet.status();
  }

  /// Returns a status for the services that belong to no project, if one of them has an error.
  public static Optional<ProjectStatus> outsideProjects(SwarmView swarm) {
    var sheet = sheet(swarm, row -> row.service().stack().isEmpty());
    for (var error : sheet.errors()) {
      sheet.add(StatusTopic.HEALTH, error.name(), FAILING, error.text(), sheet.command(error));
    }
    sheet.addSwarmProblems();
    var status = new ProjectStatus("services outside projects", sheet.status().lines());
    return sheet.errors().isEmpty() ? Optional.empty() : Optional.of(status);
  }

  /// Returns the faults of the swarm that keep services of a project from working. Jobs and stopped
  /// services are not expected to work at this moment.
  public static List<Problem> faults(SwarmView swarm, String project) {
    Predicate<ServiceHealth> isWanted =
        row -> row.desired() > 0 && !row.service().spec().runsToEnd();
    var isOwn = isWanted.and(row -> row.service().stack().equals(project));
    var isDown =
        isOwn.and(
            row -> row.running() == 0 && !row.service().labels().containsKey(ClusterInfo.LABEL));
    return Stream.concat(
            sheet(swarm, isOwn).errors().stream().filter(it -> it.kind().impact == Impact.OUTAGE),
            sheet(swarm, isDown).errors().stream()
                .filter(it -> it.kind().impact == Impact.MISSING_TASKS))
        .toList();
  }

  private static StatusSheet sheet(SwarmView swarm, Predicate<ServiceHealth> isChosen) {
    var rows = swarm.health().services().stream().filter(isChosen).toList();
    var records = new ProjectRecords(List.of(), Optional.empty(), new TreeMap<>(), List.of());
    return new StatusSheet(new StackHealth("", rows), swarm, records, swarm.asOf());
  }

  /// Why the view may be out of date; empty if it is current.
  public static Optional<String> staleness(SwarmView swarm) {
    if (swarm.status().isEmpty() || swarm.connection() instanceof DaemonConnection.Lost) {
      return Optional.of("no connection");
    }
    if (swarm.isWithoutQuorum()) {
      return Optional.of("no quorum");
    }
    return swarm.status().get().writable() ? Optional.empty() : Optional.of("no working leader");
  }

  /// A problem of the swarm that fails every project, and that matters even without any.
  public static Optional<Problem> splitData(SwarmView swarm, Instant now) {
    return swarm.problemList(now).stream().filter(StatusSheet::splitsData).findFirst();
  }

  /// Whether the problem is an error of the whole swarm. The status of every project shows such an
  /// error, at least as a gap.
  public static boolean isErrorOfSwarm(Problem problem) {
    return problem.isError()
        && problem.kind() != ProblemKind.LOGIN_REFUSED
        && StatusSheet.isOfSwarm(problem);
  }

  private void release(OptionalInt screen) {
    var releases = "skep releases -p " + project.name();
    if (records.revisions().isEmpty()) {
      var why = records.unread().getOrDefault(StatusTopic.RELEASE, "not read");
      sheet.unknown(StatusTopic.RELEASE, why, releases);
      return;
    }
    var revision = RevisionInfo.lastJudged(records.revisions());
    var text =
        screen.isPresent()
            ? ReleaseText.of(revision, records.revisions(), now).line(screen.getAsInt() - MARGINS)
            : describe(revision);
    var serving = serving(screen.isPresent());
    if (revision.deployment().isEmpty()) {
      sheet.add(StatusTopic.RELEASE, NOTE, text + ": changed without a deployment" + serving);
      return;
    }
    var deployment = revision.deployment().get();
    var result = deployment.outcome() + details(deployment) + deadline(deployment) + serving;
    text += (screen.isPresent() ? "; " : ": ") + result;
    if (screen.isPresent()
        && (deployment.verdict() == Deployment.DeploymentVerdict.ROLLED_BACK
            || StatusTexts.isWithoutPort(deployment.reason()))) {
      text += ". Correct the cause and run `skep up`";
    }
    boolean isBlamed = sheet.isCuredByRollback();
    switch (deployment.verdict()) {
      case SUCCEEDED -> sheet.add(StatusTopic.RELEASE, OK, text);
      case RUNNING, REPLACED -> sheet.add(StatusTopic.RELEASE, NOTE, text);
      case ROLLED_BACK -> sheet.add(StatusTopic.RELEASE, "", FAILING, text, releases);
      case FAILED ->
          sheet.add(StatusTopic.RELEASE, "", FAILING, text, isBlamed ? sheet.rollback() : releases);
    }
  }

  /// The released wording, which programs get: `7 (1a2b3c4 by Ann), 3h ago`.
  private String describe(RevisionInfo revision) {
    var source = revision.source();
    // The source of a rollback is that of the earlier revision, whose author has not rolled back.
    var author = source.author().isEmpty() ? "" : "by " + source.author();
    var origin =
        Stream.of(source.shortCommit(), source.isRollback() ? revision.rollbackText() : author)
            .filter(part -> !part.isEmpty())
            .collect(joining(source.isRollback() ? ", " : " "));
    return "%d%s, %s"
        .formatted(
            revision.number(),
            origin.isEmpty() ? "" : " (" + origin + ")",
            BackupText.ago(revision.createdAt(), now));
  }

  /// `; shop_web still runs release 4 (1a2b3c4)`. Programs get the released `shop_web runs 4`.
  private String serving(boolean isForPerson) {
    return records.revisions().reversed().stream()
        .filter(revision -> !revision.serving().isEmpty())
        .map(revision ->
            (isForPerson ? "; %s still %s release %s" : "; %s %s %s")
                .formatted(
                    String.join(", ", revision.serving()),
                    revision.serving().size() == 1 ? "runs" : "run",
                    revision.name()))
        .collect(joining());
  }

  private String deadline(Deployment deployment) {
    return deployment
        .waitsUntil()
        .filter(now::isBefore)
        .map(end -> "; its deadline is in " + QuorumText.age(Duration.between(now, end)))
        .orElse("");
  }

  private static String details(Deployment deployment) {
    if (!deployment.isInCanary()) {
      return deployment.reason().isEmpty() ? "" : "; " + deployment.reason();
    }
    return deployment.services().stream()
        .filter(rollout -> rollout.phase() == Deployment.RolloutPhase.CANARY)
        .flatMap(it -> it.canary().map(canary -> "; " + it.name() + ": " + canary.text()).stream())
        .collect(joining());
  }

  private void replacedImage(ServiceHealth row) {
    row.service()
        .replacedImage(row.service().spec().taskTemplate())
        .map(id ->
            "another tool gave %s the image %s; restarts keep it until the next `up` or `rollback`"
                .formatted(row.name(), TaskImage.shortId(id)))
        .ifPresent(line -> sheet.add(StatusTopic.RELEASE, row.name(), NOTE, line, ""));
  }

  private void health() {
    boolean hasProblems = sheet.addProblems(StatusTopic.HEALTH);
    boolean hasOutages = addOutages();
    // A stale view lacks the leader's reports, and its line says so anyway.
    if (hasProblems
        || hasOutages
        || (staleness(swarm).isEmpty() && sheet.isUnread(StatusTopic.HEALTH, "skep doctor"))) {
      return;
    }
    if (project.services().stream().allMatch(row -> row.state() == ServiceState.STOPPED)) {
      var text = "nothing runs: no service has replicas";
      sheet.add(StatusTopic.HEALTH, "", FAILING, text, "skep releases -p " + project.name());
      return;
    }
    // Jobs that have ended or wait for their time have no tasks to count.
    var active = project.services().stream().filter(row -> row.tone() != Tone.FAINT).toList();
    var unusual =
        project.services().stream()
            .filter(row -> !row.state().isSettled() || row.state() == ServiceState.STOPPED)
            .map(row ->
                "; "
                    + row.name()
                    + (row.hasFailedInRollback()
                        ? " failed in the rollback, see `skep logs " + row.name() + "`"
                        : " is " + row.word()))
            .collect(joining());
    var text =
        "%d/%d tasks run, %d service%s%s"
            .formatted(
                active.stream().mapToLong(ServiceHealth::running).sum(),
                active.stream().mapToLong(ServiceHealth::desired).sum(),
                project.services().size(),
                project.services().size() == 1 ? "" : "s",
                unusual);
    sheet.add(StatusTopic.HEALTH, unusual.isEmpty() ? OK : NOTE, text);
  }

  /// Adds a line for each service that is down without having a problem, and returns whether there
  /// was one. A stale view may have missed their start.
  private boolean addOutages() {
    if (staleness(swarm).isPresent()) {
      return false;
    }
    var down = project.services().stream().flatMap(row -> DownService.of(row).stream()).toList();
    down.forEach(
        it -> sheet.add(StatusTopic.HEALTH, it.service(), FAILING, it.text(), it.command()));
    var paused =
        project.services().stream()
            .filter(row -> row.tasks().stream().anyMatch(it -> it.task().isPaused()))
            .toList();
    for (var row : paused) {
      var next = "skep compose -p %s unpause".formatted(project.name());
      sheet.add(StatusTopic.HEALTH, row.name(), FAILING, row.name() + " is paused", next);
    }
    return !down.isEmpty() || !paused.isEmpty();
  }

  /// Without those whose services are all stopped.
  private List<ClusterCheck> clusters() {
    var started =
        project.services().stream()
            .filter(row -> row.state() != ServiceState.STOPPED)
            .map(ServiceHealth::name)
            .toList();
    return swarm.status().flatMap(SwarmStatus::health).stream()
        .flatMap(health -> health.clusters().stream())
        .filter(it -> it.members().stream().anyMatch(member -> started.contains(member.service())))
        .map(cluster -> new ClusterCheck(cluster, swarm, sheet))
        .toList();
  }

  private void data() {
    if (sheet.isUnread(StatusTopic.DATA, "skep volume ls")) {
      return;
    }
    var services = project.services().stream().map(ServiceHealth::service).toList();
    var known = swarm.data().volumes();
    var data = ProjectData.of(services.stream().map(Service::spec).toList(), known);
    var paths = new PathProtection(project, data);
    var backedUp =
        data.items().stream()
            .filter(
                item -> item.volume().isPresent() && VolumeProtection.isBackedUp(item, paths, now))
            .map(ProjectData.DataItem::name)
            .toList();
    var covered =
        clusters().stream().flatMap(it -> it.coveredVolumes(backedUp::contains).stream()).toList();
    int nodes = swarm.objects().nodes().size();
    var lines = new ArrayList<StatusEntry>();
    for (var item : data.items()) {
      if (item.volume().isEmpty()) {
        paths.line(item).ifPresent(lines::add);
      } else if (item.volume().get().services().stream().anyMatch(sheet::hasService)) {
        lines.add(
            sheet.explained(
                VolumeProtection.of(item, paths, nodes, covered.contains(item.name()), now)));
      }
    }
    new ValueProtection(project.name(), services, data).gap().ifPresent(lines::add);
    lines.forEach(sheet::add);
    if (services.stream().anyMatch(it -> it.labels().containsKey(ComposeLabels.OMITS_BACKUPS))) {
      var text = "the deployed files omit the backup settings that a restore needs: put them back";
      sheet.add(StatusTopic.DATA, "", GAP, text, "skep up");
    }
    if (known.isEmpty()
        && services.stream().anyMatch(service -> !DataMounts.volumes(service, 1).isEmpty())) {
      sheet.unknown(StatusTopic.DATA, "the volumes could not be read", "skep volume ls");
    } else if (!sheet.addProblems(StatusTopic.DATA) && lines.isEmpty()) {
      sheet.add(StatusTopic.DATA, NOTE, "no volumes");
    }
  }

  /// Adds nothing for a swarm that has no problem and can lose a manager.
  private void swarm() {
    if (staleness(swarm).isPresent()) {
      return;
    }
    sheet.addSwarmProblems();
    var status = swarm.status().orElseThrow();
    status.health().stream()
        .flatMap(health -> health.sharedHosts().stream())
        .filter(it -> project.services().stream().anyMatch(row -> row.name().equals(it.service())))
        .forEach(it -> sheet.add(StatusTopic.SWARM, it.service(), NOTE, it.text(), it.command()));
    var nodes = swarm.objects().nodes();
    if (status.reachable() < status.voters() && status.tolerance() == 0) {
      var text =
          "only %d of %d managers answer, so the swarm cannot lose another one"
              .formatted(status.reachable(), status.voters());
      var managers =
          nodes.values().stream()
              .filter(it -> it.managerStatus().isPresent())
              .map(Node::id)
              .toList();
      var cure = sheet.cure(it -> it.kind() == ProblemKind.NODE_DOWN && managers.contains(it.id()));
      sheet.add(StatusTopic.SWARM, "", GAP, text, cure.orElse("skep swarm status"));
    } else if (status.tolerance() == 0 && nodes.size() < MANAGERS_TO_LOSE_ONE) {
      sheet.add(
          StatusTopic.SWARM, NOTE, "the swarm needs three hosts to survive the loss of a manager");
    } else if (status.voters() < MANAGERS_TO_LOSE_ONE) {
      var text =
          "the swarm needs three managers to survive the loss of one, and has " + status.voters();
      boolean hasFormerManagers =
          nodes.values().stream().anyMatch(it -> it.description().outdatedManager().isPresent());
      var next = hasFormerManagers ? Problem.repairOfHosts() : "skep node promote NODE";
      sheet.add(StatusTopic.SWARM, "", NOTE, text, next);
    }
  }

  private void ports(Service service) {
    for (var port : ExposedPort.of(service, swarm)) {
      var text = "%s. In the project's file, %s".formatted(port.text(), port.advice());
      sheet.add(StatusTopic.PORTS, service.name(), GAP, text, port.command());
    }
    // While a service publishes port 80 or 443, that service reads the labels.
    if (swarm.ports().stream()
        .noneMatch(it -> it.publishedPort() == 80 || it.publishedPort() == 443)) {
      for (var label : service.openedEntryPoints()) {
        var text =
            "%s serves a router to everybody, although %s may be private. In the project's file, remove the router; if it is public on purpose, add the entry point web"
                .formatted(service.name(), label);
        sheet.add(StatusTopic.PORTS, service.name(), GAP, text, "skep route ls");
      }
    }
  }

  private void alerts() {
    var health = swarm.status().flatMap(SwarmStatus::health);
    var failure =
        swarm.status().map(SwarmStatus::problems).orElse(List.of()).stream()
            .filter(problem -> ProblemKind.of(problem.kind()) == ProblemKind.WEBHOOK_FAILING)
            .findFirst();
    var waiting = health.flatMap(SwarmStatus.ReportedHealth::waitingNotices);
    if (health.isEmpty()) {
      var why = staleness(swarm).orElse("no manager has reported them");
      sheet.unknown(StatusTopic.ALERTS, why, "skep swarm status");
    } else if (failure.isPresent()) {
      sheet.add(StatusTopic.ALERTS, "", FAILING, failure.get().text(), SET_WEBHOOK);
    } else if (waiting.isEmpty()) {
      sheet.add(StatusTopic.ALERTS, "", GAP, "no webhook", SET_WEBHOOK);
    } else if (waiting.get() > 0) {
      sheet.add(StatusTopic.ALERTS, NOTE, "notices on their way to the webhook: " + waiting.get());
    } else {
      sheet.add(StatusTopic.ALERTS, OK, "the webhook has received every notice");
    }
  }
}
