package skep.health.problems;

import static skep.health.ProjectStatus.StatusState.FAILING;
import static skep.health.ProjectStatus.StatusState.GAP;
import static skep.health.ProjectStatus.StatusState.NOTE;
import static skep.health.ProjectStatus.StatusState.UNKNOWN;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.RouteInfo;
import skep.health.Advice;
import skep.health.NetworkHealth;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProblemKind;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.ServiceHealth;
import skep.health.StackHealth;
import skep.model.VolumeBackup;
import skep.protocol.NetworkProblem;

/// The lines of a [ProjectCheck] while they are collected, and the project's problems by topic.
final class StatusSheet {
  /// HTTPS before HTTP, and a whole host before a path or a wildcard.
  private static final Comparator<RouteInfo> BEST_FIRST =
      Comparator.comparing((RouteInfo route) -> route.route().contains("*"))
          .thenComparing(route -> route.route().contains("/"))
          .thenComparing(route -> route.tls().isEmpty())
          .thenComparing(RouteInfo::route);

  private final StackHealth project;
  private final SwarmView swarm;
  private final ProjectRecords records;
  private final List<String> services;
  private final List<RouteInfo> routes;
  private final List<Diagnosis> diagnoses;
  private final List<Problem> allProblems;
  private final List<Problem> problems;
  private final List<Problem> swarmProblems;
  private final List<StatusEntry> lines = new ArrayList<>();

  StatusSheet(StackHealth project, SwarmView swarm, ProjectRecords records, Instant now) {
    this.project = project;
    this.swarm = swarm;
    this.records = records;
    this.services = project.services().stream().map(ServiceHealth::name).toList();
    this.routes =
        swarm.routes().stream()
            .filter(route -> services.contains(route.service()) && !route.route().isEmpty())
            .sorted(BEST_FIRST)
            .toList();
    this.allProblems = swarm.problemList(now);
    // Without a working leader no command can cure anything. A diagnosis needs a whole project.
    this.diagnoses =
        ProjectCheck.staleness(swarm).isPresent() || project.name().isEmpty()
            ? List.of()
            : Diagnosis.of(
                project.services(),
                services,
                allProblems,
                swarm.objects().nodes().values(),
                swarm.data(),
                records.revisions(),
                now);
    this.problems =
        Stream.concat(
                diagnoses.stream().flatMap(diagnosis -> diagnosis.consequences().stream()),
                allProblems.stream()
                    .filter(it -> diagnoses.stream().noneMatch(one -> one.explains(it)))
                    .flatMap(it -> Stream.concat(Stream.of(it), it.effects().stream()))
                    .filter(this::concerns))
            .distinct()
            .toList();
    this.swarmProblems = allProblems.stream().filter(this::isSwarmLine).toList();
    for (var diagnosis : diagnoses) {
      var text =
          diagnosis.cause() + (diagnosis.remedy().isEmpty() ? "" : ". " + diagnosis.remedy());
      var subject = diagnosis.node().map(Problem::name).orElse("");
      add(StatusTopic.CAUSE, subject, FAILING, text, diagnosis.command());
    }
  }

  /// During an incident, a note offers no command.
  ProjectStatus status() {
    var sorted =
        lines.stream()
            .map(it -> it.state() == NOTE && hasIncident() ? withNext(it, "") : it)
            .sorted(Comparator.comparing(StatusEntry::topic))
            .toList();
    return new ProjectStatus(project.name(), sorted);
  }

  private static StatusEntry withNext(StatusEntry line, String next) {
    return new StatusEntry(line.topic(), line.subject(), line.state(), line.text(), next);
  }

  /// A refused login stops nothing yet, and matters only to the projects that need it.
  private boolean isSwarmLine(Problem problem) {
    return problem.kind() == ProblemKind.LOGIN_REFUSED
        ? concerns(problem)
        : isOfSwarm(problem) && !concerns(problem);
  }

  /// The webhook has a topic of its own, and a failing network matters only to its users.
  static boolean isOfSwarm(Problem problem) {
    return switch (problem.subject()) {
      case NODE, MANAGER, DISK, RESOURCE -> true;
      case SWARM -> problem.kind() != ProblemKind.WEBHOOK_FAILING;
      case NETWORK -> problem.kind() != ProblemKind.NETWORK_FAILING;
      case BACKUP -> problem.id().equals(VolumeBackup.OF_SWARM);
      case SERVICE, PROXY, PORT, ROUTE, CERTIFICATE, VOLUME, DATA, IMAGE -> false;
    };
  }

  /// Adds the problems of the hosts and managers that do not stop this project. An error is a gap
  /// if it only takes protection away, and fails if it splits the data, as a diverged volume does.
  void addSwarmProblems() {
    for (var problem : swarmProblems) {
      if (diagnoses.stream().noneMatch(diagnosis -> diagnosis.explains(problem))) {
        var state = !problem.isError() ? NOTE : splitsData(problem) ? FAILING : GAP;
        add(StatusTopic.SWARM, problem.name(), state, problem.text(), ownCommand(problem));
      }
    }
  }

  /// Whether acknowledged writes are, or may be going, where this swarm does not have them.
  static boolean splitsData(Problem problem) {
    return List.of(ProblemKind.TWO_SWARMS, ProblemKind.WRITES_LEFT_BEHIND).contains(problem.kind());
  }

  /// Returns the command of the incident that has a consequence like this.
  Optional<String> cure(Predicate<Problem> isConsequence) {
    return diagnoses.stream()
        .filter(it ->
            Stream.concat(it.node().stream(), it.consequences().stream()).anyMatch(isConsequence))
        .map(Diagnosis::command)
        .findFirst();
  }

