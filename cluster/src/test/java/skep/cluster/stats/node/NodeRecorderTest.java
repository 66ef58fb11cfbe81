package skep.cluster.stats.node;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import skep.cluster.agent.Ingress;
import skep.cluster.agent.TaskTally.TallyReading;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.stats.Quantity;
import skep.cluster.stats.StatsCalls.StatsReceivers;
import skep.cluster.stats.StatsDecoder;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.node.NodeRecorder.RecorderSources;

class NodeRecorderTest {
  @AutoClose
  private final EmbeddedEngine engine = new EmbeddedEngine("a", "test", new ConcurrentHashMap<>());

  private final List<String> minutes = new ArrayList<>();
  private Instant now = Instant.EPOCH;
  private boolean isAgentBroken;
  private final NodeRecorder recorder =
      new NodeRecorder(
          new RecorderSources(this::tally, engine, Optional::empty, Ingress.NONE),
          new FrameSender(
              (_, request, _) -> completedFuture(respond(request)),
              () -> List.of("m"),
              Optional::empty,
              () -> now,
              0),
          () -> now);

  private CompletableFuture<TallyReading> tally() {
    return isAgentBroken
        ? CompletableFuture.failedFuture(new IllegalStateException("broken"))
        : completedFuture(new TallyReading(new TreeMap<>(), new TreeMap<>(), new TreeMap<>()));
  }

  private ApiResponse respond(ApiRequest request) {
    if (request.method().equals("GET")) {
      return ApiResponse.json(200, new StatsReceivers(now, List.of("m"), 1));
    }
    var frame = StatsFrame.parse(request.body());
    try (var decoder = new StatsDecoder()) {
      var own = decoder.rows(frame).orElseThrow().getFirst().measures();
      minutes.add(frame.minute() + (own.has(Quantity.PARTIAL) ? " partial" : " whole"));
    }
    return ApiResponse.empty(204);
  }

  private void tick(int... seconds) throws IOException {
    for (int second : seconds) {
      now = Instant.ofEpochSecond(second);
      recorder.tick();
    }
  }

  @Test
  void a_minute_is_whole_only_if_it_was_measured_from_its_start_to_its_end() throws IOException {
    tick(20, 30, 45, 60, 75, 90, 105, 120, 135);
    // The host stands still.
    tick(320, 330, 345, 360, 375, 420);
    isAgentBroken = true;
    tick(435);
    isAgentBroken = false;
    tick(480, 540);

    assertThat(minutes)
        .containsExactly(
            "0 partial", "1 whole", "2 partial", "5 partial", "6 whole", "7 partial", "8 whole");
  }
}
