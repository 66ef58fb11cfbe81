package skep.shell.project;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.restore.SwarmChoice;
import skep.protocol.BackupSnapshotBuilder;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.shell.command.ConsoleInterface;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;

final class SwarmChoiceTest {
  @Test
  void a_script_must_choose_among_several_swarms() {
    var printed = new ByteArrayOutputStream();
    var stream = new PrintStream(printed, true, UTF_8);
    var console = new Console(stream, stream, false, Map.of(), Keyboard.NOBODY);
    var choice = new SwarmChoice(new ConsoleInterface(console), BackupSnapshot::id);
    var all =
        Stream.of("prod", "stage", "prod2")
            .map(id ->
                BackupSnapshotBuilder.builder()
                    .id(id)
                    .takenAt(Instant.EPOCH)
                    .isPlanned(true)
                    .swarm(id.replace("2", ""))
                    .build())
            .toList();

    assertThat(choice.among(List.of(), "")).isEmpty();
    assertThat(choice.among(all.subList(0, 1), "")).contains("prod");
    assertThat(choice.among(all, "st")).contains("stage");
    assertThatThrownBy(() -> choice.among(all.subList(0, 1), "st"))
        .hasMessageContaining("no swarm");
    assertThatThrownBy(() -> choice.among(all, ""))
        .isInstanceOfSatisfying(
            UserError.class, error -> assertThat(error.exit()).isEqualTo(Exit.NEEDS_CONFIRMATION));
    assertThat(printed.toString(UTF_8)).endsWith("snapshots:\n  stage\n  prod2\n");
  }
}
