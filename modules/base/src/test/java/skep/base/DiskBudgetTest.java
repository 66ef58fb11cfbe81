package skep.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.DiskBudget.DiskUse;

class DiskBudgetTest {
  /// The reserves and the floor, in MB.
  private static String limits(long megabytes) {
    var disk = new DiskBudget(megabytes * 1_000_000, 0, 0, Inodes.UNLIMITED);
    return Stream.of(DiskUse.values()).map(use -> disk.reserveBytes(use) / 1_000_000).toList()
        + " "
        + disk.floorBytes() / 1_000_000;
  }

  @Test
  void each_use_leaves_room_for_those_that_matter_more() {
    assertThat(limits(1_000)).isEqualTo("[150, 1000, 100, 50, 50, 25, 10] 10");
    assertThat(limits(20_000)).isEqualTo("[3000, 4294, 2000, 1000, 1000, 500, 200] 67");
    assertThat(limits(1_000_000)).isEqualTo("[16106, 4294, 4294, 2147, 1073, 536, 268] 67");
  }

  @Test
  void only_evidence_takes_the_blocks_of_root() {
    var disk = new DiskBudget(1_000_000, 0, 50_000, Inodes.UNLIMITED);

    assertThat(Stream.of(DiskUse.values()).filter(use -> disk.spareBytes(use) > 0))
        .containsExactly(DiskUse.EVIDENCE);
  }

  @Test
  void a_backup_may_take_half_of_the_last_space() {
    assertThat(new DiskBudget(1_000_000, 500_000, 0, Inodes.UNLIMITED).backupReserveBytes())
        .isEqualTo(50_000);
    assertThat(new DiskBudget(1_000_000, 20_000, 0, Inodes.UNLIMITED).backupReserveBytes())
        .isEqualTo(10_000);
  }

  @Test
  void data_gives_way_to_inodes_in_the_same_order() {
    assertThat(givingWay(1_000_000)).isEmpty();
    assertThat(givingWay(200_000)).contains(DiskUse.CACHE).doesNotContain(DiskUse.DRAFT);
    assertThat(givingWay(70_000)).contains(DiskUse.DRAFT).doesNotContain(DiskUse.COPY);
    assertThat(givingWay(30_000)).contains(DiskUse.UPLOAD).doesNotContain(DiskUse.HISTORY);
    assertThat(givingWay(20_000)).contains(DiskUse.HISTORY).doesNotContain(DiskUse.EVIDENCE);
    assertThat(givingWay(0)).containsExactly(DiskUse.values());
  }

  private static List<DiskUse> givingWay(long freeInodes) {
    var disk = new DiskBudget(1L << 40, 1L << 40, 0, new Inodes(freeInodes, 1_000_000));
    return Stream.of(DiskUse.values()).filter(use -> disk.spareBytes(use) < 0).toList();
  }

  @Test
  void errors_name_inodes_only_if_they_are_the_cause() throws IOException {
    var data = Path.of("/data");
    var error = "mkdir /data/x: No space left on device";
    var none = new Inodes(0, 10_000);

    assertThat(none.explain(error, data)).contains(error, "/data has 0 of 10000 inodes free");
    assertThat(none.explain("no such image", data)).isEqualTo("no such image");
    assertThat(new Inodes(5_000, 10_000).explain(error, data)).isEqualTo(error);
    assertThat(Inodes.UNLIMITED.explain(error, data)).isEqualTo(error);
    new DiskBudget(1, 1, 0, Inodes.UNLIMITED).requireInodes(DiskUse.UPLOAD, data, 1_000_000);
    assertThatThrownBy(() -> new DiskBudget(1, 1, 0, none).requireInodes(DiskUse.UPLOAD, data, 0))
        .hasMessageStartingWith("not enough inodes: /data has 0 free, and needs a reserve of 500");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void inodes_are_counted_as_stat_counts_them(@TempDir Path directory) {
    var total = Subprocess.of("stat", "-f", "-c", "%c", directory.toString()).run().stdout();

    // The total of XFS and ZFS follows the free space.
    assertThat(Inodes.of(directory).total())
        .isCloseTo(Long.parseLong(total.strip()), withinPercentage(10));
    assertThat(Inodes.of(directory.resolve("missing"))).isEqualTo(Inodes.UNLIMITED);
  }
}
