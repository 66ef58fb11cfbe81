package skep.cluster.node;

import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.ClockDifference;

/// Explains why a node's own certificate has expired when its daemon starts. If only its clock is
/// wrong, it must not be told to leave the swarm.
final class ExpiredCertificate {
  private static final int RESPONSE_SECONDS = 4;

  private ExpiredCertificate() {}

  /// Asks all managers at once for the time, and blocks until they respond or time out. They are
  /// not authenticated, since their certificates seem expired too, so the result is only a message.
  static String reason(List<String> managers, InstantSource clock) {
    try (var client =
        new JoinClient(SwarmTls.fetchingRoot(), Duration.ofSeconds(RESPONSE_SECONDS))) {
      var responses =
          managers.stream()
              .map(
                  address ->
                      client
                          .standing(address, "")
                          .orTimeout(RESPONSE_SECONDS, TimeUnit.SECONDS)
                          .thenApply(
                              standing ->
                                  Stream.of(ClockDifference.of(clock.instant(), standing.time()))
                                      .filter(ClockDifference::isNoteworthy)
                                      .map(skew -> skew.text(address) + ", then restart skep"))
                          .exceptionally(_ -> Stream.empty()))
              .toList();
      return responses.stream()
          .flatMap(response -> response.join())
          .findFirst()
          .orElseGet(
              () ->
                  "%s If this host's clock (%s) is wrong, set it and restart skep instead."
                      .formatted(
                          SwarmTexts.EXPIRED, clock.instant().truncatedTo(ChronoUnit.SECONDS)));
    }
  }
}