  /// Returns the line of a volume with the command of its incident, or else of its worst problem.
  /// The line keeps its own command only for a gap that is not a [Problem], such as a missing
  /// backup.
  StatusEntry explained(StatusEntry volume) {
    Predicate<Problem> isOwn =
        it ->
            List.of(Subject.VOLUME, Subject.BACKUP).contains(it.subject())
                && it.name().equals(volume.subject());
    return cure(isOwn)
        .or(() ->
            allProblems.stream()
                .filter(isOwn)
                .filter(it -> it.isError() || volume.state() != FAILING)
                .findFirst()
                .map(this::ownCommand))
        .map(next -> withNext(volume, next))
        .orElse(volume);
  }

  /// Returns the errors that affect the services, without those that follow from another error.
  List<Problem> errors() {
    var errors = allProblems.stream().filter(Problem::isError);
    return errors.filter(it -> concerns(it) && !isSwarmLine(it)).toList();
  }

  boolean hasService(String name) {
    return services.contains(name);
  }

  /// Returns the routes of the project, the best first.
  List<RouteInfo> routes() {
    return routes;
  }

  Optional<Problem> problemOf(RouteInfo route) {
    return problems.stream()
        .filter(problem -> problem.subject() == Subject.ROUTE && problem.id().equals(route.route()))
        .filter(problem -> problem.kind() != ProblemKind.MAINTENANCE)
        .findFirst();
  }

  private boolean concerns(Problem problem) {
    if (problem.kind() == ProblemKind.NETWORK_FAILING && !usesBrokenNetwork(problem.id())) {
      return false;
    }
    if (List.of(Subject.DISK, Subject.RESOURCE, Subject.NETWORK).contains(problem.subject())
        && problem.kind() != ProblemKind.PATH_BLOCKED) {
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

  /// Empty for a problem that the line of its route, its volume or the swarm shows.
  private Optional<StatusTopic> topic(Problem problem) {
    if (isSwarmLine(problem)) {
      return Optional.empty();
    }
    if (problem.kind() == ProblemKind.MAINTENANCE) {
      return Optional.of(StatusTopic.MAINTENANCE);
    }
    return switch (problem.subject()) {
      case VOLUME, BACKUP -> Optional.empty();
      case ROUTE ->
          routes.stream().anyMatch(route -> route.route().equals(problem.id()))
              ? Optional.empty()
              : Optional.of(StatusTopic.URL);
      case PORT, PROXY -> Optional.of(StatusTopic.URL);
      case CERTIFICATE -> Optional.of(StatusTopic.CERTIFICATE);
      case DATA -> Optional.of(StatusTopic.DATA);
      case SERVICE, NODE, MANAGER, DISK, RESOURCE, NETWORK, IMAGE, SWARM ->
          Optional.of(StatusTopic.HEALTH);
    };
  }

  /// Adds a line for each problem of the topic, and returns whether there was one.
  boolean addProblems(StatusTopic topic) {
    var found = problems.stream().filter(it -> topic(it).equals(Optional.of(topic))).toList();
    for (var problem : found) {
      boolean isRisk =
          !problem.isError() && (topic == StatusTopic.CERTIFICATE || topic == StatusTopic.DATA);
      add(topic, problem.name(), isRisk ? GAP : FAILING, problem.text(), command(problem));
    }
    return !found.isEmpty();
  }

  String command(Problem problem) {
    return cure(problem::equals).orElseGet(() -> ownCommand(problem));
  }

  /// Returns the problem's next command, or one that prints the advice if that is prose.
  private String ownCommand(Problem problem) {
    var command = problem.advice().command();
    if (Advice.isTypable(command)) {
      return command;
    }
    return problem.services().stream()
        .filter(services::contains)
        .findFirst()
        .filter(_ -> problem.subject() != Subject.PROXY)
        .map(service -> "skep why " + service)
        .orElse("skep doctor");
  }

  boolean hasIncident() {
    return !diagnoses.isEmpty();
  }

  boolean isCuredByRollback() {
    return diagnoses.stream().anyMatch(diagnosis -> diagnosis.command().equals(rollback()));
  }

  String rollback() {
    return ProblemList.rollbackOf(project.name());
  }

  /// A stale view knows nothing to be all right.
  void add(StatusEntry line) {
    var stale = ProjectCheck.staleness(swarm);
    if (stale.isEmpty() || line.state().needsAttention()) {
      lines.add(line);
    } else {
      var text = stale.get() + "; last known: " + line.text();
      lines.add(new StatusEntry(line.topic(), line.subject(), UNKNOWN, text, "skep swarm status"));
    }
  }

  void add(StatusTopic topic, String subject, StatusState state, String text, String next) {
    add(new StatusEntry(topic, subject, state, text, next));
  }

  void add(StatusTopic topic, StatusState state, String text) {
    add(topic, "", state, text, "");
  }

  void unknown(StatusTopic topic, String why, String next) {
    add(
        topic,
        "",
        UNKNOWN,
        why,
        ProjectCheck.staleness(swarm).isPresent() ? "skep swarm status" : next);
  }

  /// Adds a line if the topic's data could not be read, and returns whether it did.
  boolean isUnread(StatusTopic topic, String next) {
    var why = whyUnread(topic);
    why.ifPresent(text -> unknown(topic, text, next));
    return why.isPresent();
  }

  Optional<String> whyUnread(StatusTopic topic) {
    return swarm.unread().entrySet().stream()
        .filter(part -> part.getKey().topic() == topic)
        .map(Map.Entry::getValue)
        .findFirst()
        .or(() -> Optional.ofNullable(records.unread().get(topic)));
  }
}
