package skep.cluster.acme;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;

class AcmeScheduleTest {
  private static final Instant NOW = Instant.EPOCH;
  private static final Certificate NEW =
      Certificate.of("id", NOW, "app.test", CertificateSource.ACME);

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # failures, validity left, Retry-After, delay
          0,   ,     ,      PT1M
          0,   ,     PT90S, PT90S
          1,   ,     PT1S,  PT10M
          12,  ,     ,      PT1H
          13,  ,     ,      PT2H
          999, ,     ,      P1D
          999, P1D,  ,      PT6H
          999, -P1D, ,      P1D
          2,   ,     P99D,  P7D
          """)
  void refusals_back_off_to_a_day(
      int failures, @Nullable Duration left, @Nullable Duration retryAfter, Duration delay) {
    var before = NEW.withFailures(failures).withNotAfter(Optional.ofNullable(left).map(NOW::plus));
    var after = AcmeSchedule.afterRefusal(before, Optional.ofNullable(retryAfter), NOW);
    assertThat(after.nextTry()).contains(NOW.plus(delay));
    assertThat(after.failures()).isEqualTo(failures + 1);
  }

  @Test
  void a_silent_address_gets_five_attempts_in_the_first_hour() {
    var minutes = new ArrayList<Long>();
    var certificate = NEW;
    for (var now = NOW; minutes.size() < 7; now = certificate.nextTry().orElseThrow()) {
      minutes.add(Duration.between(NOW, now).toMinutes());
      certificate = AcmeSchedule.afterSilentAddress(certificate, Optional.empty(), now);
    }
    assertThat(minutes).containsExactly(0L, 1L, 3L, 7L, 15L, 75L, 135L);
    assertThat(
            AcmeSchedule.afterSilentAddress(NEW, Optional.of(Duration.ofHours(2)), NOW).nextTry())
        .contains(NOW.plusSeconds(7200));
  }

  @Test
  void a_long_wait_for_dns_does_not_lengthen_the_backoff() {
    var certificate = NEW;
    for (int i = 0; i < 1000; i++) {
      certificate = AcmeSchedule.afterFailure(certificate, NOW);
    }
    assertThat(certificate.nextTry()).contains(NOW.plusSeconds(600));
    assertThat(AcmeSchedule.afterRefusal(certificate, Optional.empty(), NOW).nextTry())
        .contains(NOW.plusSeconds(3600));
  }

  @ParameterizedTest
  @CsvSource({
    ", PT0.5S, PT6H",
    "PT0S, PT0.5S, PT1M",
    "PT3S, PT3S, PT1M",
    "PT2H, PT10S, PT2H",
    "P9D, PT10S, P1D"
  })
  void polls_follow_retry_after_within_limits(
      @Nullable Duration retryAfter, Duration order, Duration renewalInfo) {
    assertThat(AcmeSchedule.orderPoll(Optional.ofNullable(retryAfter))).isEqualTo(order);
    assertThat(AcmeSchedule.renewalInfoPoll(Optional.ofNullable(retryAfter)))
        .isEqualTo(renewalInfo);
  }
}
