package skep.model;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonException;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import org.jspecify.annotations.Nullable;

/// JSON adapter for texts. The library's own reader accepts at most 32 KiB, and its writer throws
/// at an unpaired surrogate. {@link JsonSyntax} refuses such texts from outside; our own are
/// written with a replacement character.
public final class TextJson implements JsonAdapter<String> {
  private static final char REPLACEMENT = '\ufffd';

  @Override
  public void toJson(JsonWriter writer, @Nullable String value) {
    if (value == null) {
      writer.nullValue();
    } else {
      writer.value(valid(value));
    }
  }

  @Override
  public @Nullable String fromJson(JsonReader reader) {
    return reader.isNullValue() ? null : read(reader);
  }

  /// Reads the text at the reader's position.
  public static String read(JsonReader reader) {
    if (reader.currentToken() != JsonReader.Token.STRING) {
      throw new JsonException("expected a text " + reader.location());
    }
    // Includes the quotes and trailing blanks.
    var raw = reader.readRaw();
    return unescaped(raw, 1, raw.lastIndexOf('"'));
  }

  /// Decodes the JSON text between `from` and `to`.
  static String unescaped(String json, int from, int to) {
    int backslash = json.indexOf('\\', from);
    if (backslash < 0 || backslash >= to) {
      return json.substring(from, to);
    }
    var text = new StringBuilder(to - from);
    int at = from;
    while (backslash >= 0 && backslash < to) {
      text.append(json, at, backslash);
      char kind = json.charAt(backslash + 1);
      at = backslash + 2;
      switch (kind) {
        case 'b' -> text.append('\b');
        case 'f' -> text.append('\f');
        case 'n' -> text.append('\n');
        case 'r' -> text.append('\r');
        case 't' -> text.append('\t');
        case 'u' -> {
          text.append((char) Integer.parseInt(json, at, at + 4, 16));
          at += 4;
        }
        default -> text.append(kind);
      }
      backslash = json.indexOf('\\', at);
    }
    text.append(json, at, to);
    return text.toString();
  }

  /// `text` with each unpaired surrogate replaced.
  static String valid(String text) {
    int at = unpaired(text, 0);
    if (at == text.length()) {
      return text;
    }
    var valid = new StringBuilder(text);
    for (; at < valid.length(); at = unpaired(valid, at)) {
      valid.setCharAt(at, REPLACEMENT);
    }
    return valid.toString();
  }

  /// Index of the first unpaired surrogate at or after `from`; the length if there is none.
  private static int unpaired(CharSequence text, int from) {
    int length = text.length();
    for (int i = from; i < length; i++) {
      char c = text.charAt(i);
      if (Character.isSurrogate(c)) {
        boolean isPair =
            Character.isHighSurrogate(c)
                && i + 1 < length
                && Character.isLowSurrogate(text.charAt(i + 1));
        if (!isPair) {
          return i;
        }
        i++;
      }
    }
    return length;
  }
}
