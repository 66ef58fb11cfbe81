package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProjectUrlsTest {
  @Test
  void a_port_that_opens_a_moment_late_is_not_blamed_on_a_firewall() {
    var answers = List.of(false, false, true).iterator();

    assertThat(ProjectUrls.firstReachable(List.of("a", "b"), _ -> answers.next())).contains("a");
  }
}
