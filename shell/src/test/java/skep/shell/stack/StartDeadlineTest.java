package skep.shell.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;

class StartDeadlineTest {
  private static final String UP = "'skep.compose': 'true'";

  /// The minute in which the wait ends.
  ///
  /// @param taskAt id, state and perhaps message of the slot's task in each minute
  private static int end(String labels, IntFunction<String> taskAt) {
    var service =
        read(
            Service.class,
            "{'ID': 's', 'Spec': {'Name': 'db', 'Labels': {%s}, 'TaskTemplate': {'ContainerSpec': {'Image': 'a'}}}}"
                .formatted(labels));
    var deadline = new StartDeadline(Instant.EPOCH, Duration.ofMinutes(5));
    for (int minute = 0; minute < 1000; minute++) {
      var now = Instant.EPOCH.plus(Duration.ofMinutes(minute));
      var words = taskAt.apply(minute).split(" ", -1);
      var task =
          read(
              Task.class,
              "{'ID': '%s', 'ServiceID': 's', 'Slot': 1, 'Status': {'State': '%s', 'Message': '%s'}, 'Spec': {'ContainerSpec': {'Image': 'a'}}}"
                  .formatted(words[0], words[1], words.length > 2 ? words[2] : ""));
      var rows = TaskHealth.of(List.of(task), _ -> Optional.empty());
      deadline.observe(ServiceHealth.of(service, rows, _ -> Optional.empty(), now), now);
      if (!deadline.isAhead(now)) {
        return minute;
      }
    }
    throw new AssertionError("the wait never ends");
  }

  private static <T> T read(Class<T> type, String json) {
    return ModelJson.read(type, json.replace('\'', '"'));
  }

  @Test
  void it_lasts_a_little_longer_than_the_start_timeout() {
    assertThat(end(UP, _ -> "a starting")).isEqualTo(16);
    assertThat(end(UP, minute -> minute < 4 ? "a preparing" : "a starting")).isEqualTo(20);
    assertThat(end(UP + ", 'skep.compose.start-timeout': '2h'", _ -> "a starting")).isEqualTo(121);
  }

  @Test
  void dependents_get_the_usual_time_after_a_slow_start() {
    assertThat(end(UP, minute -> minute < 12 ? "a starting" : "a running")).isEqualTo(17);
  }

  @Test
  void a_download_extends_it_for_as_long_as_it_advances() {
    assertThat(end("", minute -> "a preparing " + Math.min(minute, 40))).isEqualTo(45);
    assertThat(end(UP, _ -> "a preparing 1")).isEqualTo(5);
    assertThat(end(UP, minute -> "t" + minute / 10 + " preparing " + minute)).isEqualTo(34);
  }

  @Test
  void other_waits_and_crash_loops_end_as_usual() {
    assertThat(end(UP, _ -> "a pending")).isEqualTo(5);
    assertThat(end("", _ -> "a starting")).isEqualTo(5);
    assertThat(end(UP, minute -> "t" + minute + " starting")).isEqualTo(5);
    assertThat(end(UP, minute -> "t" + minute / 2 + (minute % 2 == 0 ? " starting" : " running")))
        .isEqualTo(6);
    assertThat(end(UP, minute -> minute < 8 ? "a starting" : "a failed")).isEqualTo(8);
  }
}
