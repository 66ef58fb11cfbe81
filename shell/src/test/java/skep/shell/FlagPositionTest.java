package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.command.CommandLineReader;

final class FlagPositionTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--detach --timeout 1s a=1 b=2 a=1",
        "a=1 --detach b=2 a=1 --timeout 1s",
        "a=1 --timeout 1s b=2 --detach a=1",
        "a=1 b=2 --timeout=1s -d -- a=1"
      })
  void flags_may_stand_between_arguments(String line) {
    var scale = Commands.table().find(List.of("service", "scale")).orElseThrow();

    var arguments = CommandLineReader.read(scale, List.of(line.split(" ")));

    assertThat(arguments.positionals()).containsExactly("a=1", "b=2", "a=1");
    assertThat(arguments.isOn("--detach")).isTrue();
    assertThat(arguments.text("--timeout")).isEqualTo("1s");
  }
}
