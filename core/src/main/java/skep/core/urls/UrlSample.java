package skep.core.urls;

import java.time.Duration;
import skep.core.urls.UrlTargets.UrlTarget;

/// The replies of one task to consecutive requests for a URL. Failures before the first good
/// response may be part of the start. After it, a mix with server errors fails the version.
///
/// @param attempts before the first good response
/// @param requests from that response on
/// @param failed those among them with a status of 500 or more
/// @param lastBad the latest reply that was not good
public record UrlSample(int attempts, int requests, int failed, ProbeReply lastBad) {
  public static final UrlSample NONE =
      new UrlSample(0, 0, 0, new ProbeReply.NoConnection("no task runs"));

  private static final int ATTEMPTS_MAX = 3;

  /// A version that fails half of its requests passes these once in 30,000 times.
  private static final int GOOD_REQUESTS = 16;

  /// With 2 % of errors, a version gets [#FAILURES] among these once in 1,000 times.
  private static final int REQUESTS_MAX = 40;

  private static final int FAILURES = 5;

  /// A slow application gets fewer requests.
  private static final Duration GOOD_TIME = Duration.ofSeconds(3);

  private static final Duration TIME_MAX = Duration.ofSeconds(30);

  /// What a complete sample shows.
  public enum SampleResult {
    PASSED,
    /// The port has no web server.
    NO_URL,
    NO_GOOD_RESPONSE,
    MIXED;

    public boolean isBad() {
      return this == NO_GOOD_RESPONSE || this == MIXED;
    }
  }

  public UrlSample with(ProbeReply reply) {
    if (reply.isGood()) {
      return new UrlSample(attempts, requests + 1, failed, lastBad);
    }
    if (requests == 0) {
      return new UrlSample(attempts + 1, 0, 0, reply);
    }
    return reply instanceof ProbeReply.Status
        ? new UrlSample(attempts, requests + 1, failed + 1, reply)
        : new UrlSample(attempts, requests + 1, failed, lastBad);
  }

  /// @param elapsed since the first good response
  public boolean isComplete(Duration elapsed) {
    if (requests == 0) {
      return attempts >= (lastBad instanceof ProbeReply.Status ? ATTEMPTS_MAX : 1);
    }
    return failed == 0
        ? requests >= GOOD_REQUESTS || elapsed.compareTo(GOOD_TIME) >= 0
        : failed >= FAILURES || requests >= REQUESTS_MAX || elapsed.compareTo(TIME_MAX) >= 0;
  }

  public SampleResult result(UrlTarget target) {
    if (requests == 0) {
      return attempts > 0 && target.isNoUrl(lastBad)
          ? SampleResult.NO_URL
          : SampleResult.NO_GOOD_RESPONSE;
    }
    // A slow application may not get to five failures.
    boolean isMixed = failed >= FAILURES || (failed >= 3 && 3 * failed >= requests);
    return isMixed ? SampleResult.MIXED : SampleResult.PASSED;
  }

  /// What is wrong, for people.
  public String text() {
    return requests == 0
        ? lastBad.text()
        : "%d of %d requests failed: %s".formatted(failed, requests, lastBad.text());
  }
}
