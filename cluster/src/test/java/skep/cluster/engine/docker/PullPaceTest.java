package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.engine.docker.PullProgress.PullLine;

class PullPaceTest {
  private static final long SECOND = 1_000_000_000L;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # seconds of silence: of the pull, of the Engine
          0,    9999, MOVING
          9,    9,    MOVING
          10,   10,   SILENT
          15,   14,   SILENT
          59,   9999, SILENT
          10,   0,    QUEUED
          60,   0,    QUEUED
          3599, 59,   QUEUED
          60,   60,   STALLED
          600,  60,   STALLED
          3600, 0,    STALLED
          """)
  void a_pull_stalls_only_with_all_others_or_after_an_hour(int own, int engine, PullPace pace) {
    assertThat(PullPace.of(Duration.ofSeconds(own), Duration.ofSeconds(engine))).isEqualTo(pace);
  }

  @Test
  void a_repeated_line_is_no_progress() {
    var progress = new PullProgress(0);
    var line = new PullLine("a", "Downloading", 5, 9);

    assertThat(progress.add(new PullLine("a", "Waiting", 0, 0), 0)).isFalse();
    assertThat(progress.add(line, SECOND)).isTrue();
    assertThat(progress.add(line, 30 * SECOND)).isFalse();
    assertThat(progress.silence(31 * SECOND)).hasSeconds(30);
  }

  @Test
  void the_text_has_bytes_and_rate_and_changes_only_with_progress() {
    var progress = new PullProgress(0);
    assertThat(progress.describe(PullPace.MOVING, 2 * SECOND)).isEmpty();
    assertThat(progress.describe(PullPace.QUEUED, 20 * SECOND))
        .contains("downloading: queued behind other images");
    assertThat(progress.describe(PullPace.QUEUED, 130 * SECOND))
        .contains("downloading: queued behind other images for 2 min");

    var _ = progress.add(new PullLine("a", "Downloading", 8_000_000, 799_000_000), 131 * SECOND);
    var _ = progress.add(new PullLine("b", "Downloading", 200_000, 1_000_000), 131 * SECOND);
    var first = progress.describe(PullPace.MOVING, 132 * SECOND);
    assertThat(first).contains("downloading 8.2 MB of 800 MB, 4.1 MB/s");
    assertThat(progress.describe(PullPace.MOVING, 135 * SECOND)).isEqualTo(first);

    var _ = progress.add(new PullLine("b", "Download complete", 0, 0), 136 * SECOND);
    assertThat(progress.describe(PullPace.MOVING, 136 * SECOND))
        .contains("downloading 9.0 MB of 800 MB, 200 kB/s");
    var _ = progress.add(new PullLine("b", "Extracting", 1, 0), 137 * SECOND);
    assertThat(progress.describe(PullPace.MOVING, 138 * SECOND))
        .contains("downloading: unpacking layers");
    assertThat(progress.describe(PullPace.SILENT, 150 * SECOND))
        .contains("downloading: waiting for data");
  }
}
