package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.Directories;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.stats.StatsTicker;
import skep.common.SystemApi;
import skep.health.problems.PastProblem;
import skep.model.Task.TaskState;
import skep.protocol.model.SeriesKind;

/// Recording in a whole swarm in this process. It waits for a real minute to end.
@Tag("slow")
final class RecordedNumbersTest {
  private static final String SERVICE =
      """
      {"Name":"%s","Labels":{"com.docker.stack.namespace":"shop"},
       "TaskTemplate":{"ContainerSpec":{"Image":"%s"},"RestartPolicy":{"Delay":1000000000},
         "Placement":{"Constraints":["node.hostname==node4"]}}}
      """;

  private static ApiClient api(Demo demo, int number) {
    return ApiClient.unix(demo.socket(number)).withTimeout(Await.LIMIT);
  }

  private static void sleepUntil(Instant time) throws InterruptedException {
    Thread.sleep(Duration.between(Instant.now(), time));
  }

  @Test
  void all_managers_come_to_have_the_same_past() throws IOException, InterruptedException {
    try (var demo = DemoTest.openToWorkers()) {
      api(demo, 1).post("/services/create", SERVICE.formatted("web", "nginx"), "web");
      api(demo, 1).post("/services/create", SERVICE.formatted("loop", "crash"), "loop");
      var manager = demo.daemon(1).node().manager().orElseThrow();
      Await.await(
          "web runs",
          () ->
              manager.state().tasks().values().stream()
                  .anyMatch(task ->
                      task.serviceName().equals("web") && task.state() == TaskState.RUNNING));
      // The minute of the next reading has two readings of web, and one check that sees node3
      // alive.
      long period = StatsTicker.PERIOD.toSeconds();
      var reading = Instant.ofEpochSecond((Instant.now().getEpochSecond() / period + 1) * period);
      var minute = reading.truncatedTo(ChronoUnit.MINUTES);
      sleepUntil(reading.plusSeconds(2));
      demo.kill("node3");
      Directories.deleteTree(demo.directory().resolve("node3").resolve("stats"));
      sleepUntil(minute.plusSeconds(68)); // Queries leave out a minute that has only just ended.

      // A node spreads its first frame as in a large swarm, because it does not know the size yet.
      Await.await(
          "only node3 owes its numbers",
          () -> SystemApi.minute(minute).from(api(demo, 5)).silentNodes().equals(List.of("node3")));
      var past = SystemApi.minute(minute).from(api(demo, 5));
      assertThat(past.problems()).map(PastProblem::name).contains("loop", "node3");
      var web = past.numbers(SeriesKind.SERVICE, "web").orElseThrow();
      assertThat(web.isPartial()).isTrue();
      assertThat(web.memoryBytes()).isPresent();
      assertThat(web.cpuPercent()).isPresent();
      assertThat(past.numbers(SeriesKind.STACK, "shop").orElseThrow().restarts().orElseThrow())
          .isPositive();
      assertThat(past.numbers(SeriesKind.NODE, "node4")).isPresent();
      assertThat(
              SystemApi.incidents(minute, Optional.of(minute.plusSeconds(60))).from(api(demo, 2)))
          .map(incident -> incident.problem().name())
          .contains("loop", "node3");

      var _ = demo.revive();
      var since = minute.minusSeconds(60);
      var until = minute.plusSeconds(60);
      var expected = SystemApi.stats("", since, until, 500).from(api(demo, 1));
      for (int number : List.of(2, 3)) {
        Await.await(
            "node" + number + " has the same",
            () -> SystemApi.stats("", since, until, 500).from(api(demo, number)).equals(expected));
      }
    }
  }
}
