package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.HeaderName;
import skep.ingress.http.MessageBody;

/// A received head of HTTP/2. It is checked (RFC 9113, 8.2 and 8.3) and written as a head of
/// HTTP/1.1, which `ingress.http` then reads as strictly as that of any other client or task.
final class Http2Head {
  private final ArrayList<HeadField> fields = new ArrayList<>();
  private @Nullable String method;
  private @Nullable String scheme;
  private @Nullable String authority;
  private @Nullable String path;
  private @Nullable String status;
  private @Nullable String host;
  private boolean hasLength;
  private int pseudoHeaders;

  /// Noted and not thrown, because the rest of the head may change the connection's table.
  private boolean isMalformed;

  /// A header or a pseudo-header.
  static final class HeadField {
    private final String name;
    private final String value;
    private final boolean isPseudo;
    private final HeaderName known;
    private final boolean isAllowed;

    HeadField(String name, String value) {
      this.name = name;
      this.value = value;
      isPseudo = name.startsWith(":");
      if (isPseudo) {
        known = HeaderName.OTHER;
        isAllowed = isWord(value);
      } else {
        var bytes = name.getBytes(ISO_8859_1);
        known = HeaderName.of(bytes, 0, bytes.length);
        isAllowed = isName(bytes) && isValue(known, value);
      }
    }

    String name() {
      return name;
    }

    /// What it counts for in a table and in a head (RFC 7541, 4.1).
    int size() {
      return name.length() + value.length() + 32;
    }

    private static boolean isName(byte[] name) {
      for (byte c : name) {
        if (c <= ' ' || c == 0x7f || c == ':' || (c >= 'A' && c <= 'Z')) {
          return false;
        }
      }
      return name.length > 0;
    }

    private static boolean isValue(HeaderName name, String value) {
      return switch (name) {
        case TE -> value.equalsIgnoreCase("trailers");
        case HOST -> isWord(value);
        case CONTENT_LENGTH -> isNumber(value);
        default -> !name.isOfConnection() && isOneLine(value);
      };
    }

    private static boolean isOneLine(String text) {
      return text.indexOf('\r') < 0 && text.indexOf('\n') < 0 && text.indexOf(0) < 0;
    }

    private static boolean isWord(String text) {
      return isAllWithin('!', '~', text);
    }
  }

  private static boolean isNumber(String text) {
    return text.length() <= 18 && isAllWithin('0', '9', text);
  }

  private static boolean isAllWithin(char first, char last, String text) {
    for (int i = 0, length = text.length(); i < length; i++) {
      char c = text.charAt(i);
      if (c < first || c > last) {
        return false;
      }
    }
    return !text.isEmpty();
  }

  void add(HeadField field) {
    isMalformed |= !field.isAllowed;
    if (!field.isPseudo) {
      fields.add(field);
      if (field.known == HeaderName.HOST) {
        host = once(host, field);
      } else if (field.known == HeaderName.CONTENT_LENGTH) {
        isMalformed |= hasLength;
        hasLength = true;
      }
      return;
    }
    isMalformed |= !fields.isEmpty();
    pseudoHeaders++;
    switch (field.name) {
      case ":method" -> method = once(method, field);
      case ":scheme" -> scheme = once(scheme, field);
      case ":authority" -> authority = once(authority, field);
      case ":path" -> path = once(path, field);
      case ":status" -> status = once(status, field);
      default -> isMalformed = true;
    }
  }

  private String once(@Nullable String before, HeadField field) {
    isMalformed |= before != null;
    return field.value;
  }

  /// Whether it is a request with the method HEAD.
  boolean isHead() {
    return "HEAD".equals(method);
  }

  /// Writes it as a request.
  ///
  /// @param isComplete whether no body follows
  /// @return length of the body, or {@link MessageBody#CHUNKED}
  long request(boolean isComplete, HeadWriter to) throws MalformedHead {
    var asked = authority == null ? host : authority;
    if (host != null && !host.equalsIgnoreCase(asked)) {
      throw new MalformedHead("two hosts");
    }
    // CONNECT has no path, and is refused like that of HTTP/1.1.
    var target = "CONNECT".equals(method) ? asked : isPath() ? path : null;
    if (method == null || target == null || status != null) {
      throw new MalformedHead("no request");
    }
    to.text(method).text(" ").text(target).text(" HTTP/1.1\r\n");
    if (asked != null) {
      to.line("Host", asked);
    }
    long length = lines(isComplete ? 0 : MessageBody.CHUNKED, to);
    if (isComplete && length != 0) {
      throw new MalformedHead("a length without a body");
    }
    if (length == MessageBody.CHUNKED) {
      to.text("Transfer-Encoding: chunked\r\n");
    }
    to.text("Connection: close\r\n\r\n");
    return length;
  }

  private boolean isPath() {
    return scheme != null && path != null && (path.startsWith("/") || path.equals("*"));
  }

  /// The status of an answer.
  int status() throws MalformedHead {
    if (status == null || pseudoHeaders > 1 || status.length() != 3 || !isNumber(status)) {
      throw new MalformedHead("no answer");
    }
    return Integer.parseInt(status);
  }

  /// Writes it as an answer.
  ///
  /// @param isToHead whether the request was a HEAD, whose answer tells the length of no body
  /// @return length of the body, or {@link MessageBody#CHUNKED}
  long response(boolean isComplete, boolean isToHead, HeadWriter to) throws MalformedHead {
    int code = status();
    if (code == 101) {
      throw new MalformedHead("another protocol, which HTTP/2 does not know");
    }
    to.text("HTTP/1.1 ").number(code).text(" \r\n");
    boolean isBodyless = isToHead || code < 200 || code == 204 || code == 304;
    long length = lines(isComplete ? 0 : MessageBody.CHUNKED, to);
    if (isComplete && length != 0 && !isBodyless) {
      throw new MalformedHead("a length without a body");
    }
    if (!isBodyless && length == MessageBody.CHUNKED) {
      to.text("Transfer-Encoding: chunked\r\n");
    } else if (!isBodyless && !hasLength) {
      to.text("Content-Length: 0\r\n");
    }
    to.text(code < 200 ? "\r\n" : "Connection: close\r\n\r\n");
    return isBodyless ? 0 : length;
  }

  /// Writes it as header lines that follow a body.
  void trailers(HeadWriter to) throws MalformedHead {
    if (pseudoHeaders > 0) {
      throw new MalformedHead("a pseudo-header after the body");
    }
    lines(0, to);
  }

  /// @param unknown length of a body when no line tells it
  private long lines(long unknown, HeadWriter to) throws MalformedHead {
    if (isMalformed) {
      throw new MalformedHead("a field that is not allowed");
    }
    long length = unknown;
    var cookies = "";
    for (var field : fields) {
      switch (field.known) {
        // Clients may send each cookie in a line of its own, which HTTP/1.1 does not know.
        case COOKIE -> cookies = cookies.isEmpty() ? field.value : cookies + "; " + field.value;
        case HOST -> {} // written before
        case CONTENT_LENGTH -> {
          length = Long.parseLong(field.value);
          to.line(field.name, field.value);
        }
        default -> to.line(field.name, field.value);
      }
    }
    if (!cookies.isEmpty()) {
      to.line("cookie", cookies);
    }
    return length;
  }

  /// A head that breaks the rules of HTTP; the connection goes on.
  static final class MalformedHead extends Exception {
    private static final long serialVersionUID = 1;

    MalformedHead(String reason) {
      super(reason, null, false, false);
    }
  }
}
