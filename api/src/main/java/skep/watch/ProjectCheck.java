package skep.watch;

import static java.util.stream.Collectors.joining;
import static skep.view.ProjectStatus.StatusState.FAILING;
import static skep.view.ProjectStatus.StatusState.GAP;
import static skep.view.ProjectStatus.StatusState.NOTE;
import static skep.view.ProjectStatus.StatusState.OK;
import static skep.view.ProjectStatus.StatusState.UNKNOWN;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.RevisionInfo;
import skep.client.RouteInfo;
import skep.client.StatsHistory;
import skep.client.StatsSeries;
import skep.client.SwarmStatus;
import skep.model.Certificate;
import skep.model.CertificateChoice;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.RouteLabels;
import skep.model.SeriesKind;
import skep.spec.DataMounts;
import skep.text.ShellWords;
import skep.view.BackupText;
import skep.view.NetworkHealth;
import skep.view.PlotUnit;
import skep.view.Problem;
import skep.view.Problem.Subject;
import skep.view.ProblemKind;
import skep.view.ProjectStatus;
import skep.view.ProjectStatus.StatusEntry;
import skep.view.ProjectStatus.StatusState;
import skep.view.ProjectStatus.StatusTopic;
import skep.view.QuorumText;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.StackHealth;
import skep.view.Tone;
import skep.watch.SwarmView.DaemonConnection;

/// Decides a [ProjectStatus], for `skep status` and the dashboard. A pure function, like
/// [ProblemList], whose problems it sorts into topics. It adds what is no problem yet: missing
/// protection. Its commands name the project, so they are right in any directory.
public final class ProjectCheck {
  private static final int URLS_SHOWN = 3;

  /// From this share of failed requests on, they are worth a note. When a route is failing, the
  /// leader decides.
  private static final double NOTABLE_ERROR_PERCENT = 1;

  private static final String SET_WEBHOOK = "skep swarm update --webhook URL";

  /// HTTPS before HTTP, and a whole host before a path or a wildcard.
  private static final Comparator<RouteInfo> BEST_FIRST =
      Comparator.comparing((RouteInfo route) -> route.route().contains("*"))
          .thenComparing(route -> route.route().contains("/"))
          .thenComparing(route -> route.tls().isEmpty())
          .thenComparing(RouteInfo::route);

  private final StackHealth project;
  private final SwarmView swarm;
  private final ProjectRecords records;
  private final Instant now;
  private final List<String> services;
  private final List<RouteInfo> routes;
  private final List<Problem> problems;
  private final List<StatusEntry> lines = new ArrayList<>();

  private ProjectCheck(StackHealth project, SwarmView swarm, ProjectRecords records, Instant now) {
    this.project = project;
    this.swarm = swarm;
    this.records = records;
    this.now = now;
    this.services = project.services().stream().map(ServiceHealth::name).toList();
    this.routes =
        swarm.routes().stream()
            .filter(route -> services.contains(route.service()) && !route.route().isEmpty())
            .sorted(BEST_FIRST)
            .toList();
    this.problems =
        swarm.problemList(now).stream()
            .flatMap(problem -> Stream.concat(Stream.of(problem), problem.effects().stream()))
            .filter(this::concerns)
            .distinct()
            .toList();
  }

