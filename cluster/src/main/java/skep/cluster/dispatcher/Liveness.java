package skep.cluster.dispatcher;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.health.GroupView;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Decides how long a node may be silent or absent before the leader marks it Down.
///
/// The [Dispatcher] reports sessions and heartbeats to this class. Four times a second, the
/// dispatcher checks each node with a session against [#silenceLimit], and each node without a
/// session against [#isOverdue]. This class only computes timeouts; the dispatcher acts on them.
///
/// - Timeouts are counted in heartbeat periods. A period is one second by default.
/// - A node whose session falls silent is Down after 5 periods. A node whose connection was closed
///   is Down after 15 periods.
/// - Timeouts are longer while a daemon is known to be starting. On a slow host, a daemon needs
///   more than a minute to start, and then pauses for seconds while it loads classes.
/// - Timeouts are also longer while many nodes connect at once, as after an election.
/// - If most nodes, and at least two, fall silent together, the leader's own link is the likely
///   cause. These nodes are then Disconnected for a minute before they are Down.
/// - Time in which the leader itself was stalled does not count against any node; see [#now].
/// - An instance serves one term of leadership, and is used only on the dispatcher's event loop.
final class Liveness {
  /// The usual timeout for a node whose session is open but silent, as when its host has died.
  private static final int SILENT_PERIODS = 5;

  /// The timeout for a node whose connection was closed. A dead host cannot close a connection, so
  /// this host is alive: its containers still run, and its daemon may only be restarting.
  private static final int CLOSED_PERIODS = 15;

  /// The longest timeout for a node that is warming up, which means that its daemon has just
  /// started.
  private static final int WARM_UP_PERIODS = 30;

  /// The number of heartbeats after which a restarted node has finished warming up.
  private static final int WARM_UP_HEARTBEATS = 10;

  /// How long a starting manager may need from its first Raft message until its agent connects.
  private static final int MANAGER_START_PERIODS = 90;

  /// How many sessions a slow leader can open in one period. Each new session costs a TLS handshake
  /// and the sending of the node's tasks, and the heartbeats of other nodes wait behind that work.
  private static final int SESSIONS_PER_PERIOD = 4;

  /// The most that [#now] advances between two calls. A longer gap means that the leader was
  /// stalled and could not receive heartbeats.
  private static final Duration MAX_CLOCK_STEP = Duration.ofSeconds(1);

  /// How long the leader waits when most nodes fall silent together.
  private static final Duration MASS_SILENCE = Duration.ofMinutes(1);

  private final EventLoop loop;
  private final Store store;
  private final Supplier<Duration> heartbeat;

  /// The ids of the nodes that have had a session with this leader.
  private final TreeSet<String> connectedInTerm = new TreeSet<>();

  /// The time since which each node has had no session, by node id.
  private final TreeMap<String, Long> missingSince = new TreeMap<>();

  /// When each manager without a session was first given extra time to start, by node id.
  private final TreeMap<String, Long> startingSince = new TreeMap<>();

  /// When each node opened its session, by node id. Entries expire after [#WARM_UP_PERIODS].
  private final TreeMap<String, Long> recentlyOpened = new TreeMap<>();

  /// The nodes that are warming up after a restart, by node id.
  private final TreeMap<String, WarmUp> warmUp = new TreeMap<>();

  /// The deadline of each node's announced restart, kept until the node has warmed up. The store
  /// forgets the deadline when the node reconnects. On a slow host, however, the daemon that
  /// reconnects may be the old one, which has yet to stop.
  private final TreeMap<String, Instant> announcedUntil = new TreeMap<>();

  /// The time before which each node of a mass silence is not marked Down, by node id.
  private final TreeMap<String, Long> sparedUntil = new TreeMap<>();

  private final boolean isColdStart;
  private long lastFirstConnection;
  private long lastNanoTime;
  private long elapsed;

  /// The longer timeout of a node whose daemon has just restarted.
  ///
  /// @param heartbeatsLeft how many more heartbeats the node must send before the usual timeout
  ///   applies
  /// @param timeoutNanos as long as the restart took, so that only slow hosts get extra time
  private record WarmUp(int heartbeatsLeft, long timeoutNanos) {}

