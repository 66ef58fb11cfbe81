package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TaskPacerTest {
  @Test
  void the_urls_of_a_task_take_turns_and_do_not_delay_another_task() {
    var pacer = new TaskPacer();
    var sent = new ArrayList<String>();

    for (int step = 0; step < 8; step++) {
      var now = Instant.EPOCH.plusSeconds(10).plusMillis(250L * step);
      for (var url : List.of("a", "b", "c", "other")) {
        if (pacer.takeTurn(url.equals("other") ? "t2" : "t1", url, Duration.ofMillis(500), now)) {
          sent.add(url);
        }
      }
    }

    assertThat(sent).containsExactly("a", "other", "b", "other", "c", "other", "a", "other");
  }
}
