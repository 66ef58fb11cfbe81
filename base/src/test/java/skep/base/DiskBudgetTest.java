package skep.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.base.DiskBudget.DiskUse;

class DiskBudgetTest {
  /// The reserves and the floor, in MB.
  private static String limits(long megabytes) {
    var disk = new DiskBudget(megabytes * 1_000_000, 0, 0);
    return Stream.of(DiskUse.values()).map(use -> disk.reserveBytes(use) / 1_000_000).toList()
        + " "
        + disk.floorBytes() / 1_000_000;
  }

  @Test
  void each_use_leaves_room_for_those_that_matter_more() {
    assertThat(limits(1_000)).isEqualTo("[1000, 100, 50, 50, 25, 10] 10");
    assertThat(limits(20_000)).isEqualTo("[4294, 2000, 1000, 1000, 500, 200] 67");
    assertThat(limits(1_000_000)).isEqualTo("[4294, 4294, 2147, 1073, 536, 268] 67");
  }

  @Test
  void only_evidence_takes_the_blocks_of_root() {
    var disk = new DiskBudget(1_000_000, 0, 50_000);

    assertThat(Stream.of(DiskUse.values()).filter(use -> disk.spareBytes(use) > 0))
        .containsExactly(DiskUse.EVIDENCE);
  }

  @Test
  void a_backup_may_take_half_of_the_last_space() {
    assertThat(new DiskBudget(1_000_000, 500_000, 0).backupReserveBytes()).isEqualTo(50_000);
    assertThat(new DiskBudget(1_000_000, 20_000, 0).backupReserveBytes()).isEqualTo(10_000);
  }
}
