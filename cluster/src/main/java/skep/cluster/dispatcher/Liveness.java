package skep.cluster.dispatcher;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.view.GroupView;

/// Decides when a node is overdue, during one term of leadership.
///
/// A daemon on a slow host needs more than a minute to start, and pauses for seconds while it loads
/// classes. So timeouts are long wherever a daemon is known to be starting, and short otherwise.
/// They are counted in heartbeat periods. Runs on the dispatcher's loop.
final class Liveness {
  private static final int SILENT_PERIODS = 5;

  /// A dead host closes nothing, so its containers still run, and its daemon may be restarting.
  private static final int CLOSED_PERIODS = 15;

  private static final int WARM_UP_PERIODS = 30;
  private static final int WARM_UP_HEARTBEATS = 10;

  /// From a manager's first Raft message until it can take part in sessions.
  private static final int MANAGER_START_PERIODS = 90;

  /// Each new session costs the leader a TLS handshake and the node's assignments, and heartbeats
  /// wait behind them. A slow leader opens this many sessions in a period.
  private static final int SESSIONS_PER_PERIOD = 4;

  /// A longer gap between two checks means that the leader stalled and could not hear anybody.
  private static final Duration MAX_CLOCK_STEP = Duration.ofSeconds(1);

  private final EventLoop loop;
  private final Store store;
  private final Supplier<Duration> heartbeat;

  /// Nodes that have had a session in this term.
  private final TreeSet<String> arrived = new TreeSet<>();

  private final TreeMap<String, Long> missingSince = new TreeMap<>();
  private final TreeMap<String, Long> startingSince = new TreeMap<>();

  /// When sessions were opened in the last {@link #WARM_UP_PERIODS}, by node id.
  private final TreeMap<String, Long> recentlyOpened = new TreeMap<>();

  /// Nodes that have just come back from a restart.
  private final TreeMap<String, WarmUp> warmUp = new TreeMap<>();

  /// The ends of announced restarts, until the node's warm-up is over. The store forgets them when
  /// a node reconnects, but on a slow host that may still be the daemon that is about to stop.
  private final TreeMap<String, Instant> announcedUntil = new TreeMap<>();

  private final boolean isColdStart;
  private long lastArrival;
  private long lastNanoTime;
  private long elapsed;

  /// @param heartbeatsLeft until the short timeouts apply again
  /// @param timeoutNanos as long as the node was away, so a fast host gets no more than usual
  private record WarmUp(int heartbeatsLeft, long timeoutNanos) {}

  /// @param isColdStart whether this is the first leader since this manager started
  Liveness(EventLoop loop, Store store, Supplier<Duration> heartbeat, boolean isColdStart) {
    this.loop = loop;
    this.store = store;
    this.heartbeat = heartbeat;
    this.isColdStart = isColdStart;
    this.lastNanoTime = loop.nanoTime();
  }

  /// Nanoseconds since the election, without the time in which the leader stalled.
  long now() {
    long nanoTime = loop.nanoTime();
    elapsed += Math.min(nanoTime - lastNanoTime, MAX_CLOCK_STEP.toNanos());
    lastNanoTime = nanoTime;
    return elapsed;
  }

  void opened(Node node) {
    if (node.status().isAwaited(loop.now())) {
      announcedUntil.put(node.id(), node.status().awaitedUntil().orElseThrow());
    }
    if (isExpectedAfterColdStart(node)
        || node.status().isAwaited(loop.now())
        || startingSince.containsKey(node.id())) {
      long since = arrived.contains(node.id()) ? missingSince.getOrDefault(node.id(), now()) : 0;
      long away = Math.min(now() - since, nanos(WARM_UP_PERIODS));
      warmUp.put(node.id(), new WarmUp(WARM_UP_HEARTBEATS, Math.max(away, warmUpLimit(node.id()))));
    }
    recentlyOpened.put(node.id(), now());
    if (arrived.add(node.id())) {
      lastArrival = now();
    }
    missingSince.remove(node.id());
    startingSince.remove(node.id());
  }

  /// The node has sent a heartbeat, and its engine is up.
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

  /// How long a node with a session may be silent, or without its engine; nanoseconds.
  long silenceLimit(String nodeId) {
    long oldest = elapsed - nanos(WARM_UP_PERIODS);
    recentlyOpened.values().removeIf(at -> at < oldest);
    return Math.max(nanos(periodsToOpen(recentlyOpened.size())), warmUpLimit(nodeId));
  }

  /// Longer than any {@link #silenceLimit}. A link that closed earlier would make a dead host look
  /// like a restarting daemon, which has more time.
  Duration linkSilence() {
    return heartbeat.get().multipliedBy(2L * WARM_UP_PERIODS);
  }

  private long warmUpLimit(String nodeId) {
    var state = warmUp.get(nodeId);
    return state == null ? 0 : state.timeoutNanos();
  }

  private static int periodsToOpen(int sessions) {
    return Math.clamp(sessions / SESSIONS_PER_PERIOD, SILENT_PERIODS, WARM_UP_PERIODS);
  }

  /// Whether a node without a session is to be marked Down.
  boolean isOverdue(Node node) {
    long now = now();
    long since = missingSince.computeIfAbsent(node.id(), _ -> now);
    if (now < deadline(node, since) || isRestarting(node)) {
      return false;
    }
    return !isStartingManager(node)
        || now - startingSince.computeIfAbsent(node.id(), _ -> now) >= nanos(MANAGER_START_PERIODS);
  }

  /// Whether a node without a session has had the time that nodes usually need to find a leader.
  boolean isLate(Node node) {
    long missing = now() - missingSince.getOrDefault(node.id(), now());
    return missing >= nanos(periodsToOpen(store.state().nodes().size()));
  }

  private boolean isRestarting(Node node) {
    var remembered = Optional.ofNullable(announcedUntil.get(node.id()));
    return node.status().isAwaited(loop.now())
        || node.status().withAwaitedUntil(remembered).isAwaited(loop.now());
  }

  private long deadline(Node node, long since) {
    if (arrived.contains(node.id())) {
      return since + Math.max(nanos(CLOSED_PERIODS), silenceLimit(node.id()));
    }
    boolean isCold = isExpectedAfterColdStart(node);
    if (!isCold && node.managerStatus().isPresent()) {
      return since + nanos(SILENT_PERIODS); // Raft reports whether a manager is alive.
    }
    if (arrived.isEmpty()) {
      return since + nanos(MANAGER_START_PERIODS); // Not even the leader's own agent got through.
    }
    // While nodes keep arriving, the leader is still working through their handshakes.
    return Math.max(since, lastArrival)
        + nanos(
            isCold || isAnyManagerRestarting()
                ? WARM_UP_PERIODS
                : periodsToOpen(store.state().nodes().size()));
  }

  /// Excludes nodes that are Unknown: they have just joined, or may have been lost before a
  /// recovery.
  private boolean isExpectedAfterColdStart(Node node) {
    var state = node.status().state();
    return isColdStart
        && !arrived.contains(node.id())
        && (state == NodeState.READY || state == NodeState.DISCONNECTED);
  }

  /// A manager takes part in Raft long before its agent connects.
  private boolean isStartingManager(Node node) {
    boolean mayBeStarting =
        !arrived.contains(node.id()) || node.status().awaitedUntil().isPresent();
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
