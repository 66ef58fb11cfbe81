package skep.cluster.node.manager;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.cluster.loop.EventLoop;
import skep.core.requests.ControlRequest.RecordQuorumLoss;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.QuorumState;
import skep.health.QuorumText;

/// Polls the manager group: tracks what this manager knows and how old that is, reports in the log
/// when the group's state changes, and records a lost quorum in the history. Runs on the manager's
/// loop.
final class QuorumWatch {
  private static final System.Logger LOG = System.getLogger(QuorumWatch.class.getName());
  private static final Duration PERIOD = Duration.ofMillis(250);

  /// A shorter time without a leader is not recorded, because it may be an election or a restart.
  private static final Duration LOSS_MIN = Duration.ofSeconds(20);

  private final EventLoop loop;
  private final Ports ports;
  private String known = "";
  private long confirmedTerm;
  private volatile Supplier<ClusterState> logged;
  private volatile Instant confirmed;

  /// @param nameOf name for people of a raft id
  /// @param hasCaughtUp whether this manager has applied all committed entries
  /// @param onConfirmed keeps [#asOf] for the next start
  /// @param onLoss called on the first leader after a lost quorum
  record Ports(
      Supplier<GroupView> sight,
      UnaryOperator<String> nameOf,
      BooleanSupplier hasCaughtUp,
      Consumer<Instant> onConfirmed,
      Consumer<RecordQuorumLoss> onLoss) {}

  /// @param logged the state of the whole log at the start
  /// @param confirmed when that was last known to be the newest
  QuorumWatch(EventLoop loop, Ports ports, Supplier<ClusterState> logged, Instant confirmed) {
    this.loop = loop;
    this.ports = ports;
    this.logged = logged;
    this.confirmed = confirmed;
  }

  void start() {
    loop.execute(this::check);
  }

  /// When this manager's state was last known to be the newest. Any thread.
  Instant asOf() {
    var seen = ports.sight().get();
    // A leader's log has all committed entries, even before it has applied them.
    return seen.isLeader() || ports.hasCaughtUp().getAsBoolean()
        ? seen.sinceConfirmed().map(loop.now()::minus).orElse(confirmed)
        : confirmed;
  }

  /// See [ManagerRuntime#knownState]. Any thread.
  ClusterState known(ClusterState applied) {
    var whole = ports.hasCaughtUp().getAsBoolean() ? applied : logged.get();
    return whole.revision() > applied.revision() ? whole : applied;
  }

  /// Notes that the state was up to date at `time`. Only a manager with all committed entries is
  /// elected, and even an idle leader commits every few seconds. So if a new leader has had no
  /// confirmation for a long time, the whole group had no quorum during that time.
  private void confirm(GroupView seen, Instant time) {
    boolean isElected =
        seen.isLeader() && seen.term() != confirmedTerm && seen.quorum().voters() > 1;
    if (isElected && time.isAfter(confirmed.plus(LOSS_MIN))) {
      ports.onLoss().accept(new RecordQuorumLoss(confirmed));
    }
    if (time.getEpochSecond() != confirmed.getEpochSecond()) {
      ports.onConfirmed().accept(time);
    }
    confirmed = time;
    confirmedTerm = seen.term();
    logged = () -> ClusterState.EMPTY;
  }

  private void check() {
    var seen = ports.sight().get();
    if (ports.hasCaughtUp().getAsBoolean()) {
      seen.sinceConfirmed().ifPresent(age -> confirm(seen, loop.now().minus(age)));
    }
    var shape = shape(seen);
    if (!shape.equals(known)) {
      known = shape;
      LOG.log(level(seen), () -> QuorumText.line(seen, ports.nameOf()));
    }
    loop.schedule(PERIOD, this::check);
  }

  private static Level level(GroupView seen) {
    return switch (QuorumState.of(seen)) {
      case HEALTHY -> Level.INFO;
      case DEGRADED, STALLED, NO_QUORUM, NOT_RUNNING, UNREACHABLE -> Level.WARNING;
    };
  }

  /// The view without its ages. A change in it is logged.
  private static String shape(GroupView seen) {
    var missing = new TreeSet<String>();
    seen.missing().forEach(member -> missing.add(member.id()));
    return "%s %s %s %d"
        .formatted(QuorumState.of(seen), seen.leader().orElse(""), missing, seen.quorum().voters());
  }
}
