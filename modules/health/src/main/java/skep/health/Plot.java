package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// A series over time as lines of text, with a scale from zero and a time axis.
///
/// The area below the curve is filled, in eighths of a cell. A column shows the highest value of
/// its period, so a short spike stays visible. Where nothing is known the column is empty and the
/// axis is dotted.
///
/// @param from start of the first value's period
/// @param step length of each value's period
/// @param values oldest first; `NaN` where nothing is known
/// @param limit drawn as a dotted line if the values come near it; 0: none
/// @param marks times that get a `▲` on the axis, such as deploys
/// @param cursor a time that gets a vertical line
public record Plot(
    Instant from,
    Duration step,
    List<Double> values,
    PlotUnit unit,
    double limit,
    List<Instant> marks,
    Optional<Instant> cursor) {

  /// Columns of the scale, with its line.
  public static final int SCALE_WIDTH = 6;

  /// Rows of the time axis, with its labels.
  public static final int AXIS_HEIGHT = 2;

  private static final String EIGHTHS = "▁▂▃▄▅▆▇█";

  /// The role of a piece of a plot, for its colour.
  public enum PlotInk {
    CURVE,
    AXIS,
    LABEL,
    LIMIT,
    MARK,
    CURSOR
  }

  /// Text of one role.
  public record PlotSpan(String text, PlotInk ink) {}

  public Plot {
    values = List.copyOf(values);
    marks = List.copyOf(marks);
    if (!step.isPositive()) {
      throw new IllegalArgumentException("step must be positive: " + step);
    }
  }

  public static Plot of(Instant from, Duration step, List<Double> values, PlotUnit unit) {
    return new Plot(from, step, values, unit, 0, List.of(), Optional.empty());
  }

  public Plot withLimit(double limit) {
    return new Plot(from, step, values, unit, limit, marks, cursor);
  }

  public Plot withMarks(List<Instant> marks) {
    return new Plot(from, step, values, unit, limit, marks, cursor);
  }

  public Plot withCursor(Instant cursor) {
    return new Plot(from, step, values, unit, limit, marks, Optional.of(cursor));
  }

  /// The end of the last value's period.
  public Instant until() {
    return from.plus(step.multipliedBy(Math.max(1, values.size())));
  }

  /// The same as [#draw], without roles and without spaces at the ends of lines.
  public List<String> lines(int width, int height, ZoneId zone, boolean isAscii) {
    return draw(width, height, zone, isAscii).stream()
        .map(row -> row.stream().map(PlotSpan::text).collect(Collectors.joining()).stripTrailing())
        .toList();
  }

  /// `height` rows of `width` columns, scale and axis included; none if no curve fits.
  public List<List<PlotSpan>> draw(int width, int height, ZoneId zone, boolean isAscii) {
    int columns = width - SCALE_WIDTH;
    int rows = height - AXIS_HEIGHT;
    if (columns < 1 || rows < 1) {
      return List.of();
    }
    var peaks = peaks(columns);
    double highest = Arrays.stream(peaks).filter(Double::isFinite).max().orElse(0);
    // A far limit would flatten the curve.
    boolean showsLimit = limit > 0 && highest >= limit / 4;
    // Without room above it, a constant would look like a full disk.
    double roomy = highest * (unit == PlotUnit.PERCENT && highest > 80 ? 1 : 1.2);
    double top = showsLimit && highest <= limit ? limit : unit.ceiling(roomy);
    var canvas = new Canvas(width, height, isAscii);
    scale(canvas, rows, top);
    if (showsLimit) {
      int row = rows - 1 - level(limit, top, 8 * rows) / 8;
      canvas.put(SCALE_WIDTH, row, "┄".repeat(columns), PlotInk.LIMIT);
    }
    var cursorColumn = cursor.flatMap(time -> columnOfValue(time, columns));
    for (int row = 0; cursorColumn.isPresent() && row < rows; row++) {
      canvas.put(SCALE_WIDTH + cursorColumn.get(), row, "│", PlotInk.CURSOR);
    }
    fill(canvas, peaks, rows, top, cursorColumn.orElse(-1));
    axis(canvas, peaks, rows, zone);
    cursorColumn.ifPresent(x -> canvas.put(SCALE_WIDTH + x, rows, "┴", PlotInk.CURSOR));
    for (var mark : marks) {
      column(mark, columns).ifPresent(x -> canvas.put(SCALE_WIDTH + x, rows, "▲", PlotInk.MARK));
    }
    return canvas.spans();
  }

  /// The highest value in each of `count` equal periods; `NaN` if none is known.
  private double[] peaks(int count) {
    var peaks = new double[count];
    Arrays.fill(peaks, Double.NaN);
    long size = values.size();
    for (int i = 0; i < count && size > 0; i++) {
      long first = i * size / count;
      long end = Math.max(first + 1, (i + 1) * size / count);
      for (double value : values.subList((int) first, (int) end)) {
        if (Double.isFinite(value) && (Double.isNaN(peaks[i]) || value > peaks[i])) {
          peaks[i] = value;
        }
      }
    }
    return peaks;
  }

  private Optional<Integer> column(Instant time, int columns) {
    if (time.isBefore(from) || time.isAfter(until())) {
      return Optional.empty();
    }
    long whole = Math.max(1, Duration.between(from, until()).toMillis());
    long column = Duration.between(from, time).toMillis() * columns / whole;
    return Optional.of((int) Math.min(column, columns - 1L));
  }

  /// The column that shows the value whose period has this time.
  private Optional<Integer> columnOfValue(Instant time, int columns) {
    if (time.isBefore(from) || !time.isBefore(until()) || values.isEmpty()) {
      return Optional.empty();
    }
    long index = Duration.between(from, time).dividedBy(step);
    return Optional.of((int) (Math.ceilDiv((index + 1) * columns, values.size()) - 1));
  }

  /// The height of a value in eighths of a cell, counted from 0. No positive value gets level 0.
  private static int level(double value, double top, int levels) {
    return Math.clamp(Math.round(value / top * (levels - 1)), value > 0 ? 1 : 0, levels - 1);
  }

  private void scale(Canvas canvas, int rows, double top) {
    for (int row = 0; row < rows; row++) {
      var label = "";
      if (row == 0) {
        label = unit.format(top);
      } else if (row == rows - 1) {
        label = "0";
      } else if (rows >= 5 && 2 * row == rows - 1 && (unit != PlotUnit.COUNT || top % 2 == 0)) {
        label = unit.format(top / 2);
      }
      canvas.put(Math.max(0, SCALE_WIDTH - 1 - label.length()), row, label, PlotInk.LABEL);
      canvas.put(SCALE_WIDTH - 1, row, label.isEmpty() ? "│" : "┤", PlotInk.AXIS);
    }
  }

  private static void fill(Canvas canvas, double[] peaks, int rows, double top, int cursor) {
    for (int x = 0; x < peaks.length; x++) {
      int level = Double.isNaN(peaks[x]) ? -1 : level(peaks[x], top, 8 * rows);
      for (int row = rows - 1; level >= 0; row--, level -= 8) {
        var cell = String.valueOf(EIGHTHS.charAt(Math.min(level, 7)));
        canvas.put(SCALE_WIDTH + x, row, cell, x == cursor ? PlotInk.CURSOR : PlotInk.CURVE);
      }
    }
  }

  private void axis(Canvas canvas, double[] peaks, int row, ZoneId zone) {
    int columns = peaks.length;
    canvas.put(SCALE_WIDTH - 1, row, "└", PlotInk.AXIS);
    for (int x = 0; x < columns; x++) {
      canvas.put(SCALE_WIDTH + x, row, Double.isNaN(peaks[x]) ? "·" : "─", PlotInk.AXIS);
    }
    int free = 0;
    for (var tick : TimeTicks.between(from, until(), columns, zone)) {
      int x = SCALE_WIDTH + column(tick.time(), columns).orElseThrow();
      int length = tick.label().length();
      int left = Math.max(0, Math.min(x - length / 2, SCALE_WIDTH + columns - length));
      if (left >= free) {
        canvas.put(x, row, "┬", PlotInk.AXIS);
        canvas.put(left, row + 1, tick.label(), PlotInk.LABEL);
        free = left + length + 1;
      }
    }
  }

  /// The cells of a plot while it is drawn.
  private static final class Canvas {
    private final char[][] cells;
    private final PlotInk[][] inks;
    private final boolean isAscii;

    Canvas(int width, int height, boolean isAscii) {
      this.cells = new char[height][width];
      this.inks = new PlotInk[height][width];
      this.isAscii = isAscii;
      for (int y = 0; y < height; y++) {
        Arrays.fill(cells[y], ' ');
        Arrays.fill(inks[y], PlotInk.AXIS);
      }
    }

    void put(int x, int y, String text, PlotInk ink) {
      for (int i = 0; i < text.length() && x + i < cells[y].length; i++) {
        cells[y][x + i] = isAscii ? ascii(text.charAt(i)) : text.charAt(i);
        inks[y][x + i] = ink;
      }
    }

    List<List<PlotSpan>> spans() {
      var rows = new ArrayList<List<PlotSpan>>();
      for (int y = 0; y < cells.length; y++) {
        var row = new ArrayList<PlotSpan>();
        for (int x = 1, start = 0; x <= cells[y].length; x++) {
          if (x == cells[y].length || inks[y][x] != inks[y][start]) {
            row.add(new PlotSpan(new String(cells[y], start, x - start), inks[y][start]));
            start = x;
          }
        }
        rows.add(List.copyOf(row));
      }
      return List.copyOf(rows);
    }

    private static char ascii(char c) {
      return switch (c) {
        case '│', '┤' -> '|';
        case '└', '┬', '┴' -> '+';
        case '─' -> '-';
        case '·', '┄' -> '.';
        case '▲' -> '^';
        case '▁' -> '_';
        case '▂', '▃', '▄', '▅' -> '=';
        case '▆', '▇', '█' -> '#';
        default -> c;
      };
    }
  }
}
