package skep.core.access;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// A list of JSON fields, as text. A name alone stands for the whole value. `Name{ A B }` stands
/// for two fields of an object, or of each object in a list, and `*` for any key.
final class FieldTree {
  private final Map<String, FieldTree> listed = new TreeMap<>();

  private FieldTree() {}

  /// A name that occurs twice gets the fields of both.
  static FieldTree parse(String text) {
    var open = new ArrayDeque<>(List.of(new FieldTree()));
    for (var word : text.strip().split("\\s+", -1)) {
      if (word.equals("}")) {
        open.pop();
      } else {
        var field =
            open.element().listed.computeIfAbsent(word.replace("{", ""), _ -> new FieldTree());
        if (word.endsWith("{")) {
          open.push(field);
        }
      }
    }
    return open.element();
  }

  boolean isWhole() {
    return listed.isEmpty();
  }

  /// Empty if the field is not listed.
  Optional<FieldTree> field(String name) {
    return isWhole()
        ? Optional.of(this)
        : Optional.ofNullable(listed.get(name)).or(() -> Optional.ofNullable(listed.get("*")));
  }
}
