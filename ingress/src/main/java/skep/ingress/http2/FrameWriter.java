package skep.ingress.http2;

import java.util.Arrays;

/// Frames that wait to be sent.
final class FrameWriter {
  static final int HEADER_BYTES = 9;

  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int PRIORITY = 2;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PUSH_PROMISE = 5;
  static final int PING = 6;
  static final int GOAWAY = 7;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  static final int ACK = 0x1;
  static final int END_STREAM = 0x1;
  static final int END_HEADERS = 0x4;
  static final int PADDED = 0x8;
  static final int WITH_PRIORITY = 0x20;

  private byte[] bytes = {};
  private int length;

  int length() {
    return length;
  }

  /// All frames, valid until the next change; do not modify.
  byte[] buffer() {
    return bytes;
  }

  void clear() {
    length = 0;
    if (bytes.length > 4 * Http2Session.FRAME_MAX) {
      bytes = new byte[0];
    }
  }

  void trim() {
    if (length == 0 && bytes.length > 0) {
      bytes = new byte[0];
    }
  }

  /// Begins a frame, whose payload follows.
  FrameWriter frame(int type, int flags, int stream, int payload) {
    reserve(HEADER_BYTES + payload);
    number(payload, 3);
    number(type, 1);
    number(flags, 1);
    return number(stream, 4);
  }

  FrameWriter number(long value, int size) {
    reserve(size);
    for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) {
      bytes[length++] = (byte) (value >>> shift);
    }
    return this;
  }

  FrameWriter bytes(byte[] from, int begin, int end) {
    reserve(end - begin);
    System.arraycopy(from, begin, bytes, length, end - begin);
    length += end - begin;
    return this;
  }

  void setting(int name, int value) {
    number(name, 2);
    number(value, 4);
  }

  private void reserve(int more) {
    if (length + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(Math.max(2 * bytes.length, length + more), 512));
    }
  }
}
