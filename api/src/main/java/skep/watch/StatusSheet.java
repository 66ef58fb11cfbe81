package skep.watch;

import static skep.view.ProjectStatus.StatusState.FAILING;
import static skep.view.ProjectStatus.StatusState.GAP;
import static skep.view.ProjectStatus.StatusState.UNKNOWN;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.NetworkProblem;
import skep.client.RouteInfo;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.view.NetworkHealth;
import skep.view.Problem;
import skep.view.Problem.Subject;
import skep.view.ProblemKind;
import skep.view.ProjectStatus;
import skep.view.ProjectStatus.StatusEntry;
import skep.view.ProjectStatus.StatusState;
import skep.view.ProjectStatus.StatusTopic;
import skep.view.ServiceHealth;
import skep.view.StackHealth;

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
  private final List<Problem> problems;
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
    this.problems =
        swarm.problemList(now).stream()
            .flatMap(problem -> Stream.concat(Stream.of(problem), problem.effects().stream()))
            .filter(this::concerns)
            .distinct()
            .toList();
  }

  ProjectStatus status() {
    var sorted = lines.stream().sorted(Comparator.comparing(StatusEntry::topic)).toList();
    return new ProjectStatus(project.name(), sorted);
  }

  boolean hasService(String name) {
    return services.contains(name);
  }

  /// Those of the project, the best first.
  List<RouteInfo> routes() {
    return routes;
  }

  Optional<Problem> problemOf(RouteInfo route) {
    return problems.stream()
        .filter(problem -> problem.subject() == Subject.ROUTE && problem.id().equals(route.route()))
        .findFirst();
  }

  private boolean concerns(Problem problem) {
    if (problem.kind() == ProblemKind.NETWORK_FAILING && !usesBrokenNetwork(problem.id())) {
      return false;
    }
    if (List.of(Subject.DISK, Subject.RESOURCE, Subject.NETWORK).contains(problem.subject())) {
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

  /// Some fixes are advice in prose. A failed release is taken back as a whole.
  String command(Problem problem) {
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

  boolean hasFailedRelease() {
    return records.revisions().size() > 1
        && records
            .revisions()
            .getLast()
            .deployment()
            .map(Deployment::verdict)
            .equals(Optional.of(DeploymentVerdict.FAILED));
  }

  String rollback() {
    return "skep rollback -p " + project.name();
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
    var why = Optional.ofNullable(records.unread().get(topic));
    why.ifPresent(text -> unknown(topic, text, next));
    return why.isPresent();
  }
}
