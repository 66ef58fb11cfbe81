package skep.cluster.sim;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.AppCell.Expected;
import skep.cluster.sim.Application.Trait;

/// A release of each of the [Applications] gets the verdict that the rule of [AppCell] demands.
/// [WholeApplicationTableTest] runs the other cells, and names the options.
class ApplicationTableTest {
  @TempDir Path directory;

  /// The rows take turns through the columns and their variants, and prefer a cell whose verdict is
  /// fixed. Four replicas take twice as long, so only every fifth row has them.
  @Test
  void one_cell_of_each_row_is_right() {
    var shapes = AppShape.values();
    var cells = new ArrayList<AppCell>();
    for (var row : Applications.ALL) {
      int turn = cells.size();
      int replicas = turn % 5 == 4 || row.has(Trait.REPLICAS_DIFFER) ? 4 : 1;
      var all =
          AppCell.of(row, shapes[turn % shapes.length]).stream()
              .filter(cell -> cell.replicas() == replicas)
              .toList();
      var fixed = all.stream().filter(cell -> !cell.expected().allowsEither()).toList();
      var choice = fixed.isEmpty() ? all : fixed;
      cells.add(choice.get(turn % choice.size()));
    }
    var table = new AppTable(directory);

    table.run(cells, AppTable.SEED);

    assertThat(cells).extracting(AppCell::shape).contains(shapes);
    table.assertRight();
  }

  /// Seeds with which a cell has shown a fault.
  @ParameterizedTest
  @CsvSource({
    "one-page-500 proxy 4-much, 111424807",
    "just-after-outage proxy 4-much, 803021495",
    "database-restarts several 4-much-canary after ONE_PAGE, 111830144",
    "after-quiet-outage proxy 4-much after OTHER_URL, 329211142",
    "slow-start volume 1-none after OTHER_URL, 1",
    "fix-in-slow-outage route 1-much, 1",
    "fix-in-slow-outage proxy 1-much after OTHER_URL, 1"
  })
  void a_cell_is_right_with_this_seed(String cell, long seed) {
    var table = new AppTable(directory);

    table.run(AppCell.all().stream().filter(it -> it.toString().equals(cell)).toList(), seed);

    table.assertRight();
  }

  /// A change that lowers the first three numbers makes the table demand less.
  @Test
  void the_table_demands_these_verdicts() {
    assertThat(counts(Applications.OF_FRAMEWORKS::contains))
        .containsExactly("FAILS 132", "CRASHES_LATER 7", "FAILED_BEFORE_TOO 10");
    assertThat(counts(row -> !Applications.OF_FRAMEWORKS.contains(row)))
        .containsExactly(
            "SUCCEEDS 1090",
            "FAILS 991",
            "STAYS 376",
            "CRASHES_LATER 42",
            "FAILED_BEFORE_TOO 8",
            "NO_VISITORS 234",
            "PORT_HIDES_VISITORS 45",
            "START_HAS_NO_END 8",
            "HANGS_LONGER 27",
            "TOO_FEW_FAILURES 228",
            "ALL_VISITORS_FAIL 19",
            "FAULT_BEGINS_WITH_IT 8");
  }

  private static Stream<String> counts(Predicate<Application> rows) {
    return AppCell.all().stream()
        .filter(cell -> rows.test(cell.row()))
        .collect(groupingBy(AppCell::expected, TreeMap::new, counting()))
        .entrySet()
        .stream()
        .map(it -> it.getKey() + " " + it.getValue());
  }

  @Test
  void the_sample_has_every_kind_of_cell() {
    var all = AppCell.all();

    var sample = AppTable.sample(all);

    assertThat(sample).hasSize(300);
    assertThat(sample).extracting(AppCell::expected).contains(Expected.values());
    assertThat(sample).extracting(AppCell::broken).contains(Broken.values());
    assertThat(sample).extracting(AppCell::isNoisy).contains(true, false);
    assertThat(sample.stream().flatMap(it -> it.kinds().stream()))
        .containsAll(all.stream().flatMap(it -> it.kinds().stream()).distinct().toList());
  }

  @Test
  void what_was_broken_before_meets_each_value_of_every_other_dimension() {
    var cells = AppCell.all();
    List<Function<AppCell, Object>> dimensions =
        List.of(
            it -> it.row().name(),
            AppCell::shape,
            AppCell::replicas,
            AppCell::traffic,
            AppCell::hasCanary);

    for (var broken : Broken.values()) {
      for (var dimension : dimensions) {
        var possible =
            cells.stream().filter(it -> broken.fits(it.shape())).map(dimension).distinct().toList();
        assertThat(cells.stream().filter(it -> it.broken() == broken).map(dimension))
            .as("%s", broken)
            .containsAll(possible);
      }
    }
  }
}
