package skep.ingress;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.tls.HostCertificates;

/// The data path of the ingress: accepts connections to the published ports on all addresses of
/// this node, and forwards each to one of the port's tasks.
///
/// Tasks take turns in strict order. If a task does not accept a connection, the next one gets it
/// and the first is skipped for a while; the client does not notice. Any thread may call all
/// methods.
public interface DataPath extends AutoCloseable {

  /// Applies `table`: opens new ports, closes removed ones, and changes the tasks of the others.
  /// Each port changes atomically. Existing connections continue, even to removed tasks and ports.
  /// A port that cannot be opened is reported as a problem and retried with each call.
  AppliedTable apply(IngressTable table);

  /// Counters of the open ports since they were opened, sorted by port.
  List<PortTraffic> traffic();

  /// Ids of tasks that are no longer in the table and still answer HTTP requests.
  default List<String> awaited() {
    return List.of();
  }

  /// Counters of the HTTP routes, in order of host name and path.
  default List<RouteCounters> routes() {
    return List.of();
  }

  /// One report for each HTTP route whose version is on trial.
  default List<CanaryReport> canaries() {
    return List.of();
  }

  /// How often load balancers ask the health path; empty if none does.
  default Optional<Integer> healthCheckSeconds() {
    return Optional.empty();
  }

  /// Closes all ports and all connections.
  @Override
  void close();

  /// Result of applying a table.
  ///
  /// @param version of the applied table
  /// @param problems of single ports, sorted by port; the other ports are served
  record AppliedTable(long version, List<PortProblem> problems) {

    public AppliedTable {
      problems = List.copyOf(problems);
    }
  }

  /// Settings of a data path.
  ///
  /// @param nodeId of this node, which reaches its own tasks directly
  /// @param connectTimeout after which a task counts as gone; well below TCP's first retry after 1
  ///   s, so that the client notices only a short delay
  /// @param ejection how long a task that did not answer is skipped
  /// @param udpIdle after which a silent UDP client is forgotten
  /// @param onBug called on any thread after a bug that may have left the data path inconsistent;
  ///   the owner then closes it and creates another
  /// @param certificates for HTTPS
  /// @param requests where requests for routes are written down
  /// @param connectionsPerClient that an address may have at once to the HTTP routes; 0: a quarter
  ///   of those that this node can have
  /// @param nanoClock the time of the epoll loops, by which their timeouts end
  record DataPathSettings(
      String nodeId,
      Duration connectTimeout,
      Duration ejection,
      Duration udpIdle,
      Consumer<Throwable> onBug,
      HostCertificates certificates,
      RequestLog requests,
      int connectionsPerClient,
      HttpTimeouts httpTimeouts,
      LongSupplier nanoClock) {

    /// Swarms span one network or close ones: 300 ms is far more than a round trip.
    public static DataPathSettings of(
        String nodeId, Consumer<Throwable> onBug, HostCertificates certificates) {
      return new DataPathSettings(
          nodeId,
          Duration.ofMillis(300),
          Duration.ofSeconds(10),
          Duration.ofSeconds(60),
          onBug,
          certificates,
          new RequestLog(),
          0,
          HttpTimeouts.DEFAULT,
          System::nanoTime);
    }
  }

  /// Why this node does not serve a published port, or not completely.
  ///
  /// @param text for people: the problem and how to fix it
  @Json
  record PortProblem(PublishedPort port, Kind kind, String text) {

    /// Kind of problem.
    public enum Kind {
      /// Another program on this node uses the port.
      ADDRESS_IN_USE,
      /// The daemon lacks the permission.
      NO_PERMISSION,
      /// The limit of open files (RLIMIT_NOFILE) is reached.
      TOO_MANY_FILES,
      /// This node, or this kind of port, does not support what the port requests.
      UNSUPPORTED,
      /// The port is served, but without an option that it requests.
      DEGRADED,
      /// Any other error of the system.
      FAILED
    }
  }

  /// A port could not be opened.
  final class PortRefused extends Exception {
    private static final long serialVersionUID = 1;

    private final PortProblem.Kind kind;
    private final String text;

    public PortRefused(PortProblem.Kind kind, String text) {
      super(text);
      this.kind = kind;
      this.text = text;
    }

    public PortProblem.Kind kind() {
      return kind;
    }

    /// For people, like {@link PortProblem#text}.
    public String text() {
      return text;
    }
  }

  /// Traffic counters of one published port on this node since it was opened. Counters only rise; a
  /// rate is the difference of two readings over time. For UDP, a connection is a client that sent
  /// something recently.
  ///
  /// @param accepted connections from clients
  /// @param active open connections
  /// @param refused connections that no task accepted, or that exceeded a limit
  /// @param bytesIn from clients to tasks
  /// @param bytesOut from tasks to clients
  /// @param backends by task id; includes removed tasks with open connections
  @Json
  record PortTraffic(
      PublishedPort port,
      String serviceName,
      long accepted,
      long active,
      long refused,
      long bytesIn,
      long bytesOut,
      List<BackendTraffic> backends) {

    public PortTraffic {
      backends = List.copyOf(backends);
    }

    /// The part of one task.
    ///
    /// @param address that this node dials, `10.0.0.5:8080`
    /// @param failedConnects attempts that the task did not answer
    /// @param isEjected skipped for a while, because it did not answer
    /// @param isLeaving removed: keeps its connections and gets no new ones
    @Json
    public record BackendTraffic(
        String taskId,
        String address,
        long accepted,
        long active,
        long failedConnects,
        long bytesIn,
        long bytesOut,
        boolean isEjected,
        boolean isLeaving) {}
  }
}
