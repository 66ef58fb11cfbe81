package skep.cluster.node.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiException;

class LeaderCallsTest {
  @ParameterizedTest
  @CsvSource({"NO_MANAGER, 2, 3, granted", "NO_MANAGER, 9, 5, refused", "NO_QUORUM, 2, 1, refused"})
  void a_grant_is_asked_for_again_only_while_no_manager_answers(
      String kind, int failures, int expectedCalls, String expected) {
    var calls = new AtomicInteger();
    String result;
    try {
      result =
          LeaderCalls.retried(
              Duration.ZERO,
              () -> {
                if (calls.incrementAndGet() <= failures) {
                  throw new ApiException(503, "refused", kind, "");
                }
                return "granted";
              });
    } catch (ApiException e) {
      result = e.getMessage();
    }

    assertThat(result).isEqualTo(expected);
    assertThat(calls).hasValue(expectedCalls);
  }

  @Test
  void a_failure_keeps_its_kind_and_loses_the_rpc_prefix() {
    var text = "rpc error: code = Unavailable desc = lost manager m1";

    var failure = LeaderCalls.failure(new ApiException(503, text, "OUTCOME_UNKNOWN", ""));

    assertThat(failure).hasMessage("lost manager m1");
    assertThat(failure.kind()).contains("OUTCOME_UNKNOWN");
  }
}
