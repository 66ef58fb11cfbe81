package skep.cluster.raft;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import skep.cluster.raft.WireReader.MalformedException;
import skep.protocol.model.Epoch;

/// A message between managers, with the sender's epoch. In the first epoch it is the bare message,
/// as in earlier versions. Later, a version byte and the epoch precede it, so versions that know no
/// epochs drop it, as they should. A frame without a message is a notice: "the swarm has begun a
/// newer epoch".
final class EpochFrame {
  static final int VERSION = 2;

  private final Epoch epoch;
  private final byte[] message;

  private EpochFrame(Epoch epoch, byte[] message) {
    this.epoch = epoch;
    this.message = message;
  }

  static byte[] of(Epoch epoch, byte[] message) {
    if (epoch.isFirst()) {
      return message;
    }
    return new WireWriter()
        .u8(VERSION)
        .i64(epoch.number())
        .text(epoch.id())
        .blob(message)
        .toByteArray();
  }

  static byte[] notice(Epoch epoch) {
    return of(epoch, new byte[0]);
  }

  /// @throws MalformedException for anything except the output of {@link #of} or a message of a
  ///   later version, which is not parsed
  static EpochFrame read(byte[] bytes) {
    if (bytes.length == 0 || bytes[0] != VERSION) {
      return new EpochFrame(Epoch.FIRST, bytes);
    }
    var in = new WireReader(ByteBuffer.wrap(bytes));
    in.u8();
    long number = in.i64();
    var id = in.text();
    var message = in.blob();
    in.end();
    if (number < 1) {
      throw new MalformedException("epoch " + number);
    }
    return new EpochFrame(new Epoch(number, id), message);
  }

  /// The raft id that the message in `bytes` names as its sender. Empty for a notice, and for
  /// anything that this version cannot read and so never acts on.
  static Optional<String> senderOf(byte[] bytes) {
    try {
      return MessageCodec.senderOf(read(bytes).message);
    } catch (MalformedException _) {
      return Optional.empty();
    }
  }

  Epoch epoch() {
    return epoch;
  }

  boolean isNotice() {
    return message.length == 0;
  }

  byte[] message() {
    return Arrays.copyOf(message, message.length);
  }
}
