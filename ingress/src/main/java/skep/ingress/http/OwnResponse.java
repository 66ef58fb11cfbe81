package skep.ingress.http;

import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.regex.Pattern;

/// A response that the proxy gives without a task: a refusal, a redirect or a line of text.
///
/// @param headerLines more header lines, each with its CRLF
/// @param text the body, one character for each byte
public record OwnResponse(int status, String headerLines, String text) {
  private static final Pattern CONTENT_TYPE = Pattern.compile("(?im)^content-type:");

  /// A route sets these for its task's pages. On an error page, they would garble it or let caches
  /// keep it.
  private static final Pattern OF_TASK =
      Pattern.compile(
          "(?i)content-(?!security).*|.*-encoding|.*(cache|surrogate)-control|.*expires|etag");

  /// An error whose body is the status and `reason`.
  public static OwnResponse refusal(int status, String reason) {
    return new OwnResponse(
        status, status == 503 ? "Retry-After: 1\r\n" : "", status + " " + reason + "\n");
  }

  public static OwnResponse redirect(String location) {
    return new OwnResponse(308, "Location: " + location + "\r\n", "");
  }

  /// @param cookies values of `Set-Cookie`
  public OwnResponse withCookies(List<String> cookies) {
    var lines = new StringBuilder();
    cookies.forEach(cookie -> lines.append("Set-Cookie: ").append(cookie).append("\r\n"));
    return new OwnResponse(status, lines + headerLines, text);
  }

  /// Adds the route's fixed headers, unless this response already has them. HSTS is added only over
  /// HTTPS (RFC 6797, 7.2).
  public OwnResponse withHeaders(SortedMap<String, String> fixed, boolean isTls) {
    var lines = new StringBuilder(headerLines);
    fixed.forEach((name, value) -> {
      if (!value.isEmpty()
          && !OF_TASK.matcher(name).matches()
          && (isTls || !name.equals("strict-transport-security"))
          && !("\n" + headerLines).toLowerCase(Locale.ROOT).contains("\n" + name + ":")) {
        lines.append(name).append(": ").append(value.replaceAll("[^ -~]", "?")).append("\r\n");
      }
    });
    return new OwnResponse(status, lines.toString(), text);
  }

  /// @param isToHead whether the request was a HEAD, whose response has no body
  /// @param isClosing whether the connection ends with this response
  public void write(HeadWriter to, boolean isToHead, boolean isClosing) {
    to.text("HTTP/1.1 ").number(status).text(" ").text(reason()).endLine().text(headerLines);
    if (!CONTENT_TYPE.matcher(headerLines).find()) {
      to.line("Content-Type", "text/plain; charset=utf-8");
    }
    to.text("Content-Length: ").number(text.length()).endLine();
    if (isClosing) {
      to.line("Connection", "close");
    }
    to.endLine().text(isToHead ? "" : text);
  }

  private String reason() {
    return switch (status) {
      case 200 -> "OK";
      case 302 -> "Found";
      case 303 -> "See Other";
      case 307 -> "Temporary Redirect";
      case 308 -> "Permanent Redirect";
      case 400 -> "Bad Request";
      case 401 -> "Unauthorized";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 408 -> "Request Timeout";
      case 413 -> "Content Too Large";
      case 414 -> "URI Too Long";
      case 429 -> "Too Many Requests";
      case 431 -> "Request Header Fields Too Large";
      case 502 -> "Bad Gateway";
      case 503 -> "Service Unavailable";
      default -> "Refused";
    };
  }
}
