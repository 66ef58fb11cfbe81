package skep.health.problems;

import java.time.Duration;
import java.util.Optional;
import skep.client.ApiClient.ApiAnswer;
import skep.health.QuorumText;

/// Age of a response that may be out of date.
///
/// @param why `no quorum` or `no leader`
/// @param age time since the answering manager last knew the newest state; empty when unknown
/// @param source hostname of that manager
public record Freshness(String why, Optional<Duration> age, String source) {

  /// Header: state of the manager group as the answering manager sees it, `NO QUORUM 1/3`.
  public static final String QUORUM = "Skep-Quorum";

  /// Header: milliseconds since the answering manager last knew the newest state.
  public static final String AGE_MS = "Skep-Age-Ms";

  /// Empty when the response is up to date.
  public static Optional<Freshness> of(ApiAnswer response) {
    if (response.isLinearizable()) {
      return Optional.empty();
    }
    var quorum = response.header(QUORUM).orElse("");
    return Optional.of(
        new Freshness(
            quorum.startsWith("NO QUORUM") ? "no quorum" : "no leader",
            response.header(AGE_MS).flatMap(Freshness::millis),
            response.header("Skep-Source").orElse("this manager")));
  }

  /// `no quorum: as of 41s ago, from docker-node01`
  public String text() {
    return why
        + ": as of "
        + age.map(known -> QuorumText.age(known) + " ago").orElse("an unknown time")
        + ", from "
        + source;
  }

  private static Optional<Duration> millis(String text) {
    try {
      return Optional.of(Duration.ofMillis(Long.parseLong(text)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
