package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.shell.Program.TrainingDaemon;

/// One command loads what it needs and nothing of the prompt, the dashboard, or a daemon.
class LoadedClassesTest {
  @TempDir Path directory;

  @Test
  void a_list_loads_no_library_of_another_face() throws Exception {
    var socket = directory.resolve("s");
    var log = directory.resolve("classes");
    var output = directory.resolve("output").toFile();
    try (var _ = new TrainingDaemon(socket)) {
      var builder =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "-Xlog:class+load:file=" + log,
              "-cp",
              System.getProperty("java.class.path"),
              "skep.Main",
              "node",
              "ls");
      builder.environment().put("SKEP_HOST", "unix://" + socket);
      var process = builder.redirectErrorStream(true).redirectOutput(output).start();

      assertThat(process.waitFor(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as("printed %s", output).isZero();
    }

    assertThat(output).content().contains("m1");
    assertThat(Files.readAllLines(log))
        .filteredOn(line ->
            line.contains("skep.shell.prompt")
                || line.contains("skep.shell.terminal.SharedTerminal")
                || line.contains("skep.tui")
                || line.contains("org.jline")
                || line.contains("lanterna")
                || line.contains("com.jcraft")
                || line.contains("dockerjava")
                || line.contains("org.jgroups")
                || line.contains("org.eclipse.jetty")
                || line.contains("com.fasterxml"))
        .isEmpty();
  }

  @Test
  void a_list_on_a_terminal_loads_no_terminal_library() throws Exception {
    var socket = directory.resolve("s");
    var log = directory.resolve("classes");
    var command = "sh -c \"%s skep.Main node ls; echo ended\"".formatted(Pty.java(log));
    try (var _ = new TrainingDaemon(socket);
        var terminal = new Pty(socket, 120, 40, command)) {
      terminal.await("ended");

      assertThat(terminal.text()).contains("m1");
    }
    assertThat(Files.readAllLines(log)).noneMatch(line -> line.matches(Pty.LIBRARY_CLASS));
  }
}
