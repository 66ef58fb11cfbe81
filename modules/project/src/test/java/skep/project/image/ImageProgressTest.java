package skep.project.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ImageProgressTest {
  @Test
  void a_step_shows_its_bytes_and_rate_or_else_its_duration() {
    assertThat(ImageProgress.text(120 << 20, Duration.ofSeconds(4))).isEqualTo("120MiB at 30MiB/s");
    assertThat(ImageProgress.text(0, Duration.ofSeconds(4))).isEqualTo("4 s");
  }

  @Test
  void a_file_is_reported_while_another_program_writes_it(@TempDir Path directory)
      throws Exception {
    var seen = new CompletableFuture<String>();
    try (var progress =
        ImageProgress.start(
            Duration.ofMillis(5),
            text -> {
              if (text.startsWith("2KiB at ")) {
                seen.complete(text);
              }
            })) {
      Files.write(progress.watch(directory.resolve("export")), new byte[2048]);

      assertThat(seen).succeedsWithin(Duration.ofMinutes(1));
    }
  }
}
