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
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.api.CommandHandler;
import skep.common.SystemApi;
import skep.model.HistoryEntry;
import skep.protocol.model.SeriesKind;

/// The demo's night is the same in its history, its incidents and its numbers.
@Tag("slow")
final class DemoNightTest {
  @Test
  void every_failure_of_the_history_is_in_the_numbers_of_its_minute() throws IOException {
    try (var demo = Demo.start(false, "test", CommandHandler.NONE)) {
      var api = ApiClient.unix(demo.socket()).withTimeout(Await.LIMIT);
      for (var name : List.of("web", "api")) {
        assertThat(
                api.post(
                        "/services/create",
                        """
                        {"Name":"%s","Mode":{"Replicated":{"Replicas":3}},
                         "TaskTemplate":{"ContainerSpec":{"Image":"shop/%1$s:2.1"}}}
                        """
                            .formatted(name),
                        name)
                    .status())
            .isEqualTo(201);
      }

      demo.makeUpPast("web", "api");

      var now = Instant.now();
      var since = now.minus(Duration.ofHours(25));
      var incidents = SystemApi.incidents(since, Optional.of(now)).from(api);
      assertThat(incidents)
          .extracting(incident -> incident.problem().name())
          .containsExactlyInAnyOrder("api", "api", "shop.localhost", "node5");
      var entries = SystemApi.changes("", Optional.empty(), 0).from(api).entries();
      assertThat(entries)
          .extracting(HistoryEntry::action)
          .endsWith("update", "task failed", "task failed", "roll back", "down", "back");
      Await.await(
          "the whole day is written",
          () ->
              SystemApi.stats("api", since, now, 1)
                  .from(api)
                  .find(SeriesKind.SERVICE, "api")
                  .flatMap(series -> series.total().memoryKills())
                  .equals(Optional.of(6L)));
      for (var entry : entries) {
        if (entry.type() == HistoryEntry.EntryType.FAILURE) {
          assertThat(incidents)
              .anyMatch(incident ->
                  incident.problem().name().equals(entry.name())
                      && incident.since().equals(entry.time().truncatedTo(ChronoUnit.MINUTES)));
        }
        if (entry.action().equals("task failed")) {
          var numbers =
              SystemApi.minute(entry.time())
                  .from(api)
                  .numbers(SeriesKind.SERVICE, "api")
                  .orElseThrow();
          assertThat(numbers.memoryKills()).contains(entry.count());
          assertThat(numbers.memoryBytes()).isEqualTo(numbers.memoryLimitBytes());
        }
      }
    }
  }
}
