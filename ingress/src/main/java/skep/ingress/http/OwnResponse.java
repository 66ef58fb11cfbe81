package skep.ingress.http;

/// A response that the proxy gives without a task: a refusal, a redirect or a line of text.
///
/// @param headerLines more header lines, each with its CRLF
/// @param text the body, in ASCII
public record OwnResponse(int status, String headerLines, String text) {
  /// An error whose body is the status and `reason`.
  public static OwnResponse refusal(int status, String reason) {
    return new OwnResponse(
        status, status == 503 ? "Retry-After: 1\r\n" : "", status + " " + reason + "\n");
  }

  public static OwnResponse redirect(String location) {
    return new OwnResponse(308, "Location: " + location + "\r\n", "");
  }

  /// @param isToHead whether the request was a HEAD, whose response has no body
  /// @param isClosing whether the connection ends with this response
  public void write(HeadWriter to, boolean isToHead, boolean isClosing) {
    to.text("HTTP/1.1 ").number(status).text(" ").text(reason()).endLine().text(headerLines);
    to.line("Content-Type", "text/plain; charset=utf-8");
    to.text("Content-Length: ").number(text.length()).endLine();
    if (isClosing) {
      to.line("Connection", "close");
    }
    to.endLine().text(isToHead ? "" : text);
  }

  private String reason() {
    return switch (status) {
      case 200 -> "OK";
      case 308 -> "Permanent Redirect";
      case 400 -> "Bad Request";
      case 401 -> "Unauthorized";
      case 404 -> "Not Found";
      case 408 -> "Request Timeout";
      case 413 -> "Content Too Large";
      case 431 -> "Request Header Fields Too Large";
      case 502 -> "Bad Gateway";
      case 503 -> "Service Unavailable";
      default -> "Refused";
    };
  }
}
