package skep.core.canary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.CanaryRule;

final class CanaryJudgeTest {
  private static final CanaryRule RULE = CanaryRule.parse("2m");

  /// The expected values are sums of exact fractions.
  @ParameterizedTest
  @CsvSource({
    "4, 3, 4, 1, 2.428571e-01",
    "4, 4, 4, 0, 1.428571e-02",
    "11, 6, 97, 0, 2.414355e-07",
    "1000, 30, 9000, 90, 1.583144e-06",
    "20000, 260, 180000, 1800, 6.587297e-05",
    "0, 0, 0, 0, 1"
  })
  void the_test_is_fishers(long requests, long failed, long old, long oldFailed, double p) {
    assertThat(FisherExact.pValue(new CanaryCounts(requests, failed, old, oldFailed)))
        .isCloseTo(p, withinPercentage(0.001));
  }

  @ParameterizedTest
  @CsvSource({
    "half of its requests, 12, 6, 100, 0, true",
    "far more than the old tasks, 100, 100, 900, 540, true",
    "one in a hundred, 1000, 10, 9000, 0, true",
    "a single error, 1, 1, 1000000, 0, false",
    "two errors, 2, 2, 1000000, 0, false",
    "errors that both have, 100, 55, 900, 440, false",
    "an outage of both, 100, 100, 900, 900, false",
    "fewer errors, 100, 5, 900, 400, false",
    "a trivial difference, 10000000, 110000, 90000000, 900000, false",
    "nothing to compare with, 50, 50, 0, 0, false"
  })
  void only_a_clear_difference_fails_it(
      String name, long requests, long failed, long old, long oldFailed, boolean fails) {
    assertThat(CanaryJudge.fails(RULE, new CanaryCounts(requests, failed, old, oldFailed)))
        .as(name)
        .isEqualTo(fails);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, TOO_FEW_REQUESTS",
    "7, 60, TOO_FEW_REQUESTS",
    "500, 0, TOO_FEW_REQUESTS",
    "12, 108, PASSED"
  })
  void few_requests_teach_nothing(long requests, long old, CanaryOutcome outcome) {
    assertThat(CanaryJudge.atEnd(RULE, new CanaryCounts(requests, 0, old, 0))).isEqualTo(outcome);
  }

  /// Good versions fail as often as the old ones: always, and in an outage of what both need.
  @Test
  void fewer_than_one_of_100_good_versions_are_taken_back() {
    var random = new SplittableRandom(1);
    int runs = 2_000;
    int takenBack = 0;
    for (int i = 0; i < runs; i++) {
      var rule = CanaryRule.parse(i % 2 == 0 ? "2m" : "10s", String.valueOf(random.nextInt(1, 51)));
      double usual = Math.pow(10, -random.nextDouble(0.3, 3));
      int outage = random.nextInt(400);
      FailureRate rate = (look, _) -> look >= outage && look < outage + 20 ? 0.9 : usual;
      takenBack += run(rule, random.nextInt(1, 30), rate, random).isPresent() ? 1 : 0;
    }
    assertThat(takenBack).isLessThan(runs / 100);
  }

  @Test
  void a_version_that_fails_half_of_its_requests_is_taken_back_early() {
    var random = new SplittableRandom(2);
    for (int i = 0; i < 500; i++) {
      var counts =
          run(RULE, random.nextInt(2, 30), (_, isCanary) -> isCanary ? 0.5 : 0.001, random);
      assertThat(counts.orElseThrow().failed()).isLessThan(20);
    }
  }

  private interface FailureRate {
    double at(int look, boolean isCanary);
  }

  /// @return the counts at which the canary failed, if it did
  private static Optional<CanaryCounts> run(
      CanaryRule rule, int requestsPerLook, FailureRate rate, SplittableRandom random) {
    var counts = CanaryCounts.NONE;
    for (int look = 0; look < rule.duration().dividedBy(CanaryJudge.LOOK_PERIOD); look++) {
      for (int i = 0; i < requestsPerLook; i++) {
        boolean isCanary = random.nextInt(100) < rule.percent();
        int failed = random.nextDouble() < rate.at(look, isCanary) ? 1 : 0;
        counts =
            counts.plus(
                isCanary ? new CanaryCounts(1, failed, 0, 0) : new CanaryCounts(0, 0, 1, failed));
      }
      if (CanaryJudge.fails(rule, counts)) {
        return Optional.of(counts);
      }
    }
    return Optional.empty();
  }
}
