package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.client.ReportedProblem;
import skep.model.User;
import skep.model.UserKey;
import skep.view.ProblemKind;
import skep.view.QuorumText;

/// Announces the expiry of users' keys.
public final class ExpiringKeys {
  /// The length of a fingerprint as lists and the history show it.
  public static final int SHORT_KEY = 15;

  private static final Duration NOTICE_MAX = Duration.ofDays(14);

  private ExpiringKeys() {}

  /// A warning for each key that expires soon, or has just expired.
  public static List<ReportedProblem> problems(User user, Instant now) {
    return user.keys().stream()
        .filter(key -> key.expiresAt().filter(end -> isDue(user, end, now)).isPresent())
        .map(key -> problem(user, key, now))
        .toList();
  }

  /// Whoever last changed the user was shown the expiry. So the notice takes at most half of the
  /// time that was left then, and a key that is meant for a day is no problem from its start. It
  /// lasts equally long after the expiry.
  private static boolean isDue(User user, Instant end, Instant now) {
    var distance = Duration.between(now, end).abs();
    return distance.compareTo(NOTICE_MAX) <= 0
        && distance.multipliedBy(2).compareTo(Duration.between(user.updatedAt(), end)) < 0;
  }

  private static ReportedProblem problem(User user, UserKey key, Instant now) {
    var id = key.fingerprint().substring(0, SHORT_KEY);
    var age = QuorumText.age(Duration.between(now, key.expiresAt().orElseThrow()).abs());
    var text =
        "the key %s of user %s %s"
            .formatted(
                id,
                user.name(),
                key.isExpired(now) ? "expired " + age + " ago" : "expires in " + age);
    return new ReportedProblem(
        ProblemKind.KEY_EXPIRING.word(),
        "%s key %s".formatted(user.name(), id),
        user.name(),
        false,
        text,
        text,
        "skep user add %s --key %s --expires 90d".formatted(user.name(), id));
  }
}
