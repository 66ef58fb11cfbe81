package skep.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Rules for names and declarations in the main code.
final class ConventionsTest {
  private static final Pattern IMPORT = Pattern.compile("\nimport (skep\\.[\\w.]*\\.([A-Z]\\w*));");

  @Test
  void names_say_what_a_class_is() {
    assertThat(Layers.DAEMON)
        .filteredOn(each -> !each.isJsonAdapter())
        .extracting(MainClass::name)
        .noneMatch(Pattern.compile("Util|Helper|Impl$|[.$]Abstract").asPredicate());
  }

  /// Where two types share a name, one of them is a member type and written `Outer.Name`.
  @Test
  void a_simple_name_means_one_type_in_all_modules() {
    var types = new TreeMap<String, Set<String>>();
    for (var source : MainSource.ALL) {
      types
          .computeIfAbsent(source.name(), _ -> new TreeSet<>())
          .add(source.packageName() + "." + source.name());
      IMPORT
          .matcher(source.text())
          .results()
          .forEach(m -> types.computeIfAbsent(m.group(2), _ -> new TreeSet<>()).add(m.group(1)));
    }
    types.remove("package-info");

    assertThat(types).hasSizeGreaterThan(500);
    assertThat(types.values().stream().filter(named -> named.size() > 1)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "skep.model.ClusterObject",
        "skep.core.store.StoreAction",
        "skep.core.requests.ControlRequest",
        "skep.cluster.session.AgentMessage",
        "skep.cluster.agent.EngineOperation",
        "skep.tui.model.DashEvent",
        "skep.tui.model.DashCall"
      })
  void alternatives_are_records(String sum) {
    assertThat(implementations(MainClass.load(sum))).isNotEmpty().allMatch(Class::isRecord);
  }

  /// A class that implements an interface has it in its constant pool.
  private static Stream<Class<?>> implementations(Class<?> type) {
    return MainClass.ALL.stream()
        .filter(each -> each.types().contains(type.getName()))
        .<Class<?>>map(each -> MainClass.load(each.name()))
        .filter(each -> List.of(each.getInterfaces()).contains(type))
        .flatMap(each -> each.isInterface() ? implementations(each) : Stream.of(each));
  }

  /// `ApiPath.with` and `filter` change their receiver, so one caller could change a constant for
  /// all others.
  @Test
  void no_api_path_is_a_constant() {
    assertThat(MainSource.containing("static final ApiPath ").map(MainSource::name)).isEmpty();
  }

  @Test
  void every_package_is_null_marked() {
    var marked =
        MainSource.containing("@NullMarked\npackage ")
            .map(MainSource::packageName)
            .collect(toSet());

    assertThat(MainSource.ALL.stream().map(MainSource::packageName).distinct()).isSubsetOf(marked);
  }
}
