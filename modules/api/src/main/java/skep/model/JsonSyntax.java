package skep.model;

/// Validator of JSON text. It runs before the parser, in one pass and without recursion, and checks
/// that the text is well-formed (RFC 8259), valid Unicode, and limited in depth and in the size of
/// numbers. The JSON library relies on that: its parser reads past the end of a text that ends
/// within an escape, and recurses for each level that it skips; its writer throws at an unpaired
/// surrogate.
public final class JsonSyntax {
  private static final int NUMBER_LENGTH_MAX = 32;

  private final byte[] json;
  private int at;

  private JsonSyntax(byte[] json) {
    this.json = json;
  }

  /// @throws IllegalArgumentException saying what is wrong, and where
  public static void check(byte[] json) {
    new JsonSyntax(json).whole();
  }

  private void whole() {
    // One bit for each level, the innermost lowest: 1 for an object, 0 for a list.
    long objects = 0;
    int depth = 0;
    boolean isValueNext = true;
    while (true) {
      if (isValueNext) {
        byte first = next();
        if (first == '{' || first == '[') {
          if (++depth > Limits.JSON_DEPTH_MAX) {
            throw wrong("more than " + Limits.JSON_DEPTH_MAX + " levels");
          }
          boolean isObject = first == '{';
          objects = objects << 1 | (isObject ? 1 : 0);
          skipBlanks();
          if (at < json.length && json[at] != (isObject ? '}' : ']')) {
            if (isObject) {
              name();
            }
            continue;
          }
        } else {
          scalar(first);
        }
      }
      if (depth == 0) {
        skipBlanks();
        if (at < json.length) {
          throw wrong("something follows after its end");
        }
        return;
      }
      boolean isObject = (objects & 1) == 1;
      byte token = next();
      isValueNext = token == ',';
      if (isValueNext) {
        if (isObject) {
          name();
        }
      } else if (token == (isObject ? '}' : ']')) {
        objects >>>= 1;
        depth--;
      } else {
        at--;
        throw wrong("expected ',' or '" + (isObject ? "}'" : "]'"));
      }
    }
  }

  private void name() {
    if (next() != '"') {
      at--;
      throw wrong("expected a name in double quotes");
    }
    string();
    if (next() != ':') {
      at--;
      throw wrong("expected ':'");
    }
  }

  private void scalar(byte first) {
    switch (first) {
      case '"' -> string();
      case 't' -> word("true");
      case 'f' -> word("false");
      case 'n' -> word("null");
      default -> number();
    }
  }

  /// Reads a string, from after its opening quote to after its closing quote.
  private void string() {
    while (at < json.length) {
      byte b = json[at++];
      if (b == '"') {
        return;
      }
      if (b == '\\') {
        escape();
      } else if (b >= 0 && b < ' ') {
        at--;
        throw wrong("a control character in a text");
      }
    }
    throw wrong("it ends within a text");
  }

  private void escape() {
    int kind = at < json.length ? json[at++] : -1;
    if (kind == 'u') {
      char first = hexadecimal();
      boolean isPair =
          Character.isHighSurrogate(first)
              && at + 1 < json.length
              && json[at] == '\\'
              && json[at + 1] == 'u';
      if (isPair) {
        at += 2;
      }
      if (Character.isSurrogate(first) && !(isPair && Character.isLowSurrogate(hexadecimal()))) {
        throw wrong("a text is not valid Unicode: half a character");
      }
    } else if (kind < 0 || "\"\\/bfnrt".indexOf(kind) < 0) {
      at--;
      throw wrong("no such escape");
    }
  }

  private char hexadecimal() {
    int value = 0;
    for (int end = at + 4; at < end; at++) {
      int digit = at < json.length ? Character.digit(json[at], 16) : -1;
      if (digit < 0) {
        throw wrong("expected four hexadecimal digits");
      }
      value = value << 4 | digit;
    }
    return (char) value;
  }

  private void word(String word) {
    at--;
    for (int i = 0; i < word.length(); i++) {
      if (at + i >= json.length || json[at + i] != word.charAt(i)) {
        throw wrong("expected a value");
      }
    }
    at += word.length();
  }

  /// Reads a number: `-12.5e+3`
  private void number() {
    int start = --at;
    if (at < json.length && json[at] == '-') {
      at++;
    }
    int whole = at;
    digits();
    boolean isPadded = json[whole] == '0' && at > whole + 1;
    if (at < json.length && json[at] == '.') {
      at++;
      digits();
    }
    int exponent = at;
    if (at < json.length && (json[at] | 0x20) == 'e') {
      at++;
      if (at < json.length && (json[at] == '+' || json[at] == '-')) {
        at++;
      }
      digits();
    }
    // 1e999999999 is short, but as a whole number it would fill the memory.
    if (isPadded || at - start > NUMBER_LENGTH_MAX || at - exponent > 4) {
      at = start;
      throw wrong("no number that fits");
    }
  }

  private void digits() {
    int start = at;
    while (at < json.length && json[at] >= '0' && json[at] <= '9') {
      at++;
    }
    if (at == start) {
      throw wrong("expected a value");
    }
  }

  private byte next() {
    skipBlanks();
    if (at >= json.length) {
      throw wrong("it breaks off");
    }
    return json[at++];
  }

  private void skipBlanks() {
    while (at < json.length
        && (json[at] == ' ' || json[at] == '\n' || json[at] == '\r' || json[at] == '\t')) {
      at++;
    }
  }

  private IllegalArgumentException wrong(String what) {
    return new IllegalArgumentException("not JSON: %s at byte %d".formatted(what, at));
  }
}
