package skep.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.text.YamlText;
import skep.compose.ComposeNode.Mapping;
import skep.compose.Shape.Use;
import skep.model.CanaryRule;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// The specs of `compose/NAME.yml` are those in `compose/NAME.expected.yml`, which Docker's own
/// program was recorded to ask for. With `-Dskep.rewrite=true` it is recorded again.
class StackSpecsTest {
  private static final Path SAMPLES = Path.of("src/test/resources/compose").toAbsolutePath();

  /// Files that Docker's program refuses: what is expected of them is skep's own.
  private static final List<String> SKEPS_OWN = List.of("compose-specification", "options");

  private static final SortedMap<String, String> ENVIRONMENT =
      new TreeMap<>(Map.of("HOME", "/home/me", "NAME", "from the client", "EMPTY", ""));

  static List<String> samples() throws IOException {
    try (var files = Files.list(SAMPLES)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".yml") && !name.endsWith(".expected.yml"))
          .map(name -> name.substring(0, name.length() - ".yml".length()))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("samples")
  void specs_are_those_of_dockers_program(String name) throws Exception {
    var expected = SAMPLES.resolve(name + ".expected.yml");
    var specs = text(StackComparison.specs(SAMPLES, List.of(name + ".yml"), ENVIRONMENT).toValue());
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.writeString(expected, SKEPS_OWN.contains(name) ? specs : recorded(name));
    }

    assertThat(specs).isEqualTo(Files.readString(expected));
  }

  static List<String> samplesThatDockerAccepts() throws IOException {
    return samples().stream().filter(name -> !SKEPS_OWN.contains(name)).toList();
  }

  @ParameterizedTest
  @MethodSource("samplesThatDockerAccepts")
  void the_record_is_what_the_program_still_does(String name) throws Exception {
    assumeTrue(DockerStackClient.isInstalled(), "no docker program of version 27 or later");

    assertThat(recorded(name)).isEqualTo(Files.readString(SAMPLES.resolve(name + ".expected.yml")));
  }

  /// `-Dskep.compose=FILE` compares any file.
  @Test
  void the_file_that_is_asked_for_is_the_same_in_both() throws Exception {
    var asked = Optional.ofNullable(System.getProperty("skep.compose"));
    assumeTrue(asked.isPresent(), "no -Dskep.compose=FILE");
    var file = Path.of(asked.orElseThrow()).toAbsolutePath();
    var directory = Optional.ofNullable(file.getParent()).orElseThrow();
    var files = List.of(file.toString());

    var deployed = DockerStackClient.deploy(directory, files, System.getenv());
    var specs = StackComparison.specs(directory, files, System.getenv());

    assertThat(deployed.exitCode()).as(deployed.output()).isZero();
    assertThat(StackComparison.differences(deployed.document(), specs.toValue())).isEmpty();
  }

  private static String recorded(String name) throws IOException, InterruptedException {
    var deployed = DockerStackClient.deploy(SAMPLES, List.of(name + ".yml"), ENVIRONMENT);
    assertThat(deployed.exitCode()).as(deployed.output()).isZero();
    return text(deployed.document());
  }

  /// The document with its fields in order, without the server's ids and this machine's paths.
  private static String text(Value document) {
    return YamlText.write(StackComparison.sorted(document))
        .replace(SAMPLES.toString(), "/samples")
        .replace(SAMPLES.resolveSibling("up").toString(), "/up");
  }

  @Test
  void every_key_that_is_honoured_stands_in_a_sample() throws Exception {
    var used = new TreeSet<String>();
    for (var name : samples()) {
      var file = SAMPLES.resolve(name + ".yml");
      var read =
          ComposeYaml.read(name, Files.readAllBytes(file), new ComposeFaults()).orElseThrow();
      collect("", ComposeKeys.file(Dialect.STACK), read, used);
    }

    var missing = new ArrayList<>(honoured("", ComposeKeys.file(Dialect.STACK)));
    missing.removeAll(used);
    // Only `up` acts on them, see ComposeAppTest.
    missing.removeIf(key -> key.startsWith(ProjectBackup.KEY) || key.contains(CanaryRule.KEY));
    // Only `up` acts on them in place, see FixedAddressesTest.
    missing.removeIf(key -> key.matches(".*ipv[46]_address"));
    // Docker's client ignores it, see PageFilesTest.
    missing.removeIf(key -> key.startsWith(PageFiles.KEY));
    assertThat(missing).isEmpty();
  }

  private static void collect(String path, Shape shape, ComposeNode node, Set<String> used) {
    node.items().forEach(item -> shape.items().ifPresent(each -> collect(path, each, item, used)));
    if (node instanceof Mapping mapping) {
      mapping
          .fields()
          .forEach((name, field) -> {
            var key = shape.keys().get(name);
            if (key != null) {
              used.add(path + name);
              collect(path + name + ".", key.shape(), field, used);
            } else {
              shape.others().ifPresent(each -> collect(path + "*.", each, field, used));
            }
          });
    }
  }

  private static List<String> honoured(String path, Shape shape) {
    var honoured = new ArrayList<String>();
    shape
        .keys()
        .forEach((name, key) -> {
          if (key.use() == Use.DONE) {
            honoured.add(path + name);
            honoured.addAll(honoured(path + name + ".", key.shape()));
          }
        });
    shape.items().ifPresent(each -> honoured.addAll(honoured(path, each)));
    shape.others().ifPresent(each -> honoured.addAll(honoured(path + "*.", each)));
    return honoured;
  }
}
