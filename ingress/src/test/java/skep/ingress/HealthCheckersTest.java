package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthCheckersTest {
  private final HealthCheckers checkers = new HealthCheckers();

  /// A request is its address and its time in seconds.
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          two requests by hand          | a0 a20                      | 21  |
          a balancer with jitter        | a0 a15.4 a30.1              | 31  | 15
          a quick one                   | a0 a2 a4                    | 5   | 5
          one that checks two ports     | a0 a0.1 a15 a15.1           | 16  | 15
          several addresses in turn     | a0 b10 c20 a30 b40 c50 a60  | 61  | 30
          the slowest of two            | a0 a15 b26 b28 a30 b30      | 31  | 15
          one that has stopped          | a0 a15 a30                  | 100 |
          a monitor that is no balancer | a0 a300 a600                | 601 |
          """)
  void the_interval(String description, String requests, double now, Integer seconds) {
    for (var request : requests.split(" ", -1)) {
      checkers.asked(request.substring(0, 1), nanos(Double.parseDouble(request.substring(1))));
    }

    assertThat(checkers.seconds(nanos(now)))
        .as(description)
        .isEqualTo(Optional.ofNullable(seconds));
  }

  @Test
  void the_number_of_addresses_is_limited() {
    for (int second = 0; second < 3; second++) {
      checkers.asked("first", nanos(second));
    }
    for (int i = 0; i < 1000; i++) {
      checkers.asked("other" + i, nanos(3));
    }

    assertThat(checkers.seconds(nanos(4))).isEmpty();
  }

  private static long nanos(double seconds) {
    return (long) (seconds * 1e9);
  }
}
