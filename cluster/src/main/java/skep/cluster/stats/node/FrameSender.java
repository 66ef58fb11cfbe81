package skep.cluster.stats.node;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.PeerCalls;
import skep.cluster.stats.StatsCalls;
import skep.cluster.stats.StatsCalls.StatsReceivers;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsTicker;
import skep.model.ModelJson;

/// Sends a node's frames to every manager, which needs no leader. A frame is kept until one of them
/// has it; they copy it among themselves. Not thread-safe.
///
/// Each frame costs every manager a TLS handshake, so nodes take turns.
public final class FrameSender {
  private static final int FRAMES_MAX = 60;
  private static final int BYTES_MAX = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /// More than half a minute, so that a clock near the limit does not move frames back and forth.
  private static final Duration SKEW_MAX = Duration.ofSeconds(40);

  /// A longer delay waits for the caller's next quarter of a minute, so that no reading is late.
  private static final long SLEEP_MILLIS_MAX = 10_000;

  private final PeerCalls peers;
  private final Supplier<List<String>> managers;
  private final Supplier<Optional<String>> leader;
  private final InstantSource clock;
  private final double turn;
  private final ArrayDeque<StatsFrame> unsent = new ArrayDeque<>();
  private List<String> receivers = List.of();

  /// Until a manager has told, the swarm may be large.
  private int nodes = Integer.MAX_VALUE;

  /// Minutes by which the managers' clock is ahead.
  private long shift;

  /// @param managers their addresses
  /// @param leader the address of the manager in the agent's latest session
  /// @param turn from 0 to 1: when it sends within [StatsCalls#spread]
  public FrameSender(
      PeerCalls peers,
      Supplier<List<String>> managers,
      Supplier<Optional<String>> leader,
      InstantSource clock,
      double turn) {
    this.peers = peers;
    this.managers = managers;
    this.leader = leader;
    this.clock = clock;
    this.turn = turn;
  }

  /// A node's own turn.
  public static double turnOf(String nodeId) {
    return Math.floorMod(nodeId.hashCode(), 1_000) / 1e3;
  }

  void add(StatsFrame frame) {
    unsent.add(frame);
    while (unsent.size() > FRAMES_MAX
        || unsent.stream().mapToInt(StatsFrame::size).sum() > BYTES_MAX) {
      unsent.removeFirst();
    }
  }

  /// Blocks. What no manager takes stays for the next call.
  void send() throws InterruptedException {
    long delay = (long) (turn * StatsCalls.spread(nodes).toMillis());
    long quarter = Math.floorMod(clock.millis(), 60_000) / StatsTicker.PERIOD.toMillis();
    if (unsent.isEmpty() || quarter < delay / SLEEP_MILLIS_MAX) {
      return;
    }
    Thread.sleep(delay % SLEEP_MILLIS_MAX);
    var targets = new ArrayList<>(findReceivers());
    while (!unsent.isEmpty() && !targets.isEmpty()) {
      var frame = unsent.getFirst();
      var body = frame.at(frame.minute() + shift).text();
      var request = NodeRequests.post(StatsCalls.FRAME, new TreeMap<>(), body);
      var statuses = new TreeMap<String, CompletableFuture<Integer>>();
      targets.forEach(to -> statuses.put(to, call(to, request).thenApply(ApiResponse::status)));
      // A frame that is refused as invalid will never be taken.
      statuses.values().removeIf(status -> status.join() != 204 && status.join() != 400);
      targets.retainAll(statuses.keySet());
      if (!targets.isEmpty()) {
        unsent.removeFirst();
      }
    }
  }

  /// Asks the leader, or without one any manager.
  private List<String> findReceivers() {
    var candidates = new LinkedHashSet<String>();
    leader.get().ifPresent(candidates::add);
    candidates.addAll(receivers);
    candidates.addAll(managers.get());
    for (var address : candidates) {
      var response = call(address, NodeRequests.get(StatsCalls.RECEIVERS, new TreeMap<>())).join();
      if (response.status() == 200) {
        var found = ModelJson.read(StatsReceivers.class, response.text());
        var ahead = Duration.between(clock.instant(), found.time());
        if (ahead.minusMinutes(shift).abs().compareTo(SKEW_MAX) > 0) {
          shift = Math.round(ahead.toSeconds() / 60.0);
        }
        receivers = found.addresses();
        nodes = found.nodes();
        return receivers;
      }
    }
    return List.of();
  }

  private CompletableFuture<ApiResponse> call(String address, ApiRequest request) {
    return peers.call(address, request, TIMEOUT).exceptionally(_ -> ApiResponse.empty(503));
  }
}
