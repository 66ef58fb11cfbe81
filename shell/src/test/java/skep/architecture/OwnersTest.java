package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Each stored form is read only by its one owner. Other code asks the owner, so it cannot forget
/// one of several forms of the same fact. There are no exceptions.
final class OwnersTest {
  private static List<StoredForm> forms() {
    return List.of(
        new StoredForm(
            "the label that selects a service's rules",
            "ServiceRules",
            lookups("ComposeLabels", "MARK", "skep.compose")),
        new StoredForm(
            "the label with the directory of a service in place",
            "ServiceRules",
            lookups("ComposeLabels", "IN_PLACE", "skep.compose.in-place")),
        new StoredForm(
            "the node and directory of a stack in place",
            "StackOrigin",
            code("\"InPlace[\".]", "\"InPlace")),
        new StoredForm(
            "the name of the volume for a directory in place",
            "InPlaceVolumes",
            code(
                "IN_PLACE_PREFIX(?! =)|(?<!IN_PLACE_PREFIX = )\"in-place--",
                "IN_PLACE_PREFIX",
                "\"in-place--")));
  }

  @ParameterizedTest
  @MethodSource("forms")
  void only_its_owner_reads(StoredForm form) {
    assertThat(form.readers().stream().filter(reader -> !reader.equals(form.owner())))
        .as("classes that read %s, and should ask %s", form, form.owner())
        .isEmpty();
  }

  /// @param owner the simple name of a top-level class
  /// @param readers the simple names of the top-level classes that read the form
  record StoredForm(String name, String owner, List<String> readers) {
    @Override
    public String toString() {
      return name;
    }
  }

  /// The classes that call a method of `type`, also by a method reference.
  ///
  /// @param methods a regular expression for their names
  static List<String> calls(String type, String methods) {
    assertThat(MainClass.load(type).getDeclaredMethods())
        .as("methods %s of %s", methods, type)
        .anyMatch(method -> method.getName().matches(methods));
    return MainClass.ALL.stream()
        .filter(each -> !each.isJsonAdapter())
        .filter(each ->
            each.members().stream()
                .anyMatch(use -> use.owner().equals(type) && use.name().matches(methods)))
        .map(MainClass::topLevelName)
        .distinct()
        .toList();
  }

  /// The classes that look a label up, compare a key with it or filter by it, by its constant or by
  /// its text. Writing the label, or using it as a prefix, is no lookup.
  static List<String> lookups(String type, String constant, String text) {
    var label =
        "(((skep\\.[a-z.]+)?%s\\.)?\\b%s|\"%s\")".formatted(type, constant, Pattern.quote(text));
    var before = "(\\b(get|getOrDefault|at|containsKey|contains|equals|remove)\\(|\"label\",)\\s*";
    return code(
        before + label + "\\s*[,)]|" + label + "(\\.equals\\(|::equals)",
        constant,
        '"' + text + '"');
  }

  /// The classes whose source matches. Class files cannot show who uses a constant, because the
  /// compiler inlines it. A pattern without any match would hold for ever, so there must be one.
  ///
  /// @param texts of which every match has one; only files with one are searched
  static List<String> code(String regex, String... texts) {
    var pattern = Pattern.compile(regex);
    var found =
        MainSource.containing(texts)
            .filter(source -> pattern.matcher(source.text()).find())
            .map(MainSource::name)
            .toList();
    assertThat(found).as("sources that match %s", regex).isNotEmpty();
    return found;
  }
}
