package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AwaitTest {
  private final AtomicInteger tries = new AtomicInteger();

  @Test
  void it_tries_until_the_condition_holds() {
    Await.within(Duration.ofMinutes(1), "the third try", () -> tries.incrementAndGet() == 3);

    assertThat(tries).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {-5, 0, 120})
  void a_timeout_comes_after_at_least_one_try_and_names_the_condition(int millis) {
    assertThatThrownBy(() ->
            Await.within(Duration.ofMillis(millis), "never", () -> tries.incrementAndGet() < 0))
        .isInstanceOf(AssertionError.class)
        .hasMessageMatching("not within -?\\d+ ms: never");
    assertThat(tries).hasPositiveValue();
  }

  @Test
  void a_try_that_ends_after_the_limit_counts() {
    var limit = Duration.ofMillis(50);

    Await.within(
        limit,
        "a slow try",
        () -> {
          assertThatThrownBy(() -> Await.within(limit.multipliedBy(2), "never", () -> false));
          return tries.incrementAndGet() == 1;
        });

    assertThat(tries).hasValue(1);
  }

  @Test
  void a_failed_command_in_the_condition_ends_the_wait() {
    var failed = new Result(3, "", "no such service");

    assertThatThrownBy(
            () -> Await.within(Duration.ofMinutes(1), "output", () -> failed.ok().isEmpty()))
        .isInstanceOf(AssertionError.class)
        .hasMessage("exit 3\nno such service");
  }

  @Test
  void the_factor_is_one_unless_it_is_set() {
    assertThat(Await.factor(Optional.empty())).isOne();
    assertThat(Await.factor(Optional.of("3"))).isEqualTo(3);
    assertThatThrownBy(() -> Await.factor(Optional.of("0.5")))
        .hasMessage("SKEP_LAB_TIME_FACTOR is '0.5': use a whole number from 1 to 9");
  }
}
