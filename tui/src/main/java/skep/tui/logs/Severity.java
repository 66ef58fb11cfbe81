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
      "trace|debug|info|notice|log|warn|warning|error|err|fatal|panic|crit|critical|severe|alert|emerg";

  /// A level in capitals, in brackets or as a field; glog's letter; the status in an access log;
  /// the start of a stack trace; or a warning of MySQL, PHP, Python or Node.js. The first one
  /// counts, so `INFO retry after an Error` is none.
  private static final Pattern LEVEL =
      Pattern.compile(
          "\\b(%s)\\b|(?:\\[|(?:level|lvl)\"?[=:] ?\"?|^)(%s)(?=[\\]\": ]|$)"
                  .formatted(LEVELS.toUpperCase(Locale.ROOT), LEVELS)
              + "|^([IWEF])\\d{4} |HTTP/[\\d.]+\" (\\d)\\d\\d\\b|(Exception|Error|^Traceback)\\b"
              + "|(Warning)[\\]:]");

  /// The further lines of an error in Java, Python, Node.js, Go and PostgreSQL.
  private static final Pattern CONTINUATION =
      Pattern.compile(
          "^(\\s|$|Caused by|goroutine \\d|created by |[\\w./*()\\[\\]-]++(?<=\\))$|[\\w./*()-]+\\(0x)"
              + "|\\b(DETAIL|HINT|CONTEXT|STATEMENT|QUERY):  ");

  public static Severity of(String text) {
    var found = LEVEL.matcher(text).region(0, Math.min(text.length(), HEAD_CHARS));
    if (!found.find()) {
      return UNKNOWN;
    }
    int group = 1;
    while (found.group(group) == null) {
      group++;
    }
    return switch (found.group(group).toLowerCase(Locale.ROOT)) {
      case "trace", "debug", "info", "notice", "log", "i", "1", "2", "3", "4" -> INFO;
      case "warn", "warning", "w" -> WARNING;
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
