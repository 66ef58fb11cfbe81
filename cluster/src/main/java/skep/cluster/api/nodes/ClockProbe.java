package skep.cluster.api.nodes;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.model.Node;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;

/// Compares a node's clock with the leader's. It is a request of its own, because the other probes
/// take seconds.
public final class ClockProbe {
  /// The path of the request to a node.
  public static final String PATH = "/local/clock";

  /// A slower response says too little about the clock.
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Probe PROBE = new Probe(Probe.CLOCK, "", "", "", 0, 0);

  private ClockProbe() {}

  /// A node's response.
  public static ApiResponse response(Instant now) {
    return ApiResponse.rawJson(200, Long.toString(now.toEpochMilli()));
  }

  /// Never fails.
  static CompletableFuture<Result> run(ManagerAccess manager, Node node, InstantSource clock) {
    long sent = clock.millis();
    return manager
        .nodeCalls()
        .call(node.id(), NodeRequests.get(PATH, new TreeMap<>()), TIMEOUT)
        .thenApply(response -> {
          // A time between the request and the response is no skew, so delays blame no clock.
          long time = Long.parseLong(response.text().strip());
          long skew = time - Math.clamp(time, sent, Math.max(sent, clock.millis()));
          return PROBE.result(Result.OK, Long.toString(skew));
        })
        .exceptionally(e -> PROBE.result(Result.NOT_RUN, NodeRequests.reason(e)));
  }
}
