package skep.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import skep.compose.ComposeFaults.ComposeException;

/// Projects with very many services are read or refused without a long wait.
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
final class ManyServicesTest {
  private static String services(int count) {
    return IntStream.range(0, count)
        .mapToObj("s%d: {image: x}"::formatted)
        .collect(Collectors.joining(",\n "));
  }

  @Test
  void twenty_thousand_services_are_refused() {
    assertThatThrownBy(() -> PlacementKeysTest.up(services(20_000)))
        .isInstanceOf(ComposeException.class)
        .hasMessage("the project has 20000 services, and at most 5000 are possible; split it");
  }

  @Test
  void a_long_chain_of_dependencies_is_read() throws ComposeException {
    var chain =
        IntStream.range(1, 5_000)
            .mapToObj(i -> "s%d: {image: x, depends_on: [s%d]}".formatted(i, i - 1))
            .collect(Collectors.joining(",\n "));

    assertThat(PlacementKeysTest.up("s0: {image: x}, " + chain).services()).hasSize(5_000);
  }
}
