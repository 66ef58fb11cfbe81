package skep.ingress.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.table.RouteOutcomes.Outcome;

final class RouteOutcomesTest {
  /// @param reports each `SECOND:FAILED/REQUESTS`
  /// @param since second of the newest task's start
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          one error on a quiet route,   1:1/1,                          0, 2,  false
          a minority fails,             1:40/100,                       0, 2,  false
          most fail,                    1:60/100,                       0, 2,  true
          a quiet route adds up,        1:1/1 11:1/1 21:1/1 31:2/2,     0, 32, true
          one good node among bad ones, 1:90/90 2:90/90 3:0/30,         0, 3,  true
          a busy route recovers soon,   1:900/900 3:0/30 5:0/30 7:0/30, 0, 7,  false
          no requests for a minute,     1:50/50,                        0, 62, false
          the tasks were replaced,      1:50/50,                        2, 3,  false
          """)
  void a_route_fails_when_most_of_its_latest_requests_did(
      String title, String reports, int since, int now, boolean isFailing) {
    var outcomes = RouteOutcomes.NONE;
    for (var report : reports.split(" ", -1)) {
      var parts = report.split("[:/]", -1);
      var time = Instant.ofEpochSecond(Long.parseLong(parts[0]));
      outcomes =
          outcomes.with(new Outcome(time, Long.parseLong(parts[2]), Long.parseLong(parts[1])));
    }

    var failure = outcomes.failure(Instant.ofEpochSecond(since), Instant.ofEpochSecond(now), 5);

    assertThat(failure.isPresent()).as(title).isEqualTo(isFailing);
  }

  /// Five minutes of requests, of which every `nth` fails from second 60 until `end`.
  ///
  /// @param period seconds between two reports
  /// @param expected the first and last second at which the route is a problem
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          a third of a busy route,   2,  30, 3,  200, 5,   120-218
          a burst,                   2,  30, 3,  80,  5,   never
          below the threshold,       2,  30, 25, 300, 5,   never
          a lower threshold,         2,  30, 25, 300, 1,   120-300
          a higher threshold,        2,  30, 3,  300, 40,  never
          switched off,              2,  30, 1,  300, 100, never
          a quiet route,             10, 1,  3,  300, 5,   240-300
          too few on a quiet route,  20, 1,  3,  300, 5,   never
          """)
  void a_lasting_share_is_a_problem_until_the_errors_end(
      String title, int period, int requests, int nth, int end, double threshold, String expected) {
    var outcomes = RouteOutcomes.NONE;
    var failing = new ArrayList<Integer>();
    int count = 0;
    for (int second = 0; second <= 300; second += period) {
      int failed = 0;
      for (int i = 0; i < requests && second >= 60 && second < end; i++) {
        failed += count++ % nth == 0 ? 1 : 0;
      }
      var now = Instant.ofEpochSecond(second);
      outcomes = outcomes.with(new Outcome(now, requests, failed));
      if (outcomes.failure(Instant.MIN, now, threshold).isPresent()) {
        failing.add(second);
      }
    }

    assertThat(failing.isEmpty() ? "never" : failing.getFirst() + "-" + failing.getLast())
        .as(title)
        .isEqualTo(expected);
  }
}
