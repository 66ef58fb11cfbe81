package skep.base.text;

import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.text.JsonText;
import skep.text.Value;

/// YAML of values, for people and for programs that like it better than JSON: block style, two
/// spaces, strings quoted as JSON where YAML could take them for something else.
public final class YamlText {
  /// What no reader of YAML 1.1 or 1.2 takes for a number, a date, true, null or punctuation.
  private static final Pattern PLAIN =
      Pattern.compile("(~/)?[A-Za-z/_][A-Za-z0-9_./@+-]*|\\d+([.]\\d+){3}(/\\d+)?");

  private static final List<String> WORDS =
      List.of("true", "false", "yes", "no", "on", "off", "null", "y", "n");

  private final UnaryOperator<String> quoting;

  private YamlText(UnaryOperator<String> quoting) {
    this.quoting = quoting;
  }

  /// Lines, each ended by a newline.
  public static String write(Value value) {
    return write(value, YamlText::text);
  }

  /// @param quoting turns a name or a string into a scalar
  public static String write(Value value, UnaryOperator<String> quoting) {
    return new YamlText(quoting).document(value);
  }

  private String document(Value value) {
    var out = new StringBuilder();
    switch (value) {
      case Value.Fields(var fields) when !fields.isEmpty() -> block(out, value, 0);
      case Value.Items(var items) when !items.isEmpty() -> block(out, value, 0);
      default -> out.append(scalar(value)).append('\n');
    }
    return out.toString();
  }

  /// An object for people to edit: each field, and each item of its lists, on one line.
  public static String compact(Value object) {
    var out = new StringBuilder();
    object
        .fields()
        .forEach((name, field) -> {
          out.append(text(name)).append(':');
          if (field.items().isEmpty()) {
            out.append(' ').append(line(field));
          }
          field.items().forEach(item -> out.append("\n  - ").append(line(item)));
          out.append('\n');
        });
    return out.toString();
  }

  private static String line(Value value) {
    return switch (value) {
      case Value.Fields(var fields) ->
          fields.entrySet().stream()
              .map(field -> text(field.getKey()) + ": " + line(field.getValue()))
              .collect(Collectors.joining(", ", "{", "}"));
      case Value.Items(var items) ->
          items.stream().map(YamlText::line).collect(Collectors.joining(", ", "[", "]"));
      case Value.Text(var text) -> text(text);
      default -> JsonText.write(value);
    };
  }

  private void block(StringBuilder out, Value value, int depth) {
    switch (value) {
      case Value.Fields(var fields) ->
          fields.forEach((name, field) -> {
            out.repeat("  ", depth).append(quoting.apply(name)).append(':');
            rest(out, field, depth + 1);
          });
      case Value.Items(var items) ->
          items.forEach(item -> {
            if (item instanceof Value.Fields(var fields) && !fields.isEmpty()) {
              var inner = new StringBuilder();
              block(inner, item, depth + 1);
              // the first line begins with the dash instead of its indentation
              out.repeat("  ", depth).append("- ").append(inner.substring(2 * (depth + 1)));
            } else {
              out.repeat("  ", depth).append('-');
              rest(out, item, depth + 1);
            }
          });
      default -> out.append(scalar(value)).append('\n');
    }
  }

  /// What follows a name or a dash.
  private void rest(StringBuilder out, Value value, int depth) {
    boolean isBlock =
        (value instanceof Value.Fields(var fields) && !fields.isEmpty())
            || (value instanceof Value.Items(var items) && !items.isEmpty());
    if (isBlock) {
      out.append('\n');
      block(out, value, depth);
    } else {
      out.append(' ').append(scalar(value)).append('\n');
    }
  }

  private String scalar(Value value) {
    return switch (value) {
      case Value.Text(var text) -> quoting.apply(text);
      case Value.Nothing _, Value.Bool _, Value.Num _, Value.Items _, Value.Fields _ ->
          JsonText.write(value);
    };
  }

  private static String text(String text) {
    boolean isPlain =
        PLAIN.matcher(text).matches() && !WORDS.contains(text.toLowerCase(Locale.ROOT));
    return isPlain ? text : JsonText.write(Value.of(text));
  }
}
