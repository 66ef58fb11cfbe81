package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.architecture.OwnersTest.code;

import java.lang.reflect.Modifier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Only `OrdersCodec` knows the labels in which orders travel to a node. Other code uses the record
/// `TaskOrders`. There are no exceptions.
final class OrderOwnersTest {
  /// A row in the table of labels that users may not set declares a name, and reads no label.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "skep.leaving",
        "skep.health-order",
        "skep.outlives-stop",
        "skep.data-order",
        "skep.restart-order",
        "skep.replaced-image",
        "skep.wanted-name",
        "skep.masked-ports",
        "skep.handover."
      })
  void only_the_codec_names(String label) {
    var literal = '"' + label;
    assertThat(code("(?<!new KnownLabel\\()" + Pattern.quote(literal), literal))
        .containsExactly("OrdersCodec");
  }

  /// Docker Compose's labels of a container have the same names, so other code may put them.
  @ParameterizedTest
  @ValueSource(strings = {".config_files\"", ".environment_file\""})
  void only_the_codec_reads(String end) {
    assertThat(code("(?<!put\\(PROJECT \\+ \")" + Pattern.quote(end), end))
        .containsExactly("OrdersCodec");
  }

  @Test
  void the_codec_keeps_the_names_to_itself() {
    assertThat(MainClass.load("skep.core.orchestrator.OrdersCodec").getDeclaredFields())
        .allMatch(field -> Modifier.isPrivate(field.getModifiers()));
  }
}
