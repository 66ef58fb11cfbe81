package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.hpack.HpackDecoder;
import org.eclipse.jetty.http2.hpack.HpackException;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.HeaderName;
import skep.ingress.http.MessageBody;

/// A received head of HTTP/2. Jetty's decoder has checked names, values and pseudo-headers; the
/// rest of RFC 9113, 8.2 and 8.3 is checked here. It is written as a head of HTTP/1.1, which
/// `ingress.http` then reads as strictly as that of any other client or task.
final class Http2Head {
  /// Names and values of one head, and 32 bytes for each. A request that is longer than {@link
  /// skep.ingress.http.RequestHead} allows, but not than this, gets a response that says so.
  static final int BYTES_MAX = 48 * 1024;

  /// Faults in one head that end the connection. The decoder makes an exception for each, and one
  /// byte can repeat a faulty field.
  private static final int FAULTS_MAX = 8;

  private static final Pattern LENGTH = Pattern.compile("[0-9]{1,18}");

  private final boolean isRequest;

  /// Null if the decoder has found the head malformed.
  private final @Nullable MetaData decoded;

  private Http2Head(boolean isRequest, @Nullable MetaData decoded) {
    this.isRequest = isRequest;
    this.decoded = decoded;
  }

  /// A decoder for the heads of one connection.
  static HpackDecoder decoder() {
    return new HpackDecoder(BYTES_MAX, () -> 0);
  }

  /// A malformed head is returned, and throws when it is written.
  ///
  /// @throws Http2Violation when the connection cannot continue: both sides' tables differ from now
  ///   on
  static Http2Head decode(HpackDecoder decoder, byte[] bytes, int from, int to)
      throws Http2Violation {
    try {
      var decoded = decoder.decode(ByteBuffer.wrap(bytes, from, to - from));
      return new Http2Head(decoded.isRequest(), decoded);
    } catch (HpackException.StreamException malformed) {
      if (malformed.getSuppressed().length >= FAULTS_MAX) {
        throw new Http2Violation(Http2Error.ENHANCE_YOUR_CALM, "too many malformed headers");
      }
      return new Http2Head(malformed.isRequest(), null);
    } catch (HpackException.SessionException broken) {
      // The decoder's message may quote the other side, and this one is logged.
      throw new Http2Violation(
          Http2Error.COMPRESSION_ERROR,
          "headers that cannot be decoded, or have more than " + BYTES_MAX + " bytes");
    }
  }

  /// Whether it has a request's pseudo-headers, malformed or not.
  boolean isRequest() {
    return isRequest;
  }

  /// Whether it is a request with the method HEAD.
  boolean isHead() {
    return decoded instanceof MetaData.Request request && request.getMethod().equals("HEAD");
  }

  /// Writes the head as an HTTP/1.1 request. The caller adds `Transfer-Encoding`, `Connection` and
  /// the final empty line.
  ///
  /// @param isComplete whether no body follows
  /// @return length of the body, or {@link MessageBody#CHUNKED}
  long request(boolean isComplete, HeadWriter to) throws MalformedHead {
    if (!(decoded instanceof MetaData.Request request)) {
      throw new MalformedHead("not a request");
    }
    var uri = request.getHttpURI();
    var asked = uri.getAuthority();
    var hosts = request.getHttpFields().getValuesList(HttpHeader.HOST);
    if (!hosts.isEmpty()) {
      asked = asked == null ? hosts.getFirst() : asked;
      if (hosts.size() > 1 || !hosts.getFirst().equalsIgnoreCase(asked)) {
        throw new MalformedHead("two hosts");
      }
    }
    // CONNECT has no path, and is refused like that of HTTP/1.1.
    var target = request.getMethod().equals("CONNECT") ? asked : path(uri);
    to.text(word(request.getMethod())).text(" ").text(word(target)).text(" HTTP/1.1\r\n");
    if (asked != null) {
      to.line("Host", word(asked));
    }
    long length = lines(isComplete ? 0 : MessageBody.CHUNKED, to);
    if (isComplete && length != 0) {
      throw new MalformedHead("a length without a body");
    }
    return length;
  }

