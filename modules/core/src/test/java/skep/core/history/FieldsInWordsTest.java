package skep.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.health.DifferenceText;
import skep.model.ClusterSpec;
import skep.model.ModelJson;
import skep.model.Node.NodeSpec;
import skep.model.ServiceSpec;
import skep.model.Volume;
import skep.spec.ContainerOption;
import skep.spec.SpecDifference;
import skep.text.JsonText;
import skep.text.Value;

/// Fills every field of the specs by reflection, and reads their differences as people get them.
class FieldsInWordsTest {
  /// A name of the API, a path, a number of bytes or nanoseconds, or a count as a duration.
  private static final String NOT_FOR_PEOPLE = "[A-Z][a-z]{2}|\\w\\.[A-Za-z]|\\d{8}|\\dns|\\{\"";

  @Test
  void every_field_of_a_service_has_words() {
    var one = (ServiceSpec) filled(ServiceSpec.class, "", 1);
    var two = (ServiceSpec) filled(ServiceSpec.class, "", 2);
    var none = ModelJson.read(ServiceSpec.class, "{\"TaskTemplate\":{\"ContainerSpec\":{}}}");

    for (var other : List.of(two, none)) {
      assertWords(SpecDifference.of(other, one, id -> id));
      assertWords(SpecDifference.of(one, other, id -> id));
      assertWords(
          SafeDifference.of(
              SpecDifference.comparable(other, id -> id),
              SpecDifference.comparable(one, id -> id)));
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {ClusterSpec.class, NodeSpec.class, Volume.class})
  void every_field_of_the_swarm_a_node_and_a_volume_has_words(Class<?> type) {
    var one = JsonText.read(ModelJson.write(filled(type, "", 1)));

    assertWords(SafeDifference.of(one, JsonText.read(ModelJson.write(filled(type, "", 2)))));
    assertWords(SafeDifference.of(Value.noFields(), one));
  }

  @Test
  void a_setting_that_nobody_gave_is_not_added_but_an_empty_label_is() {
    var after = "{'Labels':{'a':''},'SkepAcme':{'URL':'https://ca.test','CA':'','Email':''}}";

    assertThat(SafeDifference.of(Value.noFields(), JsonText.read(after.replace('\'', '"'))))
        .containsExactly("Labels.a added", "SkepAcme.URL added");
  }

  private static void assertWords(List<String> lines) {
    assertThat(lines).isNotEmpty();
    for (var line : lines) {
      assertThat(String.join("; ", DifferenceText.of(List.of(line))).replace("SELinux", ""))
          .as("FieldWords needs a row for %s", line)
          .isNotBlank()
          .doesNotContainPattern(NOT_FOR_PEOPLE);
    }
  }

  /// @param seed 1 or 2. All values differ between them, except the keys of mounts, ports and files
  private static Object filled(Type type, String name, int seed) {
    if (type instanceof ParameterizedType generic) {
      var arguments = generic.getActualTypeArguments();
      var element = filled(arguments[arguments.length - 1], name, seed);
      if (generic.getRawType() == Optional.class) {
        return Optional.of(element);
      }
      return generic.getRawType() == List.class
          ? List.of(element)
          : new TreeMap<>(Map.of("key", element));
    }
    var plain = (Class<?>) type;
    if (plain.isEnum()) {
      return plain.getEnumConstants()[seed - 1];
    }
    if (plain.isRecord()) {
      return filledRecord(plain, seed);
    }
    int number = name.matches("target(Port)?|publishedPort|protocol|key") ? 1 : seed;
    return switch (plain.getSimpleName()) {
      case "String" -> "v" + number;
      case "boolean", "Boolean" -> seed == 1;
      case "int" -> number;
      case "long", "Long" -> (name.matches("(?i).*(bytes|nano).*") ? 500_000_000L : 1L) * seed;
      case "double" -> seed / 4.0;
      case "Duration" -> Duration.ofMinutes(seed);
      case "Instant" -> Instant.ofEpochSecond(seed);
      case "Value" -> untyped(name, seed);
      default -> throw new AssertionError("no sample of " + plain);
    };
  }

  private static Object filledRecord(Class<?> type, int seed) {
    var components = type.getRecordComponents();
    var values = new ArrayList<Object>();
    for (var component : components) {
      boolean isKey = type.getSimpleName().equals("FileTarget") && values.isEmpty();
      values.add(filled(component.getGenericType(), isKey ? "key" : component.getName(), seed));
    }
    try {
      return type.getConstructor(
              Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new))
          .newInstance(values.toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot fill " + type, e);
    }
  }

  /// The parts of a spec that are kept as Docker's JSON.
  private static Value untyped(String name, int seed) {
    if (name.equals("options")) {
      var options = Value.noFields();
      for (var option : ContainerOption.ALL) {
        options = options.with(option.field(), Value.of("v" + seed));
      }
      return options;
    }
    var json =
        switch (name) {
          case "privileges" ->
              "{'NoNewPrivileges':?,'Seccomp':{'Mode':'v?'},'SELinuxContext':{'Level':'v?'}}";
          case "volumeOptions" ->
              "{'NoCopy':?,'Labels':{'a':'?'},'DriverConfig':{'Name':'v?','Options':{'o':'?'}}}";
          case "bindOptions" -> "{'Propagation':'v?','CreateMountpoint':?}";
          case "tmpfsOptions" -> "{'SizeBytes':?00000000,'Mode':?}";
          case "imageOptions" -> "{'Subpath':'v?'}";
          default -> throw new AssertionError("no sample of " + name);
        };
    return JsonText.read(json.replace('\'', '"').replace("?", Integer.toString(seed)));
  }
}
