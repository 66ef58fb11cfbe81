package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiException;
import skep.common.StaleReads;

final class StaleReadsTest {
  private final List<String> warnings = new ArrayList<>();
  private final StaleReads reads = new StaleReads(warnings::add);

  private boolean isStaleAfter(boolean isLinearizable) {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    headers.put("Skep-Linearizable", "" + isLinearizable);
    reads.check(new ApiAnswer(200, headers, new byte[0]));
    return reads.last().isPresent();
  }

  @Test
  void one_stale_response_marks_the_command_until_a_wait_reaches_a_leader() {
    assertThat(isStaleAfter(false)).isTrue();
    assertThat(isStaleAfter(true)).isTrue();
    assertThatThrownBy(() -> StaleReads.refused(() -> isStaleAfter(false)))
        .isInstanceOf(ApiException.class);
    assertThat(StaleReads.refused(() -> isStaleAfter(true))).isFalse();
    assertThat(warnings).hasSize(1);
  }
}
