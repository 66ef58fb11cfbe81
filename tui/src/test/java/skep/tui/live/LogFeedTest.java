package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLDecoder;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import skep.client.LogLine;
import skep.tui.lists.Ref;

final class LogFeedTest {

  private static String past(String id, String name) {
    return URLDecoder.decode(LogFeed.pastPath(Ref.service(id), name).toString(), UTF_8);
  }

  @Test
  void the_past_of_a_service_includes_earlier_ones_with_its_name() {
    assertThat(past("id2", "web")).startsWith("/services/id2/logs?").contains("saved=service:web");
  }

  @Test
  void a_service_that_is_gone_has_only_saved_logs() {
    assertThat(past("web", "web")).startsWith("/skep/logs?").contains("saved=service:web");
  }

  @Test
  void a_line_is_formatted_whole_and_then_cut_for_the_screen() {
    var json = "{\"level\":50,\"msg\":\"%s\"}\r".formatted("x".repeat(100_000));

    assertThat(LogFeed.text(LogLine.of(Instant.EPOCH, "t", false, json, false, false)))
        .startsWith("ERROR xxx")
        .endsWith("shows the rest)")
        .hasSizeLessThan(8_100);
    assertThat(LogFeed.text(LogLine.of(Instant.EPOCH, "t", false, "tty\r", false, false)))
        .isEqualTo("tty");
  }
}
