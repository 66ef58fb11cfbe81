package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.ChildProcess.Guard;

/// The copy of a single file, with a plain file in place of a cgroup.
@Timeout(120)
@SuppressWarnings("NullAway.Init") // JUnit sets the field
class FileCopyTest {
  @TempDir Path directory;

  private FileCopy copyOf(Path source) {
    return new FileCopy(
        source, directory.resolve("copy"), directory, Duration.ofMinutes(1), Guard.NONE);
  }

  /// A cgroup that counts as frozen at once.
  private Path cgroup() throws IOException {
    var cgroup = Files.createDirectory(directory.resolve("app"));
    Files.writeString(cgroup.resolve("freezer.state"), "THAWED\n");
    return cgroup;
  }

  /// Returns once the statements have run. The program ends when its input is closed.
  private static Process sqlite(Path file, String statements) throws IOException {
    var sqlite = new ProcessBuilder("sqlite3", file.toString()).start();
    sqlite.outputWriter().append(statements).append("SELECT 'done';\n").flush();
    assertThat(sqlite.inputReader().lines().anyMatch("done"::equals)).isTrue();
    return sqlite;
  }

  @Tag("lab")
  @Test
  void the_copy_waits_for_the_end_of_a_commit() throws Exception {
    var cgroup = cgroup();
    var copy = copyOf(directory.resolve("app.db"));
    var running =
        new FutureTask<>(() -> {
          copy.run(List.of(cgroup));
          return copy.target();
        });

    var sqlite = sqlite(copy.source(), "CREATE TABLE t(a); BEGIN; INSERT INTO t VALUES ('row');");
    try (var input = sqlite.outputWriter()) {
      Thread.ofVirtual().start(running);
      Thread.sleep(300);
      input.write("COMMIT;\n");
    }

    assertThat(running.get()).content(ISO_8859_1).contains("row");
    assertThat(cgroup.resolve("freezer.state")).hasContent("THAWED");
  }

  @Tag("lab")
  @Test
  void a_sqlite_file_is_not_copied_during_a_commit() throws Exception {
    var cgroup = cgroup();
    var copy = copyOf(directory.resolve("app.db"));
    var sqlite = sqlite(copy.source(), "PRAGMA locking_mode=EXCLUSIVE; CREATE TABLE t(a);");
    try (var _ = sqlite.outputWriter()) {
      assertThatThrownBy(() -> copy.run(List.of(cgroup)))
          .hasMessageContaining("whose journal is in its container");
      assertThat(copy.target()).doesNotExist();
      assertThat(cgroup.resolve("freezer.state")).hasContent("THAWED");
    }
    assertThat(sqlite.waitFor()).isZero();

    copy.run(List.of(cgroup));

    assertThat(copy.target()).hasSameBinaryContentAs(copy.source());
  }

  @Test
  void the_directory_that_docker_makes_of_a_lost_file_is_not_backed_up() throws IOException {
    var source = Files.createDirectory(directory.resolve("app.db"));

    assertThatThrownBy(copyOf(source)::size).hasMessageContaining("is not a regular file");
  }
}
