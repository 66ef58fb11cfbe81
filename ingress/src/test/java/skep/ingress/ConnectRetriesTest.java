package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.SampleCertificates;

final class ConnectRetriesTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final Rotation rotation =
      new ServedPort(
              DataPathFixture.route(
                  PublishedPort.tcp(80), RouteOptions.NONE, List.of(TcpTask.backend("a", 8080))),
              DataPathSettings.of("here", _ -> {}, SampleCertificates.none()))
          .rotation();
  private final Target task = rotation.next().orElseThrow();
  private final ConnectRetries retries = new ConnectRetries(rotation);

  @Test
  void refusals_end_after_one_round() {
    assertThat(failRound(false, 0)).isEqualTo(2);

    assertThat(retries.nextRound(0)).isFalse();
  }

  @Test
  void rounds_follow_for_five_seconds_after_the_first_timeout() {
    failRound(true, 10 * SECOND);

    assertThat(retries.nextRound(11 * SECOND)).isTrue();
    assertThat(failRound(false, 11 * SECOND)).isEqualTo(2);
    assertThat(retries.nextRound(14 * SECOND)).isTrue();
    failRound(true, 14 * SECOND);
    assertThat(retries.nextRound(15 * SECOND)).isFalse();
  }

  /// Returns the number of attempts.
  private int failRound(boolean isTimeout, long nowNanos) {
    int attempts = 0;
    while (retries.take()) {
      retries.failed(task, isTimeout, nowNanos);
      attempts++;
    }
    return attempts;
  }
}
