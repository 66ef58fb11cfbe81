package skep.tui.lists;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.client.SwarmStatus.ReportedHealth;
import skep.health.NetworkHealth;
import skep.health.NodeData;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.QuorumText;
import skep.health.ServiceHealth;
import skep.health.StackHealth;
import skep.health.SwarmHealth;
import skep.health.TaskHealth;
import skep.health.problems.PastProblem;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmView;
import skep.model.ClusterObject;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.protocol.model.SeriesKind;

/// Rows of all lists, made of one state of the swarm.
///
/// @param clock how times are written
/// @param lastWords by id: the last line that a failed task has logged, and the commonest error
///   line of a failing route's service
/// @param routePort on which plain HTTP routes are served, if that is not 80
public record DashRows(
    SwarmView swarm,
    Clock clock,
    SortedMap<String, String> lastWords,
    Fetched fetched,
    ShownTime time,
    DashUser user,
    OptionalInt routePort) {

  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final DateTimeFormatter DAY_AND_TIME =
      DateTimeFormatter.ofPattern("MM-dd HH:mm:ss");

  private static final DateTimeFormatter MINUTE = DateTimeFormatter.ofPattern("HH:mm");
  private static final DateTimeFormatter DAY_AND_MINUTE =
      DateTimeFormatter.ofPattern("MMM d HH:mm", Locale.ROOT);

  /// @param zone of the user
  /// @param isAbsolute times of day instead of ages
  public record Clock(Instant now, ZoneId zone, boolean isAbsolute) {}

  /// The address at which visitors reach the route.
  public String url(RouteInfo route) {
    var place = route.route().split("/", 2);
    var port = routePort.isPresent() && route.tls().isEmpty() ? ":" + routePort.getAsInt() : "";
    return (route.tls().isEmpty() ? "http://" : "https://")
        + place[0]
        + port
        + (place.length > 1 ? "/" + place[1] : "");
  }

  /// Empty when it is not known or there is none.
  public String lastWords(String taskId) {
    return lastWords.getOrDefault(taskId, "");
  }

  /// What is wrong at the time that is shown.
  public List<Problem> problemList() {
    return time.isPast()
        ? time.state().stream()
            .flatMap(minute -> minute.problems().stream())
            .map(PastProblem::toProblem)
            .toList()
        : Stream.concat(swarm.problemList(now()).stream(), unreadWarnings().stream()).toList();
  }

  /// Returns the warnings about parts that could not be read. There are none without a leader or
  /// without access, because the header then gives the reason.
  private List<Problem> unreadWarnings() {
    return swarm.isCurrent(now()) && !swarm.objects().isEmpty()
        ? swarm.unreadWarnings()
        : List.of();
  }

  /// What an empty list says.
  public String whenEmpty() {
    return time.isPast() && time.state().isEmpty() ? "not known" : "nothing here";
  }

  /// The same for a list that only the leader can give.
  public String whenLeaderHasNone(String text) {
    return swarm().isCurrent(now()) ? text : "not known without a leader";
  }

  /// The record knows services and nodes by name. This finds the one that has that name now.
  public Ref current(Ref named) {
    var found =
        switch (named.kind()) {
          case SERVICE -> services().stream().filter(s -> s.name().equals(named.id())).map(Ref::of);
          case NODE -> nodes().stream().filter(node -> node.name().equals(named.id())).map(Ref::of);
          default -> Stream.<Ref>empty();
        };
    return found.findFirst().orElse(named);
  }

  /// The name in the record; the reverse of [#current].
  public String nameOf(Ref ref) {
    return switch (ref.kind()) {
      case SERVICE -> swarm.objects().service(ref.id()).map(Service::name).orElse(ref.id());
      case NODE -> swarm.objects().node(ref.id()).map(Node::name).orElse(ref.id());
      default -> ref.id();
    };
  }

  /// Empty for something of which no numbers are recorded.
  public Optional<SeriesKind> kindOfSeries(Ref ref) {
    return switch (ref.kind()) {
      case SERVICE -> Optional.of(SeriesKind.SERVICE);
      case NODE -> Optional.of(SeriesKind.NODE);
      case STACK -> Optional.of(SeriesKind.STACK);
      case ROUTE -> Optional.of(SeriesKind.ROUTE);
      default -> Optional.empty();
    };
  }

  /// Finds the stored object that a row points at.
  public Optional<ClusterObject> object(Ref ref) {
    return swarm.objects().object(ref.kind().name(), ref.id());
  }

  public Rights rights() {
    return new Rights(user.user(), user.nodeId(), swarm);
  }

  public SwarmHealth health() {
    return swarm.health();
  }

  public List<TaskHealth> tasks() {
    return health().tasks();
  }

  public List<ServiceHealth> services() {
    return health().services();
  }

  public List<StackHealth> stacks() {
    return StackHealth.of(services());
  }

  public List<ServiceHealth> servicesOfStack(String name) {
    return services().stream().filter(row -> row.service().stack().equals(name)).toList();
  }

  /// Whether `skep up` has deployed the stack.
  public boolean isProject(String stack) {
    return servicesOfStack(stack).stream()
        .anyMatch(row -> row.service().rules().usesProjectFiles());
  }

  /// What to roll back when a service's last update has caused a problem: its project, unless the
  /// blame rests on the service alone and another one was updated later.
  public Ref toRollBack(ServiceHealth blamed) {
    boolean hasSuspect =
        swarm.status().flatMap(SwarmStatus::health).map(ReportedHealth::releases).stream()
            .flatMap(List::stream)
            .anyMatch(release -> release.stack().equals(blamed.service().stack()));
    return hasSuspect || ProblemList.isLastUpdateOfProject(blamed, services())
        ? Ref.stack(blamed.service().stack())
        : Ref.of(blamed);
  }

  /// By name.
  public List<NetworkHealth> networks() {
    return swarm.objects().networks().values().stream()
        .map(network -> NetworkHealth.of(network, services()))
        .sorted(NetworkHealth.BY_NAME)
        .toList();
  }

  public Optional<NetworkHealth> network(String id) {
    return Optional.ofNullable(swarm.objects().networks().get(id))
        .map(network -> NetworkHealth.of(network, services()));
  }

  /// @param name such as `80/tcp`
  public Optional<IngressPort> port(String name) {
    return swarm.ports().stream().filter(port -> Ref.of(port).id().equals(name)).findFirst();
  }

  /// What nodes report of a network, each with the node; also what concerns all networks.
  public List<String> problems(Network network) {
    return swarm.problems().stream()
        .filter(problem -> problem.network().isEmpty() || problem.network().equals(network.name()))
        .map(problem -> problem.node() + ": " + problem.explained())
        .toList();
  }

  public List<NodeHealth> nodes() {
    return health().nodes();
  }

  public NodeData dataOn(NodeHealth node) {
    return new NodeData(
        node.node().id(),
        node.name(),
        swarm.data().volumes(),
        List.copyOf(swarm.objects().tasks().values()));
  }

  public Instant now() {
    return clock.now();
  }

  /// `14:03:22`
  public String timeOfDay(Instant at) {
    return TIME.format(at.atZone(clock.zone()));
  }

  /// `03:00`; on another day `Dec 24 03:00`.
  public String minute(Instant at) {
    var local = at.atZone(clock.zone());
    boolean isToday = local.toLocalDate().equals(now().atZone(clock.zone()).toLocalDate());
    return (isToday ? MINUTE : DAY_AND_MINUTE).format(local);
  }

  /// `12s`, or a time of day when those are asked for; with the day when it is another one.
  public String since(Instant at) {
    if (!clock.isAbsolute()) {
      return age(at);
    }
    boolean isToday =
        at.atZone(clock.zone())
            .truncatedTo(ChronoUnit.DAYS)
            .equals(now().atZone(clock.zone()).truncatedTo(ChronoUnit.DAYS));
    return (isToday ? TIME : DAY_AND_TIME).format(at.atZone(clock.zone()));
  }

  /// `12s ago` or `in 3h`, or a time of day when those are asked for.
  public String relative(Instant at) {
    if (clock.isAbsolute()) {
      return since(at);
    }
    var ahead = Duration.between(now(), at);
    return ahead.toSeconds() > 0 ? "in " + QuorumText.age(ahead) : age(at) + " ago";
  }

  /// `12s`; clocks that differ a little make no negative ages.
  public String age(Instant at) {
    var age = Duration.between(at, now());
    return age.toMillis() < 1000 ? "0s" : QuorumText.age(age);
  }
}
