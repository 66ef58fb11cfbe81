package skep.ingress.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.table.RouteOutcomes.Outcome;

final class ErrorSpellTest {
  /// Every `nth` request fails from second 60 until `end`, and a report comes every two seconds.
  ///
  /// @param expected the first and last second at which the route is shown as failing
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          a quarter of 3 requests a second, 6,   4,   300, 5,   64-300
          a quarter of a busy route,        200, 4,   300, 5,   60-300
          a short burst,                    6,   1,   70,  5,   60-74
          a stray error,                    6,   100, 62,  5,   never
          three errors on a quiet route,    1,   1,   66,  5,   never
          one bot among the visitors,       20,  25,  300, 5,   never
          a small share that lasts,         50,  12,  300, 5,   120-300
          a higher threshold,               6,   4,   300, 40,  never
          switched off,                     6,   1,   300, 100, never
          """)
  void a_clear_share_of_errors_shows_at_once_and_without_a_gap(
      String title, int requests, int nth, int end, double threshold, String expected) {
    var outcomes = RouteOutcomes.NONE;
    var failing = new ArrayList<Integer>();
    int count = 0;
    for (int second = 0; second <= 300; second += 2) {
      int failed = 0;
      for (int i = 0; i < requests && second >= 60 && second <= end - (end < 300 ? 2 : 0); i++) {
        failed += count++ % nth == 0 ? 1 : 0;
      }
      var now = Instant.ofEpochSecond(second);
      outcomes = outcomes.with(new Outcome(now, requests, failed));
      if (outcomes.shownFailure(Instant.MIN, now, threshold).isPresent()) {
        failing.add(second);
      }
    }

    assertThat(failing.isEmpty() ? "never" : failing.getFirst() + "-" + failing.getLast())
        .as(title)
        .isEqualTo(expected);
    assertThat(failing).allMatch(it -> it.equals(failing.getLast()) || failing.contains(it + 2));
  }
}
