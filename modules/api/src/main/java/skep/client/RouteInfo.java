package skep.client;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.model.Certificate;
import skep.model.CertificateChoice;
import skep.model.Fields;
import skep.model.RouteSpec;
import skep.model.StatusTexts;

/// One HTTP route with its tasks, and its traffic on each node (`GET /skep/routes`).
///
/// @param route host name and path; empty for labels from which no route can be made
/// @param tls the source of the certificate; empty: plain HTTP
/// @param options the route's other options, in the syntax of its label
/// @param state one of the constants here
/// @param notes why the route is not served, or not as requested
/// @param requestsPerSecond answered on all nodes
/// @param errorsPerSecond responses of 500 and more, and requests that no task answered
/// @param p95Millis within which 95 % of the responses begin; 0 without recent requests
/// @param active requests that are not answered yet
/// @param maintenance the project or host name whose maintenance applies; empty: none
/// @param failingSince when the errors of a failing route began, if that is known
/// @param isWorse whether a failing route fails clearly more requests than under the last good
///   release; false with too little evidence
@Json
public record RouteInfo(
    @Json.Property("Route") String route,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Service") String service,
    @Json.Property("TargetPort") int targetPort,
    @Json.Property("Tls") String tls,
    @Json.Property("Options") List<String> options,
    @Json.Property("State") String state,
    @Json.Property("Notes") List<String> notes,
    @Json.Property("RequestsPerSecond") double requestsPerSecond,
    @Json.Property("ErrorsPerSecond") double errorsPerSecond,
    @Json.Property("P95Millis") int p95Millis,
    @Json.Property("Active") long active,
    @Json.Property("Tasks") List<RouteTask> tasks,
    @Json.Property("Nodes") List<RequestsOfNode> nodes,
    @Json.Property("Maintenance") String maintenance,
    @Json.Property("FailingSince") Optional<Instant> failingSince,
    @Json.Property("Worse") boolean isWorse) {

  /// Nodes answer the route.
  public static final String SERVING = "serving";

  /// A clear or lasting share of the latest requests got a status of 500 or more, or the leader's
  /// own last request has failed. The notes say which.
  public static final String FAILING = "failing";

  /// Nodes respond with the maintenance page, and nothing else is wrong.
  public static final String MAINTENANCE = "maintenance";

  /// The proxy process of some nodes does not run.
  public static final String DEGRADED = "degraded";

  /// The proxy process runs on no node.
  public static final String DOWN = "down";

  /// The note of a route whose service has no running task.
  public static final String NO_TASK = "no task runs";

  /// HTTPS fails until the host's certificate comes. Nothing is in its way.
  public static final String ORDERING = "ordering";

  /// HTTPS fails because the host has no valid certificate. The notes say what is in the way.
  public static final String NO_CERTIFICATE = "no certificate";

  /// A label that protects is not supported, so clients are refused.
  public static final String CLOSED = "closed";

  /// The firewall of every node keeps clients out. The nodes' texts say how to open it.
  public static final String BLOCKED = "blocked";

  /// Firewalls keep clients from some nodes, or from port 80 of an HTTPS route.
  public static final String PARTLY_BLOCKED = "partly blocked";

  /// The route gets no requests, because a service publishes port 80 or 443 itself.
  public static final String SLEEPING = "sleeping";

  /// An older service has the same route, or nothing can be made of the labels.
  public static final String UNUSED = "unused";

  public RouteInfo {
    maintenance = Fields.text(maintenance);
    failingSince = Fields.option(failingSince);
    options = Fields.list(options);
    notes = Fields.list(notes);
    tasks = Fields.list(tasks);
    nodes = Fields.list(nodes);
  }

  /// The route without its path.
  public String host() {
    return route.split("/", 2)[0];
  }

  /// The certificate that the route's clients get, which may have expired.
  ///
  /// @param routes all routes, in the API's order, because another one of the host may decide
  public Optional<Certificate> certificate(
      List<RouteInfo> routes, Collection<Certificate> all, Instant now) {
    var host = host();
    var specs =
        routes.stream()
            .filter(it -> !it.state.equals(UNUSED) && it.host().equals(host))
            .map(it -> RouteSpec.of(new RouteSpec.Match(host, "/"), 0).withTls(it.tls));
    return new CertificateChoice(specs.toList()).among(all, host, now).filter(_ -> !tls.isEmpty());
  }

  public boolean isInMaintenance() {
    return !maintenance.isEmpty();
  }

  /// Whether nodes answer the route, but have no task to pass its requests to.
  public boolean lacksTasks() {
    return state.equals(SERVING) && targetPort != 0 && tasks.isEmpty();
  }

  /// The state for people. A fault does not hide the maintenance.
  public String stateText() {
    if (lacksTasks()) {
      return "no task";
    }
    return isInMaintenance() && !state.equals(MAINTENANCE) ? state + ", " + MAINTENANCE : state;
  }

  /// Whether clients are refused until somebody helps.
  public boolean refusesClients() {
    return List.of(CLOSED, NO_CERTIFICATE, BLOCKED, DOWN).contains(state);
  }

  /// Whether requests are passed to the route's tasks, on some nodes at least.
  public boolean isProxied() {
    return List.of(SERVING, FAILING, DEGRADED).contains(state);
  }

  /// A task that answers the route.
  @Json
  public record RouteTask(
      @Json.Property("TaskID") String taskId,
      @Json.Property("Task") String task,
      @Json.Property("Node") String node,
      @Json.Property("Address") String address) {}

  /// Requests that one node received since it serves the route.
  ///
  /// @param text why the node does not answer; empty when it does
  /// @param answers number of responses by the first digit of their status, from 1 to 5
  /// @param unanswered requests that no task answered
  @Json
  public record RequestsOfNode(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Node") String node,
      @Json.Property("Text") String text,
      @Json.Property("Answers") List<Long> answers,
      @Json.Property("Unanswered") long unanswered,
      @Json.Property("Active") long active,
      @Json.Property("BytesIn") long bytesIn,
      @Json.Property("BytesOut") long bytesOut) {
    /// How {@link #text} begins for a node whose proxy process is down.
    public static final String NO_PROXY = StatusTexts.NO_PROXY;

    /// The {@link #text} of a node that is not connected to the leader.
    public static final String NO_SESSION = StatusTexts.NO_SESSION;

    public RequestsOfNode {
      answers = Fields.list(answers);
    }
  }
}
