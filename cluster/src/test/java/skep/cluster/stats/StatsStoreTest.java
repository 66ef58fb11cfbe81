package skep.cluster.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static skep.cluster.stats.SampleFrames.node;
import static skep.cluster.stats.SampleFrames.web;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.DiskBudget;
import skep.base.Inodes;

class StatsStoreTest {
  private static final Instant START = Instant.parse("2026-03-01T03:00:00Z");
  private static final long FIRST = StatsFrame.minuteOf(START);
  private static final long HOUR = FIRST / 60;

  private Instant now = START.plusSeconds(3599);
  private long othersBytes;

  private static List<StatsFrame> minutes(long from, int count) {
    return LongStream.range(from, from + count)
        .mapToObj(minute -> node(minute, "a", web(minute % 100, 1 << 20, 0)))
        .toList();
  }

  /// On a disk of 2 MB. History leaves 50,000 bytes free; the floor and its reserve are 20,000.
  private StatsStore store(Path directory, long bytesMax) {
    return new StatsStore(
        directory,
        () -> now,
        bytesMax,
        () ->
            new DiskBudget(
                2_000_000,
                Math.max(0, 2_000_000 - othersBytes - bytes(directory)),
                0,
                Inodes.UNLIMITED));
  }

  private static long bytes(Path directory) {
    return Stream.ofNullable(directory.toFile().listFiles())
        .flatMap(Stream::of)
        .mapToLong(file -> file.length())
        .sum();
  }

  @Test
  void a_frame_is_stored_once_also_after_a_restart(@TempDir Path directory) throws IOException {
    store(directory, 1 << 20).append(minutes(FIRST, 2));
    var store = store(directory, 1 << 20);

    store.append(minutes(FIRST, 3));
    store.append(minutes(FIRST, 3));

    assertThat(store.read(HOUR))
        .map(StatsFrame::minute)
        .containsExactly(FIRST, FIRST + 1, FIRST + 2);
    assertThat(directory.resolve("2026-03-01T03.stats")).exists();
  }

  @Test
  void damage_costs_only_the_frames_that_it_touches(@TempDir Path directory) throws IOException {
    var frames = minutes(FIRST, 10);
    store(directory, 1 << 20).append(frames);
    var file = directory.resolve("2026-03-01T03.stats");
    var whole = Files.readAllBytes(file);
    var random = new Random(1);
    for (int round = 0; round < 200; round++) {
      int at = random.nextInt(whole.length);
      int before = 0;
      for (int end = frames.getFirst().size(); end <= at; end += frames.get(before).size()) {
        before++;
      }
      boolean isTorn = round % 2 == 0;
      var damaged = Arrays.copyOf(whole, isTorn ? at : whole.length);
      if (!isTorn) {
        damaged[at] = (byte) (damaged[at] ^ (1 + random.nextInt(255)));
      }
      Files.write(file, damaged);
      var store = store(directory, 1 << 20);

      assertThat(store.read(HOUR)).as("at %d", at).hasSize(isTorn ? before : 9);
      store.append(frames);
      assertThat(store.read(HOUR).stream().map(StatsFrame::text).distinct())
          .as("appended after damage at %d", at)
          .containsExactlyInAnyOrderElementsOf(frames.stream().map(StatsFrame::text).toList());
    }
  }

  @Test
  void hours_are_deleted_after_two_weeks(@TempDir Path directory) throws IOException {
    var store = store(directory, 1 << 20);
    store.append(minutes(FIRST - 1, 2));

    now = START.plus(Duration.ofDays(14));
    store.prune();
    store.append(minutes(FIRST - 5, 1));

    assertThat(store.hours()).containsExactly(HOUR);
  }

  @Test
  void above_its_size_the_oldest_hours_go_and_are_not_taken_again(@TempDir Path directory)
      throws IOException {
    var store = store(directory, 80_000);
    for (int hour = 0; hour < 40; hour++) {
      now = START.plus(Duration.ofHours(hour));
      store.append(minutes(FIRST + hour * 60L, 60));
    }
    store.prune();
    var kept = store.hours();

    store.append(minutes(FIRST, 60));

    assertThat(bytes(directory)).isBetween(70_000L, 80_000L);
    assertThat(store.hours()).isEqualTo(kept).endsWith(HOUR + 39).doesNotContain(HOUR);
  }

  @Test
  void a_full_disk_keeps_the_last_day_and_recording_resumes(@TempDir Path directory)
      throws IOException {
    var store = store(directory, 1 << 20);
    for (int hour = -39; hour <= 0; hour++) {
      store.append(minutes(FIRST + hour * 60L, 1));
    }

    othersBytes = 1_950_001 - bytes(directory);
    store.prune();
    assertThat(store.hours()).hasSize(39);

    othersBytes = 1_960_000;
    store.append(minutes(FIRST + 1, 1));
    assertThat(store.hours()).hasSize(25).endsWith(HOUR);

    othersBytes = 2_000_000;
    now = now.plus(Duration.ofDays(3));
    assertThatIOException().isThrownBy(() -> store.append(minutes(FIRST + 2, 1)));
    assertThat(store.hours()).hasSize(25);
    assertThat(store.trouble()).contains("its disk is nearly full");

    othersBytes = 0;
    store.append(minutes(FIRST + 2, 1));
    assertThat(store.read(HOUR)).hasSize(3);
    assertThat(store.trouble()).isEmpty();
  }

  @Test
  void a_day_above_the_floor_loses_its_oldest_hours(@TempDir Path directory) throws IOException {
    var store = store(directory, 1 << 20);
    store.append(minutes(FIRST - 600, 660));

    othersBytes = 2_000_000;
    store.prune();

    assertThat(bytes(directory)).isBetween(10_000L, 20_000L);
    assertThat(store.hours()).endsWith(HOUR).doesNotContain(HOUR - 10);
  }

  @Test
  void a_malformed_frame_has_no_rows_or_harmless_ones() {
    var random = new Random(2);
    try (var reader = new StatsDecoder()) {
      for (int round = 0; round < 2_000; round++) {
        var bytes = new byte[random.nextInt(40)];
        for (int i = 0; i < bytes.length; i++) {
          bytes[i] = (byte) (random.nextBoolean() ? random.nextInt(3) : random.nextInt());
        }
        var section = round % 4 == 0 ? bytes : StatsEncoder.deflated(bytes);
        var frame = StatsFrame.of(FIRST, StatsFrame.FrameSource.NODE, "a", List.of(section));

        assertThat(reader.rows(frame).orElse(List.of()))
            .allMatch(row -> row.measures().get(Quantity.CPU).orElse(0L) >= 0);
        assertThat(reader.health(frame)).isEmpty();
      }
    }
  }
}
