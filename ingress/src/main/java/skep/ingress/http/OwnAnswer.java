package skep.ingress.http;

/// An answer that the node gives without a task: a refusal, a redirect or a line of text.
public final class OwnAnswer {
  private OwnAnswer() {}

  /// @param lines more header lines, each with its end
  /// @param length of the text that follows
  /// @param isClosing whether the connection ends with this answer
  public static void writeHead(
      HeadWriter to, int status, String lines, int length, boolean isClosing) {
    to.text("HTTP/1.1 ").number(status).text(" ").text(reason(status)).endLine().text(lines);
    to.line("Content-Type", "text/plain; charset=utf-8");
    to.text("Content-Length: ").number(length).endLine();
    if (isClosing) {
      to.line("Connection", "close");
    }
    to.endLine();
  }

  private static String reason(int status) {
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
