package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.client.ReportedProblem;
import skep.health.ProblemKind;
import skep.health.QuorumText;
import skep.model.User;
import skep.model.UserKey;

/// Announces the expiry of users' keys.
public final class ExpiringKeys {
  /// The length of a fingerprint as lists and the history show it.
  public static final int SHORT_KEY = 15;

  private static final Duration NOTICE = Duration.ofDays(14);

  private ExpiringKeys() {}

  /// Returns a warning for each key that expires soon or has expired recently.
  public static List<ReportedProblem> problems(User user, Instant now) {
    return user.keys().stream()
        .filter(key -> key.expiresAt().isPresent() && distance(key, now).compareTo(NOTICE) <= 0)
        .map(key -> problem(user, key, now))
        .toList();
  }

  private static Duration distance(UserKey key, Instant now) {
    return Duration.between(now, key.expiresAt().orElseThrow()).abs();
  }

  private static ReportedProblem problem(User user, UserKey key, Instant now) {
    var id = key.fingerprint().substring(0, SHORT_KEY);
    var age = QuorumText.age(distance(key, now));
    var when = key.isExpired(now) ? "expired " + age + " ago" : "expires in " + age;
    var text = "the key %s of user %s %s".formatted(id, user.name(), when);
    return ReportedProblem.of(
        ProblemKind.KEY_EXPIRING.word(),
        "%s key %s".formatted(user.name(), id),
        user.name(),
        false,
        text,
        text,
        "skep user add %s --key %s --expires 90d".formatted(user.name(), id));
  }
}
