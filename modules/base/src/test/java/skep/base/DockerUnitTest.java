package skep.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.DockerUnit.DockerStopped;
import skep.base.ProcessResult.Ending;

class DockerUnitTest {
  private static final String SOCKET = "/var/run/docker.sock";

  @TempDir private Path run;
  private final List<String> programs = new ArrayList<>();
  private ProcessResult shown = new ProcessResult(Ending.EXITED, 1, "", "timed out");
  private long nanos;
  private DockerUnit unit;

  @BeforeEach
  void boot() throws IOException {
    Files.createDirectories(run.resolve("systemd/system"));
    unit =
        new DockerUnit(
            run,
            words -> {
              programs.add(words.getFirst());
              return shown;
            },
            () -> nanos);
  }

  private boolean isStoppedAt(String state, String result, long exit) {
    shown =
        new ProcessResult(
            Ending.EXITED,
            0,
            "ActiveState=%s\nResult=%s\nJob=\nActiveExitTimestampMonotonic=%d\n"
                .formatted(state, result, exit),
            "");
    nanos += 2_000_000_000L;
    return unit.isStopped(SOCKET);
  }

  @Test
  void only_a_stop_in_this_boot_holds_connections_back() {
    assertThat(isStoppedAt("inactive", "success", 0)).as("only the socket is enabled").isFalse();
    assertThat(isStoppedAt("active", "success", 0)).isFalse();
    assertThat(isStoppedAt("deactivating", "success", 7)).isTrue();
    assertThat(isStoppedAt("inactive", "success", 7)).isTrue();
    assertThat(isStoppedAt("failed", "timeout", 7)).as("the stop needed SIGKILL").isTrue();
    assertThat(unit.isStopped("/tmp/other.sock")).isFalse();
    assertThat(isStoppedAt("activating", "success", 7)).isFalse();
    assertThat(isStoppedAt("deactivating", "signal", 9)).as("a crash").isFalse();
    assertThat(isStoppedAt("failed", "exit-code", 9)).isFalse();
    assertThat(programs).containsOnly("systemctl");
  }

  @Test
  void an_engine_that_was_started_by_hand_is_dialled() throws IOException {
    Files.writeString(run.resolve("docker.pid"), ProcessHandle.current().pid() + "\n");
    assertThat(isStoppedAt("inactive", "success", 7)).isFalse();
  }

  @Test
  void the_marker_spares_the_question_and_its_end_counts_as_a_stop() throws IOException {
    shown = new ProcessResult(Ending.EXITED, 0, "ActiveState=active\nJob=\n", "");
    unit.requireNotStopped(SOCKET);
    var marker = Files.createDirectory(run.resolve("skep-docker-runs"));
    nanos += 2_000_000_000L;
    unit.requireNotStopped(SOCKET);
    assertThat(programs).containsExactly("systemctl", "systemd-run");

    Files.delete(marker);
    shown = new ProcessResult(Ending.EXITED, 1, "", "timed out");
    assertThatThrownBy(() -> unit.requireNotStopped(SOCKET))
        .isInstanceOf(DockerStopped.class)
        .hasMessageContaining("systemctl start docker");
  }
}
