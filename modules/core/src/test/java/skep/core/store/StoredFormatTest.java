package skep.core.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.base.testing.SourceTree;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Feature;

/// Fails when a stored kind, field or enum constant is added to a level that is released. The file
/// lists them for the current level, and `-Dskep.rewrite=true` replaces it only until its release.
class StoredFormatTest {
  private static final Path FILE = Path.of("src/test/resources/stored-format.txt");
  private static final Path RELEASES = SourceTree.ROOT.resolve("lab/releases.txt");

  @Test
  void a_release_takes_one_level() throws IOException {
    assertThat(Feature.LEVEL).isBetween(releasedLevel(), releasedLevel() + 1);
  }

  @Test
  void the_stored_format_changes_only_with_the_feature_level() throws IOException {
    var types = new TreeMap<String, List<String>>();
    ObjectKind.all().forEach(kind -> collect(kind.type(), types));
    var lines = new ArrayList<>(List.of("level " + Feature.LEVEL));
    types.forEach((name, members) -> lines.add(name + ": " + String.join(" ", members)));

    if (Boolean.getBoolean("skep.rewrite") && Feature.LEVEL > releasedLevel()) {
      Files.write(FILE, lines);
    }

    assertThat(lines)
        .as(
            "a format change needs a Feature of the next release; then run with -Dskep.rewrite=true")
        .containsExactlyElementsOf(Files.readAllLines(FILE));
  }

  private static int releasedLevel() throws IOException {
    return Integer.parseInt(Files.readAllLines(RELEASES).getLast().split(" ")[0]);
  }

  private static void collect(Type type, SortedMap<String, List<String>> types) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(argument -> collect(argument, types));
    }
    if (!(type instanceof Class<?> stored)
        || !stored.getPackageName().equals("skep.model")
        || types.containsKey(stored.getName())) {
      return;
    }
    if (stored.isEnum()) {
      var constants = Stream.of(stored.getEnumConstants()).map(each -> ((Enum<?>) each).name());
      types.put(stored.getName(), constants.toList());
    } else if (stored.isRecord()) {
      var components = List.of(stored.getRecordComponents());
      types.put(stored.getName(), components.stream().map(RecordComponent::getName).toList());
      components.forEach(component -> collect(component.getGenericType(), types));
    } else if (stored.isSealed()) {
      Stream.of(stored.getPermittedSubclasses()).forEach(each -> collect(each, types));
    }
  }
}
