package skep.base;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.text.Failures;
import skep.text.Hashes;

class ToolsTest {
  @Test
  void an_exception_is_described_without_the_name_of_a_class() {
    var reset = new IOException("reset");
    assertThat(
            Stream.of(
                    new IOException("disk full", new TimeoutException()),
                    new ExecutionException(new TimeoutException()),
                    new IOException(null, new IOException("disk full")),
                    new ConnectException().initCause(new UnresolvedAddressException()),
                    new ConnectException(),
                    new AsynchronousCloseException(),
                    new EOFException(),
                    new IllegalStateException(),
                    new CompletionException(new ExecutionException(new IOException("disk full"))),
                    new UncheckedIOException(new EOFException()),
                    new IOException("connect: " + reset, new RuntimeException(reset)),
                    new NoSuchFileException("/a"),
                    new AccessDeniedException("/a"),
                    new FileSystemException("/a", null, "Read-only file system"),
                    new IOException(""))
                .map(Failures::message))
        .containsExactly(
            "disk full",
            "timed out",
            "disk full",
            "unknown host",
            "cannot connect",
            "the connection or file was closed",
            "unexpected end of data",
            "illegal state",
            "disk full",
            "unexpected end of data",
            "connect: reset",
            "/a: no such file or directory",
            "/a: permission denied",
            "/a: Read-only file system",
            "I/O error");
  }

  @Test
  void a_link_to_settings_stays_a_link(@TempDir Path directory) throws IOException {
    var target = Files.writeString(directory.resolve("target"), "old");
    var link = Files.createSymbolicLink(directory.resolve("link"), target);

    AtomicFile.atTargetOf(link).write("new");

    assertThat(link).isSymbolicLink();
    assertThat(target).hasContent("new");
  }

  @Test
  void a_file_is_replaced_whole_or_not_at_all(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("file.tmp"), "left by a crash");
    var file = AtomicFile.at(directory.resolve("file")).permissions("rwxrwxrwx").write("old");
    AtomicFile.Content failing =
        temporary -> {
          throw new IOException(mode(Files.writeString(temporary, "new")));
        };
    assertThatThrownBy(() -> AtomicFile.at(file).fill(failing)).hasMessage("rw-------");
    assertThat(file).hasContent("old");
    assertThat(mode(file)).isEqualTo("rwxrwxrwx");
    assertThat(directory.toFile().list()).containsExactly("file");
  }

  @Test
  void concurrent_writers_do_not_share_a_temporary_file(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("file");
    AtomicFile.at(file)
        .concurrent()
        .fill(temporary -> {
          Files.writeString(temporary, "last");
          AtomicFile.at(file).concurrent().write("first");
        });
    assertThat(file).hasContent("last");
  }

  @Test
  void deleting_a_tree_follows_no_link(@TempDir Path directory) throws IOException {
    var kept = Files.createDirectories(directory.resolve("outside/kept"));
    var closed = Directories.createPrivate(directory.resolve("tree/closed"));
    Files.createSymbolicLink(closed.resolve("link"), directory.resolve("outside"));
    Files.setPosixFilePermissions(closed, Set.of());
    Files.createSymbolicLink(directory.resolve("link"), directory.resolve("outside"));
    for (var name : new String[] {"tree", "link", "missing"}) {
      Directories.deleteTree(directory.resolve(name));
    }
    assertThat(directory.toFile().list()).containsExactly("outside");
    assertThat(kept).exists();
  }

  @Test
  void sha256_has_the_value_of_the_standard() {
    assertThat(Hashes.sha256Hex("abc"))
        .isEqualTo("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  }

  @Test
  void a_delay_doubles_up_to_its_limit() {
    assertThat(IntStream.of(-1, 0, 1, 2, 3, 64, Integer.MAX_VALUE))
        .map(count -> Backoff.delay(ofSeconds(3), ofSeconds(20), count).toSeconds())
        .containsExactly(3L, 3L, 6L, 12L, 20L, 20L, 20L);
  }

  @Test
  void a_missing_directory_has_no_entries(@TempDir Path directory) throws IOException {
    var second = Files.createFile(directory.resolve("b"));
    var first = Files.createFile(directory.resolve("a"));
    assertThat(Directories.list(directory)).containsExactly(first, second);
    assertThat(Directories.list(directory.resolve("missing"))).isEmpty();
  }

  @Test
  void only_the_wrapper_of_a_future_is_removed() {
    var failure = new IOException(null, new IllegalStateException());
    assertThat(Failures.unwrap(new CompletionException(failure))).isSameAs(failure);
  }

  @Test
  void a_converted_interruption_keeps_the_flag() {
    assertThat(Failures.interrupted("stopping")).hasMessage("stopping");
    assertThat(Thread.interrupted()).isTrue();
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }
}
