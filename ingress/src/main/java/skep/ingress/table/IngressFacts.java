package skep.ingress.table;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Fields;
import skep.model.RouteSpec.Match;

/// The nodes' latest ingress reports, on the leader. Never stored.
///
/// @param version of the newest table
/// @param nodes by node id, for nodes with a session
/// @param outcomes of the routes that had recent requests
/// @param recorded the stored minutes of failing routes under their last good release
public record IngressFacts(
    long version,
    SortedMap<String, NodeFacts> nodes,
    SortedMap<Match, RouteOutcomes> outcomes,
    SortedMap<Match, List<RouteOutcomes.Outcome>> recorded) {

  public IngressFacts {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
    outcomes = Collections.unmodifiableSortedMap(new TreeMap<>(outcomes));
  }

  public IngressFacts(
      long version, SortedMap<String, NodeFacts> nodes, SortedMap<Match, RouteOutcomes> outcomes) {
    this(version, nodes, outcomes, Collections.emptySortedMap());
  }

  /// The ingress of one node.
  ///
  /// @param version of the table that it serves; 0 until it has reported
  /// @param faults ports that it does not serve as requested
  /// @param counters of its open ports
  /// @param rates new connections per second, by port
  /// @param blockedSources hosts that were blocked from the host ports of its tasks
  /// @param routes counters of HTTP routes
  /// @param recent the same for the seconds between its last two reports
  public record NodeFacts(
      long version,
      List<PortFault> faults,
      List<PortCounters> counters,
      SortedMap<PublishedPort, Double> rates,
      List<BlockedSource> blockedSources,
      List<RouteCounters> routes,
      RecentRequests recent) {

    public NodeFacts {
      faults = List.copyOf(faults);
      counters = List.copyOf(counters);
      rates = Collections.unmodifiableSortedMap(new TreeMap<>(rates));
      blockedSources = List.copyOf(blockedSources);
      routes = List.copyOf(routes);
    }
  }

  /// HTTP requests of some time.
  public record RecentRequests(double seconds, List<RouteCounters> routes) {
    public static final RecentRequests NONE = new RecentRequests(1, List.of());

    public RecentRequests {
      routes = List.copyOf(routes);
    }
  }

  /// Counters of one HTTP route on one node since the node serves it. They only rise, except
  /// `active`.
  ///
  /// @param active requests that are not answered yet
  /// @param answers number of responses by the first digit of their status, from 1 to 5
  /// @param unanswered requests that no task answered, or whose response it cut
  /// @param times number of responses that began within each of {@link #LIMITS_MILLIS}, and later
  /// @param totalMicros sum of these times; absent in [#none]
  /// @param spell of errors until now; only in the first report of a session
  /// @param abandoned requests whose clients left after waiting in vain. They are no errors,
  ///   because they may be long polls
  /// @param stopped those of `unanswered` whose task had left the table. They say nothing about the
  ///   version that serves
  @Json
  @RecordBuilder
  public record RouteCounters(
      @Json.Property("Match") Match match,
      @Json.Property("Active") long active,
      @Json.Property("Answers") List<Long> answers,
      @Json.Property("Unanswered") long unanswered,
      @Json.Property("BytesIn") long bytesIn,
      @Json.Property("BytesOut") long bytesOut,
      @Json.Property("Times") List<Long> times,
      @Json.Property("TotalMicros") Optional<Long> totalMicros,
      @Json.Property("Spell") Optional<ErrorSpell.SpellReport> spell,
      @Json.Property("Abandoned") long abandoned,
      @Json.Property("Stopped") long stopped)
      implements RouteCountersBuilder.With {
    /// Limits of the groups of {@link #times}.
    public static final List<Integer> LIMITS_MILLIS =
        List.of(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 30_000);

    @Json.Creator
    public RouteCounters {
      match = Fields.need(match, "Match");
      answers = Fields.list(answers);
      times = Fields.list(times);
      totalMicros = Fields.option(totalMicros);
      spell = Fields.option(spell);
    }

    /// Without a spell and abandoned requests.
    public RouteCounters(
        Match match,
        long active,
        List<Long> answers,
        long unanswered,
        long bytesIn,
        long bytesOut,
        List<Long> times,
        Optional<Long> totalMicros) {
      this(
          match,
          active,
          answers,
          unanswered,
          bytesIn,
          bytesOut,
          times,
          totalMicros,
          Optional.empty(),
          0,
          0);
    }

    /// The counters of a route that has not answered yet.
    public static RouteCounters none(RouteCounters route) {
      return new RouteCounters(route.match, 0, List.of(), 0, 0, 0, List.of(), Optional.empty());
    }

    /// Those that have ended, with or without a task's response.
    public long requests() {
      return unanswered + answers.stream().mapToLong(count -> count).sum();
    }

    /// Requests with a status of 500 or more, or without a task's response.
    public long errors() {
      return unanswered + (answers.size() < 5 ? 0 : answers.get(4));
    }

    /// What was counted since `before`; everything when the counters began again.
    public RouteCounters since(RouteCounters before) {
      var answered = less(answers, before.answers);
      return answered.stream().anyMatch(count -> count < 0) || unanswered < before.unanswered
          ? this
          : new RouteCounters(
              match,
              active,
              answered,
              unanswered - before.unanswered,
              bytesIn - before.bytesIn,
              bytesOut - before.bytesOut,
              less(times, before.times),
              totalMicros.map(total -> total - before.totalMicros.orElse(0L)),
              Optional.empty(),
              Math.max(0, abandoned - before.abandoned),
              Math.clamp(stopped - before.stopped, 0, unanswered - before.unanswered));
    }

    private static List<Long> less(List<Long> now, List<Long> before) {
      var less = new ArrayList<Long>();
      for (int i = 0; i < now.size(); i++) {
        less.add(now.get(i) - (i < before.size() ? before.get(i) : 0));
      }
      return less;
    }
  }

  /// A host outside the swarm that tried a host port of a task and was blocked.
  ///
  /// @param port of the host, not the published one
  /// @param packets dropped in the last hour
  @Json
  public record BlockedSource(
      @Json.Property("Address") String address,
      @Json.Property("Port") PublishedPort port,
      @Json.Property("Packets") long packets)
      implements Comparable<BlockedSource> {

    public BlockedSource {
      address = Fields.text(address);
      port = Fields.need(port, "Port");
    }

    @Override
    public int compareTo(BlockedSource other) {
      int byAddress = address.compareTo(other.address);
      return byAddress == 0 ? port.compareTo(other.port) : byAddress;
    }
  }

  /// A published port that a node does not serve, or not as requested. The other nodes do.
  ///
  /// @param kind a word for programs: `ADDRESS_IN_USE`, `NO_PERMISSION`, ...
  /// @param text for people: the problem and how to fix it
  @Json
  public record PortFault(
      @Json.Property("Port") PublishedPort port,
      @Json.Property("Kind") String kind,
      @Json.Property("Text") String text) {

    public PortFault {
      port = Fields.need(port, "Port");
      kind = Fields.text(kind);
      text = Fields.text(text);
    }

    /// Kind of a port that is served without an option that it requests.
    public static final String DEGRADED = "DEGRADED";

    /// Kind of a port that the host's firewall keeps clients from.
    public static final String BLOCKED = "BLOCKED";

    /// Kind of a port that another program has.
    public static final String IN_USE = "ADDRESS_IN_USE";

    /// Kind of a port for which the host's firewall is still being read or changed.
    public static final String PENDING = "PENDING";

    /// Kind of a database port that the host's firewall blocks because no rule allows it.
    public static final String DATABASE_CLOSED = "DATABASE_CLOSED";

    /// Kind of a database's port that the host's owner has restricted or denied by a rule.
    public static final String DATABASE_RESTRICTED = "DATABASE_RESTRICTED";

    /// Kind of a confined port that a rule of the host's owner opens to everybody.
    public static final String DATABASE_OPENED = "DATABASE_OPENED";

    /// Whether the node serves the port despite the fault.
    public boolean isServed() {
      return List.of(DEGRADED, DATABASE_CLOSED, DATABASE_RESTRICTED, DATABASE_OPENED)
          .contains(kind);
    }
  }

  /// Traffic counters of one published port on one node since it opened the port. They only rise.
  ///
  /// @param accepted connections from clients
  /// @param active open connections
  /// @param refused connections that no task accepted
  /// @param bytesIn from clients to tasks
  /// @param bytesOut from tasks to clients
  @Json
  public record PortCounters(
      @Json.Property("Port") PublishedPort port,
      @Json.Property("Accepted") long accepted,
      @Json.Property("Active") long active,
      @Json.Property("Refused") long refused,
      @Json.Property("BytesIn") long bytesIn,
      @Json.Property("BytesOut") long bytesOut,
      @Json.Property("Backends") List<BackendCounters> backends) {

    public PortCounters {
      port = Fields.need(port, "Port");
      backends = Fields.list(backends);
    }

    /// The part of one task.
    ///
    /// @param failed connection attempts that the task did not answer
    /// @param isEjected skipped for a while, because it did not answer
    @Json
    public record BackendCounters(
        @Json.Property("TaskID") String taskId,
        @Json.Property("Accepted") long accepted,
        @Json.Property("Active") long active,
        @Json.Property("Failed") long failed,
        @Json.Property("Ejected") boolean isEjected) {

      public BackendCounters {
        taskId = Fields.need(taskId, "TaskID");
      }
    }
  }
}
