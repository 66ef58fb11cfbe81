package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.eclipse.jetty.http.compression.EncodingException;
import org.eclipse.jetty.http.compression.HuffmanDecoder;
import org.eclipse.jetty.http2.hpack.HpackContext;
import skep.ingress.http2.Http2Head.HeadField;

/// The reader of one connection's compressed headers (HPACK, RFC 7541). Jetty provides the static
/// table and the Huffman code. A field is checked once, when it is first read, so a field from a
/// table costs almost nothing.
final class HpackReader {
  /// Names and values of one head, and 32 bytes for each. A head that is longer than {@link
  /// skep.ingress.http.RequestHead} allows, but not than this, gets an answer that says so.
  static final int HEAD_MAX = 48 * 1024;

  /// Size of the dynamic table, unless the other side chooses a smaller one.
  static final int TABLE_MAX = 4096;

  private static final HeadField[] STATIC =
      Arrays.stream(HpackContext.STATIC_TABLE)
          .skip(1)
          .map(entry -> new HeadField(entry[0], Objects.requireNonNullElse(entry[1], "")))
          .toArray(HeadField[]::new);

  private static final byte[] NOTHING = {};

  /// The dynamic table, oldest first.
  private final List<HeadField> table = new ArrayList<>();

  private int tableBytes;
  private int tableMax = TABLE_MAX;

  // The block that is being read.
  private byte[] block = NOTHING;
  private int at;
  private int end;

  /// @throws Http2Violation when the connection cannot go on: both sides' tables differ from now on
  Http2Head read(byte[] bytes, int from, int to) throws Http2Violation {
    block = bytes;
    at = from;
    end = to;
    while (at < end && isTableSize(block[at])) {
      tableMax = number(5);
      if (tableMax > TABLE_MAX) {
        throw broken("a table of " + tableMax + " bytes");
      }
      evict();
    }
    var head = new Http2Head();
    for (int size = 0; at < end; ) {
      var field = field();
      size += field.size();
      if (size > HEAD_MAX) {
        throw broken("more than " + HEAD_MAX + " bytes");
      }
      head.add(field);
    }
    block = NOTHING;
    return head;
  }

  int heldBytes() {
    return 3 * tableBytes;
  }

  private static boolean isTableSize(byte first) {
    return (first & 0xe0) == 0x20;
  }

  private HeadField field() throws Http2Violation {
    byte first = block[at];
    if ((first & 0x80) != 0) {
      return entry(number(7));
    }
    if (isTableSize(first)) {
      throw broken("a table size after a field");
    }
    boolean isForTable = (first & 0x40) != 0;
    int index = number(isForTable ? 6 : 4);
    var field = new HeadField(index == 0 ? text() : entry(index).name(), text());
    if (isForTable) {
      table.add(field);
      tableBytes += field.size();
      evict();
    }
    return field;
  }

  private void evict() {
    while (tableBytes > tableMax) {
      tableBytes -= table.removeFirst().size();
    }
  }

  /// @param index from 1: the static table, then the dynamic one from its newest entry
  private HeadField entry(int index) throws Http2Violation {
    int count = STATIC.length + table.size();
    if (index == 0 || index > count) {
      throw broken("no entry " + index + " in the table");
    }
    return index <= STATIC.length ? STATIC[index - 1] : table.get(count - index);
  }

  /// An integer that begins in the last `bits` of the next byte (RFC 7541, 5.1).
  private int number(int bits) throws Http2Violation {
    int all = (1 << bits) - 1;
    int number = next() & all;
    boolean isMore = number == all;
    for (int shift = 0; isMore; shift += 7) {
      if (shift > 21) {
        throw broken("a number that is too large");
      }
      int part = next();
      number += (part & 0x7f) << shift;
      isMore = (part & 0x80) != 0;
    }
    return number;
  }

  private String text() throws Http2Violation {
    boolean isHuffman = at < end && (block[at] & 0x80) != 0;
    int length = number(7);
    if (length > end - at) {
      throw broken("a text that is cut off");
    }
    int from = at;
    at += length;
    if (!isHuffman) {
      return new String(block, from, length, ISO_8859_1);
    }
    try {
      var huffman = new HuffmanDecoder();
      huffman.setLength(length);
      return huffman.decode(ByteBuffer.wrap(block, from, length));
    } catch (EncodingException wrong) {
      throw broken("a wrong Huffman code");
    }
  }

  private int next() throws Http2Violation {
    if (at == end) {
      throw broken("a number that is cut off");
    }
    return block[at++];
  }

  private static Http2Violation broken(String reason) {
    return new Http2Violation(Http2Error.COMPRESSION_ERROR, "headers: " + reason);
  }
}
