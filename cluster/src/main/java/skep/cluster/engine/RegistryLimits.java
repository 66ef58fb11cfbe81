package skep.cluster.engine;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import skep.text.ImageName;

/// How long to wait for registries, and when to ask again. A slow registry gets {@link #TIMEOUT}.
/// One that has just let a request time out is still asked, but only briefly, so that an outage
/// does not delay every command and task. Thread-safe.
public final class RegistryLimits {
  /// For the whole chain of requests up to an image's manifest.
  public static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// Delays before the retries of a request that was rate-limited.
  public static final List<Duration> RETRY_DELAYS =
      List.of(Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ofSeconds(4));

  /// For a registry that has just timed out, and for the restart of a failed task.
  public static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration OUTAGE = Duration.ofMinutes(1);

  /// The Engine itself gives up on a silent host after 15 s.
  private static final Duration SLOW_FAILURE = Duration.ofSeconds(14);

  private static final Pattern RATE_LIMIT = Pattern.compile("(?i)too ?many ?requests|HTTP 429");

  /// Go's words for a timeout, and those of [#noResponse] and [#stalled].
  private static final Pattern TIMED_OUT =
      Pattern.compile(
          "(?i)[ .]timeout( |$)|timed out|deadline exceeded|did not respond within|nothing arrived for");

  /// When a request to each registry last timed out.
  private final Map<String, Long> outages = new ConcurrentHashMap<>();

  /// Whether an error of the Engine passes on a registry's status 429.
  public static boolean isRateLimit(String error) {
    return RATE_LIMIT.matcher(error).find();
  }

  /// Whether a request that failed with this error is repeated with the next login. Registries and
  /// the Engine's image stores have too many words for a refusal to list them. So pulls, lookups of
  /// digests and the check of logins only stop where another login would wait as long.
  public static boolean triesNextLogin(String error) {
    return !isRateLimit(error) && !TIMED_OUT.matcher(error).find();
  }

  public static String stalled(String image, Duration silence) {
    return "pulling %s: nothing arrived for %d s".formatted(image, silence.toSeconds());
  }

  public static String noResponse(String image, Duration timeout) {
    return "%s did not respond within %d s"
        .formatted(ImageName.registry(image), timeout.toSeconds());
  }

  /// How long to wait for the registry of `image` now.
  public Duration timeout(String image) {
    var since = outages.get(ImageName.registry(image));
    return since != null && System.nanoTime() - since < OUTAGE.toNanos() ? SHORT_TIMEOUT : TIMEOUT;
  }

  public void succeeded(String image) {
    outages.remove(ImageName.registry(image));
  }

  /// @param took the time until the request failed
  public void failed(String image, Duration took) {
    if (took.compareTo(SLOW_FAILURE) >= 0) {
      outages.put(ImageName.registry(image), System.nanoTime());
    }
  }
}
