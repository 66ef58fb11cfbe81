package skep.cluster.manager.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.cluster.manager.jobs.Notifier.NoticeSender;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.LeaderStatus;
import skep.model.Cluster;
import skep.model.Webhook;
import skep.model.Webhook.Notice;

/// Tells the swarm's webhook that the quorum is lost, and that it is back. Without a quorum there
/// is neither a leader nor a log to write to, so a manager that is left sends these notices by
/// itself: the first of those that answer. Runs on the manager's loop.
public final class QuorumNotifier {
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// An election, or a daemon that restarts, is over by then.
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(20);

  private static final Duration PAUSE = Duration.ofSeconds(30);

  private final EventLoop loop;
  private final Store store;
  private final NoticeSender sender;
  private final NoticeRetries retries = new NoticeRetries();
  private Optional<Instant> lostSince = Optional.empty();

  /// Whether the receiver knows of the loss.
  private boolean isNotified;

  private boolean isSending;
  private Instant nextTry = Instant.EPOCH;

  public QuorumNotifier(EventLoop loop, Store store, NoticeSender sender) {
    this.loop = loop;
    this.store = store;
    this.sender = sender;
  }

  /// Starts; call on the loop.
  public void start() {
    loop.schedule(PERIOD, this::tick);
  }

  private void tick() {
    var now = loop.now();
    var group = store.group();
    switch (LeaderStatus.of(group)) {
      case LeaderStatus.Lost(var quorum, var _) -> {
        lostSince = lostSince.or(() -> Optional.of(now));
        if (!isNotified && isFirst(group) && !now.isBefore(lostSince.get().plus(GRACE_PERIOD))) {
          send(
              "no-quorum",
              ("the swarm has no quorum: %d of %d managers answer, %d are needed;"
                      + " tasks run on, nothing can be changed")
                  .formatted(quorum.reachable(), quorum.voters(), quorum.needed()));
        }
      }
      case LeaderStatus.Led _ -> {
        if (isNotified) {
          send("recovered", "the swarm has its quorum again");
        } else {
          lostSince = Optional.empty();
        }
      }
      case LeaderStatus.Electing _, LeaderStatus.Out _ -> {}
    }
    loop.schedule(PERIOD, this::tick);
  }

  private static boolean isFirst(GroupView group) {
    return group.members().stream()
        .filter(member -> member.voter() && group.answers(member))
        .map(GroupView.Member::id)
        .min(String::compareTo)
        .filter(group.self()::equals)
        .isPresent();
  }

  private void send(String event, String text) {
    var state = store.state();
    var webhook = state.object(Webhook.KIND, Webhook.ID);
    if (isSending
        || webhook.isEmpty()
        || loop.now().isBefore(nextTry)
        || !retries.isDue(loop.now())) {
      return;
    }
    isSending = true;
    nextTry = loop.now().plus(PAUSE);
    var notice = notice(state, event, text);
    var _ =
        sender
            .send(webhook.get().url(), notice)
            .thenAccept(delivery ->
                loop.execute(() -> {
                  isSending = false;
                  boolean isDropped = retries.record(notice, delivery, loop.now());
                  if (isDropped || delivery.problem().isEmpty()) {
                    isNotified = !isNotified;
                    nextTry = Instant.EPOCH;
                  }
                }));
  }

  private Notice notice(ClusterState state, String event, String text) {
    var swarm = state.cluster().map(Cluster::id).orElse("");
    var begin = lostSince.orElse(loop.now());
    return new Notice(
        text, event + "-" + begin.toEpochMilli(), loop.now(), swarm, event, "swarm", swarm, "");
  }
}
