package skep.core.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.VisitorCounts;

final class CanaryJudgeTest {
  private static final int REQUESTS = 1_000;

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
    var counts = new CanaryCounts(requests, failed, old, oldFailed, Optional.empty());
    int percent = (int) (100 * requests / (requests + old));
    assertThat(CanaryJudge.fails(counts.visitors(Math.max(1, percent)))).as(name).isEqualTo(fails);
  }

  @ParameterizedTest
  @CsvSource({
    "10, 0, 0, TOO_FEW_REQUESTS",
    "10, 7, 60, TOO_FEW_REQUESTS",
    "10, 500, 0, TOO_FEW_REQUESTS",
    "10, 8, 72, PASSED",
    "50, 21, 21, TOO_FEW_REQUESTS",
    "50, 22, 22, PASSED"
  })
  void few_visitors_teach_nothing(int percent, long requests, long old, CanaryOutcome outcome) {
    assertThat(
            CanaryJudge.outcome(new CanaryCounts(requests, 0, old, 0, Optional.empty()), percent))
        .isEqualTo(outcome);
  }

  /// Good versions fail as often as the old ones: always, for one client, and in an outage of what
  /// both need. Their share rises as in a rollout, which would mislead a test of the sums.
  @Test
  void fewer_than_one_of_100_good_versions_are_taken_back() {
    var random = new SplittableRandom(1);
    int runs = 1_000;
    int takenBack = 0;
    for (int i = 0; i < runs; i++) {
      double usual = i % 2 == 0 ? 0.02 : Math.pow(10, -random.nextDouble(0.3, 3));
      int outage = random.nextInt(REQUESTS);
      int first = random.nextInt(1, 51);
      FailureRate rate = (n, _) -> n % 5 == 0 || (n >= outage && n < outage + 100) ? 1 : usual;
      takenBack += run(n -> first + 40 * n / REQUESTS, rate, random).isPresent() ? 1 : 0;
    }
    assertThat(takenBack).isLessThan(runs / 100);
  }

  @ParameterizedTest
  @CsvSource({"10, 15", "50, 30"})
  void a_version_that_fails_half_of_its_requests_is_taken_back_early(int percent, int failures) {
    var random = new SplittableRandom(2);
    for (int i = 0; i < 500; i++) {
      var visitors = run(_ -> percent, (_, isOfNew) -> isOfNew ? 0.5 : 0.001, random);
      assertThat(visitors.orElseThrow().failed()).isLessThan(failures);
    }
  }

  /// Five seconds of 20 requests a second, beside a client whose requests fail with both versions.
  @Test
  void one_monitor_time_is_enough_to_keep_the_old_tasks_of_a_version_that_fails_half() {
    var random = new SplittableRandom(3);
    int runs = 1_000;
    int missed = 0;
    for (int i = 0; i < runs; i++) {
      var visitors = VisitorCounts.NONE;
      for (int n = 0; n < 125; n++) {
        boolean isOfNew = random.nextBoolean();
        if (n % 5 == 0 || random.nextDouble() < (isOfNew ? 0.5 : 0.02)) {
          visitors = visitors.plus(VisitorCounts.ofFailure(isOfNew, 50));
        }
      }
      missed += CanaryJudge.isDoubtful(visitors) ? 0 : 1;
    }
    assertThat(missed).isLessThan(runs / 50);
  }

  @ParameterizedTest
  @CsvSource({"2, 0", "3, 3", "3, 2", "30, 30"})
  void few_or_equal_failures_cause_no_wait(long failed, long oldFailed) {
    var counts = new CanaryCounts(50, failed, 50, oldFailed, Optional.empty());
    assertThat(CanaryJudge.isDoubtful(counts.visitors(50))).isFalse();
  }

  private interface FailureRate {
    double at(int request, boolean isOfNew);
  }

  /// Judges after every request.
  ///
  /// @return the counts at which the version failed, if it did
  private static Optional<VisitorCounts> run(
      IntUnaryOperator share, FailureRate rate, SplittableRandom random) {
    var visitors = VisitorCounts.NONE;
    for (int n = 0; n < REQUESTS; n++) {
      int percent = share.applyAsInt(n);
      boolean isOfNew = random.nextInt(100) < percent;
      if (random.nextDouble() < rate.at(n, isOfNew)) {
        visitors = visitors.plus(VisitorCounts.ofFailure(isOfNew, percent));
        if (CanaryJudge.fails(visitors)) {
          return Optional.of(visitors);
        }
      }
    }
    return Optional.empty();
  }
}
