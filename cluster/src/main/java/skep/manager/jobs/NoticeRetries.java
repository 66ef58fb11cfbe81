package skep.manager.jobs;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.base.Backoff;
import skep.manager.jobs.Notifier.Delivery;

/// Retry policy of a webhook: exponential backoff, the receiver's `Retry-After`, and when to drop a
/// notice that blocks the ones behind it.
final class NoticeRetries {
  private static final System.Logger LOG = System.getLogger(NoticeRetries.class.getName());

  private static final Duration MAX_BACKOFF = Duration.ofMinutes(5);
  private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

  /// About a minute: a receiver's reverse proxy may send 404 during a deployment.
  private static final int MAX_REJECTIONS = 6;

  private int failures;
  private int rejections;
  private Optional<String> rejected = Optional.empty();
  private Instant nextTry = Instant.EPOCH;

  boolean isDue(Instant now) {
    return !now.isBefore(nextTry);
  }

  /// Records an attempt, and returns the id of a notice that is to be dropped.
  Optional<String> record(Delivery delivery, Instant now) {
    rejections = delivery.rejected().equals(rejected) ? rejections + 1 : 1;
    rejected = delivery.rejected();
    var dropped = rejected.filter(_ -> rejections >= MAX_REJECTIONS);
    dropped.ifPresent(
        id -> LOG.log(Level.WARNING, "webhook: dropped notice " + id + ": " + delivery.problem()));

    failures = delivery.received().isEmpty() && dropped.isEmpty() ? failures + 1 : 0;
    long backoff = Backoff.delay(Duration.ofSeconds(1), MAX_BACKOFF, failures).toSeconds();
    long delay =
        Math.clamp(delivery.retryAfter().toSeconds(), backoff, MAX_RETRY_AFTER.toSeconds());
    nextTry = delivery.problem().isEmpty() ? Instant.EPOCH : now.plusSeconds(delay);
    return dropped;
  }
}
