package skep.bootstrap.relay;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import skep.bootstrap.relay.Multiplexer.FrameType;
import skep.client.DaemonDialer;
import skep.text.Failures;

/// One connection of a [Multiplexer]. One thread may read while another writes; any may close.
final class MuxConnection implements DaemonDialer.Connection {
  /// The same as an SSH channel's, which is the limit anyway.
  static final int WINDOW_BYTES = 2 << 20;

  private static final int CREDIT_BYTES_MIN = WINDOW_BYTES / 16;

  /// Keeps an upload from filling the queue that the other connections share.
  private static final int QUEUED_BYTES_MAX = 2 * Multiplexer.PAYLOAD_BYTES_MAX;

  private final Multiplexer multiplexer;
  private final int id;
  private final ArrayDeque<ByteBuffer> received = new ArrayDeque<>();
  private long credit = WINDOW_BYTES;
  private int peerCredit = WINDOW_BYTES;
  private int consumed;
  private int queued;
  private Optional<Ending> ending = Optional.empty();

  private record Ending(FrameType type, String reason) {
    IOException failure() {
      return type == FrameType.REFUSE
          ? new ConnectException(reason)
          : new IOException(reason.isEmpty() ? "the connection is closed" : reason);
    }
  }

  MuxConnection(Multiplexer multiplexer, int id) {
    this.multiplexer = multiplexer;
    this.id = id;
  }

  int id() {
    return id;
  }

  synchronized void received(byte[] data) throws IOException {
    peerCredit -= data.length;
    if (peerCredit < 0 || data.length == 0) {
      throw new IOException("protocol error: unexpected data");
    }
    received.add(ByteBuffer.wrap(data));
    notifyAll();
  }

  synchronized void credited(int bytes) {
    credit += bytes;
    notifyAll();
  }

  /// The multiplexer has passed that much on to the wire.
  synchronized void written(int bytes) {
    queued -= bytes;
    notifyAll();
  }

  /// What has arrived can still be read.
  synchronized void ended(FrameType type, String reason) {
    if (ending.isEmpty()) {
      ending = Optional.of(new Ending(type, reason));
      notifyAll();
    }
  }

  /// The peer gets the failure after the data that was written.
  void fail(IOException cause) {
    end(
        cause instanceof ConnectException ? FrameType.REFUSE : FrameType.RESET,
        Failures.message(cause));
  }

  @Override
  public void close() {
    end(FrameType.CLOSE, "");
  }

  private synchronized void end(FrameType type, String reason) {
    received.clear();
    ending = Optional.of(new Ending(FrameType.RESET, ""));
    notifyAll();
    multiplexer.end(id, type, reason);
  }

  private synchronized int take(byte[] buffer, int offset, int length) throws IOException {
    while (received.isEmpty()) {
      if (ending.isPresent() && ending.get().type() == FrameType.CLOSE) {
        return -1;
      }
      awaitChange();
    }
    var next = received.element();
    int count = Math.min(length, next.remaining());
    next.get(buffer, offset, count);
    if (!next.hasRemaining()) {
      received.remove();
    }
    consumed += count;
    if (consumed >= CREDIT_BYTES_MIN) {
      multiplexer.send(
          FrameType.CREDIT, id, ByteBuffer.allocate(Integer.BYTES).putInt(consumed).array());
      peerCredit += consumed;
      consumed = 0;
    }
    return count;
  }

  /// @return how many bytes it has sent
  private synchronized int put(byte[] data, int offset, int length) throws IOException {
    while (ending.isPresent() || credit <= 0 || queued >= QUEUED_BYTES_MAX) {
      awaitChange();
    }
    int count = (int) Math.min(Math.min(length, Multiplexer.PAYLOAD_BYTES_MAX), credit);
    credit -= count;
    queued += count;
    multiplexer.send(FrameType.DATA, id, Arrays.copyOfRange(data, offset, offset + count));
    return count;
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private void awaitChange() throws IOException {
    if (ending.isPresent()) {
      throw ending.get().failure();
    }
    try {
      wait();
    } catch (InterruptedException _) {
      throw Failures.interrupted("interrupted");
    }
  }

  @Override
  public InputStream in() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        var one = new byte[1];
        return take(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, buffer.length);
        return length == 0 ? 0 : take(buffer, offset, length);
      }
    };
  }

  @Override
  public OutputStream out() {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] data, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, data.length);
        int done = 0;
        while (done < length) {
          done += put(data, offset + done, length - done);
        }
      }
    };
  }
}
