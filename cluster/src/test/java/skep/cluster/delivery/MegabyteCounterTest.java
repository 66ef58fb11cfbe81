package skep.cluster.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class MegabyteCounterTest {
  @Test
  void each_megabyte_is_reported_once() throws IOException {
    var counts = new ArrayList<Long>();
    try (var in = new MegabyteCounter(new ByteArrayInputStream(new byte[3_500_000]), counts::add)) {
      assertThat(in.readAllBytes()).hasSize(3_500_000);
    }
    assertThat(counts).containsExactly(1L, 2L, 3L);
  }
}
