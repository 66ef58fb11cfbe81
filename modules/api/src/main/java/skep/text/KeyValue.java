package skep.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// One part of `type=bind,source=/a,readonly`.
///
/// @param value empty when there is no `=`
public record KeyValue(String key, String value, boolean hasValue) {
  public static KeyValue of(String text) {
    int equals = text.indexOf('=');
    var key = (equals < 0 ? text : text.substring(0, equals)).strip().toLowerCase(Locale.ROOT);
    return new KeyValue(key, equals < 0 ? "" : text.substring(equals + 1), equals >= 0);
  }

  /// Splits at commas outside double quotes, as Go's CSV reader does.
  public static List<KeyValue> list(String text) {
    return split(text).stream()
        .map(KeyValue::unquoted)
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /// Reads one result of [#split].
  public static KeyValue unquoted(String part) {
    return of(part.replace("\"", ""));
  }

  /// The parts of [#list] as they were written, with their quotes.
  public static List<String> split(String text) {
    var parts = new ArrayList<String>();
    int from = 0;
    boolean isQuoted = false;
    for (int i = 0; i < text.length(); i++) {
      isQuoted ^= text.charAt(i) == '"';
      if (text.charAt(i) == ',' && !isQuoted) {
        parts.add(text.substring(from, i));
        from = i + 1;
      }
    }
    parts.add(text.substring(from));
    return parts;
  }

  /// @throws IllegalArgumentException without a value
  public String needed() {
    if (!hasValue) {
      throw new IllegalArgumentException("invalid field '" + key + "' must be a key=value pair");
    }
    return value;
  }

  /// @throws IllegalArgumentException unless the value is true, false or absent
  public boolean isOn() {
    return !hasValue
        || switch (value.toLowerCase(Locale.ROOT)) {
          case "true", "1" -> true;
          case "false", "0" -> false;
          default ->
              throw new IllegalArgumentException("invalid value for %s: %s".formatted(key, value));
        };
  }
}
