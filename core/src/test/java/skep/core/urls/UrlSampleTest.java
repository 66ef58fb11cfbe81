package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.urls.UrlSample.SampleResult;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.WebPorts.Expectation;
import skep.model.PortConfig;

/// How many requests a URL gets, and what their replies mean.
final class UrlSampleTest {
  private static final UrlTarget ROUTE =
      new UrlTarget(
          "web",
          "http://shop.test",
          80,
          ProbeRequest.of(PortConfig.of("tcp", 80, 80, "ingress"), "shop.test"),
          Expectation.ROUTE,
          true,
          false,
          List.of());

  /// @param statuses by the number of the request
  private static UrlSample sample(IntFunction<Integer> statuses, int millisEach) {
    var sample = UrlSample.NONE;
    int sent = 0;
    do {
      sample = sample.with(new ProbeReply.Status(statuses.apply(sent++), false));
    } while (!sample.isComplete(Duration.ofMillis((long) millisEach * sample.requests())));
    return sample;
  }

  @ParameterizedTest
  @CsvSource({
    "200, 1, PASSED, 16",
    "404, 1, PASSED, 16",
    "200, 1000, PASSED, 3",
    "500, 1, NO_GOOD_RESPONSE, 0",
    "200 500, 1, MIXED, 10",
    "500 200, 1, MIXED, 10",
    "200 500, 2900, MIXED, 10",
    "200 200 200 200 200 200 200 200 200 200 200 200 500, 1, PASSED, 40"
  })
  void statuses_in_turn(String statuses, int millisEach, SampleResult result, int requests) {
    var codes = statuses.split(" ", -1);

    var sample = sample(i -> Integer.valueOf(codes[i % codes.length]), millisEach);

    assertThat(sample.result(ROUTE)).isEqualTo(result);
    assertThat(sample.requests()).isEqualTo(requests);
  }

  @ParameterizedTest
  @CsvSource({"0.02, 0, 20", "0.5, 9990, 10000"})
  void errors_by_chance(double rate, int least, int most) {
    var random = new Random(1);

    long bad =
        IntStream.range(0, 10_000)
            .mapToObj(_ -> sample(_ -> random.nextDouble() < rate ? 500 : 200, 1))
            .filter(sample -> sample.result(ROUTE).isBad())
            .count();

    assertThat(bad).isBetween((long) least, (long) most);
  }
}
