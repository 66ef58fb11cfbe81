package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import skep.base.Subprocess;

final class EngineCommandsTest {
  @Test
  void an_interrupt_ends_the_wait_for_a_silent_program() throws IOException {
    var process = Subprocess.of("sh", "-c", "echo event; exec sleep 60").start();
    try {
      assertThatThrownBy(
              () -> EngineCommands.await(process, _ -> Thread.currentThread().interrupt(), _ -> {}))
          .isInstanceOf(InterruptedException.class);
      assertThat(process.isAlive()).isTrue();
    } finally {
      process.destroy();
    }
  }

  @Test
  void the_last_lines_and_the_errors_are_passed_on() throws Exception {
    var process = Subprocess.of("sh", "-c", "echo event; echo gone >&2; exit 3").start();
    var lines = new ArrayList<String>();

    assertThat(EngineCommands.await(process, lines::add, lines::add)).isEqualTo(3);
    assertThat(lines).containsExactly("event", "gone");
  }
}
