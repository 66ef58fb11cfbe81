package skep.model;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/// JSON adapter for times. The JDK's parser, which takes ten times as long, reads only what has
/// another form than skep and Docker write.
final class TimeJson implements JsonAdapter<Instant> {
  private static final String FORM = "0000-00-00T00:00:00";
  private static final int NANOS_DIGITS = 9;

  @Override
  public void toJson(JsonWriter writer, @Nullable Instant time) {
    writer.value(String.valueOf(time));
  }

  @Override
  public Instant fromJson(JsonReader reader) {
    return read(reader.readString());
  }

  /// Reads `2026-01-02T03:04:05Z`, with or without a fraction.
  static Instant read(String text) {
    int end = text.length() - 1;
    int fraction = end - FORM.length();
    if (!hasForm(text) || fraction == 1 || fraction > NANOS_DIGITS + 1) {
      return Instant.parse(text);
    }
    var day = LocalDate.of(number(text, 0, 4), number(text, 5, 7), number(text, 8, 10));
    var time = LocalTime.of(number(text, 11, 13), number(text, 14, 16), number(text, 17, 19));
    long nanos = fraction == 0 ? 0 : number(text, FORM.length() + 1, end);
    for (int digits = Math.max(0, fraction - 1); digits < NANOS_DIGITS; digits++) {
      nanos *= 10;
    }
    return Instant.ofEpochSecond(day.toEpochSecond(time, ZoneOffset.UTC), nanos);
  }

  private static boolean hasForm(String text) {
    int end = text.length() - 1;
    if (end < FORM.length() || text.charAt(end) != 'Z') {
      return false;
    }
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      char wanted = i < FORM.length() ? FORM.charAt(i) : i == FORM.length() ? '.' : '0';
      if (wanted == '0' ? c < '0' || c > '9' : c != wanted) {
        return false;
      }
    }
    // A leap second, and the end of a day written as 24:00.
    return number(text, 11, 13) < 24 && number(text, 17, 19) < 60;
  }

  private static int number(String digits, int from, int to) {
    int number = 0;
    for (int i = from; i < to; i++) {
      number = 10 * number + digits.charAt(i) - '0';
    }
    return number;
  }
}
