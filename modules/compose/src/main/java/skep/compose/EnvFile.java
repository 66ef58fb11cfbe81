package skep.compose;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.base.text.TextFile;
import skep.compose.Interpolation.LimitExceeded;

/// Reader of environment files. There are two formats: in Docker's, the value is everything after
/// the `=`; Compose's has quotes, comments and variables. A fault quotes no line and no value: they
/// may be secrets.
final class EnvFile {
  private static final int LENGTH_MAX = 1 << 20;
  private static final String NO_VARIABLE = "the line is not NAME=VALUE";
  private static final String BLANKS = " \t\u000b\f\u00a0";
  private static final Pattern NAME =
      Pattern.compile("(?:export[ \\t]+)?([\\p{L}\\p{N}_.\\-\\[\\]]+)[ \\t\\r\u00a0]*");
  private static final Pattern ESCAPE = Pattern.compile("\\\\([abfnrtv\"\\\\$]|0[0-3][0-7]{2})");

  private static final String STACK_DIFFERS =
      "Compose and `skep up` read another value: here a value that begins with # is empty, and an"
          + " unset $NAME within a default stays as it is; in single quotes both read the same";

  /// One variable of a file.
  record EnvStatement(String name, String text) {}

  private final List<EnvStatement> statements = new ArrayList<>();
  private final String file;
  private final String text;
  private final Variables client;
  private final ComposeFaults faults;
  private final SortedMap<String, String> values = new TreeMap<>();
  private final SortedMap<String, ComposeNode.Place> places = new TreeMap<>();
  private SortedMap<String, String> earlier = new TreeMap<>();
  private int line = 1;

  private EnvFile(String file, byte[] bytes, Variables client, ComposeFaults faults) {
    this.file = file;
    this.client = client;
    this.faults = faults;
    boolean isReadable = bytes.length <= LENGTH_MAX && !TextFile.isUtf16(bytes);
    this.text = isReadable ? TextFile.decode(bytes) : "";
    if (!isReadable) {
      fault(TextFile.isUtf16(bytes) ? TextFile.NOT_UTF_8 : "the file has more than 1 MiB");
    }
  }

  /// Reads Docker's format.
  ///
  /// @param client has the values of names without one
  static SortedMap<String, String> raw(
      String file, byte[] bytes, Variables client, ComposeFaults faults) {
    return new EnvFile(file, bytes, client, faults).readRaw().values;
  }

  /// Reads Docker's format, and warns of each value that Compose reads differently. A file that
  /// only Compose can read, for example with `export`, is read by its rules.
  static SortedMap<String, String> forStack(
      String file, byte[] bytes, Variables client, ComposeFaults faults) {
    var raw = new EnvFile(file, bytes, client, new ComposeFaults()).readRaw();
    var compose = new EnvFile(file, bytes, client, new ComposeFaults()).read();
    if (!raw.faults.isEmpty()) {
      return compose.faults.isEmpty()
          ? read(file, bytes, client, new TreeMap<>(), faults)
          : raw(file, bytes, client, faults);
    }
    raw.values.forEach((name, value) -> {
      if (!value.equals(compose.values.get(name))) {
        faults.warn(
            raw.places.getOrDefault(name, ComposeNode.Place.NOWHERE), name, difference(value));
      }
    });
    return raw.values;
  }

  private static String difference(String raw) {
    var what =
        raw.matches("(?s)\\s*[\"'].*")
            ? "the quotes are"
            : raw.contains(" #")
                ? "the comment is"
                : raw.contains("$") ? "each $ is" : "the spaces are";
    return what
        + " part of the value, as in docker stack deploy; `skep up` reads it as Compose does";
  }

  /// Reads Compose's format.
  ///
  /// @param client has the values of names without one, and of variables in values
  /// @param earlier variables of the files before this one, which values may refer to as well
  static SortedMap<String, String> read(
      String file,
      byte[] bytes,
      Variables client,
      SortedMap<String, String> earlier,
      ComposeFaults faults) {
    var reader = new EnvFile(file, bytes, client, faults);
    reader.earlier = earlier;
    reader.read();
    if (client.dialect() == Dialect.STACK) {
      var ofCompose = new Variables(client.values(), Dialect.COMPOSE, client.project());
      var compose = read(file, bytes, ofCompose, earlier, new ComposeFaults());
      reader.places.forEach((name, place) -> {
        if (!Objects.equals(reader.values.get(name), compose.get(name))) {
          faults.warn(place, name, STACK_DIFFERS);
        }
      });
    }
    return reader.values;
  }

  /// The variables of a file in Compose's format, as they are written.
  static List<EnvStatement> statements(byte[] bytes) {
    var none = new Variables(new TreeMap<>(), Dialect.COMPOSE, "");
    return new EnvFile("", bytes, none, new ComposeFaults()).read().statements;
  }

  private ComposeNode.Place place() {
    return new ComposeNode.Place(file, line, 1);
  }

  private void fault(String message) {
    faults.fault(place(), "", message);
  }

