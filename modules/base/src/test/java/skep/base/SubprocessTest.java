package skep.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.ProcessResult.Ending;

@Timeout(60)
class SubprocessTest {
  @Test
  void streams_stay_separate_and_full_pipes_do_not_block() {
    var text = "ä".repeat(500_000);
    var result = sh("tee /dev/stderr; echo end; exit 3").input(text).run();
    assertThat(result).isEqualTo(new ProcessResult(Ending.EXITED, 3, text + "end\n", text));
  }

  @Test
  void a_timeout_kills_descendants_that_ignore_sigterm(@TempDir Path directory) throws Exception {
    var program = sh("trap '' TERM; sleep 100 & echo $! >pid; wait").in(directory);
    var result = program.input("x".repeat(1 << 20)).timeout(Duration.ofSeconds(2)).run();
    assertThat(result.ending()).isEqualTo(Ending.TIMED_OUT);
    assertThat(result.why()).isEqualTo("sh did not end within 2 s");
    var pid = Files.readString(directory.resolve("pid")).strip();
    // A zombie has no command.
    while (ProcessHandle.of(Long.parseLong(pid)).flatMap(p -> p.info().command()).isPresent()) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  @Test
  void an_interrupt_kills_it_unless_it_is_a_system_tool() {
    Thread.currentThread().interrupt();
    assertThat(Subprocess.of("sleep", "100").run().ending()).isEqualTo(Ending.INTERRUPTED);
    assertThat(Subprocess.system("sh", "-c", "sleep 0.1; echo $LC_ALL").run().stdout())
        .isEqualTo("C\n");
    assertThat(Thread.interrupted()).isTrue();
    assertThat(ProcessHandle.current().children()).isEmpty();
  }

  @Test
  void a_daemon_that_keeps_the_pipes_does_not_delay_the_result() {
    var daemon = ProcessHandle.of(Long.parseLong(sh("sleep 100 & printf $!").run().stdout()));
    assertThat(daemon.orElseThrow().destroy()).isTrue();
  }

  @Test
  void a_failure_has_a_reason() {
    assertThat(Subprocess.of("/no/such").run().why())
        .isEqualTo("the program /no/such cannot be run; is it installed?");
    assertThat(sh("echo out; echo error >&2; false").run().why()).isEqualTo("error");
    assertThat(sh("cat; exit 4").run().why()).isEqualTo("exit code 4");
  }

  private static Subprocess sh(String script) {
    return Subprocess.of("sh", "-c", script).timeout(Duration.ofSeconds(50));
  }
}
