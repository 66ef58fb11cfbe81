package skep.cluster.stats.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.stats.SampleFrames;
import skep.cluster.stats.StatsCalls.StatsReceivers;
import skep.cluster.stats.StatsFrame;

class FrameSenderTest {
  private final List<String> received = new ArrayList<>();
  private final TreeSet<String> asked = new TreeSet<>();
  private final TreeSet<String> dead = new TreeSet<>();
  private Instant managersTime = Instant.EPOCH;
  private final FrameSender sender =
      new FrameSender(
          (address, request, _) -> respond(address, request),
          () -> List.of("gone", "m1", "m2"),
          () -> Optional.of("m1"),
          InstantSource.fixed(Instant.EPOCH),
          0);

  private CompletableFuture<ApiResponse> respond(String address, ApiRequest request) {
    asked.add(address);
    if (dead.contains(address) || address.equals("gone")) {
      return CompletableFuture.failedFuture(new IllegalStateException("no response"));
    }
    if (request.method().equals("GET")) {
      var receivers = new StatsReceivers(managersTime, List.of("m1", "m2"), 100);
      return CompletableFuture.completedFuture(ApiResponse.json(200, receivers));
    }
    received.add(address + ":" + StatsFrame.parse(request.body()).minute());
    return CompletableFuture.completedFuture(ApiResponse.empty(204));
  }

  private void send(long minute) throws InterruptedException {
    sender.add(SampleFrames.node(minute, "a"));
    sender.send();
  }

  @Test
  void each_listed_manager_gets_the_frames_with_or_without_a_leader() throws Exception {
    send(1);
    dead.add("m1");
    send(2);

    assertThat(received).containsExactly("m1:1", "m2:1", "m2:2");
    assertThat(asked).doesNotContain("gone");
  }

  @Test
  void in_a_large_swarm_half_of_the_nodes_wait_for_the_next_quarter() throws Exception {
    var late =
        new FrameSender(
            (address, request, _) -> respond(address, request),
            () -> List.of("m1"),
            Optional::empty,
            () -> managersTime,
            0.5);
    late.add(SampleFrames.node(1, "a"));

    late.send();
    assertThat(asked).isEmpty();

    managersTime = Instant.ofEpochSecond(15);
    late.send();
    assertThat(received).containsExactly("m1:1", "m2:1");
  }

  @Test
  void the_last_hour_waits_for_a_manager() throws Exception {
    dead.addAll(List.of("m1", "m2"));
    for (int minute = 1; minute <= 70; minute++) {
      send(minute);
    }
    dead.remove("m2");
    sender.send();

    assertThat(received).hasSize(60).startsWith("m2:11").endsWith("m2:70");
  }

  @Test
  void a_wrong_clock_is_corrected_by_whole_minutes_without_wavering() throws Exception {
    dead.add("m2");
    long minute = 0;
    for (int secondsAhead : List.of(29, 31, 3_629, 3_631, 0)) {
      managersTime = Instant.ofEpochSecond(secondsAhead);
      send(++minute);
    }

    assertThat(received).containsExactly("m1:1", "m1:2", "m1:63", "m1:64", "m1:5");
  }
}
