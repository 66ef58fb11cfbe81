package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLDecoder;
import org.junit.jupiter.api.Test;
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
}
