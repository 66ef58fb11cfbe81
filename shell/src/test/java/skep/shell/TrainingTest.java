package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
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

    var process =
        new ProcessBuilder(ChildJvm.command("__train", kind))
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
  }
}