  private void put(String name, String value) {
    if (value.indexOf('\ufffd') >= 0) {
      fault("the value of %s is not UTF-8; save the file as UTF-8".formatted(name));
    }
    values.put(name, value);
    places.put(name, place());
  }

  private EnvFile readRaw() {
    for (var full : text.split("\r?\n", -1)) {
      var content = full.stripLeading();
      if (!content.isEmpty() && !content.startsWith("#")) {
        int equals = content.indexOf('=');
        var name = equals < 0 ? content : content.substring(0, equals);
        if (name.isEmpty() || name.chars().anyMatch(Character::isWhitespace)) {
          fault(NO_VARIABLE);
        } else if (equals < 0) {
          client.value(name).ifPresent(value -> put(name, value));
        } else {
          put(name, content.substring(equals + 1));
        }
      }
      line++;
    }
    return this;
  }

  private EnvFile read() {
    int at = 0;
    while (at < text.length()) {
      char c = text.charAt(at);
      int next = isBlank(c) ? at + 1 : c == '#' ? lineEnd(at) : variable(at);
      var name = NAME.matcher(text).region(at, next);
      if (name.lookingAt()) {
        statements.add(new EnvStatement(name.group(1), text.substring(at, next)));
      }
      for (; at < next; at++) {
        line += text.charAt(at) == '\n' ? 1 : 0;
      }
    }
    return this;
  }

  private static boolean isBlank(char c) {
    return Character.isWhitespace(c) || c == '\u00a0';
  }

  private int lineEnd(int from) {
    int end = text.indexOf('\n', from);
    return end < 0 ? text.length() : end;
  }

  /// Reads the variable that begins at `from`; returns its end.
  private int variable(int from) {
    var match = NAME.matcher(text).region(from, text.length());
    int end = lineEnd(from);
    if (!match.lookingAt()) {
      fault(NO_VARIABLE);
      return end;
    }
    var name = match.group(1);
    int at = match.end();
    if (at >= end) {
      client.value(name).ifPresent(value -> put(name, value));
      return end;
    }
    if (text.charAt(at) != '=' && text.charAt(at) != ':') {
      fault(NO_VARIABLE);
      return end;
    }
    at++;
    while (at < end && BLANKS.indexOf(text.charAt(at)) >= 0) {
      at++;
    }
    char quote = at < end ? text.charAt(at) : '\n';
    if (quote != '"' && quote != '\'') {
      fill(name, unquoted(name, at, end));
      return end;
    }
    int close = at + 1;
    while (close < text.length() && text.charAt(close) != quote) {
      close += text.charAt(close) == '\\' ? 2 : 1;
    }
    if (close >= text.length()) {
      fault("the quote of %s is not closed".formatted(name));
      return text.length();
    }
    var value = text.substring(at + 1, close);
    if (quote == '"') {
      fill(
          name,
          ESCAPE.matcher(value).replaceAll(m -> Matcher.quoteReplacement(escaped(m.group(1)))));
    } else {
      put(name, value.replace("\\'", "'"));
    }
    return close + 1;
  }

  /// A comment needs a space before it and a value before that, as in Compose.
  private String unquoted(String name, int start, int end) {
    var value = text.substring(start, end);
    if (value.startsWith("#")) {
      if (client.dialect() == Dialect.STACK) {
        return "";
      }
      if (isBlank(text.charAt(start - 1))) {
        faults.warn(place(), name, "the comment is the value, as in Compose; write \"\" before it");
      }
    }
    int length = value.contains(" #") ? value.indexOf(" #") : value.length();
    while (length > 0 && isBlank(value.charAt(length - 1))) {
      length--;
    }
    return value.substring(0, length);
  }

  /// The text for what follows a backslash.
  private static String escaped(String escape) {
    return switch (escape.charAt(0)) {
      case 'n' -> "\n";
      case 'r' -> "\r";
      case 't' -> "\t";
      case 'f' -> "\f";
      case 'b' -> "\b";
      case 'a' -> "\u0007";
      case 'v' -> "\u000b";
      case '$' -> "$$";
      case '0' -> Character.toString(Integer.parseInt(escape, 8));
      default -> escape;
    };
  }

  private Optional<String> lookup(String name) {
    return client
        .value(name)
        .or(() -> Optional.ofNullable(values.get(name)))
        .or(() -> Optional.ofNullable(earlier.get(name)));
  }

  private void fill(String name, String value) {
    // The missing variable is not named: in pa$word it is half of a password.
    var interpolation =
        new Interpolation(
            this::lookup,
            _ -> {
              faults.warn(
                  place(),
                  name,
                  "a $ in the value names a variable that is not set and counts as empty;"
                      + " for a dollar sign write $$ or use single quotes");
              return "";
            },
            client.dialect());
    try {
      put(name, value.indexOf('$') < 0 ? value : faults.expanded(() -> interpolation.fill(value)));
    } catch (LimitExceeded e) {
      faults.fault(place(), name, e);
    } catch (IllegalArgumentException _) {
      fault(
          name + ": a ${...} cannot be filled in; set its variable, or write $$ for a dollar sign");
    }
  }
}