  public static ProjectStatus of(
      StackHealth project, SwarmView swarm, ProjectRecords records, Instant now) {
    var check = new ProjectCheck(project, swarm, records, now);
    check.routes();
    check.release();
    check.health();
    check.data();
    check.alerts();
    check.lines.sort(Comparator.comparing(StatusEntry::topic));
    return new ProjectStatus(project.name(), check.lines);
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

  private boolean concerns(Problem problem) {
    if (problem.kind() == ProblemKind.NETWORK_FAILING && !usesBrokenNetwork(problem.id())) {
      return false;
    }
    if (problem.subject() == Subject.DISK || problem.subject() == Subject.NETWORK) {
      return project.services().stream().anyMatch(row -> row.nodes().contains(problem.name()));
    }
    return problem.services().stream().anyMatch(services::contains);
  }

  private boolean usesBrokenNetwork(String nodeId) {
    var broken =
        swarm.problems().stream()
            .filter(report -> report.nodeId().equals(nodeId))
            .map(NetworkProblem::network)
            .toList();
    return swarm.objects().networks().values().stream()
        .filter(network -> broken.contains(network.name()))
        .anyMatch(network -> !NetworkHealth.of(network, project.services()).services().isEmpty());
  }

  /// Empty for a problem that the line of its route or volume shows.
  private Optional<StatusTopic> topic(Problem problem) {
    return switch (problem.subject()) {
      case VOLUME, BACKUP -> Optional.empty();
      case ROUTE ->
          routes.stream().anyMatch(route -> route.route().equals(problem.id()))
              ? Optional.empty()
              : Optional.of(StatusTopic.URL);
      case PORT, PROXY -> Optional.of(StatusTopic.URL);
      case CERTIFICATE -> Optional.of(StatusTopic.CERTIFICATE);
      case DATA -> Optional.of(StatusTopic.DATA);
      case SERVICE, NODE, MANAGER, DISK, NETWORK, IMAGE, SWARM -> Optional.of(StatusTopic.HEALTH);
    };
  }

  /// Adds a line for each problem of the topic, and returns whether there was one.
  private boolean addProblems(StatusTopic topic) {
    var found = problems.stream().filter(it -> topic(it).equals(Optional.of(topic))).toList();
    for (var problem : found) {
      boolean isRisk =
          !problem.isError() && (topic == StatusTopic.CERTIFICATE || topic == StatusTopic.DATA);
      add(topic, problem.name(), isRisk ? GAP : FAILING, problem.text(), command(problem));
    }
    return !found.isEmpty();
  }

  /// Some fixes are advice in prose. A failed release is taken back as a whole.
  private String command(Problem problem) {
    if (problem.isFixedByRollback() && hasFailedRelease()) {
      return rollback();
    }
    if (problem.fix().matches("skep [^;,`]*")) {
      return problem.fix();
    }
    return problem.services().stream()
        .filter(services::contains)
        .findFirst()
        .filter(_ -> problem.subject() != Subject.PROXY)
        .map(service -> "skep why " + service)
        .orElse("skep doctor");
  }

  private boolean hasFailedRelease() {
    return records.revisions().size() > 1
        && records
            .revisions()
            .getLast()
            .deployment()
            .map(Deployment::verdict)
            .equals(Optional.of(DeploymentVerdict.FAILED));
  }

  private String rollback() {
    return "skep rollback -p " + project.name();
  }

  /// A stale view knows nothing to be all right.
  private void add(StatusEntry line) {
    var stale = staleness(swarm);
    if (stale.isEmpty() || line.state().needsAttention()) {
      lines.add(line);
    } else {
      var text = stale.get() + "; last known: " + line.text();
      lines.add(new StatusEntry(line.topic(), line.subject(), UNKNOWN, text, "skep swarm status"));
    }
  }

  private void add(StatusTopic topic, String subject, StatusState state, String text, String next) {
    add(new StatusEntry(topic, subject, state, text, next));
  }

  private void add(StatusTopic topic, StatusState state, String text) {
    add(topic, "", state, text, "");
  }

  private void unknown(StatusTopic topic, String why, String next) {
    add(topic, "", UNKNOWN, why, staleness(swarm).isPresent() ? "skep swarm status" : next);
  }

  /// Adds a line if the topic's data could not be read, and returns whether it did.
  private boolean isUnread(StatusTopic topic, String next) {
    var why = Optional.ofNullable(records.unread().get(topic));
    why.ifPresent(text -> unknown(topic, text, next));
    return why.isPresent();
  }

  /// All topics that depend on the routes, which only the leader knows.
  private void routes() {
    boolean areMissing =
        swarm.routes().stream().noneMatch(route -> services.contains(route.service()))
            && project.services().stream()
                .anyMatch(row -> RouteLabels.hasOwn(row.service().spec().labels()));
    var why =
        staleness(swarm)
            .or(() -> Optional.ofNullable(records.unread().get(StatusTopic.URL)))
            .or(() -> areMissing ? Optional.of("the routes could not be read") : Optional.empty());
    if (why.isPresent()) {
      Stream.of(StatusTopic.URL, StatusTopic.ERRORS, StatusTopic.CERTIFICATE)
          .forEach(topic -> unknown(topic, why.get(), "skep route ls"));
      return;
    }
    urls();
    errors();
    certificates();
    routes.stream()
        .filter(RouteInfo::isInMaintenance)
        .map(RouteInfo::maintenance)
        .distinct()
        .forEach(
            name ->
                add(
                    StatusTopic.MAINTENANCE,
                    name,
                    NOTE,
                    name + " shows its maintenance page",
                    "skep maintenance off " + name));
  }

  private void urls() {
    var served = new ArrayList<String>();
    for (var route : routes) {
      var url = (route.tls().isEmpty() ? "http://" : "https://") + route.route();
      var cause = route.notes().isEmpty() ? route.state() : String.join("; ", route.notes());
      var problem = problemOf(route);
      if (problem.isPresent() || route.refusesClients() || isFailing(route)) {
        var next = problem.map(this::command).orElse(inspection(route));
        add(StatusTopic.URL, route.route(), FAILING, url + ": " + cause, next);
      } else if (route.state().equals(RouteInfo.SERVING) && route.notes().isEmpty()) {
        served.add(url);
      } else {
        add(StatusTopic.URL, route.route(), NOTE, url + ": " + cause, "");
      }
    }
    int more = served.size() - URLS_SHOWN;
    if (!served.isEmpty()) {
      var shown = served.stream().limit(URLS_SHOWN).collect(joining(", "));
      add(StatusTopic.URL, OK, shown + (more > 0 ? ", and %d more".formatted(more) : ""));
    }
    if (!addProblems(StatusTopic.URL) && routes.isEmpty()) {
      var ports = project.ports();
      add(
          StatusTopic.URL,
          NOTE,
          ports.isEmpty() ? "no route, no port" : "no route; published: " + ports);
    }
  }

  private Optional<Problem> problemOf(RouteInfo route) {
    return problems.stream()
        .filter(problem -> problem.subject() == Subject.ROUTE && problem.id().equals(route.route()))
        .findFirst();
  }

  private static boolean isFailing(RouteInfo route) {
    return route.state().equals(RouteInfo.FAILING);
  }

  private static String inspection(RouteInfo route) {
    return "skep route inspect --pretty " + ShellWords.quoted(route.route());
  }

  private void errors() {
    var stats = "skep stats " + project.name();
    var failing = routes.stream().filter(ProjectCheck::isFailing).findFirst();
    var traffic = new ArrayList<String>();
    double rate = routes.stream().mapToDouble(RouteInfo::requestsPerSecond).sum();
    double failures = routes.stream().mapToDouble(RouteInfo::errorsPerSecond).sum();
    if (rate > 0 || failures > 0) {
      traffic.add(
          "now %s/s%s"
              .formatted(
                  PlotUnit.RATE.format(Math.max(rate, failures)),
                  failures > 0 ? ", %s/s fail".formatted(PlotUnit.RATE.format(failures)) : ""));
    }
    var points =
        records.numbers().flatMap(all -> all.find(SeriesKind.STACK, project.name())).stream()
            .map(StatsSeries::points)
            .flatMap(List::stream)
            .toList();
    long requests = points.stream().mapToLong(point -> point.requests().orElse(0L)).sum();
    long errors = points.stream().mapToLong(point -> point.errors().orElse(0L)).sum();
    records.numbers().ifPresent(all -> traffic.addFirst(recorded(all, requests, errors)));
    var text = String.join("; ", traffic);
    var missing = records.numbers().map(StatsHistory::notes).orElse(List.of());

    if (routes.isEmpty() && requests == 0) {
      add(StatusTopic.ERRORS, NOTE, "not counted without a route" + connections());
    } else if (failing.isPresent()) {
      var next = problemOf(failing.get()).map(this::command).orElse(inspection(failing.get()));
      add(StatusTopic.ERRORS, "", FAILING, text.isEmpty() ? "requests fail" : text, next);
    } else if (records.numbers().isEmpty()) {
      unknown(
          StatusTopic.ERRORS, records.unread().getOrDefault(StatusTopic.ERRORS, "not read"), stats);
    } else if (!missing.isEmpty()) {
      unknown(StatusTopic.ERRORS, text + "; " + String.join(" ", missing), stats);
    } else if (failures > 0 || (errors > 0 && 100.0 * errors >= NOTABLE_ERROR_PERCENT * requests)) {
      add(StatusTopic.ERRORS, "", NOTE, text, stats);
    } else {
      add(StatusTopic.ERRORS, requests == 0 && rate == 0 ? NOTE : OK, text);
    }
  }

  /// The traffic to published ports; empty without any.
  private String connections() {
    double rate =
        swarm.ports().stream()
            .filter(port -> services.contains(port.service()))
            .mapToDouble(IngressPort::connectionsPerSecond)
            .sum();
    return rate > 0 ? "; now %s connections/s".formatted(PlotUnit.RATE.format(rate)) : "";
  }

  /// `12 of 3.4k requests failed in 1h`
  private static String recorded(StatsHistory numbers, long requests, long errors) {
    // The range ends with the last recorded minute, so it is a little shorter than was asked for.
    long hours = Duration.between(numbers.since(), numbers.until()).plusMinutes(30).toHours();
    var range = hours < 48 ? Math.max(1, hours) + "h" : (hours + 12) / 24 + "d";
    if (requests == 0 && errors == 0) {
      return "no requests recorded in " + range;
    }
    return "%s of %s requests failed in %s"
        .formatted(
            PlotUnit.COUNT.format((double) errors),
            PlotUnit.COUNT.format((double) Math.max(requests, errors)),
            range);
  }

  private void certificates() {
    var secure = routes.stream().filter(route -> !route.tls().isEmpty()).toList();
    if (secure.isEmpty()) {
      add(StatusTopic.CERTIFICATE, NOTE, "no route uses HTTPS");
      return;
    }
    if (isUnread(StatusTopic.CERTIFICATE, "skep certificate ls")
        || addProblems(StatusTopic.CERTIFICATE)) {
      return;
    }
    var valid = new ArrayList<Certificate>();
    for (var route : secure) {
      var host = route.route().replaceFirst("/.*", "");
      var best =
          CertificateChoice.best(swarm.objects().certificates().values(), host, route.tls(), now)
              .filter(certificate -> certificate.covers(host, now));
      if (best.isPresent()) {
        valid.add(best.get());
      } else if (route.state().equals(RouteInfo.ORDERING)) {
        add(StatusTopic.CERTIFICATE, host, NOTE, "being ordered for " + host, "");
      } else if (route.state().equals(RouteInfo.NO_CERTIFICATE)) {
        add(StatusTopic.CERTIFICATE, host, FAILING, "none for " + host, inspection(route));
      } else {
        add(StatusTopic.CERTIFICATE, host, NOTE, "none for " + host, "");
      }
    }
    long count = valid.stream().distinct().count();
    valid.stream()
        .min(Comparator.comparing(certificate -> certificate.notAfter().orElseThrow()))
        .ifPresent(
            first -> add(StatusTopic.CERTIFICATE, first.name(), OK, validity(first, count), ""));
  }

  /// @param first the one of `count` that expires first
  private String validity(Certificate first, long count) {
    return "%svalid for %s, %s"
        .formatted(
            count > 1 ? "first to expire of %d: %s, ".formatted(count, first.name()) : "",
            QuorumText.age(Duration.between(now, first.notAfter().orElseThrow())),
            switch (first.source()) {
              case ACME -> "renewed automatically";
              case LOCAL -> "from the swarm's own CA";
              case GIVEN -> "renewed by hand";
            });
  }

  private void release() {
    var releases = "skep releases -p " + project.name();
    if (records.revisions().isEmpty()) {
      var why = records.unread().getOrDefault(StatusTopic.RELEASE, "not read");
      unknown(StatusTopic.RELEASE, why, releases);
      return;
    }
    var revision = records.revisions().getLast();
    var text = describe(revision);
    if (revision.deployment().isEmpty()) {
      add(StatusTopic.RELEASE, NOTE, text + ": changed without a deployment");
      return;
    }
    var deployment = revision.deployment().get();
    text += ": " + deployment.outcome() + details(deployment);
    // A rollback helps only if the failed release has left something broken.
    boolean isBroken =
        hasFailedRelease()
            && (project.state() == ServiceState.FAILING || project.state() == ServiceState.PAUSED);
    switch (deployment.verdict()) {
      case SUCCEEDED -> add(StatusTopic.RELEASE, OK, text);
      case RUNNING, REPLACED -> add(StatusTopic.RELEASE, NOTE, text);
      case ROLLED_BACK -> add(StatusTopic.RELEASE, "", FAILING, text, releases);
      case FAILED -> add(StatusTopic.RELEASE, "", FAILING, text, isBroken ? rollback() : releases);
    }
  }

  /// `7 (1a2b3c4 by Ann), 3h ago`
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

  private static String details(Deployment deployment) {
    if (!deployment.isInCanary()) {
      return deployment.reason().isEmpty() ? "" : "; " + deployment.reason();
    }
    return deployment.services().stream()
        .filter(rollout -> rollout.phase() == Deployment.RolloutPhase.CANARY)
        .flatMap(it -> it.canary().map(canary -> "; " + it.name() + ": " + canary.text()).stream())
        .collect(joining());
  }

  private void health() {
    // A stale view lacks the leader's reports, and its line says so anyway.
    if (addProblems(StatusTopic.HEALTH)
        || (staleness(swarm).isEmpty() && isUnread(StatusTopic.HEALTH, "skep doctor"))) {
      return;
    }
    // Jobs that have ended or wait for their time have no tasks to count.
    var active = project.services().stream().filter(row -> row.tone() != Tone.FAINT).toList();
    var unusual =
        project.services().stream()
            .filter(row -> !row.state().isSettled() || row.state() == ServiceState.STOPPED)
            .map(row -> "; %s is %s".formatted(row.name(), row.word()))
            .collect(joining());
    var text =
        "%d/%d tasks run, %d service%s%s"
            .formatted(
                active.stream().mapToLong(ServiceHealth::running).sum(),
                active.stream().mapToLong(ServiceHealth::desired).sum(),
                services.size(),
                services.size() == 1 ? "" : "s",
                unusual);
    add(StatusTopic.HEALTH, unusual.isEmpty() ? OK : NOTE, text);
  }

  private void data() {
    if (isUnread(StatusTopic.DATA, "skep volume ls")) {
      return;
    }
    var volumes =
        swarm.data().volumes().stream()
            .filter(volume -> volume.services().stream().anyMatch(services::contains))
            .toList();
    var specs = project.services().stream().map(ServiceHealth::service).toList();
    volumes.forEach(
        volume -> add(VolumeProtection.of(volume, specs, swarm.objects().nodes().size(), now)));
    if (swarm.data().volumes().isEmpty()
        && specs.stream().anyMatch(service -> !DataMounts.volumes(service, 1).isEmpty())) {
      unknown(StatusTopic.DATA, "the volumes could not be read", "skep volume ls");
    } else if (!addProblems(StatusTopic.DATA) && volumes.isEmpty()) {
      add(StatusTopic.DATA, NOTE, "no volumes");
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
      var why = staleness(swarm).orElse("the managers need a newer skep to report this");
      unknown(StatusTopic.ALERTS, why, "skep bootstrap apply");
    } else if (failure.isPresent()) {
      add(StatusTopic.ALERTS, "", FAILING, failure.get().text(), SET_WEBHOOK);
    } else if (waiting.isEmpty()) {
      add(StatusTopic.ALERTS, "", GAP, "no webhook", SET_WEBHOOK);
    } else if (waiting.get() > 0) {
      add(StatusTopic.ALERTS, NOTE, "notices on their way to the webhook: " + waiting.get());
    } else {
      add(StatusTopic.ALERTS, OK, "the webhook has received every notice");
    }
  }
}
