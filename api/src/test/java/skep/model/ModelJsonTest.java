package skep.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.ClusterObject.Version;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;

/// JSON from outside: what is read, and what is refused before it does harm.
class ModelJsonTest {

  private static NodeSpec labelled(String key, String value) {
    var labels = new TreeMap<String, String>();
    labels.put(key, value);
    return new NodeSpec("", labels, NodeRole.WORKER, Availability.ACTIVE);
  }

  private static NodeSpec readAgain(NodeSpec spec) {
    return ModelJson.read(NodeSpec.class, ModelJson.write(spec));
  }

  @Test
  void names_and_texts_stay_as_they_are_however_often_they_are_written() {
    var spec = labelled("a\"b\\c\u0001é\ud83d\ude00", "\"\\\t\u0001é\ud83d\ude00/");

    assertThat(readAgain(readAgain(spec))).isEqualTo(spec);
  }

  @Test
  void every_enum_has_its_adapter_before_threads_share_the_codec() throws Exception {
    var generated = new ArrayList<Class<?>>();
    var model = Path.of(ModelJson.class.getResource("ModelJson.class").toURI()).getParent();
    try (var files = Files.newDirectoryStream(model, "*JsonAdapter.class")) {
      for (var file : files) {
        var name = file.getFileName().toString().replace("JsonAdapter.class", "");
        var adapted = Class.forName("skep.model." + name);
        if (adapted.isEnum()) {
          generated.add(adapted);
        }
      }
    }

    assertThat(generated).isNotEmpty().hasSameElementsAs(ModelJson.ENUMS);
  }

  @Test
  void a_part_that_is_kept_as_it_is_may_have_any_character() {
    var json = "{\"Image\":\"a\",\"Privileges\":{\"User\":\"Größe ’Ā’ 蜂 \ud83d\ude00\"}}";
    var spec = ModelJson.read(ContainerSpec.class, json);

    assertThat(spec.privileges().toString()).contains("Größe ’Ā’ 蜂 \ud83d\ude00");
    assertThat(ModelJson.read(ContainerSpec.class, ModelJson.write(spec))).isEqualTo(spec);
  }

  /// Linux takes environment variables of 128 KiB, Docker configs of 1000 kB.
  @Test
  void a_long_text_is_read() {
    var spec = labelled("long", "é".repeat(1_400_000));

    assertThat(readAgain(spec)).isEqualTo(spec);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"Labels\":{\"a\":\"\\ud800\"}}",
        "{\"Labels\":{\"\\udc00x\":\"a\"}}",
        "{\"Name\":\"\\ud83d\\ud83d\"}",
      })
  void half_a_character_is_refused(String json) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ModelJson.read(NodeSpec.class, json))
        .withMessageContaining("not valid Unicode");
  }

  /// An error of a container engine may have been cut anywhere; it must not stop who reports it.
  @Test
  void half_a_character_of_our_own_is_written_as_a_replacement() {
    assertThat(readAgain(labelled("a\ud800", "\udc00b\ud800")))
        .isEqualTo(labelled("a\ufffd", "\ufffdb\ufffd"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{",
        "{\"Name\":\"\\u12",
        "{\"Name\":\"a\\",
        "{\"Name\":\"a\"}}",
        "{\"Name\":\"a\",}",
        "{\"Name\":tru}",
        "{\"Name\":1}",
        "{\"Name\":[\"a\"]}",
        "{\"Labels\":[]}",
        "{\"Role\":\"king\"}",
        "[]",
        "1",
        "{\"Name\" \"a\"}",
      })
  void an_invalid_object_is_refused(String json) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ModelJson.read(NodeSpec.class, json))
        .withMessageStartingWith("not a NodeSpec: ");
  }

  /// The parser calls itself for each level, and makes whole numbers of any length.
  @Test
  void depth_and_numbers_are_limited() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ModelJson.read(NodeSpec.class, "{\"x\":" + "[".repeat(100_000)))
        .withMessageContaining("more than 50 levels");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ModelJson.read(Version.class, "{\"Index\":1e999999999}"))
        .withMessageContaining("no number that fits");
  }
}
