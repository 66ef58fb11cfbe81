package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.deployments.GoodRelease;
import skep.core.store.ClusterState;
import skep.ingress.table.RouteOutcomes;
import skep.ingress.table.RouteOutcomes.Outcome;

class UsualErrorsTest {
  private static Outcome outcome(Instant time, String text) {
    var numbers = text.split("/");
    return new Outcome(time, Long.parseLong(numbers[1]), Long.parseLong(numbers[0]));
  }

  /// The good release began in the first of the periods, which last 20 minutes each.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                              | failed/requests before       | now   | worse
          no errors before                    | 0/500 0/500                  | 6/26  | true
          no requests before                  | 0/0                          | 20/20 | false
          too few requests before             | 0/20                         | 6/26  | false
          the same burst before               | 0/5000 6/26 0/5000           | 6/26  | false
          far more than that burst            | 0/5000 6/60 0/5000           | 50/60 | true
          stray errors are no burst           | 0/5000 2/2 0/5000            | 6/26  | true
          an outage long ago                  | 0/50 60/60 0/9000 0/0 0/9000 | 30/60 | true
          the same burst long ago             | 0/50 6/26 0/9000 0/0 0/9000  | 6/26  | false
          far more than that old burst        | 0/50 6/6 0/9000 0/0 0/9000   | 20/26 | true
          a burst of the release before it    | 6/26 0/9000                  | 6/26  | true
          the errors of the release before it | 60/60 0/9000                 | 30/60 | true
          a steady share                      | 200/1000 200/1000            | 15/60 | false
          """)
  void errors_are_worse_only_if_they_are_clearly_more_frequent(
      String name, String before, String now, boolean isWorse) {
    var periods = new ArrayList<Outcome>();
    var time = Instant.EPOCH;
    for (var period : before.split(" ")) {
      periods.add(outcome(time, period));
      time = time.plus(Duration.ofMinutes(20));
    }

    var good = new GoodRelease("shop", Instant.EPOCH.plusSeconds(1), time);

    assertThat(good.isExceeded(ClusterState.EMPTY, "http://shop.test", outcome(time, now), periods))
        .as(name)
        .isEqualTo(isWorse);
  }

  /// The route gets 20 requests a second, and all fail until the release's verdict.
  @ParameterizedTest
  @CsvSource({"6, 18", "14, 26", "26, 38", "19, 90"})
  void errors_before_the_verdict_of_a_release_are_not_usual_for_it(int verdict, int end) {
    var counters = RouteOutcomes.NONE;
    for (int second = 0; second < end; second++) {
      counters =
          counters.with(new Outcome(Instant.ofEpochSecond(second), 20, second < verdict ? 20 : 0));
    }

    var usual =
        UsualErrors.of(counters, Instant.ofEpochSecond(verdict), Instant.ofEpochSecond(end));

    assertThat(usual.failed()).isZero();
    assertThat(usual.requests()).isGreaterThanOrEqualTo(100);
  }
}
