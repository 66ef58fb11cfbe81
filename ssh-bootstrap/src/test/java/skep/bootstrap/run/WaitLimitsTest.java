package skep.bootstrap.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.base.ProgressWait;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.run.RunContext.WaitLimits;

/// Bootstrap's wait with its usual limits, on a clock where each poll takes a second.
class WaitLimitsTest {
  private long second;

  private void await(WaitLimits.Check check) throws HostException {
    new WaitLimits(WaitLimits.USUAL.limit(), WaitLimits.USUAL.grace(), Duration.ZERO)
        .await(
            "it has a vote",
            () -> {
              second++;
              return check.pending();
            },
            timeout -> new ProgressWait(timeout, () -> Instant.ofEpochSecond(second), _ -> {}));
  }

  @Test
  void a_swarm_that_makes_progress_is_waited_for() throws HostException {
    await(() -> second < 500 ? Optional.of(second / 100 + " nodes ready") : Optional.empty());

    assertThat(second).isEqualTo(500);
  }

  @Test
  void a_swarm_that_stands_still_is_given_up_with_its_last_state() {
    assertThatThrownBy(() -> await(() -> Optional.of("quorum 1/2")))
        .hasMessage("gave up waiting until it has a vote: quorum 1/2");
    assertThat(second).isEqualTo(181);
  }

  @Test
  void single_polls_that_are_slow_and_fail_do_not_end_the_wait() throws HostException {
    await(() -> {
      if (second == 5 || second == 90) {
        second += 70;
        throw new HostException(Reason.UNREACHABLE, "no response", "");
      }
      return second < 170 ? Optional.of("quorum 1/2") : Optional.empty();
    });

    assertThat(second).isEqualTo(170);
  }

  @Test
  void a_dead_daemon_is_given_up_after_a_minute() {
    var dead = new HostException(Reason.UNREACHABLE, "no daemon", "");

    assertThatThrownBy(() ->
            await(() -> {
              throw dead;
            }))
        .isSameAs(dead);
    assertThat(second).isEqualTo(61);
  }
}
