package skep.cluster.manager.jobs;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import skep.base.Backoff;
import skep.cluster.manager.jobs.Notifier.Delivery;
import skep.model.Webhook.Notice;

/// Retry policy of a webhook: exponential backoff, the receiver's `Retry-After`, and when to drop a
/// notice that blocks the ones behind it.
final class NoticeRetries {
  private static final System.Logger LOG = System.getLogger(NoticeRetries.class.getName());

  private static final Duration MAX_BACKOFF = Duration.ofMinutes(5);
  private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

  /// About a minute: a receiver's reverse proxy may send 404 during a deployment.
  private static final int MAX_REJECTIONS = 6;

  /// A receiver that restarts, or limits its rate, delays a notice for less than this.
  private static final Duration MAX_DELAY = Duration.ofMinutes(2);

  private int failures;
  private int rejections;
  private String lastNotice = "";
  private Instant firstFailure = Instant.EPOCH;
  private Instant nextTry = Instant.EPOCH;

  boolean isDue(Instant now) {
    return !now.isBefore(nextTry);
  }

  /// Whether even the next attempt would deliver its notice too late.
  boolean isOverdue() {
    return failures > 0 && nextTry.isAfter(firstFailure.plus(MAX_DELAY));
  }

  /// Records an attempt, and returns whether the notice is to be dropped.
  boolean record(Notice notice, Delivery delivery, Instant now) {
    int earlier = notice.id().equals(lastNotice) ? rejections : 0;
    rejections = delivery.isRejected() ? earlier + 1 : 0;
    lastNotice = notice.id();
    boolean isDropped = rejections >= MAX_REJECTIONS;
    if (isDropped) {
      LOG.log(Level.WARNING, "webhook: dropped notice " + notice.id() + ": " + delivery.problem());
    }

    firstFailure = failures == 0 ? now : firstFailure;
    failures = delivery.problem().isEmpty() || isDropped ? 0 : failures + 1;
    long backoff = Backoff.delay(Duration.ofSeconds(1), MAX_BACKOFF, failures).toSeconds();
    long delay =
        Math.clamp(delivery.retryAfter().toSeconds(), backoff, MAX_RETRY_AFTER.toSeconds());
    nextTry = delivery.problem().isEmpty() ? Instant.EPOCH : now.plusSeconds(delay);
    return isDropped;
  }
}