  /// Starts the clock for a new term of leadership.
  ///
  /// @param isColdStart whether this manager has seen no other leader since it started. The whole
  ///   swarm may then be starting, as after a power cut.
  Liveness(EventLoop loop, Store store, Supplier<Duration> heartbeat, boolean isColdStart) {
    this.loop = loop;
    this.store = store;
    this.heartbeat = heartbeat;
    this.isColdStart = isColdStart;
    this.lastNanoTime = loop.nanoTime();
  }

  /// Returns the nanoseconds since the election, not counting time in which the leader was stalled.
  long now() {
    long nanoTime = loop.nanoTime();
    elapsed += Math.min(nanoTime - lastNanoTime, MAX_CLOCK_STEP.toNanos());
    lastNanoTime = nanoTime;
    return elapsed;
  }

  /// Records that `node` has opened a session, and begins its warm-up if the node has just
  /// restarted.
  void opened(Node node) {
    if (node.status().isAwaited(loop.now())) {
      announcedUntil.put(node.id(), node.status().awaitedUntil().orElseThrow());
    }
    if (isExpectedAfterColdStart(node)
        || node.status().isAwaited(loop.now())
        || startingSince.containsKey(node.id())) {
      long since =
          connectedInTerm.contains(node.id()) ? missingSince.getOrDefault(node.id(), now()) : 0;
      long away = Math.min(now() - since, nanos(WARM_UP_PERIODS));
      warmUp.put(node.id(), new WarmUp(WARM_UP_HEARTBEATS, Math.max(away, warmUpLimit(node.id()))));
    }
    recentlyOpened.put(node.id(), now());
    if (connectedInTerm.add(node.id())) {
      lastFirstConnection = now();
    }
    missingSince.remove(node.id());
    startingSince.remove(node.id());
  }

  /// Records a heartbeat from a node whose Docker Engine is up. Such heartbeats end the warm-up.
  void healthy(String nodeId) {
    warmUp.computeIfPresent(
        nodeId,
        (_, state) ->
            state.heartbeatsLeft() > 1
                ? new WarmUp(state.heartbeatsLeft() - 1, state.timeoutNanos())
                : null);
    if (!warmUp.containsKey(nodeId)) {
      announcedUntil.remove(nodeId);
    }
  }

  void closed(String nodeId) {
    missingSince.put(nodeId, now());
  }

  /// Detects a mass silence. Each of its nodes keeps the extra time when the others return, because
  /// nodes reconnect a few seconds apart.
  ///
  /// @param isSilent whether a node has no session, or is well on its way to its [#silenceLimit]
  void countSilent(Predicate<Node> isSilent) {
    var up =
        store.state().nodes().values().stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .toList();
    var silent =
        up.stream()
            .filter(node -> connectedInTerm.contains(node.id()) && isSilent.test(node))
            .filter(node -> !isRestarting(node))
            .map(Node::id)
            .toList();
    sparedUntil.keySet().retainAll(silent);
    if (silent.size() >= 2 && 2 * silent.size() > up.size()) {
      silent.forEach(id -> sparedUntil.putIfAbsent(id, now() + MASS_SILENCE.toNanos()));
    }
  }

  /// Returns whether the node is part of a mass silence whose minute has not passed.
  boolean isSpared(Node node) {
    return now() < sparedUntil.getOrDefault(node.id(), 0L);
  }

  /// Returns for how many nanoseconds a node with a session may be silent, or without its Docker
  /// Engine, before it is Down.
  long silenceLimit(String nodeId) {
    long oldest = elapsed - nanos(WARM_UP_PERIODS);
    recentlyOpened.values().removeIf(at -> at < oldest);
    return Math.max(nanos(periodsToOpen(recentlyOpened.size())), warmUpLimit(nodeId));
  }

  /// Returns how long the transport must keep a silent connection open, which is longer than any
  /// [#silenceLimit]. If the transport closed the connection first, a dead host would look like a
  /// restarting daemon and get the longer timeout.
  Duration linkSilence() {
    return heartbeat.get().multipliedBy(2L * WARM_UP_PERIODS);
  }

