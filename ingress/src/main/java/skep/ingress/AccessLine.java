package skep.ingress;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.ingress.RequestLog.LoggedRequest;
import skep.ingress.http.RequestHead;
import skep.protocol.AnsweredRequest;

/// Writes and reads the lines of the access log. They have Apache's format `vhost_combined`,
/// followed by the remaining fields of a {@link LoggedRequest}.
public final class AccessLine {
  /// GoAccess would read a longer line as two lines.
  static final int BYTES_MAX = 4096;

  /// The limit for each of the five fields that the client supplies, so that the line fits.
  private static final int TEXT_BYTES_MAX = 700;

  /// Programs that read the log reject a line without an address.
  private static final String NO_ADDRESS = "0.0.0.0";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("dd/MMM/uuuu:HH:mm:ss Z", Locale.US).withZone(ZoneOffset.UTC);

  /// The groups are a URL's parts before and after its user and password, up to the query.
  private static final Pattern URL = Pattern.compile("(?s)([^/?#@]*+//)?(?:[^/?#]*@)?([^?#]*).*");

  private static final Pattern ESCAPE = Pattern.compile("\\\\x([0-9A-F]{2})");
  private static final Pattern LINE =
      Pattern.compile(
          "(\\S+):\\d+ (\\S+) - - \\S+ \\S+ \"(\\S+) (\\S+) \\S+ \\d+ (\\d{1,18})"
              + " \"[^\"]*\" \"[^\"]*\" (\\d{1,18}) (\\S+) ([0-8]?\\d{1,18}) (\\d{1,3}) (?:cut|-)");

  private AccessLine() {}

  /// Returns the template of a new request's line. {@link #end} replaces its tab with the time, and
  /// its carriage return with the status and the size.
  ///
  /// @param client the client's IP address, or a word such as `unknown`
  public static String begin(RequestHead head, String client, int port, boolean isHttp2) {
    var address = client.contains(".") || client.contains(":") ? client : NO_ADDRESS;
    var protocol = isHttp2 ? "HTTP/2.0" : head.isVersion11() ? "HTTP/1.1" : "HTTP/1.0";
    var referer = URL.matcher(head.first("referer")).replaceFirst("$1$2");
    var agent = head.first("user-agent");
    var request = escaped(head.method()) + " " + escaped(head.path()) + " " + protocol;
    var start = escaped(head.host()) + ":" + port + " " + address + " - - [\t] \"" + request;
    return start + "\" \r \"" + escaped(referer) + "\" \"" + escaped(agent) + '"';
  }

  /// The whole line, without its line feed.
  static String end(String begun, LoggedRequest logged, long epochNanos) {
    var ended = logged.request();
    // 499 is nginx's status for a client that left. A status above 599 is invalid (RFC 9110, 15).
    int status = ended.status() == 0 ? 499 : ended.status() > 599 ? 500 : ended.status();
    var line =
        begun.replace("\t", TIME.format(logged.time())).replace("\r", status + " " + ended.bytes());
    var own = ended.micros() + " " + escaped(logged.taskId()) + " " + epochNanos;
    return line + " " + own + " " + ended.status() + (ended.isCut() ? " cut" : " -");
  }

  /// The request of a line; empty if the line is damaged.
  static Optional<LoggedRequest> parse(String line) {
    var parts = LINE.matcher(line);
    if (!parts.matches()) {
      return Optional.empty();
    }
    var client = parts.group(2).equals(NO_ADDRESS) ? "unknown" : parts.group(2);
    long bytes = Long.parseLong(parts.group(5));
    long micros = Long.parseLong(parts.group(6));
    int status = Integer.parseInt(parts.group(9));
    boolean isCut = line.endsWith("cut");
    var request =
        new AnsweredRequest(
            client, text(parts, 3), text(parts, 1), text(parts, 4), status, bytes, micros, isCut);
    var time = Instant.EPOCH.plusNanos(Long.parseLong(parts.group(8)));
    return Optional.of(new LoggedRequest(time, text(parts, 7), request));
  }

  /// @param text has one character for each byte that the client sent
  private static String escaped(String text) {
    var safe = new StringBuilder();
    for (int i = 0; i < text.length() && safe.length() < TEXT_BYTES_MAX; i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~' || c == '"' || c == '\\') {
        HexFormat.of().withUpperCase().toHexDigits(safe.append("\\x"), (byte) c);
      } else {
        safe.append(c);
      }
    }
    return text.isEmpty() ? "-" : safe + (safe.length() < TEXT_BYTES_MAX ? "" : "...");
  }

  private static String text(Matcher parts, int group) {
    var escapes = ESCAPE.matcher(parts.group(group).equals("-") ? "" : parts.group(group));
    return escapes.replaceAll(hex -> "\\" + (char) HexFormat.fromHexDigits(hex.group(1)));
  }
}
