package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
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
          few requests before, and many now   | 0/30                         | 1500/4500 | true
          the same, with a broken page        | 10/30                        | 1500/4500 | false
          the same burst before               | 0/5000 6/26 0/5000           | 6/26  | false
          far more than that burst            | 0/5000 6/60 0/5000           | 50/60 | true
          stray errors are no burst           | 0/5000 2/2 0/5000            | 6/26  | true
          an outage long ago                  | 0/50 60/60 0/9000 0/0 0/9000 | 30/60 | true
          the same burst long ago             | 0/50 6/26 0/9000 0/0 0/9000  | 6/26  | false
          far more than that old burst        | 0/50 6/6 0/9000 0/0 0/9000   | 20/26 | true
          a burst of the release before it    | 6/26 0/9000                  | 6/26  | true
          the errors of the release before it | 60/60 0/9000                 | 30/60 | true
          an outage a moment ago              | 0/9000 0/9000 900/900        | 30/60 | true
          an outage for most of the time      | 0/50 900/900 900/900 0/100   | 30/60 | true
          a small burst excuses no share      | 0/5000 3/3 0/5000            | 500/500 | true
          a quiet route with a broken page    | 0/3 0/3 2/3 0/3 2/3          | 15/60 | false
          a share that varies                 | 30/90 300/900 270/900 150/900 | 30/90 | false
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

  @ParameterizedTest
  @CsvSource({
    "40/120, 13/38, 40/120",
    "40/120, 20/38, 20/38",
    "40/120, 2/38, 40/120",
    "0/120, 2/38, 0/120",
    "0/120, 3/38, 3/38"
  })
  void a_smaller_sample_is_the_baseline_only_if_it_is_worse_by_more_than_chance(
      String larger, String smaller, String baseline) {
    var one = outcome(Instant.EPOCH, larger);
    var other = outcome(Instant.EPOCH, smaller);

    assertThat(UsualErrors.either(one, other))
        .isEqualTo(UsualErrors.either(other, one))
        .isEqualTo(outcome(Instant.EPOCH, baseline));
  }

  @ParameterizedTest
  @CsvSource({
    "0/20, 210/666, true",
    "0/20, 160/666, false",
    "0/0, 666/666, false",
    "3/20, 210/666, false",
    "1/40, 210/666, true",
    "0/300, 4/60, false"
  })
  void the_good_requests_of_a_small_baseline_can_prove_that_failures_have_risen(
      String usual, String now, boolean isWorse) {
    var sample = new UrlSample(List.of(outcome(Instant.EPOCH, now)));

    assertThat(UsualErrors.exceedSmallBaseline(outcome(Instant.EPOCH, usual), sample))
        .isEqualTo(isWorse);
  }

  /// Each phase is `seconds:percent`, where the percentage of the requests fails evenly. The node
  /// reports every two seconds.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                           | requests/s | phases              | least % | most %
          an outage has ended              | 21         | 20:0 12:100 68:0    | 0       | 0
          it has ended a moment ago        | 21         | 80:0 12:100 2:0     | 0       | 0
          its end is in the newest window  | 21         | 8:0 12:100 2:27 2:0 | 0       | 0
          the same after a calm window     | 21         | 28:0 12:100 2:27 2:0 | 0      | 0
          its end is in an older window    | 21         | 8:0 12:100 2:27 30:0 | 0      | 0
          the same, beside a broken page   | 21         | 108:100 12:33       | 30      | 36
          it began and ended in a window   | 21         | 12:33 36:100 12:33  | 30      | 36
          it filled all windows            | 21         | 300:100 2:0         | 0       | 0
          it hit only some pages           | 21         | 300:33 10:0         | 0       | 0
          a broken page is left            | 21         | 300:100 10:33       | 30      | 36
          it has ended on a quiet route    | 1          | 60:0 40:100 12:0    | 0       | 0
          a long one, on a quiet route     | 1          | 600:100 6:0         | 0       | 0
          a small one is a number          | 3          | 80:0 4:100 4:0      | 1       | 5
          an outage goes on                | 21         | 90:0 8:100          | 100     | 100
          it goes on, on a quiet route     | 1          | 200:0 24:67         | 60      | 70
          a second one has begun           | 21         | 60:100 30:0 8:67    | 60      | 70
          a steady share has a short pause | 3          | 90:10 8:0           | 8       | 10
          """)
  void the_baseline_is_the_usual_share_or_that_which_still_fails(
      String name, int rate, String phases, int least, int most) {
    var counters = RouteOutcomes.NONE;
    var now = Instant.EPOCH;
    for (var phase : phases.split(" ")) {
      int seconds = Integer.parseInt(phase.substring(0, phase.indexOf(':')));
      long percent = Long.parseLong(phase.substring(phase.indexOf(':') + 1));
      for (long sent = 0; sent < (long) seconds * rate; sent += 2L * rate) {
        long failed = (sent + 2L * rate) * percent / 100 - sent * percent / 100;
        now = now.plusSeconds(2);
        counters = counters.with(new Outcome(now, 2L * rate, failed));
      }
    }

    var usual = UsualErrors.of(counters, Instant.MIN, now);

    assertThat(100.0 * usual.failed() / usual.requests())
        .as(name)
        .isBetween(1.0 * least, 1.0 * most);
  }

  /// The recorded minutes have an outage, and no whole minute after it.
  @ParameterizedTest
  @CsvSource({
    "0/400 1200/1200, 0/153, 78/114, true",
    "240/960, 16/603, 40/115, true",
    "0/400 1200/1200, 110/110, 114/114, false",
    "400/1200 400/1200, 35/111, 45/115, false"
  })
  void the_last_requests_before_a_release_show_whether_a_recorded_outage_has_ended(
      String recorded, String last, String now, boolean isWorse) {
    var periods = Stream.of(recorded.split(" ")).map(it -> outcome(Instant.EPOCH, it)).toList();

    var usual = UsualErrors.of(periods, Instant.EPOCH, outcome(Instant.EPOCH, last));

    assertThat(UsualErrors.areExceeded(usual, outcome(Instant.EPOCH, now))).isEqualTo(isWorse);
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

  /// The first report has the few errors of the release's start, and arrives after its verdict.
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void errors_that_are_reported_after_the_verdict_are_not_usual_either(int delay) {
    var counters = RouteOutcomes.NONE;
    for (int second = delay; second < 14; second += 2) {
      counters =
          counters.with(new Outcome(Instant.ofEpochSecond(second), 40, second == delay ? 15 : 0));
    }

    var usual = UsualErrors.of(counters, Instant.EPOCH, Instant.ofEpochSecond(14));

    assertThat(usual.failed()).isZero();
    assertThat(usual.requests()).isGreaterThanOrEqualTo(100);
  }
}
