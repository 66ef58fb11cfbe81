package skep.shell.backup;

import java.util.SequencedMap;
import java.util.function.Predicate;
import skep.spec.ProjectBackup;
import skep.text.JsonText;
import skep.text.Value;

/// The lines that `skep backup --setup` prints for the Compose file. The repository's path ends
/// with a variable there, so that a copy of the project under another name gets its own. Pure.
final class BackupSnippet {
  static final String PROJECT = "${COMPOSE_PROJECT_NAME}";

  private BackupSnippet() {}

  /// The location of the project's repository.
  ///
  /// @param given may end with the project's name already
  /// @param isValid tells a last directory from a bucket of that name
  static String location(String given, String project, Predicate<String> isValid) {
    var plain = given.replaceFirst("/+$", "");
    var last = "/" + project;
    return plain.endsWith(last) && isValid.test(plain.substring(0, plain.length() - last.length()))
        ? plain
        : plain + last;
  }

  /// Begins with an empty line, because the file may lack its last line end.
  ///
  /// @param settings their `repo` is a [#location]
  static String of(SequencedMap<String, String> settings) {
    var text = new StringBuilder("\n" + ProjectBackup.KEY + ":\n");
    settings.forEach((key, value) -> {
      var literal = value.replace("$", "$$");
      var shown =
          key.equals("repo")
              ? literal.substring(0, literal.lastIndexOf('/') + 1) + PROJECT
              : literal;
      boolean isPlain = shown.matches("[\\w/][\\w/.:@=,${}+-]*(?<!:)");
      text.append("  %s: %s\n".formatted(key, isPlain ? shown : JsonText.write(Value.of(shown))));
    });
    return text.toString();
  }
}
