package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.SortedMap;

/// Receiver of header lines, as they stand in a message.
public interface LineReader {
  /// @param name begin of the name, which ends at `nameEnd`
  /// @param value begin of the value, which ends at `valueEnd`
  void line(HeaderName known, byte[] bytes, int name, int nameEnd, int value, int valueEnd);

  /// A line that is in no message.
  default LineReader add(String name, String value) {
    var bytes = (name + value).getBytes(ISO_8859_1);
    int middle = name.length();
    line(HeaderName.of(bytes, 0, middle), bytes, 0, middle, middle, bytes.length);
    return this;
  }

  /// The lines whose value is not empty.
  default void addAll(SortedMap<String, String> values) {
    for (var each : values.entrySet()) {
      if (!each.getValue().isEmpty()) {
        add(each.getKey(), each.getValue());
      }
    }
  }
}
