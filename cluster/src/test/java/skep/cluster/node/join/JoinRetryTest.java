package skep.cluster.node.join;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.core.requests.ControlException;

class JoinRetryTest {
  private static String joinAfter(ControlException refusal) throws IOException {
    var responses =
        List.of(CompletableFuture.<String>failedFuture(refusal), completedFuture("admitted"));
    return Joining.admitted(responses.iterator()::next);
  }

  @Test
  void a_join_outlasts_an_election() throws IOException {
    assertThat(joinAfter(ControlException.noLeader())).isEqualTo("admitted");
  }

  @Test
  void a_wrong_token_is_sent_only_once() {
    var refusal = ControlException.invalid("wrong token");

    assertThatThrownBy(() -> joinAfter(refusal)).isSameAs(refusal);
  }
}
