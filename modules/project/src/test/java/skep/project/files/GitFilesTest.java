package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;

final class GitFilesTest {
  @Test
  void a_warning_of_git_is_not_taken_for_a_path(@TempDir Path project) throws IOException {
    assumeTrue(Subprocess.of("git", "init").in(project).run().isOk(), "needs git");
    Files.createFile(project.resolve("app.py"));
    // Git warns that this setting is deprecated.
    Subprocess.of("git", "config", "core.fsyncObjectFiles", "true").in(project).run();
    Subprocess.of("git", "add", "app.py").in(project).run();

    assertThat(GitFiles.in(project).paths()).containsExactly("app.py");
  }

  @Test
  void a_decomposed_name_is_the_one_that_git_reports_composed() {
    var git = new GitFiles(Set.of("caf\u00e9.txt"), Optional.empty());

    assertThat(git.tracks("cafe\u0301.txt")).isTrue();
    assertThat(git.tracks("cafe.txt")).isFalse();
  }
}
