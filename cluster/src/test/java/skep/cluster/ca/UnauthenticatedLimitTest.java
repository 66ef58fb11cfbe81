package skep.cluster.ca;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.Limits;

class UnauthenticatedLimitTest {
  private long now;
  private final List<String> ended = new ArrayList<>();
  private final UnauthenticatedLimit<String> limit = new UnauthenticatedLimit<>(() -> now);

  private boolean open(String name, String address) {
    return limit.opened(name, address, () -> ended.add(name));
  }

  private void fillFrom(String address) {
    for (int i = 0; i < Limits.STRANGERS_PER_ADDRESS_MAX; i++) {
      assertThat(open(address + "#" + i, address)).isTrue();
    }
  }

  @Test
  void one_address_cannot_take_the_place_of_others() {
    fillFrom("10.0.0.1");

    assertThat(open("more", "10.0.0.1")).isFalse();
    assertThat(open("other", "10.0.0.2")).isTrue();
    limit.passed("10.0.0.1#5");
    assertThat(open("again", "10.0.0.1")).isTrue();
    assertThat(ended).isEmpty();
  }

  @Test
  void who_had_time_enough_makes_room() {
    fillFrom("10.0.0.1");
    now += Duration.ofSeconds(3).toNanos();

    assertThat(open("new", "10.0.0.1")).isTrue();
    assertThat(ended).containsExactly("10.0.0.1#0");
  }

  @Test
  void all_addresses_together_are_limited() {
    int opened = 0;
    for (int i = 0; i < Limits.STRANGERS_MAX + 10; i++) {
      opened += open("s" + i, "10.0." + i + ".1") ? 1 : 0;
    }

    assertThat(opened).isEqualTo(Limits.STRANGERS_MAX);
  }

  @Test
  void addresses_of_one_ipv6_network_are_one() {
    assertThat(UnauthenticatedLimit.network("2001:db8::1"))
        .isEqualTo(UnauthenticatedLimit.network("2001:db8::ffff:2"))
        .isNotEqualTo(UnauthenticatedLimit.network("2001:db8:1::1"));
  }
}
