package skep.health;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.text.JsonText;
import skep.text.Value;

/// One line of a difference, as leaders of every release write it: `PATH: OLD -> NEW`, `PATH: NEW`
/// or `PATH added`.
///
/// @param before empty if the line does not show it; so is `after`
record FieldChange(String path, ChangeVerb verb, String before, String after) {
  /// An absent value, but also a possible value of a text.
  static final String NONE = "none";

  private static final String ARROW = " -> ";
  private static final String PATH = "(Host \\S+|[A-Z]\\w*(?:\\..*?)?)";
  private static final Pattern SHOWN = Pattern.compile("(?s)" + PATH + ": (.+)");
  private static final Pattern HIDDEN = Pattern.compile("(?s)" + PATH + " (added|removed|changed)");

  /// The dry run of a volume writes its labels so.
  private static final Pattern LABEL = Pattern.compile("(?s)label ([^=]+)=(.*)|no label (.+)");

  /// How deep the objects of a spec nest within the part of a value that is shown.
  private static final int DEPTH_MAX = 4;

  enum ChangeVerb {
    ADDED,
    REMOVED,
    CHANGED;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Empty if the line is about no field.
  static Optional<FieldChange> parse(String line) {
    var shown = SHOWN.matcher(line);
    if (shown.matches()) {
      return Optional.of(withValues(shown.group(1), shown.group(2)));
    }
    var hidden = HIDDEN.matcher(line);
    if (hidden.matches()) {
      var verb = ChangeVerb.valueOf(hidden.group(2).toUpperCase(Locale.ROOT));
      return Optional.of(new FieldChange(hidden.group(1), verb, "", ""));
    }
    var label = LABEL.matcher(line);
    if (!label.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        label.group(3) == null
            ? new FieldChange("Labels." + label.group(1), ChangeVerb.CHANGED, "", label.group(2))
            : new FieldChange("Labels." + label.group(3), ChangeVerb.REMOVED, "", ""));
  }

  private static FieldChange withValues(String path, String values) {
    int arrow = values.indexOf(ARROW);
    if (arrow < 0) {
      return new FieldChange(path, ChangeVerb.CHANGED, "", values);
    }
    var before = values.substring(0, arrow);
    var after = values.substring(arrow + ARROW.length());
    var verb =
        before.equals(NONE)
            ? ChangeVerb.ADDED
            : after.equals(NONE) ? ChangeVerb.REMOVED : ChangeVerb.CHANGED;
    return new FieldChange(path, verb, before, after);
  }

  FieldChange at(String other) {
    return new FieldChange(other, verb, before, after);
  }

  FieldChange withoutValues() {
    return new FieldChange(path, verb, "", "");
  }

  boolean hasValues() {
    return !after.isEmpty();
  }

  /// The value that has come or gone.
  String value() {
    return verb == ChangeVerb.REMOVED ? before : after;
  }

  /// The changes of the fields of an object that has come or gone as a whole; else this change.
  List<FieldChange> fields() {
    if (verb == ChangeVerb.CHANGED || !value().startsWith("{\"")) {
      return List.of(this);
    }
    var fields = new ArrayList<FieldChange>();
    collect(path, object(), fields);
    if (fields.isEmpty() || !value().endsWith("}")) {
      fields.addFirst(withoutValues());
    }
    return List.copyOf(fields);
  }

  private void collect(String at, Value value, List<FieldChange> fields) {
    if (value instanceof Value.Fields(var members)) {
      members.forEach((name, member) -> collect(at + "." + name, member, fields));
    } else if (value.isTrue() || value instanceof Value.Text || at.endsWith(".Parallelism")) {
      // A parallelism of 0 means all tasks at once.
      var text = value.text().isEmpty() ? "\"\"" : value.text();
      fields.add(
          verb == ChangeVerb.ADDED
              ? new FieldChange(at, verb, NONE, text)
              : new FieldChange(at, verb, text, NONE));
    }
  }

  /// The [#value] as JSON. Of one that is cut off, the fields that are whole.
  Value object() {
    var text = value();
    for (int end = text.length(); end > 0; end = text.lastIndexOf(',', end - 1)) {
      for (int open = 0; open <= DEPTH_MAX; open++) {
        try {
          return JsonText.read(text.substring(0, end) + "}".repeat(open));
        } catch (IllegalArgumentException _) {
          // More objects are open, or the cut is within a field.
        }
      }
    }
    return Value.noFields();
  }
}
