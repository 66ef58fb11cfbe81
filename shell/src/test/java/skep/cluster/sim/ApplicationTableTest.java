package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
      var fixed = all.stream().filter(cell -> cell.expected() != Expected.EITHER).toList();
      var choice = fixed.isEmpty() ? all : fixed;
      cells.add(choice.get(turn % choice.size()));
    }
    var table = new AppTable(directory);

    table.run(cells, AppTable.SEED);

    assertThat(cells).extracting(AppCell::shape).contains(shapes);
    table.assertRight();
  }

  @Test
  void what_was_broken_before_meets_each_value_of_every_other_dimension() {
    var cells =
        Applications.ALL.stream()
            .flatMap(
                row ->
                    Stream.of(AppShape.values()).flatMap(shape -> AppCell.of(row, shape).stream()))
            .toList();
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
