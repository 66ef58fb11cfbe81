package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.ingress.http.RequestHead;
import skep.ingress.http.RequestOrigin;
import skep.model.RouteLabels;
import skep.model.RouteSpec;

class RateLimiterTest {
  private static final RouteSpec ROUTE = RouteLabels.route("a.test", "80,rate-limit=10/s");

  private final RateLimiter limiter = new RateLimiter();

  /// How many of 50 requests pass.
  private int passing(String client, long millis) {
    int passed = 0;
    for (int i = 0; i < 50; i++) {
      passed += passes(client, millis) ? 1 : 0;
    }
    return passed;
  }

  private boolean passes(String client, long millis) {
    return limiter
        .refusal(ROUTE, new RequestHead(), new RequestOrigin(client, true), millis * 1_000_000)
        .isEmpty();
  }

  @Test
  void a_bucket_refills_up_to_its_size() {
    assertThat(passing("192.0.2.1", 0)).isEqualTo(10);
    assertThat(passing("192.0.2.1", 350)).isEqualTo(3);
    assertThat(passing("192.0.2.1", 60_000)).isEqualTo(10);
  }

  @Test
  void an_ipv6_subnet_is_one_client() {
    assertThat(passing("2001:db8::1", 0)).isEqualTo(10);
    assertThat(passing("2001:db8::2", 0)).isZero();
    assertThat(passing("2001:db8:0:1::1", 0)).isEqualTo(10);
  }

  @Test
  void only_silent_clients_are_forgotten() {
    passing("silent", 0);
    passing("busy", 0);
    for (int i = 0; i < RateLimiter.BUCKETS_MAX; i++) {
      passes("client" + i, 0);
      assertThat(passes("busy", 0)).isFalse();
    }

    assertThat(passes("silent", 0)).isTrue();
  }
}
