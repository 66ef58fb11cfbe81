package skep.protocol;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/// One frame of a {@link TransferStream}: type (1 byte), length of the payload (4), CRC-32 of the
/// frame's number, type and payload (4), payload. The number makes a lost or repeated frame fail
/// the check, too.
@SuppressWarnings("ArrayRecordComponent") // never compared or used as a key
record TransferFrame(int type, byte[] payload) {
  static final int HEAD_BYTES = 9;

  /// A whole frame fills four TLS records.
  static final int PAYLOAD_BYTES_MAX = (64 << 10) - 256;

  static final int DATA = 1;

  /// The sender writes no more data.
  static final int END = 2;

  /// The receiver of this frame may send that many more bytes.
  static final int CREDIT = 3;

  static final int PING = 4;

  /// The last frame; its payload is an error message, or empty.
  static final int CLOSE = 5;

  /// Writes a frame at the start of `buffer`, and returns its length.
  static int encode(byte[] buffer, long number, int type, byte[] data, int offset, int length) {
    ByteBuffer.wrap(buffer)
        .put((byte) type)
        .putInt(length)
        .putInt(checksum(number, type, data, offset, length))
        .put(data, offset, length);
    return HEAD_BYTES + length;
  }

  static TransferFrame read(DataInputStream in, long number) throws IOException {
    var head = ByteBuffer.allocate(HEAD_BYTES);
    in.readFully(head.array());
    int type = head.get();
    int length = head.getInt();
    if (length < 0 || length > PAYLOAD_BYTES_MAX) {
      throw new IOException("corrupt data: invalid frame length " + length);
    }
    var payload = new byte[length];
    in.readFully(payload);
    if (head.getInt() != checksum(number, type, payload, 0, length)) {
      throw new IOException("corrupt data: checksum mismatch");
    }
    return new TransferFrame(type, payload);
  }

  private static int checksum(long number, int type, byte[] data, int offset, int length) {
    var crc = new CRC32();
    crc.update(ByteBuffer.allocate(Long.BYTES + 1).putLong(number).put((byte) type).array());
    crc.update(data, offset, length);
    return (int) crc.getValue();
  }
}
