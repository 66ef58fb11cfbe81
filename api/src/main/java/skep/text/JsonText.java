package skep.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.JsonTokenId;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.TreeMap;

/// JSON text of values: reading, one-line writing, and Docker's four-space layout.
public final class JsonText {
  private static final int MAX_DEPTH = 200;

  private JsonText() {}

  /// @throws IllegalArgumentException saying at which character the text stops being JSON
  public static Value read(String json) {
    try (var parser = ParserHolder.FACTORY.createParser(json)) {
      parser.nextToken();
      var value = value(parser);
      if (parser.nextToken() != null) {
        throw new JsonParseException(parser, "text after the value");
      }
      return value;
    } catch (StreamConstraintsException e) {
      throw new IllegalArgumentException("JSON is nested more than " + MAX_DEPTH + " levels", e);
    } catch (IOException e) {
      long at = e instanceof JsonParseException wrong ? wrong.getLocation().getCharOffset() : 0;
      throw new IllegalArgumentException("not JSON at character " + at, e);
    }
  }

  /// Loaded at the first read, so that writing does not pay for it.
  private static final class ParserHolder {
    static final JsonFactory FACTORY =
        new JsonFactoryBuilder()
            .enable(
                JsonReadFeature.ALLOW_TRAILING_COMMA, JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .build();
  }

  private static Value value(JsonParser parser) throws IOException {
    return switch (parser.currentTokenId()) {
      case JsonTokenId.ID_START_OBJECT -> {
        var fields = new LinkedHashMap<String, Value>();
        for (var name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
          parser.nextToken();
          fields.put(name, value(parser));
        }
        yield new Value.Fields(fields);
      }
      case JsonTokenId.ID_START_ARRAY -> {
        var items = new ArrayList<Value>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(value(parser));
        }
        yield new Value.Items(items);
      }
      case JsonTokenId.ID_STRING -> new Value.Text(parser.getText());
      case JsonTokenId.ID_NUMBER_INT, JsonTokenId.ID_NUMBER_FLOAT ->
          new Value.Num(parser.getText());
      case JsonTokenId.ID_TRUE, JsonTokenId.ID_FALSE -> Value.of(parser.getBooleanValue());
      case JsonTokenId.ID_NULL -> Value.nothing();
      default -> throw new JsonParseException(parser, "no value");
    };
  }

  /// On one line, fields in their order.
  public static String write(Value value) {
    var out = new StringBuilder();
    append(out, value, "", "");
    return out.toString();
  }

  /// The same JSON with each character beyond ASCII as an escape.
  public static String ascii(String json) {
    int at = 0;
    while (at < json.length() && json.charAt(at) < 0x80) {
      at++;
    }
    if (at == json.length()) {
      return json;
    }
    var out = new StringBuilder(json.length()).append(json, 0, at);
    for (; at < json.length(); at++) {
      char c = json.charAt(at);
      if (c < 0x80) {
        out.append(c);
      } else {
        out.append("\\u").append(HexFormat.of().toHexDigits(c));
      }
    }
    return out.toString();
  }

  /// On one line, fields by name, as Go writes a map.
  public static String writeSorted(Value.Fields row) {
    return write(new Value.Fields(new TreeMap<>(row.values())));
  }

  /// Over many lines with four spaces per level, as `docker inspect` prints.
  public static String writeIndented(Value value) {
    var out = new StringBuilder();
    append(out, value, "    ", "\n");
    return out.toString();
  }

  private static void append(StringBuilder out, Value value, String indent, String newline) {
    switch (value) {
      case Value.Nothing() -> out.append("null");
      case Value.Bool(var bool) -> out.append(bool);
      case Value.Num(var digits) -> out.append(digits);
      case Value.Text(var string) -> quote(out, string);
      case Value.Items(var values) -> {
        var next = newline + indent;
        var separator = "[" + next;
        for (var item : values) {
          out.append(separator);
          append(out, item, indent, next);
          separator = "," + next;
        }
        out.append(values.isEmpty() ? "[]" : newline + "]");
      }
      case Value.Fields(var values) -> {
        var next = newline + indent;
        var separator = "{" + next;
        for (var field : values.entrySet()) {
          out.append(separator);
          quote(out, field.getKey());
          out.append(indent.isEmpty() ? ":" : ": ");
          append(out, field.getValue(), indent, next);
          separator = "," + next;
        }
        out.append(values.isEmpty() ? "{}" : newline + "}");
      }
    }
  }

  private static void quote(StringBuilder out, String string) {
    out.append('"');
    for (int i = 0; i < string.length(); i++) {
      char c = string.charAt(i);
      switch (c) {
        case '"' -> out.append("\\\"");
        case '\\' -> out.append("\\\\");
        case '\n' -> out.append("\\n");
        case '\r' -> out.append("\\r");
        case '\t' -> out.append("\\t");
        default -> {
          if (c < ' ') {
            out.append("\\u00").append(Character.forDigit(c >> 4, 16));
            out.append(Character.forDigit(c & 15, 16));
          } else {
            out.append(c);
          }
        }
      }
    }
    out.append('"');
  }
}
