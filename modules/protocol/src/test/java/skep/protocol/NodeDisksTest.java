package skep.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeDisksTest {
  @ParameterizedTest
  @CsvSource({
    "40, 3, false, true",
    "40, 4, false, false",
    "40, 5, true, true",
    "40, 6, true, false",
    "2000, 100, false, false",
    "2000, 9, false, true",
    "2000, 14, true, true",
    "2000, 15, true, false"
  })
  void a_nearly_full_disk_needs_more_room_to_recover(
      long sizeGib, long freeGib, boolean was, boolean is) {
    assertThat(new NodeDisks.DiskSpace("/", sizeGib << 30, freeGib << 30, 0, 0).isNearlyFull(was))
        .isEqualTo(is);
  }
}
