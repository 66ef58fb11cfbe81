package skep.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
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

  /// Each JVM waits for this, and the proxy and the resolver have no AOT cache.
  @Test
  void the_codec_loads_no_generated_adapter_before_its_type_is_used() throws Exception {
    var loaded = new ArrayList<String>();
    var path = new ArrayList<URL>();
    for (var entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    var thread = Thread.currentThread();
    var own = thread.getContextClassLoader();
    try (var loader =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            loaded.add(name);
            return super.findClass(name);
          }

          // Hides the library's list of adapters, which the jar leaves out too.
          @Override
          public Enumeration<URL> findResources(String name) {
            return Collections.emptyEnumeration();
          }
        }) {
      // The library looks for its extensions with this loader.
      thread.setContextClassLoader(loader);
      Class.forName(ModelJson.class.getName(), true, loader);
    } finally {
      thread.setContextClassLoader(own);
    }

    assertThat(loaded)
        .contains(ModelJson.class.getName())
        .noneMatch(name -> name.matches("skep\\..*JsonAdapter"));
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
