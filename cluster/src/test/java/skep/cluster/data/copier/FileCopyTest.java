package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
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

  @Test
  void the_copy_waits_for_the_end_of_a_commit() throws Exception {
    assumeTrue(Files.exists(Path.of("/proc/locks")), "no /proc/locks");
    var cgroup = Files.createDirectory(directory.resolve("app"));
    var state = Files.writeString(cgroup.resolve("freezer.state"), "THAWED\n");
    var source = Files.writeString(directory.resolve("app.db"), "torn");
    var copy = copyOf(source);
    var running =
        new FutureTask<>(
            () -> {
              copy.run(List.of(cgroup));
              return copy;
            });

    try (var writer = FileChannel.open(source, WRITE);
        var _ = writer.lock()) {
      Thread.ofVirtual().start(running);
      Thread.sleep(300);
      writer.write(ByteBuffer.wrap("whole".getBytes(UTF_8)));
    }

    assertThat(running.get().target()).hasContent("whole");
    assertThat(state).hasContent("THAWED");
  }

  @Test
  void the_directory_that_docker_makes_of_a_lost_file_is_not_backed_up() throws IOException {
    var source = Files.createDirectory(directory.resolve("app.db"));

    assertThatThrownBy(copyOf(source)::size).hasMessageContaining("is not a regular file");
  }
}
