package skep.project.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.compose.ComposeBuild;

class SharedBuildTest {
  private static final RecordComponent[] COMPONENTS = ComposeBuild.class.getRecordComponents();

  /// A component that is added to the record must not let different builds share an image.
  @Test
  void builds_are_the_same_only_if_they_differ_in_nothing_but_names()
      throws ReflectiveOperationException {
    var ignored = new ArrayList<String>();
    for (var component : COMPONENTS) {
      if (SharedBuild.isSame(with(""), with(component.getName()))) {
        ignored.add(component.getName());
      }
    }

    assertThat(ignored).containsExactly("image", "tags");
  }

  /// Returns a build in which only the record component `name` has a value.
  private static ComposeBuild with(String name) throws ReflectiveOperationException {
    var types = Stream.of(COMPONENTS).map(RecordComponent::getType).toArray(Class<?>[]::new);
    var values = Stream.of(COMPONENTS).map(it -> value(it.getType(), it.getName().equals(name)));
    return ComposeBuild.class.getConstructor(types).newInstance(values.toArray());
  }

  private static Object value(Class<?> type, boolean isSet) {
    return switch (type.getSimpleName()) {
      case "String" -> isSet ? "x" : "";
      case "boolean" -> isSet;
      case "List" -> isSet ? List.of("x") : List.of();
      default -> new TreeMap<>(isSet ? Map.of("x", "x") : Map.of());
    };
  }
}
