package skep.tui.logs;

import java.util.Locale;
import java.util.regex.Pattern;

/// How bad a log line says that it is.
public enum Severity {
  /// The line names no level.
  UNKNOWN,
  INFO,
  WARNING,
  ERROR;

  /// A level stands near the start of its line.
  private static final int HEAD_CHARS = 160;

  private static final String LEVELS =
      "trace|debug|info|notice|log|warn|warning|error|err|fatal|panic|crit|critical|severe|alert|emerg"
          + "|trc|trac|vrb|dbg|debu|dbug|inf|wrn|erro|eror|ftl|fata|pnc|pani|crt|emergency";

  /// A level in capitals, in brackets or as a field; glog's letter; the start of a stack trace; or
  /// a warning of MySQL, PHP, Python or Node.js. The first one counts, so `INFO retry after an
  /// Error` is none.
  private static final Pattern LEVEL =
      Pattern.compile(
          "\\b(%s)\\b|(?:\\[|(?:level|lvl)\"?[=:] ?\"?|^)(%s)(?=[\\]\": ]|$)"
                  .formatted(LEVELS.toUpperCase(Locale.ROOT), LEVELS)
              + "|^([IWEF])\\d{4} |(Exception|Error|^Traceback)\\b"
              + "|(Warning)[\\]:]");

  /// The status in an access log: after the request, as a field, or in Gin's column.
  private static final Pattern STATUS =
      Pattern.compile(
          "(?:HTTP/[\\d.]+\\\\?\" |\\b[A-Z]{3,7} /\\S*+ |[sS]tatus(?:_?[cC]ode)?\"?[=:] ?\"?|\\d \\| )"
              + "([1-5])\\d\\d(?![\\w.]| ms| bytes)");

  private static final Pattern REQUEST =
      Pattern.compile("\\b(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|HTTP(?=/))\\b");

  private static final Pattern LEVEL_FIELD = Pattern.compile("[ \"](level|lvl)\"?[=:] ?\"?\\w+");

  /// The words of a path or a URL are not levels.
  private static final Pattern PATH = Pattern.compile("(?<=[\\s\"=:])/[^\\s\"]*");

  /// The further lines of an error in Java, Python, Node.js, Go and PostgreSQL.
  private static final Pattern CONTINUATION =
      Pattern.compile(
          "^(\\s|$|Caused by|goroutine \\d|created by |[\\w./*()\\[\\]-]++(?<=\\))$|[\\w./*()-]+\\(0x)"
              + "|\\b(DETAIL|HINT|CONTEXT|STATEMENT|QUERY):  ");

  /// The status of a request decides, unless a field or the text before it has a worse level.
  public static Severity of(String text) {
    var request = REQUEST.matcher(text).region(0, Math.min(text.length(), 2 * HEAD_CHARS));
    var status = STATUS.matcher(text);
    if (!request.find() || !status.find()) {
      return named(text);
    }
    var field = LEVEL_FIELD.matcher(text);
    var words = field.find() ? field.group() : text.substring(0, request.start());
    var level = status.group(1).equals("5") ? ERROR : named(words);
    return level == UNKNOWN ? INFO : level;
  }

  private static Severity named(String text) {
    var head = text.substring(0, Math.min(text.length(), HEAD_CHARS));
    var found = LEVEL.matcher(PATH.matcher(head).replaceAll("/"));
    if (!found.find()) {
      return UNKNOWN;
    }
    int group = 1;
    while (found.group(group) == null) {
      group++;
    }
    return switch (found.group(group).toLowerCase(Locale.ROOT)) {
      case "trace", "debug", "info", "notice", "log", "i" -> INFO;
      case "trc", "trac", "vrb", "dbg", "debu", "dbug", "inf" -> INFO;
      case "warn", "warning", "wrn", "w" -> WARNING;
      default -> ERROR;
    };
  }

  /// Whether the line is a warning or an error, by its level or else by its words.
  static boolean isTrouble(String text) {
    var severity = of(text);
    return severity == UNKNOWN ? ErrorLines.hasErrorWord(text) : severity != INFO;
  }

  /// Whether the line belongs to the one before it.
  static boolean continues(String text) {
    return CONTINUATION.matcher(text).region(0, Math.min(text.length(), HEAD_CHARS)).find();
  }
}
