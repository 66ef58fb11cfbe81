package skep.cluster.node;

import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import javax.net.ssl.SSLContext;
import skep.cluster.api.Admission.Standing;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.ClockDifference;
import skep.model.Node.NodeRole;

/// Finds the way back for a node whose own certificate has expired. That depends on the others: a
/// wrong clock is set, a swarm that lives is joined again, and a swarm whose certificates have all
/// expired is recovered. The methods block until the managers respond or time out.
///
/// @param managers their addresses
record ExpiredCertificate(NodeIdentity identity, List<String> managers, InstantSource clock) {
  private static final int RESPONSE_SECONDS = 4;

  /// The state of this node and what to do, for its operator.
  String reason() {
    var noManager =
        identity.role() == NodeRole.MANAGER
            ? "Swarm certificates have expired, and no manager with a valid one answers. If no such"
                + " manager is left, run \"skep swarm recover\" on one manager; \"skep swarm backup"
                + " FILE\" works too. Then \"skep bootstrap apply\" brings the other nodes back."
            : SwarmTexts.EXPIRED_ANYWHERE;
    return alternativeToRecovery()
        .orElseGet(() ->
            "%s If this host's clock (%s) is wrong, set it and restart skep instead."
                .formatted(noManager, clock.instant().truncatedTo(ChronoUnit.SECONDS)));
  }

  /// What to do instead of a recovery, which would stop the managers that still work; empty if no
  /// manager speaks against it. The clocks are asked without authentication, because all
  /// certificates seem expired to a host whose clock is ahead.
  Optional<String> alternativeToRecovery() {
    return firstAnswer(
            SwarmTls.fetchingRoot(),
            (address, standing) ->
                Optional.of(ClockDifference.of(clock.instant(), standing.time()))
                    .filter(ClockDifference::isNoteworthy)
                    .map(skew -> skew.text(address) + ", then restart skep"))
        .or(() ->
            firstAnswer(
                SwarmTls.trusting(identity.roots(), clock),
                (address, _) ->
                    Optional.of(
                        "%s The manager %s has a valid certificate."
                            .formatted(SwarmTexts.EXPIRED, address))));
  }

  /// Asks all managers at once.
  private Optional<String> firstAnswer(
      SSLContext tls, BiFunction<String, Standing, Optional<String>> meaning) {
    try (var client = new JoinClient(tls, Duration.ofSeconds(RESPONSE_SECONDS))) {
      var responses =
          managers.stream()
              .map(address ->
                  client
                      .standing(address, "")
                      .orTimeout(RESPONSE_SECONDS, TimeUnit.SECONDS)
                      .thenApply(standing -> meaning.apply(address, standing))
                      .exceptionally(_ -> Optional.empty()))
              .toList();
      return responses.stream().flatMap(response -> response.join().stream()).findFirst();
    }
  }
}
