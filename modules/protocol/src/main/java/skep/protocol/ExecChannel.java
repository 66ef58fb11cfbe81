package skep.protocol;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/// A command's input, outputs and exit code on one {@link TransferStream}. A message is its type (1
/// byte), the length of its payload (4) and the payload. Readers skip unknown types.
///
/// One thread may read; any thread may write.
public final class ExecChannel {
  public static final int INPUT = 0;
  public static final int STDOUT = 1;
  public static final int STDERR = 2;
  public static final int INPUT_END = 3;

  /// Two numbers: rows and columns.
  public static final int RESIZE = 4;

  /// One number: the exit code. The node's last message.
  public static final int EXIT = 5;

  /// The node's only message if it does not hold the output that was requested.
  public static final int NOT_ATTACHED = 6;

  /// A message of this size fits one frame of the transfer.
  public static final int PAYLOAD_BYTES_MAX = TransferFrame.PAYLOAD_BYTES_MAX - 5;

  private final DataInputStream in;
  private final DataOutputStream out;

  /// One message.
  @SuppressWarnings("ArrayRecordComponent") // never compared or used as a key
  public record Packet(int type, byte[] payload) {
    public static Packet ofNumbers(int type, int... numbers) {
      var payload = ByteBuffer.allocate(numbers.length * Integer.BYTES);
      payload.asIntBuffer().put(numbers);
      return new Packet(type, payload.array());
    }

    public int number(int index) throws IOException {
      if (payload.length < (index + 1) * Integer.BYTES) {
        throw new IOException("protocol error: a message is too short");
      }
      return ByteBuffer.wrap(payload).getInt(index * Integer.BYTES);
    }
  }

  public ExecChannel(TransferStream stream) {
    in = new DataInputStream(stream.in());
    out =
        new DataOutputStream(
            new BufferedOutputStream(stream.out(), TransferFrame.PAYLOAD_BYTES_MAX));
  }

  public Packet read() throws IOException {
    try {
      int type = in.readUnsignedByte();
      int length = in.readInt();
      if (length < 0 || length > PAYLOAD_BYTES_MAX) {
        throw new IOException("protocol error: invalid message length " + length);
      }
      var payload = new byte[length];
      in.readFully(payload);
      return new Packet(type, payload);
    } catch (EOFException e) {
      throw new IOException("the transfer ended before the command did", e);
    }
  }

  /// Buffers a message until {@link #flush}.
  public synchronized void write(Packet packet) throws IOException {
    out.writeByte(packet.type());
    out.writeInt(packet.payload().length);
    out.write(packet.payload());
  }

  public synchronized void flush() throws IOException {
    out.flush();
  }

  public synchronized void send(Packet packet) throws IOException {
    write(packet);
    flush();
  }
}
