package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Reader of environment files. There are two formats: in Docker's, the value is everything after
/// the `=`; Compose's has quotes, comments and variables. A fault quotes no line and no value: they
/// may be secrets.
final class EnvFile {
  private static final String NO_VARIABLE = "the line is not NAME=VALUE";
  private static final Pattern NAME = Pattern.compile("(?:export\\s+)?([\\w.\\-\\[\\]]+)[ \\t]*");
  private static final Pattern ESCAPE = Pattern.compile("\\\\([abfnrtv\"\\\\$])");

  private final String file;
  private final String text;
  private final Variables client;
  private final ComposeFaults faults;
  private final SortedMap<String, String> values = new TreeMap<>();

  private EnvFile(String file, byte[] bytes, Variables client, ComposeFaults faults) {
    this.file = file;
    var decoded = new String(bytes, UTF_8);
    this.text = decoded.startsWith("\ufeff") ? decoded.substring(1) : decoded;
    this.client = client;
    this.faults = faults;
  }

  private void fault(int line, String message) {
    faults.fault(new ComposeNode.Place(file, line, 1), "", message);
  }

  /// Reads Docker's format. Warns about values that Compose would read differently.
  ///
  /// @param client has the values of names without one
  static SortedMap<String, String> raw(
      String file, byte[] bytes, Variables client, ComposeFaults faults) {
    var reader = new EnvFile(file, bytes, client, faults);
    reader.readRaw();
    return reader.values;
  }

  /// By Compose's rules.
  ///
  /// @param client has the values of names without one, and of variables in values
  static SortedMap<String, String> read(
      String file, byte[] bytes, Variables client, ComposeFaults faults) {
    var reader = new EnvFile(file, bytes, client, faults);
    reader.read();
    return reader.values;
  }

  private void readRaw() {
    int number = 0;
    for (var full : text.split("\r?\n", -1)) {
      number++;
      var line = full.stripLeading();
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      int equals = line.indexOf('=');
      var name = equals < 0 ? line : line.substring(0, equals);
      if (name.isEmpty() || name.chars().anyMatch(Character::isWhitespace)) {
        fault(number, NO_VARIABLE);
      } else if (equals < 0) {
        client.value(name).ifPresent(value -> values.put(name, value));
      } else {
        var value = line.substring(equals + 1);
        if (value.length() > 1 && "\"'".indexOf(value.charAt(0)) >= 0) {
          faults.warn(
              new ComposeNode.Place(file, number, 1),
              name,
              "the quotes are part of the value, as in docker stack deploy; leave them out");
        }
        values.put(name, value);
      }
    }
  }

  private void read() {
    int at = 0;
    while (at < text.length()) {
      char c = text.charAt(at);
      if (Character.isWhitespace(c)) {
        at++;
      } else if (c == '#') {
        at = lineEnd(at);
      } else {
        at = variable(at);
      }
    }
  }

  private int lineEnd(int from) {
    int end = text.indexOf('\n', from);
    return end < 0 ? text.length() : end;
  }

  private int line(int at) {
    return 1 + (int) text.substring(0, at).chars().filter(c -> c == '\n').count();
  }

  /// Reads the variable that begins at `from`; returns its end.
  private int variable(int from) {
    var name = NAME.matcher(text).region(from, text.length());
    int end = lineEnd(from);
    if (!name.lookingAt()) {
      fault(line(from), NO_VARIABLE);
      return end;
    }
    int at = name.end();
    if (at >= end || text.charAt(at) == '\r') {
      client.value(name.group(1)).ifPresent(value -> values.put(name.group(1), value));
      return end;
    }
    if (text.charAt(at) != '=' && text.charAt(at) != ':') {
      fault(line(from), NO_VARIABLE);
      return end;
    }
    at++;
    while (at < end && (text.charAt(at) == ' ' || text.charAt(at) == '\t')) {
      at++;
    }
    char quote = at < end ? text.charAt(at) : '\n';
    if (quote != '"' && quote != '\'') {
      var value = text.substring(at, end);
      int comment = value.startsWith("#") ? 0 : value.indexOf(" #");
      put(from, name.group(1), (comment < 0 ? value : value.substring(0, comment)).stripTrailing());
      return end;
    }
    int close = at + 1;
    while (close < text.length() && text.charAt(close) != quote) {
      close += text.charAt(close) == '\\' ? 2 : 1;
    }
    if (close >= text.length()) {
      fault(line(from), "the quote of %s is not closed".formatted(name.group(1)));
      return text.length();
    }
    var value = text.substring(at + 1, close);
    if (quote == '"') {
      put(from, name.group(1), ESCAPE.matcher(value).replaceAll(match -> escaped(match.group(1))));
    } else {
      values.put(name.group(1), value.replace("\\'", "'"));
    }
    return close + 1;
  }

  /// The character for the letter after a backslash, as a replacement text of a regular expression.
  private static String escaped(String letter) {
    return switch (letter) {
      case "n" -> "\n";
      case "r" -> "\r";
      case "t" -> "\t";
      case "f" -> "\f";
      case "b" -> "\b";
      case "a" -> "\u0007";
      case "v" -> "\u000b";
      case "$" -> "\\$\\$";
      case "\\" -> "\\\\";
      default -> letter;
    };
  }

  private void put(int from, String name, String value) {
    try {
      values.put(name, client.over(values).fill(value, _ -> {}));
    } catch (IllegalArgumentException _) {
      fault(
          line(from),
          name + ": a ${...} cannot be filled in; set its variable, or write $$ for a dollar sign");
    }
  }
}
