package skep.health.problems;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.Advice;
import skep.health.EventLine;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.QuorumState;
import skep.health.Remedy;
import skep.health.ServiceHealth;
import skep.health.SwarmHealth;
import skep.health.SwarmObjects;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.ClusterObject;
import skep.model.Node;
import skep.model.Task;
import skep.protocol.NetworkProblem;
import skep.protocol.NodeUsage.UsageReport;

/// State of a swarm, as seen through one daemon.
///
/// @param health of the objects
/// @param status of the manager group; empty until it is known
/// @param ports published ports with their counters
/// @param routes HTTP routes with their traffic
/// @param problems that nodes report of overlay networks
/// @param events newest last, a limited number of them
/// @param placed when a task was first seen on its node, for tasks that were placed recently
/// @param asOf when the daemon last answered; [Instant#EPOCH]: never
/// @param unread the parts that the daemon has refused to send, with its reasons. The problems of
///   these parts are missing from the [#problemList]
@RecordBuilder
public record SwarmView(
    SwarmObjects objects,
    SwarmHealth health,
    Optional<SwarmStatus> status,
    List<IngressPort> ports,
    List<RouteInfo> routes,
    List<NetworkProblem> problems,
    DaemonConnection connection,
    List<EventLine> events,
    TreePMap<String, Instant> placed,
    SwarmUsage usage,
    Instant asOf,
    SwarmData data,
    SortedMap<ViewPart, String> unread) {

  /// Limit of the kept events.
  public static final int EVENTS_KEPT = 1000;

  /// How long a task that has just been placed is shown as new.
  public static final Duration FRESH = Duration.ofSeconds(6);

  /// After this time without a response, screens show the age of their data.
  private static final Duration SILENCE = Duration.ofSeconds(3);

  public static final SwarmView UNKNOWN =
      SwarmViewBuilder.builder()
          .objects(SwarmObjects.NONE)
          .health(SwarmHealth.NONE)
          .ports(List.of())
          .routes(List.of())
          .problems(List.of())
          .connection(new DaemonConnection.Opening())
          .events(List.of())
          .placed(TreePMap.empty())
          .usage(SwarmUsage.NONE)
          .asOf(Instant.EPOCH)
          .data(SwarmData.NONE)
          .unread(new TreeMap<>())
          .build();

  public SwarmView {
    ports = List.copyOf(ports);
    routes = List.copyOf(routes);
    problems = List.copyOf(problems);
    events = List.copyOf(events);
    unread = Collections.unmodifiableSortedMap(new TreeMap<>(unread));
  }

  /// State of the connection to the daemon.
  public sealed interface DaemonConnection {

    /// No response yet.
    record Opening() implements DaemonConnection {}

    /// The daemon answers, and changes arrive as they are made.
    ///
    /// @param via the node that answers
    /// @param latency of its last response
    /// @param withheld why the daemon does not show the swarm's objects; empty if it does
    record Live(String via, Duration latency, String withheld) implements DaemonConnection {}

    /// No connection: the view shows the last known state.
    ///
    /// @param why for people
    /// @param attempt number of attempts since the last response, from 1
    /// @param since time of the last response
    /// @param next time of the next attempt
    record Lost(String why, LossKind kind, int attempt, Instant since, Instant next)
        implements DaemonConnection {}

    /// Why a connection is [Lost].
    enum LossKind {
      UNREACHABLE,
      /// A daemon answers but refuses, for example outside of a swarm.
      REFUSED,
      /// The daemon must be upgraded, and the reason says how.
      TOO_OLD
    }
  }

  /// New information about the swarm.
  public sealed interface SwarmNews {

    /// All objects were read again.
    record Loaded(SwarmObjects objects) implements SwarmNews {}

    record Changed(ObjectChange change) implements SwarmNews {}

    /// A change that the objects already include, so that it is only an event.
    ///
    /// @param before the object before it; empty: it is new, or its past is unknown
    record Past(ObjectChange change, Optional<ClusterObject> before) implements SwarmNews {}

    /// State of the manager group, the ingress and the networks, which cause no events.
    record Observed(
        SwarmStatus status,
        List<IngressPort> ports,
        List<RouteInfo> routes,
        List<NetworkProblem> problems,
        DaemonConnection.Live connection)
        implements SwarmNews {
      public Observed {
        ports = List.copyOf(ports);
        routes = List.copyOf(routes);
        problems = List.copyOf(problems);
      }
    }

    record Measured(UsageReport report) implements SwarmNews {}

    record DataRead(SwarmData data) implements SwarmNews {}

    /// Replaces [SwarmView#unread].
    record Refused(SortedMap<ViewPart, String> parts) implements SwarmNews {}

    record Disconnected(DaemonConnection.Lost lost) implements SwarmNews {}
  }

  /// The view after `news`, in order.
  public SwarmView after(List<? extends SwarmNews> news, Instant now) {
    var next = this;
    var changes = new ArrayList<ObjectChange>();
    boolean isLoaded = false;
    for (var one : news) {
      next =
          switch (one) {
            case SwarmNews.Loaded(var read) -> {
              isLoaded = true;
              yield next.loaded(read, now);
            }
            case SwarmNews.Changed(var change) -> {
              changes.add(change);
              yield next.changed(change, now);
            }
            case SwarmNews.Past(var change, var before) ->
                next.with(
                    next.objects,
                    next.health,
                    EventLine.of(change, before, next.objects).stream().toList());
            case SwarmNews.Observed observed -> next.observed(observed, now);
            case SwarmNews.Measured(var report) ->
                next.with(next.usage.after(report, next.ports), next.connection, now);
            case SwarmNews.DataRead(var read) -> next.builder().data(read).build();
            case SwarmNews.Refused(var parts) -> next.builder().unread(parts).build();
            case SwarmNews.Disconnected(var lost) -> next.lost(lost);
          };
    }
    var leader = next.leader();
    var current =
        isLoaded
            ? SwarmHealth.of(next.objects, leader, now)
            : health.after(next.objects, changes, leader, now);
    return next.with(next.objects, current, EventLine.between(health, current, now));
  }

  /// Everything that is wrong in the swarm; see [ProblemList].
  public List<Problem> problemList(Instant now) {
    var reports =
        new SwarmReports(List.of(), ports, routes, problems, data, List.of(), Optional.empty());
    return ProblemList.of(
        health.services(),
        objects.nodes().values(),
        objects.certificates().values(),
        status.map(reports::with).orElse(reports),
        now);
  }

  /// Returns a warning for each [unread][#unread] part, so that an incomplete list of problems does
  /// not suggest a healthy swarm.
  public List<Problem> unreadWarnings() {
    var warnings = new ArrayList<Problem>();
    unread.forEach((part, reason) -> {
      var cause = "could not be read: " + reason;
      var text = "the %s %s".formatted(part.word(), cause);
      warnings.add(
          new Problem(
              ProblemKind.UNKNOWN,
              part.word(),
              part.word(),
              Tone.WARNING,
              cause,
              text,
              List.of(),
              Advice.of(Remedy.byHand("", "skep doctor"))));
    });
    return warnings;
  }

  /// Whether the daemon has stopped answering, although no request has timed out yet.
  public boolean isSilent(Instant now) {
    return connection instanceof DaemonConnection.Live && now.isAfter(asOf.plus(SILENCE));
  }

  /// Whether the task was placed on its node a moment ago.
  public boolean isFresh(String taskId, Instant now) {
    // Most of the time there is none, and every task is asked for.
    return !placed.isEmpty()
        && Optional.ofNullable(placed.get(taskId))
            .filter(at -> now.isBefore(at.plus(FRESH)))
            .isPresent();
  }

  /// Whether the manager group cannot make changes now.
  public boolean isWithoutQuorum() {
    return status
        .map(it -> QuorumState.of(it.state()))
        .filter(state -> state == QuorumState.NO_QUORUM || state == QuorumState.UNREACHABLE)
        .isPresent();
  }

  /// Whether the states of nodes and tasks are up to date. Only a leader learns of their changes.
  public boolean isCurrent(Instant now) {
    return connection instanceof DaemonConnection.Live
        && !isSilent(now)
        && status.filter(SwarmStatus::writable).isPresent();
  }

  /// The names of the services that were down already, or whose running tasks were all on managers
  /// that do not answer. Without a quorum nothing replaces these tasks, and nothing is known of the
  /// workers.
  public List<String> servicesOutOfReach() {
    var unreachable =
        status.stream()
            .flatMap(known -> known.managers().stream())
            .filter(manager -> !manager.reachable())
            .map(SwarmStatus.Manager::id)
            .toList();
    Predicate<TaskHealth> isOutOfReach =
        row ->
            row.task()
                .nodeId()
                .flatMap(objects::node)
                .flatMap(Node::managerStatus)
                .filter(manager -> unreachable.contains(manager.raftId()))
                .isPresent();
    return health.services().stream()
        .filter(service -> {
          var running = service.tasks().stream().filter(TaskHealth::hasRunningContainer).toList();
          boolean isWanted =
              service.desired() > 0
                  && !service.state().isSettled()
                  && !service.service().spec().mode().isJob();
          return running.isEmpty() ? isWanted : running.stream().allMatch(isOutOfReach);
        })
        .map(ServiceHealth::name)
        .toList();
  }

  /// Raft id of the leader; empty before the first status. While there is no leader, it is no
  /// manager's id, because a node's own status tells only who led when it was read.
  private String leader() {
    return status.map(known -> known.leader().orElse("nobody")).orElse("");
  }

  private SwarmView loaded(SwarmObjects read, Instant now) {
    var lines = new ArrayList<EventLine>();
    if (!objects.isEmpty()) {
      for (var change : objects.changesTo(read)) {
        EventLine.of(change, objects).ifPresent(lines::add);
      }
    }
    return with(read, health, lines).with(usage, connection, now);
  }

  private SwarmView changed(ObjectChange change, Instant now) {
    var young = placed;
    for (var entry : placed.entrySet()) {
      young = isFresh(entry.getKey(), now) ? young : young.minus(entry.getKey());
    }
    boolean isPlacement =
        change.object() instanceof Task task
            && task.nodeId().isPresent()
            && objects.task(task.id()).flatMap(Task::nodeId).isEmpty();
    young = isPlacement ? young.plus(change.object().id(), now) : young;
    return builder()
        .objects(objects.with(change))
        .events(eventsWith(EventLine.of(change, objects).stream().toList()))
        .placed(young)
        .asOf(now)
        .build();
  }

  private SwarmView observed(SwarmNews.Observed observed, Instant now) {
    var lines = new ArrayList<EventLine>();
    var text = quorumText(observed.status());
    if (status.filter(before -> !quorumText(before).equals(text)).isPresent()) {
      var tone = QuorumState.of(observed.status().state()).tone();
      lines.add(line(now, EventLine.QUORUM, text, tone));
    }
    if (connection instanceof DaemonConnection.Lost && !asOf.equals(Instant.EPOCH)) {
      var via = observed.connection().via();
      lines.add(line(now, EventLine.CONNECTION, "is back via " + via, Tone.GOOD));
    }
    return builder()
        .status(Optional.of(observed.status()))
        .ports(observed.ports())
        .routes(observed.routes())
        .problems(observed.problems())
        .connection(observed.connection())
        .events(eventsWith(lines))
        .asOf(now)
        .build();
  }

  private SwarmView lost(DaemonConnection.Lost lost) {
    var lines =
        connection instanceof DaemonConnection.Live
            ? List.of(line(lost.since(), EventLine.CONNECTION, "lost: " + lost.why(), Tone.WARNING))
            : List.<EventLine>of();
    return with(objects, health, lines).with(usage, lost, asOf);
  }

  private SwarmViewBuilder builder() {
    return SwarmViewBuilder.builder(this);
  }

  private SwarmView with(SwarmUsage usage, DaemonConnection connection, Instant asOf) {
    return builder().usage(usage).connection(connection).asOf(asOf).build();
  }

  private SwarmView with(SwarmObjects objects, SwarmHealth health, List<EventLine> lines) {
    return builder().objects(objects).health(health).events(eventsWith(lines)).build();
  }

  /// The newest events, with `lines` numbered and added.
  private List<EventLine> eventsWith(List<EventLine> lines) {
    if (lines.isEmpty()) {
      return events;
    }
    var all = new ArrayList<>(events);
    long number = events.isEmpty() ? 0 : events.getLast().number();
    for (var line : lines) {
      all.add(line.withNumber(++number));
    }
    return all.subList(Math.max(0, all.size() - EVENTS_KEPT), all.size());
  }

  private static EventLine line(Instant time, String kind, String text, Tone tone) {
    return new EventLine(0, time, kind, "", kind, "", text, tone);
  }

  /// `DEGRADED 2/3, leader m1, m3 unreachable`
  private static String quorumText(SwarmStatus status) {
    var missing =
        status.managers().stream()
            .filter(manager -> manager.voter() && !manager.reachable())
            .map(manager -> ", " + manager.name() + " unreachable")
            .collect(Collectors.joining());
    return "%s %d/%d, %s%s"
        .formatted(
            status.state(),
            status.reachable(),
            status.voters(),
            status.leader().map(id -> "leader " + status.nameOf(id)).orElse("no leader"),
            missing);
  }
}
