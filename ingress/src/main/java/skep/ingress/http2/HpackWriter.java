package skep.ingress.http2;

import java.util.Arrays;
import org.eclipse.jetty.http2.hpack.HpackContext;
import skep.ingress.http.HeaderName;
import skep.ingress.http.LineReader;

/// The writer of one connection's headers (HPACK, RFC 7541).
///
/// Headers are sent as literals, without the dynamic table and without Huffman codes. That takes
/// about as many bytes as in HTTP/1.1, and no table for each connection.
final class HpackWriter implements LineReader {
  private static final int USUAL_BYTES = 1024;

  /// First byte of a field that enters no table; its name follows.
  private static final byte LITERAL = 0;

  /// The same for `:status`, which is entry 8 of the static table.
  private static final byte STATUS = 8;

  /// Sets the size of the dynamic table to 0.
  private static final byte NO_TABLE = 0x20;

  /// A field's first byte and two lengths, at most.
  private static final int FIELD_OVERHEAD = 11;

  private byte[] encoded = new byte[USUAL_BYTES];
  private int length;
  private boolean isTableSmaller;

  /// The other side keeps a table of this size. The next head has to confirm a smaller one.
  void resize(long bytes) {
    isTableSmaller |= bytes < HpackContext.DEFAULT_MAX_TABLE_CAPACITY;
  }

  /// Begins a head.
  HpackWriter begin() {
    encoded = encoded.length > USUAL_BYTES ? new byte[USUAL_BYTES] : encoded;
    length = 0;
    if (isTableSmaller) {
      isTableSmaller = false;
      encoded[length++] = NO_TABLE;
    }
    return this;
  }

  /// The first field of a response.
  HpackWriter status(int status) {
    encoded[length++] = STATUS;
    encoded[length++] = 3;
    for (int unit = 100; unit > 0; unit /= 10) {
      encoded[length++] = (byte) ('0' + status / unit % 10);
    }
    return this;
  }

  /// Adds a line of HTTP/1.1, unless it belongs to a connection.
  @Override
  public void line(HeaderName known, byte[] bytes, int name, int nameEnd, int value, int valueEnd) {
    if (known.isOfConnection()) {
      return;
    }
    int needed = length + valueEnd - name + FIELD_OVERHEAD;
    if (needed > encoded.length) {
      encoded = Arrays.copyOf(encoded, 2 * needed);
    }
    var to = encoded;
    to[length] = LITERAL;
    int at = size(to, length + 1, nameEnd - name);
    for (int i = name; i < nameEnd; i++) {
      byte c = bytes[i];
      to[at++] = c >= 'A' && c <= 'Z' ? (byte) (c + 32) : c;
    }
    at = size(to, at, valueEnd - value);
    System.arraycopy(bytes, value, to, at, valueEnd - value);
    length = at + valueEnd - value;
  }

  /// Writes the length of a text as an integer with a prefix of 7 bits (RFC 7541, 5.1).
  ///
  /// @return the position after it
  private static int size(byte[] to, int from, int size) {
    int at = from;
    int rest = size;
    if (rest >= 0x7f) {
      to[at++] = 0x7f;
      for (rest -= 0x7f; rest >= 0x80; rest >>= 7) {
        to[at++] = (byte) (rest | 0x80);
      }
    }
    to[at] = (byte) rest;
    return at + 1;
  }

  /// The encoded head, valid until the next one begins.
  byte[] buffer() {
    return encoded;
  }

  int length() {
    return length;
  }
}
