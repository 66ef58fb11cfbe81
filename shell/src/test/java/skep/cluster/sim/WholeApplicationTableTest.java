package skep.cluster.sim;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs every cell of the table of applications in virtual time; see [Applications], [AppShape],
/// [AppCell] and [AppRun].
///
/// `-Dskep.row=plain,hangs`, `-Dskep.shape=route` and `-Dskep.cell=4-much-canary` select cells, and
/// `-Dskep.seed=N` the seed. `-Dskep.each=N` runs only N cells of each row and column.
/// `-Dskep.reports=N` prints the commands of the first N wrong cells, and `-Dskep.verbose=true`
/// those of all cells. `many_seeds` runs `-Dskep.seeds=N` seeds.
@Tag("slow")
class WholeApplicationTableTest {
  @TempDir Path directory;

  /// The seed also chooses the cells.
  @Test
  @Timeout(60 * 60)
  void a_sample_of_the_cells_is_right() {
    var table = new AppTable(directory);

    table.run(AppTable.sample(AppTable.selected()), AppTable.SEED);

    table.assertRight();
  }

  @Test
  @Tag("long")
  @Timeout(4 * 60 * 60)
  void every_cell_is_right() {
    var table = new AppTable(directory);

    table.run(AppTable.selected(), AppTable.SEED);

    table.assertRight();
  }

  /// Both versions fail every request. With the first seed, chance sends 20 of 26 visitors to the
  /// new one, which is taken back. The manual allows that for one of 500 good versions.
  @Test
  @Tag("long")
  @Timeout(60 * 60)
  void chance_rarely_takes_a_good_version_back_during_an_outage() {
    var name = "database-down-for-all several 4-little after OTHER_URL";
    var cell = AppCell.all().stream().filter(it -> it.toString().equals(name)).toList();
    var table = new AppTable(directory);

    for (int i = 0; i < 500; i++) {
      table.run(cell, 815_965_765 + i);
    }

    table.assertRight();
  }

  @Test
  @Tag("long")
  @Timeout(24 * 60 * 60)
  void many_seeds_fail_few_good_versions_and_pass_no_bad_one() {
    var table = new AppTable(directory);

    for (long i = 0; i < Long.getLong("skep.seeds", 10); i++) {
      table.run(AppTable.selected(), AppTable.SEED + i);
    }

    table.assertRight();
  }
}
