package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.cluster.sim.AppCell.Expected;
import skep.cluster.sim.AppRun.Wrong;

/// Runs cells of the table of applications, and sums up their results.
final class AppTable {
  static final long SEED = Long.getLong("skep.seed", 1);

  private static final boolean IS_VERBOSE = Boolean.getBoolean("skep.verbose");
  private static final int REPORTS_MAX = Integer.getInteger("skep.reports", 0);

  /// The manual's rate: chance fails at most one of so many good versions.
  private static final int GOOD_PER_FAILURE = 500;

  private static final int SAMPLE_CELLS = 300;

  /// A row fails regularly if more than one of so many of its cells do, and more than two.
  private static final int CELLS_PER_FAILURE = 50;

  private final Path directory;
  private final List<Result> results = new ArrayList<>();
  private final long startNanos = System.nanoTime();

  /// @param transcript empty if nothing was wrong
  private record Result(AppCell cell, long seed, Map<Wrong, String> wrongs, String transcript) {
    boolean isWrong() {
      return !wrongs.isEmpty();
    }

    boolean mayBeChance() {
      return cell.isNoisy() && wrongs.keySet().equals(Set.of(Wrong.GOOD_FAILS));
    }

    String report() {
      return """
      %s: %s
        the application: %s
        replay: ./test 'WholeApplicationTableTest#every*' -Pslow \
      -Dskep.row=%s -Dskep.shape=%s -Dskep.cell=%s -Dskep.seed=%d
      %s\
      """
          .formatted(
              cell,
              wrongs.isEmpty() ? "right" : wrongs,
              cell.row().source(),
              cell.row().name(),
              cell.shape().word(),
              cell.variant(),
              seed,
              transcript);
    }
  }

  AppTable(Path directory) {
    this.directory = directory;
  }

  /// The cells that `-Dskep.row`, `-Dskep.shape`, `-Dskep.cell` and `-Dskep.each` select.
  static List<AppCell> selected() {
    var cells = new ArrayList<AppCell>();
    for (var row : Applications.ALL) {
      for (var shape : AppShape.values()) {
        if (isSelected("skep.row", row.name()) && isSelected("skep.shape", shape.word())) {
          var own = new ArrayList<>(AppCell.of(row, shape));
          own.removeIf(cell -> !isSelected("skep.cell", cell.variant()));
          Collections.shuffle(own, new Random((row.name() + shape.word()).hashCode() + SEED));
          own.stream().limit(Long.getLong("skep.each", own.size())).forEach(cells::add);
        }
      }
    }
    return cells;
  }

  /// The first cell of each kind, in the order that the seed gives them, and others up to
  /// [#SAMPLE_CELLS].
  static List<AppCell> sample(List<AppCell> cells) {
    var shuffled = new ArrayList<>(cells);
    Collections.shuffle(shuffled, new Random(SEED));
    var kinds = new HashSet<List<?>>();
    var sample = new LinkedHashSet<AppCell>();
    for (var cell : shuffled) {
      if (kinds.addAll(cell.kinds())) {
        sample.add(cell);
      }
    }
    for (int i = 0; i < shuffled.size() && sample.size() < SAMPLE_CELLS; i++) {
      sample.add(shuffled.get(i));
    }
    return List.copyOf(sample);
  }

  private static boolean isSelected(String property, String name) {
    return List.of(System.getProperty(property, name).split(",")).contains(name);
  }

  void run(List<AppCell> cells, long seed) {
    // Virtual threads take turns faster among themselves than with a platform thread.
    CompletableFuture.runAsync(
            () -> cells.forEach(cell -> run(cell, seed)), Thread::startVirtualThread)
        .join();
  }

  private void run(AppCell cell, long seed) {
    var run = new AppRun(cell, seed, directory);
    var wrongs = run.run();
    var transcript = wrongs.isEmpty() && !IS_VERBOSE ? "" : run.transcript();
    results.add(new Result(cell, seed, wrongs, transcript));
    if (IS_VERBOSE) {
      System.out.println(results.getLast().report());
    }
  }

  /// Prints the summary. Every cell must be right, except that chance may fail a rare good version
  /// that shares a fault with the old one.
  void assertRight() {
    assertThat(results).as("the selected cells").isNotEmpty();
    System.out.print(summary());
    boolean isRare =
        count(Result::mayBeChance) * GOOD_PER_FAILURE <= count(it -> it.cell().isNoisy());
    var wrong =
        results.stream()
            .filter(Result::isWrong)
            .filter(it -> !(it.mayBeChance() && isRare && !failsRegularly(it.cell().row())))
            .toList();
    wrong.stream().limit(REPORTS_MAX).map(Result::report).forEach(System.out::println);
    assertThat(wrong.size())
        .withFailMessage(
            () -> "%d cells are wrong, first %s".formatted(wrong.size(), wrong.getFirst().report()))
        .isZero();
  }

  private boolean failsRegularly(Application row) {
    Predicate<Result> isOfRow = it -> it.cell().row().name().equals(row.name());
    return count(isOfRow.and(Result::mayBeChance))
        > Math.max(2, count(isOfRow) / CELLS_PER_FAILURE);
  }

  private long count(Predicate<Result> condition) {
    return results.stream().filter(condition).count();
  }

  private String summary() {
    var text = new StringBuilder("%-22s".formatted("wrong cells"));
    Stream.of(AppShape.values()).forEach(shape -> text.append("%-13s".formatted(shape.word())));
    text.append('\n');
    for (var name : results.stream().map(it -> it.cell().row().name()).distinct().toList()) {
      text.append("%-22s".formatted(name));
      Stream.of(AppShape.values()).forEach(it -> text.append("%-13s".formatted(field(name, it))));
      text.append('\n');
    }
    for (var wrong : Wrong.values()) {
      long cells = count(it -> it.wrongs().containsKey(wrong));
      text.append(cells == 0 ? "" : "%c %5d  %s\n".formatted(wrong.letter, cells, wrong.meaning));
    }
    return text
        + "%d of %d cells are wrong; %d must succeed, %d must fail and %d are noisy; %d ms for each\n"
            .formatted(
                count(Result::isWrong),
                results.size(),
                count(it -> it.cell().expected() == Expected.SUCCEEDS),
                count(it -> it.cell().expected() == Expected.FAILS),
                count(it -> it.cell().isNoisy()),
                (System.nanoTime() - startNanos) / 1_000_000 / results.size());
  }

  /// For example `G4 V2`: the cells for each way of being wrong. A dot says that all are right.
  private String field(String row, AppShape shape) {
    var own =
        results.stream()
            .filter(it -> it.cell().shape() == shape && it.cell().row().name().equals(row))
            .toList();
    var parts = new ArrayList<String>();
    for (var wrong : Wrong.values()) {
      long cells = own.stream().filter(it -> it.wrongs().containsKey(wrong)).count();
      if (cells > 0) {
        parts.add(wrong.letter + Long.toString(cells));
      }
    }
    return own.isEmpty() ? "" : parts.isEmpty() ? "." : String.join(" ", parts);
  }
}
