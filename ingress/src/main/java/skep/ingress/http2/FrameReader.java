package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static skep.ingress.http2.FrameWriter.HEADER_BYTES;

import java.util.Arrays;

/// Frames out of the bytes of a connection. Checks their form, joins heads and removes padding.
final class FrameReader {
  static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1);

  private static final int PRIORITY_BYTES = 5;
  private static final byte[] NOTHING = {};

  private final Frames frames;
  private boolean isPrefaceExpected;
  private boolean isSettingsExpected = true;

  // The frame of data that is being received.
  private int dataOf;
  private int dataLeft;
  private boolean isDataLast;

  // The head that is being received.
  private int headOf;
  private boolean isHeadLast;
  private byte[] block = NOTHING;

  /// Receives the frames.
  interface Frames {
    /// A frame of data begins, which counts for windows with all its bytes.
    void dataBegins(int stream, int bytes) throws Http2Violation;

    /// @param isLast whether it ends the stream
    void data(int stream, byte[] bytes, int from, int to, boolean isLast) throws Http2Violation;

    /// A whole head, compressed.
    void head(int stream, byte[] bytes, int from, int to, boolean isLast) throws Http2Violation;

    void reset(int stream, long error) throws Http2Violation;

    void setting(int name, long value) throws Http2Violation;

    void settingsEnd() throws Http2Violation;

    void ping(byte[] bytes, int from, int to) throws Http2Violation;

    void goAway(int lastStream);

    void windowUpdate(int stream, long more) throws Http2Violation;

    /// A frame without use.
    void excess(String what) throws Http2Violation;
  }

  FrameReader(Frames frames, boolean isPrefaceExpected) {
    this.frames = frames;
    this.isPrefaceExpected = isPrefaceExpected;
  }

  /// Memory for a part of a head.
  int held() {
    return block.length;
  }

  /// Whether bytes begin as a connection of HTTP/2 does, which no request of HTTP/1.1 does.
  ///
  /// @return negative: no; 0: more bytes are needed; positive: yes
  static int isBegin(byte[] bytes, int from, int to) {
    int common = Math.min(to - from, PREFACE.length);
    boolean isSame = Arrays.equals(bytes, from, from + common, PREFACE, 0, common);
    return isSame ? common / PREFACE.length : -1;
  }

  /// @return how many bytes were used; the others are needed again, with those that follow
  int read(byte[] bytes, int from, int to) throws Http2Violation {
    int at = from;
    if (isPrefaceExpected) {
      int begin = isBegin(bytes, from, to);
      if (begin < 0) {
        throw wrong("the connection does not begin as HTTP/2");
      }
      if (begin == 0) {
        return 0;
      }
      isPrefaceExpected = false;
      at += PREFACE.length;
    }
    while (at < to) {
      int next = dataLeft > 0 ? data(bytes, at, to) : frame(bytes, at, to);
      if (next == at) {
        break;
      }
      at = next;
    }
    return at - from;
  }

  private int data(byte[] bytes, int from, int to) throws Http2Violation {
    int size = Math.min(dataLeft, to - from);
    dataLeft -= size;
    frames.data(dataOf, bytes, from, from + size, isDataLast && dataLeft == 0);
    return from + size;
  }

  /// @return end of the frame, or `at` if a part of it is missing
  private int frame(byte[] bytes, int at, int to) throws Http2Violation {
    if (to - at < HEADER_BYTES) {
      return at;
    }
    int length = (int) number(bytes, at, 3);
    int type = bytes[at + 3] & 0xff;
    int flags = bytes[at + 4];
    int stream = (int) number(bytes, at + 5, 4) & Integer.MAX_VALUE;
    check(type, stream, length);
    int payload = at + HEADER_BYTES;
    if (type == FrameWriter.DATA && (flags & FrameWriter.PADDED) == 0) {
      // The only frames that are given on before they are complete.
      beginData(stream, length, flags, length);
      return payload;
    }
    if (to - payload < length) {
      return at;
    }
    switch (type) {
      case FrameWriter.DATA -> {
        int begin = payload + 1;
        int end = unpadded(bytes, payload, payload + length);
        beginData(stream, end - begin, flags, length);
        if (begin < end) {
          data(bytes, begin, end);
        }
      }
      case FrameWriter.HEADERS -> {
        boolean isPadded = (flags & FrameWriter.PADDED) != 0;
        int begin = payload + (isPadded ? 1 : 0);
        int end = isPadded ? unpadded(bytes, payload, payload + length) : payload + length;
        if ((flags & FrameWriter.WITH_PRIORITY) != 0) {
          if (end - begin >= PRIORITY_BYTES) {
            checkPriority(stream, bytes, begin);
          }
          begin += PRIORITY_BYTES;
        }
        headOf = stream;
        isHeadLast = (flags & FrameWriter.END_STREAM) != 0;
        head(flags, bytes, begin, end);
      }
      case FrameWriter.CONTINUATION -> head(flags, bytes, payload, payload + length);
      default -> small(type, flags, stream, bytes, payload, payload + length);
    }
    return payload + length;
  }

  private void check(int type, int stream, int length) throws Http2Violation {
    if (isSettingsExpected && type != FrameWriter.SETTINGS) {
      throw wrong("it does not speak HTTP/2");
    }
    if (length > Http2Session.FRAME_MAX) {
      throw new Http2Violation(Http2Error.FRAME_SIZE_ERROR, "a frame of " + length + " bytes");
    }
    if (headOf == 0
        ? type == FrameWriter.CONTINUATION
        : type != FrameWriter.CONTINUATION || stream != headOf) {
      throw wrong("a head that is interrupted");
    }
    boolean isRight =
        switch (type) {
          case FrameWriter.SETTINGS, FrameWriter.PING, FrameWriter.GOAWAY -> stream == 0;
          case FrameWriter.PUSH_PROMISE -> false;
          case FrameWriter.WINDOW_UPDATE -> true;
          default -> stream != 0 || type > FrameWriter.CONTINUATION;
        };
    if (!isRight) {
      throw wrong("a frame of type " + type + " for stream " + stream);
    }
  }

  private void beginData(int stream, int length, int flags, int withPadding) throws Http2Violation {
    frames.dataBegins(stream, withPadding);
    dataOf = stream;
    dataLeft = length;
    isDataLast = (flags & FrameWriter.END_STREAM) != 0;
    if (length == 0) {
      if (!isDataLast) {
        frames.excess("empty frames");
      }
      frames.data(stream, NOTHING, 0, 0, isDataLast);
    }
  }

  /// @return end of what is not padding
  private static int unpadded(byte[] bytes, int from, int to) throws Http2Violation {
    int padding = from < to ? bytes[from] & 0xff : 0;
    if (from + 1 + padding > to) {
      throw wrong("more padding than there is room");
    }
    return to - padding;
  }

  private void head(int flags, byte[] bytes, int from, int to) throws Http2Violation {
    if (from > to) {
      throw wrong("more padding than there is room");
    }
    int size = to - from;
    int kept = block.length;
    if (kept + size > Http2Head.BYTES_MAX) {
      throw new Http2Violation(
          Http2Error.ENHANCE_YOUR_CALM, "a head of more than " + Http2Head.BYTES_MAX + " bytes");
    }
    boolean isComplete = (flags & FrameWriter.END_HEADERS) != 0;
    int stream = headOf;
    if (kept == 0 && isComplete) {
      headOf = 0;
      frames.head(stream, bytes, from, to, isHeadLast);
      return;
    }
    if (size < Http2Session.FRAME_MAX / 16 && !isComplete) {
      frames.excess("small parts of heads");
    }
    block = Arrays.copyOf(block, kept + size);
    System.arraycopy(bytes, from, block, kept, size);
    if (isComplete) {
      var whole = block;
      block = NOTHING;
      headOf = 0;
      frames.head(stream, whole, 0, whole.length, isHeadLast);
    }
  }

  private void small(int type, int flags, int stream, byte[] bytes, int from, int to)
      throws Http2Violation {
    int length = to - from;
    boolean isAcknowledged = (flags & FrameWriter.ACK) != 0;
    boolean isRightSize =
        switch (type) {
          case FrameWriter.PRIORITY -> length == PRIORITY_BYTES;
          case FrameWriter.RST_STREAM, FrameWriter.WINDOW_UPDATE -> length == 4;
          case FrameWriter.SETTINGS -> isAcknowledged ? length == 0 : length % 6 == 0;
          case FrameWriter.PING -> length == 8;
          case FrameWriter.GOAWAY -> length >= 8;
          default -> true;
        };
    if (!isRightSize) {
      throw new Http2Violation(
          Http2Error.FRAME_SIZE_ERROR, "a frame of type " + type + " with " + length + " bytes");
    }
    switch (type) {
      case FrameWriter.RST_STREAM -> frames.reset(stream, number(bytes, from, 4));
      case FrameWriter.WINDOW_UPDATE ->
          frames.windowUpdate(stream, number(bytes, from, 4) & Integer.MAX_VALUE);
      case FrameWriter.GOAWAY -> frames.goAway((int) number(bytes, from, 4) & Integer.MAX_VALUE);
      case FrameWriter.PING -> {
        if (!isAcknowledged) {
          frames.ping(bytes, from, to);
        }
      }
      case FrameWriter.SETTINGS -> {
        isSettingsExpected = false;
        for (int at = from; at < to; at += 6) {
          frames.setting((int) number(bytes, at, 2), number(bytes, at + 2, 4));
        }
        if (!isAcknowledged) {
          frames.settingsEnd();
        }
      }
      case FrameWriter.PRIORITY -> {
        checkPriority(stream, bytes, from);
        frames.excess("frames without use");
      }
      default -> frames.excess("frames without use");
    }
  }

  /// Priorities are ignored, but this one is an error (RFC 7540, 5.3.1). It ends the connection,
  /// because the stream may be idle, and then cannot be reset.
  private static void checkPriority(int stream, byte[] bytes, int at) throws Http2Violation {
    if ((number(bytes, at, 4) & Integer.MAX_VALUE) == stream) {
      throw wrong("stream " + stream + " depends on itself");
    }
  }

  private static Http2Violation wrong(String reason) {
    return new Http2Violation(Http2Error.PROTOCOL_ERROR, reason);
  }

  private static long number(byte[] bytes, int at, int size) {
    long number = 0;
    for (int i = 0; i < size; i++) {
      number = number << 8 | (bytes[at + i] & 0xff);
    }
    return number;
  }
}
