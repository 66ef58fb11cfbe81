package skep.core.deployments;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.store.ClusterState;
import skep.ingress.table.RouteOutcomes.Outcome;

class GoodReleaseTest {
  @ParameterizedTest
  @CsvSource({"0, true", "1, true", "5, false"})
  void responses_that_the_last_update_has_cut_excuse_no_later_release(
      long burstMinute, boolean isBlamed) {
    var end = Instant.ofEpochSecond(600);
    var minutes =
        LongStream.range(0, 10)
            .mapToObj(
                i -> new Outcome(Instant.ofEpochSecond(60 * i), 60, i == burstMinute ? 16 : 0))
            .toList();
    var good = new GoodRelease("shop", Instant.EPOCH, end);

    assertThat(good.isExceeded(ClusterState.EMPTY, "a.test", new Outcome(end, 20, 20), minutes))
        .isEqualTo(isBlamed);
  }
}
