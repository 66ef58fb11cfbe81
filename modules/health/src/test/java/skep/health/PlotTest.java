package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PlotTest {
  private static final Instant FROM = Instant.parse("2026-03-01T02:30:00Z");
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static Plot plot(int minutes, PlotUnit unit, IntToDoubleFunction value) {
    return Plot.of(
        FROM, MINUTE, IntStream.range(0, minutes).mapToDouble(value).boxed().toList(), unit);
  }

  private static List<String> lines(Plot plot) {
    return plot.lines(36, 5, ZoneOffset.UTC, false);
  }

  @Test
  void a_gap_differs_from_zero() {
    var plot = plot(60, PlotUnit.RATE, i -> i < 20 ? 40 : i < 30 ? Double.NaN : 0);
    assertThat(lines(plot.withMarks(List.of(FROM.plusSeconds(40 * 60)))))
        .containsExactly(
            "   60┤",
            "     │██████████",
            "    0┤██████████     ▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁",
            "     └─────┬────·····┬────▲────┬────",
            "         02:40     03:00     03:20");
  }

  @Test
  void one_minute_of_a_day_stays_visible() {
    var lines = lines(plot(1440, PlotUnit.COUNT, i -> i == 777 ? 3 : 0));
    assertThat(lines.getFirst()).startsWith("    4┤").containsPattern("[▁-█]");
    assertThat(lines.getLast()).contains("Mar 2");
  }

  @Test
  void the_cursor_is_below_the_value_of_its_minute() {
    for (int size : new int[] {20, 60, 144}) {
      for (int minute = 0; minute < size; minute++) {
        int spike = minute;
        var plot = plot(size, PlotUnit.COUNT, i -> i == spike ? 1 : Double.NaN);
        var lines = lines(plot.withCursor(FROM.plus(Duration.ofMinutes(minute))));
        assertThat(lines.get(2).charAt(lines.get(3).indexOf('┴'))).isEqualTo('█');
      }
    }
  }

  @Test
  void noise_near_zero_does_not_fill_the_plot() {
    assertThat(lines(plot(60, PlotUnit.PERCENT, _ -> 0.2)).subList(0, 2))
        .containsExactly("  10%┤", "     │");
  }

  @Test
  void a_limit_is_shown_only_when_it_is_near() {
    var plot = plot(60, PlotUnit.BYTES, _ -> 50 << 20);
    assertThat(lines(plot.withLimit(128 << 20)).getFirst()).startsWith(" 128M┤┄┄┄");
    assertThat(lines(plot.withLimit(1 << 30)).getFirst()).startsWith("  60M┤").doesNotContain("┄");
  }

  @Test
  void labels_are_in_local_time() {
    var lines = plot(60, PlotUnit.RATE, _ -> 1).lines(36, 3, ZoneId.of("Asia/Kolkata"), false);
    assertThat(lines.getLast()).contains("08:00", "08:20");
  }

  @Test
  void amounts_are_short() {
    assertThat(PlotUnit.RATE.format(1234)).isEqualTo("1.2k");
    assertThat(PlotUnit.RATE.format(0.01)).isEqualTo("<0.1");
    assertThat(PlotUnit.PERCENT.format(37.6)).isEqualTo("38%");
    assertThat(PlotUnit.BYTES.format(1023 << 20)).isEqualTo("1G");
    assertThat(PlotUnit.MILLISECONDS.format(2500)).isEqualTo("2.5s");
    assertThat(PlotUnit.COUNT.format(Double.NaN)).isEqualTo("-");
  }

  @Test
  void any_series_fills_exactly_its_area() {
    var random = new Random(1);
    for (int round = 0; round < 300; round++) {
      double most = Math.pow(10, random.nextInt(-2, 12));
      var plot =
          plot(
                  random.nextInt(600),
                  List.of(PlotUnit.values()).get(random.nextInt(PlotUnit.values().length)),
                  _ -> random.nextInt(5) == 0 ? Double.NaN : random.nextDouble(most))
              .withLimit(random.nextDouble(most))
              .withCursor(FROM.plusSeconds(random.nextInt(-600, 40_000)))
              .withMarks(Collections.nCopies(2, FROM.plusSeconds(random.nextInt(-600, 40_000))));
      int width = random.nextInt(7, 120);
      int height = random.nextInt(3, 12);
      assertThat(plot.draw(width, height, ZoneOffset.UTC, false))
          .hasSize(height)
          .allMatch(row -> row.stream().mapToInt(span -> span.text().length()).sum() == width);
      assertThat(String.join("", plot.lines(width, height, ZoneOffset.UTC, true))).isASCII();
    }
  }
}
