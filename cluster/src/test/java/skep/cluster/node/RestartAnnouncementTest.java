package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.ApiResponse;

class RestartAnnouncementTest {
  private int requests;

  /// The twentieth request would succeed.
  @ParameterizedTest
  @CsvSource({
    "a cold HTTP client, 503, true, 20",
    "a long election, 504, false, 20",
    "no quorum, 503, false, 8",
    "a removed node, 404, true, 1"
  })
  void it_is_retried_while_it_may_succeed(
      String why, int status, boolean hasSession, int expected) {
    var announcement =
        new RestartAnnouncement(
            () ->
                CompletableFuture.completedFuture(
                    ApiResponse.plain(++requests < 20 ? status : 200, why)),
            () -> hasSession,
            Duration.ZERO);

    assertThat(announcement.send().isEmpty()).isEqualTo(expected == 20);
    assertThat(requests).isEqualTo(expected);
  }
}
