package skep.shell.bootstrap;

import java.time.Duration;
import java.util.Optional;
import skep.model.Node;

/// The time that load balancers get to take a node out before its reboot, and again to take it back
/// afterwards. Pure.
///
/// @param reason for people
record BalancerWait(Duration length, String reason) {
  /// A turn has to fit into [skep.spec.RebootTurn#LIMIT].
  static final Duration LONGEST = Duration.ofMinutes(10);

  /// Three checks at 15 s, as at Hetzner, and their timeouts. Checkers that share an address seem
  /// quicker than they are.
  private static final int SECONDS_MIN = 60;

  /// The most results in a row that a usual default needs, as at AWS to take a node back.
  private static final int RESULTS = 5;

  /// For a new table to reach the node, and the last check to return.
  private static final int SLACK_SECONDS = 5;

  /// @param nodes how many the swarm has
  /// @param chosen by the operator
  static BalancerWait of(Node node, int nodes, Optional<Duration> chosen) {
    if (chosen.isPresent()) {
      return new BalancerWait(chosen.get(), "--balancer-wait");
    }
    if (nodes == 1) {
      return new BalancerWait(Duration.ZERO, "no other node could take its clients");
    }
    return node.description()
        .healthCheckSeconds()
        .map(interval ->
            new BalancerWait(
                Duration.ofSeconds(
                    Math.clamp(
                        (long) RESULTS * interval + SLACK_SECONDS,
                        SECONDS_MIN,
                        LONGEST.toSeconds())),
                "its health path is checked at least every %d s".formatted(interval)))
        .orElse(new BalancerWait(Duration.ZERO, "nothing checks its health path"));
  }

  /// `waits 80 s for load balancers before and after (REASON)`
  String text() {
    return length.isZero()
        ? "does not wait for load balancers (%s)".formatted(reason)
        : "waits %d s for load balancers, before and after (%s)"
            .formatted(length.toSeconds(), reason);
  }
}
