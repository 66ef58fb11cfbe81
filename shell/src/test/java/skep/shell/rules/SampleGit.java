package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Runs git with one author and date, so that equal commits have equal ids in every run.
public final class SampleGit {
  private static final String DATE = "2026-12-24T07:00:00Z";

  private SampleGit() {}

  public static void git(Path checkout, String words) throws IOException {
    var command =
        new ArrayList<>(List.of("git", "-c", "user.name=Ann", "-c", "user.email=a@a.test"));
    command.addAll(List.of(words.split(" ")));
    var builder =
        new ProcessBuilder(command).directory(checkout.toFile()).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "GIT_AUTHOR_DATE",
                DATE,
                "GIT_COMMITTER_DATE",
                DATE,
                "GIT_CONFIG_GLOBAL",
                "/dev/null"));
    var process = builder.start();
    var output = process.inputReader().lines().toList();
    assertThat(process.onExit().join().exitValue()).as("%s", output).isZero();
  }
}