  private long warmUpLimit(String nodeId) {
    var state = warmUp.get(nodeId);
    return state == null ? 0 : state.timeoutNanos();
  }

  /// Returns the periods that a slow leader needs to open `sessions` sessions, within the bounds of
  /// the usual and the longest timeout.
  private static int periodsToOpen(int sessions) {
    return Math.clamp(sessions / SESSIONS_PER_PERIOD, SILENT_PERIODS, WARM_UP_PERIODS);
  }

  /// Returns whether a node without a session has been absent long enough to be marked Down. The
  /// first call for a node starts its timeout, unless [#closed] has already started it.
  boolean isOverdue(Node node) {
    long now = now();
    long since = missingSince.computeIfAbsent(node.id(), _ -> now);
    if (now < deadline(node, since) || isRestarting(node) || isSpared(node)) {
      return false;
    }
    return !isStartingManager(node)
        || now - startingSince.computeIfAbsent(node.id(), _ -> now) >= nanos(MANAGER_START_PERIODS);
  }

  /// Returns whether a node without a session has been absent for longer than nodes usually need to
  /// find a new leader. The dispatcher then marks the node Disconnected.
  boolean isLate(Node node) {
    long missing = now() - missingSince.getOrDefault(node.id(), now());
    return missing >= nanos(periodsToOpen(store.state().nodes().size()));
  }

  private boolean isRestarting(Node node) {
    var remembered = Optional.ofNullable(announcedUntil.get(node.id()));
    return node.status().isAwaited(loop.now())
        || node.status().withAwaitedUntil(remembered).isAwaited(loop.now());
  }

  /// Returns the time at which a node that has had no session since `since` is overdue, unless it
  /// is known to be restarting.
  private long deadline(Node node, long since) {
    if (connectedInTerm.contains(node.id())) {
      return since + Math.max(nanos(CLOSED_PERIODS), silenceLimit(node.id()));
    }
    boolean isCold = isExpectedAfterColdStart(node);
    if (!isCold && node.managerStatus().isPresent()) {
      // A short timeout suffices, because isOverdue extends it for a manager that Raft still hears.
      return since + nanos(SILENT_PERIODS);
    }
    if (connectedInTerm.isEmpty()) {
      // Not even the leader's own agent has connected, so the leader itself is still starting.
      return since + nanos(MANAGER_START_PERIODS);
    }
    // Count from the latest arrival: while nodes keep connecting, the leader is still working
    // through their handshakes.
    return Math.max(since, lastFirstConnection)
        + nanos(
            isCold || isAnyManagerRestarting()
                ? WARM_UP_PERIODS
                : periodsToOpen(store.state().nodes().size()));
  }

  /// Returns whether `node` was up before a cold start and has yet to connect, so that it is
  /// probably starting too. A node in state Unknown is not expected, because it has only just
  /// joined or may have been lost before a recovery.
  private boolean isExpectedAfterColdStart(Node node) {
    var state = node.status().state();
    return isColdStart
        && !connectedInTerm.contains(node.id())
        && (state == NodeState.READY || state == NodeState.DISCONNECTED);
  }

  /// Returns whether `node` is a manager whose daemon appears to be starting. A starting manager
  /// takes part in Raft long before its agent connects.
  private boolean isStartingManager(Node node) {
    boolean mayBeStarting =
        !connectedInTerm.contains(node.id()) || node.status().awaitedUntil().isPresent();
    return mayBeStarting && store.group().member(node).filter(this::hasRecentContact).isPresent();
  }

  private boolean hasRecentContact(GroupView.Member member) {
    return member.id().equals(store.group().self())
        || member.sinceRaft().filter(age -> age.toNanos() < nanos(SILENT_PERIODS)).isPresent();
  }

  private boolean isAnyManagerRestarting() {
    return store.state().nodes().values().stream()
        .anyMatch(node -> node.managerStatus().isPresent() && node.status().isAwaited(loop.now()));
  }

  private long nanos(int periods) {
    return heartbeat.get().multipliedBy(periods).toNanos();
  }
}
