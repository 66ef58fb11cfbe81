package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HoldWindowTest {
  private static final long SECOND = 1_000_000_000;

  /// Tables arrive at 0 s, 1 s and so on: `gap` has a hold time of 30 s, `task` a task, `none`
  /// neither.
  @ParameterizedTest
  @CsvSource({
    "task, 0, false",
    "gap, 1000, true",
    "gap task, 30, true",
    "gap task, 31, false",
    "gap task task, 31, false",
    "gap none, 1, false",
    "gap task none task, 3, false",
    "gap task gap, 1000, true"
  })
  void it_outlasts_a_gap_that_ends_with_a_task(String tables, long second, boolean isOpen) {
    var window = new HoldWindow();
    long now = 0;
    for (var table : tables.split(" ", -1)) {
      window.update(table.equals("gap") ? 30_000 : 0, table.equals("task"), now);
      now += SECOND;
    }

    assertThat(window.isOpen(second * SECOND)).isEqualTo(isOpen);
  }
}
