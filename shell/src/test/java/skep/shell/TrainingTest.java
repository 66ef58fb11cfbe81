package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The launcher starts a training run in the background, in the user's directory.
final class TrainingTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"", "dash", "shell"})
  void training_ends_in_a_project_s_directory(String kind) throws Exception {
    var project = Files.createDirectory(directory.resolve("shop"));
    Files.writeString(project.resolve("compose.yaml"), "services:\n  web:\n    image: nginx\n");
    var output = directory.resolve("output");

    var classes = directory.resolve("classes");
    var command = new ArrayList<>(ChildJvm.command("__train", kind));
    command.add(1, "-Xlog:class+load:file=" + classes);

    var process =
        new ProcessBuilder(command)
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
    if (kind.equals("dash")) {
      var names = Pattern.compile("(?<= skep\\.)\\S+").matcher(Files.readString(classes));
      assertThat(names.results().map(MatchResult::group))
          .as("rows with their load, over a kept login")
          .contains(
              "bootstrap.relay.MuxConnection",
              "health.problems.SwarmUsage$TaskSum",
              "tui.screens.OverviewScreen")
          .doesNotContain("shell.context.KeeperProcess", "shell.context.SshLogin");
    }
    if (kind.isEmpty()) {
      var names = Pattern.compile("(?<= skep\\.)\\S+").matcher(Files.readString(classes));
      assertThat(names.results().map(MatchResult::group))
          .as("the last steps of `up` and `exec` over a kept login")
          .contains(
              "bootstrap.relay.MuxConnection",
              "shell.project.ProjectAddresses",
              "shell.service.ServiceExec$ExecInput")
          .doesNotContain(
              "shell.context.KeeperProcess", "shell.context.SshLogin", "protocol.TcpProbe");
    }
  }
}
