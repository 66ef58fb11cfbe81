package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;

class TaskResolverTest {

  /// A directory that does not exist at first cannot be watched.
  @ParameterizedTest
  @ValueSource(strings = {"resolv.conf", "later/resolv.conf"})
  void each_file_that_docker_writes_is_changed_during_the_start(
      String name, @TempDir Path directory) {
    var file = directory.resolve(name);

    new TaskResolver(file, "10.0.1.200")
        .during(() -> {
          for (var search : new String[] {"search a\n", "search b\n"}) {
            assertThat(rewritten(file, "nameserver 127.0.0.11\n" + search))
                .isEqualTo("nameserver 10.0.1.200\n" + search);
          }
        });
  }

  private static String rewritten(Path file, String text) {
    try {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      Files.createDirectories(file.getParent());
      Files.writeString(file, text);
      Await.await("the file is rewritten", () -> !contentOf(file.toFile()).equals(text));
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
