package skep.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// One part of `type=bind,source=/a,readonly`.
///
/// @param value empty when there is no `=`
/// @deprecated This type is internal to skep.
@Deprecated(since = "0.6.0")
public record KeyValue(String key, String value, boolean hasValue) {
  public static KeyValue of(String text) {
    int equals = text.indexOf('=');
    var key = (equals < 0 ? text : text.substring(0, equals)).strip().toLowerCase(Locale.ROOT);
    return new KeyValue(key, equals < 0 ? "" : text.substring(equals + 1), equals >= 0);
  }

  /// Splits at commas outside double quotes, as Go's CSV reader does.
  public static List<KeyValue> list(String text) {
    var fields = new ArrayList<KeyValue>();
    var part = new StringBuilder();
    boolean isQuoted = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"') {
        isQuoted = !isQuoted;
      } else if (c == ',' && !isQuoted) {
        fields.add(of(part.toString()));
        part.setLength(0);
      } else {
        part.append(c);
      }
    }
    fields.add(of(part.toString()));
    return fields;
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
