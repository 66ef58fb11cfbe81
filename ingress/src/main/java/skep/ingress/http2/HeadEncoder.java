package skep.ingress.http2;

import skep.ingress.http.BadMessage;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.HeaderName;
import skep.ingress.http.RequestHead;
import skep.ingress.http.ResponseHead;

/// Heads of HTTP/1.1 as compressed heads of HTTP/2. All connections of a thread can share one,
/// because each head is encoded at once.
public final class HeadEncoder {
  /// These heads are the proxy's own. They have passed their limits, and have grown since.
  private static final int BYTES_MAX = 1024 * 1024;

  private static final int LINES_MAX = 2 * ResponseHead.LINES_MAX;

  private final RequestHead request = new RequestHead(BYTES_MAX, LINES_MAX);
  private final ResponseHead response = new ResponseHead(BYTES_MAX, LINES_MAX);
  private final HeadWriter writer = new HeadWriter();

  /// For a head in HTTP/1.1, until the next call.
  HeadWriter text() {
    return writer.clear();
  }

  /// Reads a head that is there in whole.
  ///
  /// @return its bytes
  int request(byte[] bytes, int from, int to) throws BadMessage {
    return whole(request.read(bytes, from, from, to));
  }

  /// @param isToHead whether it answers a HEAD
  int response(byte[] bytes, int from, int to, boolean isToHead) throws BadMessage {
    return whole(response.read(bytes, from, from, to, isToHead));
  }

  private static int whole(int length) {
    if (length == 0) {
      throw new IllegalStateException("a part of a head");
    }
    return length;
  }

  RequestHead request() {
    return request;
  }

  ResponseHead response() {
    return response;
  }

  /// The request that was read last.
  HpackWriter encodedRequest(HpackWriter hpack) {
    hpack
        .begin()
        .add(":method", request.method())
        .add(":scheme", "http")
        .add(":authority", request.authority())
        .add(":path", request.target())
        // gRPC's servers ask for it; proxies remove the client's.
        .add("te", "trailers");
    request.eachLine((known, bytes, name, nameEnd, value, valueEnd) -> {
      if (known != HeaderName.HOST && known != HeaderName.TE) {
        hpack.line(known, bytes, name, nameEnd, value, valueEnd);
      }
    });
    return hpack;
  }

  /// @param lines as {@link skep.ingress.http.MessageBody#trailers} has them
  static HpackWriter encodedTrailers(String lines, HpackWriter hpack) {
    hpack.begin();
    for (var line : lines.split("\n")) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        hpack.add(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    return hpack;
  }
}
