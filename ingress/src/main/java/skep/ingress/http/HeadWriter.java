package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;

/// Bytes of a head that is being written. Reusable.
public final class HeadWriter implements LineReader {
  private byte[] bytes = new byte[2048];
  private int length;

  public HeadWriter clear() {
    length = 0;
    return this;
  }

  public int length() {
    return length;
  }

  /// A copy of what was written.
  public byte[] toBytes() {
    return Arrays.copyOf(bytes, length);
  }

  /// What was written, valid until the next change; do not modify.
  public byte[] buffer() {
    return bytes;
  }

  @SuppressWarnings("deprecation") // ASCII only, and far faster than an encoder
  public HeadWriter text(String ascii) {
    int more = ascii.length();
    reserve(more);
    ascii.getBytes(0, more, bytes, length);
    length += more;
    return this;
  }

  public HeadWriter number(long number) {
    return text(Long.toString(number));
  }

  public HeadWriter line(String name, String value) {
    return text(name).pair(':', ' ').text(value).endLine();
  }

  /// Writes a line of another message as `Name: value`.
  @Override
  public void line(HeaderName known, byte[] from, int name, int nameEnd, int value, int valueEnd) {
    if (value == nameEnd + 2 && from[nameEnd + 1] == ' ') {
      bytes(from, name, valueEnd).endLine();
    } else {
      bytes(from, name, nameEnd).pair(':', ' ').bytes(from, value, valueEnd).endLine();
    }
  }

  public HeadWriter endLine() {
    return pair('\r', '\n');
  }

  private HeadWriter pair(char first, char second) {
    reserve(2);
    bytes[length] = (byte) first;
    bytes[length + 1] = (byte) second;
    length += 2;
    return this;
  }

  public HeadWriter bytes(byte[] from, int begin, int end) {
    reserve(end - begin);
    System.arraycopy(from, begin, bytes, length, end - begin);
    length += end - begin;
    return this;
  }

  private void reserve(int more) {
    if (length + more > bytes.length) {
      grow(more);
    }
  }

  private void grow(int more) {
    bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + more));
  }

  @Override
  public String toString() {
    return new String(bytes, 0, length, ISO_8859_1);
  }
}
