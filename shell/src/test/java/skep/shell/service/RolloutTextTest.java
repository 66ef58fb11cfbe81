package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RolloutTextTest {
  private static Stream<String> traceback(String lastFrame, String error) {
    var frames = Collections.nCopies(25, "  File \"gunicorn/arbiter.py\", in run");
    return Stream.of(List.of("Traceback:"), frames, List.of(lastFrame, error))
        .flatMap(List::stream);
  }

  @Test
  void the_applications_error_outlasts_the_stack_traces_of_its_supervisor() {
    var log =
        Stream.of(
                traceback("    import forgotten", "ModuleNotFoundError: $1"),
                traceback("    raise HaltServer()", "HaltServer"),
                traceback("    raise HaltServer()", "HaltServer"))
            .flatMap(lines -> lines)
            .toList();

    assertThat(RolloutText.shortened(log))
        .hasSize(18)
        .containsSubsequence("  ...", "    import forgotten", "ModuleNotFoundError: $1")
        .endsWith("HaltServer");
  }

  @Test
  void a_short_log_stays_whole_and_a_long_one_keeps_its_end() {
    var whole = traceback("    import forgotten", "ModuleNotFoundError").toList();
    var numbers = IntStream.range(0, 200).mapToObj(String::valueOf).toList();

    assertThat(RolloutText.shortened(whole)).isEqualTo(whole);
    assertThat(RolloutText.shortened(numbers)).isEqualTo(numbers.subList(170, 200));
  }
}
