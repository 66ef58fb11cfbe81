package skep.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class ProgressWaitTest {
  private Instant now = Instant.EPOCH;

  /// How many times as long as requested a pause takes.
  private int slowdown = 1;

  private final ProgressWait wait =
      new ProgressWait(
          Duration.ofSeconds(20),
          () -> now,
          length -> now = now.plus(length.multipliedBy(slowdown)));

  private long secondsWaited(LongUnaryOperator stateAtSecond) throws InterruptedException {
    do {
      wait.observe(stateAtSecond.applyAsLong(now.getEpochSecond()));
    } while (wait.pause());
    return now.getEpochSecond();
  }

  @Test
  void a_wait_without_progress_ends_at_its_timeout() throws InterruptedException {
    assertThat(secondsWaited(_ -> 0)).isEqualTo(20);
  }

  @Test
  void the_timeout_counts_from_the_last_progress() throws InterruptedException {
    assertThat(secondsWaited(second -> Math.min(second, 90) / 15)).isEqualTo(110);
  }

  @Test
  void a_state_that_flaps_is_no_progress() throws InterruptedException {
    assertThat(secondsWaited(second -> second % 2)).isEqualTo(21);
  }

  @Test
  void time_without_a_cpu_does_not_count() throws InterruptedException {
    slowdown = 10;

    assertThat(secondsWaited(_ -> 0)).isEqualTo(200);
  }

  @Test
  void nothing_prolongs_a_wait_beyond_ten_minutes() throws InterruptedException {
    slowdown = 100;

    assertThat(secondsWaited(second -> second)).isEqualTo(600);
  }

  @Test
  void a_result_is_awaited_by_the_same_rule() {
    slowdown = 3;

    assertThatThrownBy(() -> wait.get(new CompletableFuture<>()))
        .isInstanceOf(TimeoutException.class);
    assertThat(now.getEpochSecond()).isEqualTo(60);
  }
}
