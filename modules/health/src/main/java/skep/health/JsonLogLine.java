package skep.health;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.text.JsonText;
import skep.text.Value;

/// A log line in JSON, as pino, zap, logrus, slog, bunyan and Serilog write it. Control characters
/// in its texts are escaped.
///
/// @param time as the line has it; empty: it has none
/// @param level in capitals; empty: it has none
/// @param message followed by the other fields as `name=value`
public record JsonLogLine(String time, String level, String message) {
  private static final List<String> TIMES =
      List.of("time", "ts", "timestamp", "@t", "Timestamp", "@timestamp");
  private static final List<String> LEVELS = List.of("level", "@l", "Level", "severity");
  private static final List<String> MESSAGES = List.of("msg", "message", "@m", "RenderedMessage");
  private static final List<String> TEMPLATES = List.of("@mt", "MessageTemplate");

  /// The levels 10 to 60 of pino and bunyan.
  private static final List<String> NUMBERED =
      List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL");

  private static final Pattern HOLE = Pattern.compile("\\{[@$]?(\\w+)(?:[,:][^{}]*)?}");
  private static final Pattern WORD = Pattern.compile("[^\\s\"=]+");
  private static final Pattern EPOCH = Pattern.compile("\\d{9,19}(\\.\\d+)?|\\d\\.\\d+[eE]\\+?0?9");
  private static final DateTimeFormatter LOCAL =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS");

  /// Empty unless the line is a JSON object with a message.
  public static Optional<JsonLogLine> of(String line) {
    if (!line.startsWith("{")) {
      return Optional.empty();
    }
    var fields = new LinkedHashMap<String, Value>();
    try {
      fields.putAll(JsonText.read(line).fields());
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    boolean isSerilog = fields.containsKey("@t");
    var time = take(fields, TIMES).orElse("");
    var level = take(fields, LEVELS).orElse(isSerilog ? "info" : "");
    return take(fields, MESSAGES)
        .or(() -> take(fields, TEMPLATES).map(template -> filled(template, fields)))
        .map(message ->
            new JsonLogLine(
                SafeText.line(time),
                SafeText.line(level(level)),
                SafeText.line(message + rest(fields))));
  }

  /// Time, level and message.
  public String text(ZoneId zone) {
    return (time.isEmpty() ? "" : local(zone) + " ") + withoutTime();
  }

  public String withoutTime() {
    return level.isEmpty() ? message : "%-5s %s".formatted(level, message);
  }

  private static Optional<String> take(Map<String, Value> fields, List<String> names) {
    return names.stream()
        .filter(fields::containsKey)
        .findFirst()
        .map(fields::remove)
        .map(Value::text);
  }

  /// Serilog's template with the values of its properties.
  private static String filled(String template, Map<String, Value> fields) {
    var properties = fields.getOrDefault("Properties", Value.nothing()).fields();
    if (!properties.isEmpty()) {
      fields.remove("Properties");
      properties.forEach(fields::putIfAbsent);
    }
    var values = new LinkedHashMap<>(fields);
    return HOLE.matcher(template)
        .replaceAll(hole -> {
          fields.remove(hole.group(1));
          return Matcher.quoteReplacement(
              values.getOrDefault(hole.group(1), Value.of(hole.group())).text());
        });
  }

  private static String rest(Map<String, Value> fields) {
    return fields.entrySet().stream()
        .map(field ->
            " %s=%s"
                .formatted(
                    field.getKey(),
                    field.getValue() instanceof Value.Text text
                            && WORD.matcher(text.text()).matches()
                        ? text.text()
                        : JsonText.write(field.getValue())))
        .collect(Collectors.joining());
  }

  private static String level(String given) {
    var word = given.toUpperCase(Locale.ROOT);
    return switch (word) {
      case "10", "20", "30", "40", "50", "60" -> NUMBERED.get(word.charAt(0) - '1');
      case "INFORMATION" -> "INFO";
      case "WARNING" -> "WARN";
      default -> word;
    };
  }

  private String local(ZoneId zone) {
    try {
      return LOCAL.format(instant().atZone(zone));
    } catch (DateTimeException _) {
      return time;
    }
  }

  /// A number is in seconds, milliseconds, microseconds or nanoseconds, whichever gives a recent
  /// time. zap writes offsets without a colon.
  private Instant instant() {
    if (!EPOCH.matcher(time).matches()) {
      return OffsetDateTime.parse(time.replaceFirst("(T.*[+-]\\d\\d)(\\d\\d)$", "$1:$2"))
          .toInstant();
    }
    var number = new BigDecimal(time);
    int digits = number.precision() - number.scale();
    return Instant.ofEpochMilli(
        number.movePointRight(3 - Math.max(0, digits - 9) / 3 * 3).longValue());
  }
}
