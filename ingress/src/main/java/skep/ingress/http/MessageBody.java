package skep.ingress.http;

import org.jspecify.annotations.Nullable;

/// Where the body of a message ends. It is given the bytes that follow the head and says how many
/// of them belong to the body. Chunks are passed on as they are, so their form is checked strictly.
public final class MessageBody {
  /// Length of a body in chunks.
  public static final long CHUNKED = -1;

  /// Length of a response that ends with its connection.
  public static final long UNTIL_CLOSE = -2;

  /// Characters of a chunk's size and its extensions.
  private static final int SIZE_LINE_MAX = 256;

  /// Bytes of all lines after the last chunk.
  private static final int TRAILER_MAX = 8 * 1024;

  private static final int HEX_DIGITS_MAX = 15;

  private enum At {
    SIZE,
    PADDING,
    EXTENSION,
    SIZE_END,
    DATA,
    DATA_CR,
    DATA_LF,
    TRAILER_BEGIN,
    TRAILER,
    TRAILER_LF,
    LAST_LF,
    END
  }

  private long length;
  private long left;
  private long allowed;
  private At at = At.END;
  private int digits;
  private int lineBytes;
  private boolean isResponse;
  private int pieceBegin;
  private int pieceEnd;
  private @Nullable StringBuilder trailers;

  /// @param isResponse whether header lines may follow the last chunk, and spaces a chunk's size
  public void begin(long bytes, boolean isResponse) {
    length = bytes;
    left = bytes == CHUNKED ? 0 : bytes;
    allowed = Long.MAX_VALUE;
    at = At.SIZE;
    digits = 0;
    lineBytes = 0;
    this.isResponse = isResponse;
    trailers = null;
  }

  /// Refuses a body with more bytes: now if its length is known, else at the first chunk beyond
  /// them.
  public void limit(long bytes) throws BadMessage {
    allowed = bytes;
    count(left);
  }

  private void count(long bytes) throws BadMessage {
    allowed -= bytes;
    if (allowed < 0) {
      throw new BadMessage(413, "the request is too large");
    }
  }

  public boolean isChunked() {
    return length == CHUNKED;
  }

  public boolean isUntilClose() {
    return length == UNTIL_CLOSE;
  }

  public boolean isComplete() {
    return length == CHUNKED ? at == At.END : length != UNTIL_CLOSE && left == 0;
  }

  /// For a body that is not in chunks: how many of `available` bytes belong to it.
  public int take(int available) {
    if (length == UNTIL_CLOSE) {
      return available;
    }
    int taken = (int) Math.min(left, available);
    left -= taken;
    return taken;
  }

  /// For a body in chunks: how many bytes from `from` on belong to it.
  public int take(byte[] bytes, int from, int to) throws BadMessage {
    int i = from;
    while (i < to && at != At.END) {
      if (at == At.DATA) {
        int data = (int) Math.min(left, to - i);
        left -= data;
        i += data;
        at = left == 0 ? At.DATA_CR : At.DATA;
      } else {
        framing(bytes[i++]);
      }
    }
    return i - from;
  }

  /// For a body in chunks: takes framing, and data in at most one piece, which {@link #pieceBegin}
  /// and {@link #pieceEnd} tell.
  ///
  /// @param max bytes of data
  /// @return how many bytes from `from` on were taken
  public int takePiece(byte[] bytes, int from, int to, int max) throws BadMessage {
    int i = skipFraming(bytes, from, to);
    pieceBegin = i;
    if (at == At.DATA) {
      int data = (int) Math.min(left, Math.min(to - i, max));
      left -= data;
      i += data;
      at = left == 0 ? At.DATA_CR : At.DATA;
    }
    pieceEnd = i;
    return skipFraming(bytes, i, to) - from;
  }

  private int skipFraming(byte[] bytes, int from, int to) throws BadMessage {
    int i = from;
    while (i < to && at != At.DATA && at != At.END) {
      framing(bytes[i++]);
    }
    return i;
  }

  public int pieceBegin() {
    return pieceBegin;
  }

  public int pieceEnd() {
    return pieceEnd;
  }

  /// Header lines behind the last chunk, each with a line feed; usually none.
  public String trailers() {
    return trailers == null ? "" : trailers.toString();
  }

  private void trailer(byte c) {
    var text = trailers == null ? new StringBuilder() : trailers;
    trailers = text.append((char) (c & 0xff));
  }

  private void framing(byte c) throws BadMessage {
    switch (at) {
      case SIZE -> size(c);
      case PADDING -> {
        if (c == ' ') {
          text(c, SIZE_LINE_MAX);
        } else {
          expect(c, '\r');
          at = At.SIZE_END;
        }
      }
      case EXTENSION -> {
        if (c == '\r') {
          at = At.SIZE_END;
        } else {
          text(c, SIZE_LINE_MAX);
        }
      }
      case SIZE_END -> {
        expect(c, '\n');
        count(left);
        lineBytes = 0;
        at = left == 0 ? At.TRAILER_BEGIN : At.DATA;
      }
      case DATA_CR -> {
        expect(c, '\r');
        at = At.DATA_LF;
      }
      case DATA_LF -> {
        expect(c, '\n');
        digits = 0;
        at = At.SIZE;
      }
      case TRAILER_BEGIN -> {
        if (c == '\r') {
          at = At.LAST_LF;
        } else if (!isResponse || !HeaderLines.isToken(c)) {
          throw new BadMessage(400, "a line after the last chunk");
        } else {
          text(c, TRAILER_MAX);
          trailer(c);
          at = At.TRAILER;
        }
      }
      case TRAILER -> {
        if (c == '\r') {
          trailer((byte) '\n');
          at = At.TRAILER_LF;
        } else {
          text(c, TRAILER_MAX);
          trailer(c);
        }
      }
      case TRAILER_LF -> {
        expect(c, '\n');
        at = At.TRAILER_BEGIN;
      }
      case LAST_LF -> {
        expect(c, '\n');
        at = At.END;
      }
      case DATA, END -> throw new IllegalStateException(at.toString());
    }
  }

  private void size(byte c) throws BadMessage {
    int digit = Character.digit(c, 16);
    if (digit >= 0 && digits < HEX_DIGITS_MAX) {
      left = 16 * left + digit;
      digits++;
    } else if (digits > 0 && c == '\r') {
      at = At.SIZE_END;
    } else if (digits > 0 && c == ';') {
      at = At.EXTENSION;
    } else if (digits > 0 && c == ' ' && isResponse) {
      at = At.PADDING; // servers that write the size into a field of fixed width
    } else {
      throw new BadMessage(400, "a chunk without a proper size");
    }
  }

  private void text(byte c, int max) throws BadMessage {
    if ((c >= 0 && c < ' ' && c != '\t') || c == 0x7f || ++lineBytes > max) {
      throw new BadMessage(400, "a chunk with a control character or a line that is too long");
    }
  }

  private static void expect(byte c, char wanted) throws BadMessage {
    if (c != wanted) {
      throw new BadMessage(400, "a chunk that does not end where it says");
    }
  }
}