  /// The `:path` as it was sent.
  private static String path(HttpURI uri) throws MalformedHead {
    var path = uri.getPathQuery();
    if (path == null || !(path.startsWith("/") || path.equals("*"))) {
      throw new MalformedHead("no path");
    }
    return uri.getFragment() == null ? path : path + "#" + uri.getFragment();
  }

  /// A part of the request line, which must not end it or begin the next part.
  private static String word(@Nullable String text) throws MalformedHead {
    if (text == null || text.isEmpty() || text.indexOf(' ') >= 0 || text.indexOf('\t') >= 0) {
      throw new MalformedHead("a pseudo-header that is missing or has a space");
    }
    return text;
  }

  /// The status of a response.
  int status() throws MalformedHead {
    int status = decoded instanceof MetaData.Response response ? response.getStatus() : 0;
    if (status < 100 || status > 999) {
      throw new MalformedHead("not a response");
    }
    return status;
  }

  /// Writes the head as an HTTP/1.1 response, and omits the same lines as {@link #request}.
  ///
  /// @param isToHead whether the request was a HEAD, whose response has a length but no body
  /// @return length of the body, or {@link MessageBody#CHUNKED}
  long response(boolean isComplete, boolean isToHead, HeadWriter to) throws MalformedHead {
    int code = status();
    if (code == 101) {
      throw new MalformedHead("another protocol, which HTTP/2 does not know");
    }
    to.text("HTTP/1.1 ").number(code).text(" \r\n");
    boolean isBodyless = isBodyless(isToHead);
    long length = lines(isComplete ? 0 : MessageBody.CHUNKED, to);
    if (isComplete && length != 0 && !isBodyless) {
      throw new MalformedHead("a length without a body");
    }
    if (isComplete && !isBodyless && !fields().contains(HttpHeader.CONTENT_LENGTH)) {
      to.text("Content-Length: 0\r\n");
    }
    return isBodyless ? 0 : length;
  }

  /// Whether it is a response that has no body, whatever its length says.
  boolean isBodyless(boolean isToHead) throws MalformedHead {
    int code = status();
    return isToHead || code < 200 || code == 204 || code == 304;
  }

  /// Whether the head has a `Trailer` header or belongs to gRPC, which always sends trailers.
  boolean announcesTrailers() throws MalformedHead {
    var type = Objects.requireNonNullElse(fields().get(HttpHeader.CONTENT_TYPE), "");
    return fields().contains(HttpHeader.TRAILER) || type.startsWith("application/grpc");
  }

  /// Writes it as header lines that follow a body.
  void trailers(HeadWriter to) throws MalformedHead {
    if (decoded != null && (decoded.isRequest() || decoded.isResponse())) {
      throw new MalformedHead("a pseudo-header after the body");
    }
    lines(0, to);
  }

  private HttpFields fields() throws MalformedHead {
    if (decoded == null) {
      throw new MalformedHead("a field that is not allowed");
    }
    return decoded.getHttpFields();
  }

  /// @param unknown length of a body when no line tells it
  private long lines(long unknown, HeadWriter to) throws MalformedHead {
    long length = -1;
    var cookies = new StringJoiner("; ");
    for (var field : fields()) {
      var name = field.getLowerCaseName();
      var value = Objects.requireNonNullElse(field.getValue(), "");
      var known = HeaderName.of(name.getBytes(ISO_8859_1), 0, name.length());
      if (known.isOfConnection()) {
        throw new MalformedHead("a header of an HTTP/1 connection");
      }
      switch (known) {
        // Clients may send each cookie in a line of its own, which HTTP/1.1 does not know.
        case COOKIE -> cookies.add(value);
        case HOST -> {} // written before
        case CONTENT_LENGTH -> {
          if (length >= 0 || !LENGTH.matcher(value).matches()) {
            throw new MalformedHead("duplicate or invalid content-length");
          }
          length = Long.parseLong(value);
          to.line(name, value);
        }
        default -> to.line(name, value);
      }
    }
    if (cookies.length() > 0) {
      to.line("cookie", cookies.toString());
    }
    return length < 0 ? unknown : length;
  }

  /// A head that breaks the rules of HTTP; the connection stays usable.
  static final class MalformedHead extends Exception {
    private static final long serialVersionUID = 1;

    MalformedHead(String reason) {
      super(reason, null, false, false);
    }
  }
}
