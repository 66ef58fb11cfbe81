package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;

/// The example `check.sh`, with a shell function in place of skep.
final class CheckScriptTest {
  @ParameterizedTest
  @CsvSource({
    "9000000000, 0, ''",
    "0, 1, node a has 0B free",
    "null, 1, the free space of node a is unknown"
  })
  void only_a_disk_that_is_known_to_have_room_passes(String bytes, int code, String text) {
    assumeTrue(Subprocess.of("sh", "-c", "command -v jq").run().code() == 0, "needs jq");
    var script = "skep() { [ $2 != df ] || echo \"$ROW\"; }; . ../examples/scripts/check.sh";
    var row = "{\"Node\":\"a\",\"Free\":\"0B\",\"FreeBytes\":" + bytes + "}";

    var result = Subprocess.of("sh", "-c", script).environment(Map.of("ROW", row)).run();

    assertThat(result.stdout().strip()).isEqualTo(text);
    assertThat(result.code()).isEqualTo(code);
  }
}
