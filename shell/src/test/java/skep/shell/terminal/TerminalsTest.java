package skep.shell.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;

final class TerminalsTest {
  @Test
  void a_pipe_is_told_from_a_file_without_proc(@TempDir Path directory) throws IOException {
    assertThat(Subprocess.of("mkfifo", "pipe").in(directory).run().isOk()).isTrue();
    try (var pipe = new RandomAccessFile(directory.resolve("pipe").toFile(), "rw");
        var file = new RandomAccessFile(directory.resolve("file").toFile(), "rw")) {
      assertThat(Terminals.isSeekable(pipe.getFD())).isFalse();
      assertThat(Terminals.isSeekable(file.getFD())).isTrue();
    }
  }
}
