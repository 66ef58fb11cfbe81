package skep.cluster.data.copier;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import skep.protocol.TransferStream;

/// A byte stream inside a transfer that goes on after it: chunks with their length, then an empty
/// one.
final class Chunks {
  private static final int BYTES_MAX = (64 << 10) - Integer.BYTES;

  private Chunks() {}

  /// @param sent gets the length of each chunk
  static void send(InputStream from, TransferStream to, LongConsumer sent) throws IOException {
    var buffer = ByteBuffer.wrap(new byte[Integer.BYTES + BYTES_MAX]);
    var bytes = buffer.array();
    int length;
    do {
      length = Math.max(0, from.read(bytes, Integer.BYTES, BYTES_MAX));
      buffer.putInt(0, length);
      to.out().write(bytes, 0, Integer.BYTES + length);
      sent.accept(length);
    } while (length > 0);
  }

  static void receive(TransferStream from, OutputStream to) throws IOException {
    var in = new DataInputStream(from.in());
    var bytes = new byte[BYTES_MAX];
    try {
      for (int length = in.readInt(); length != 0; length = in.readInt()) {
        if (length < 0 || length > BYTES_MAX) {
          throw new IOException("protocol error: a chunk of " + length + " bytes");
        }
        in.readFully(bytes, 0, length);
        to.write(bytes, 0, length);
        to.flush();
      }
    } catch (EOFException e) {
      throw new IOException("the transfer ended early", e);
    }
  }

  /// Connects a process to its peer in both directions, until both have ended their output.
  static CopierProgram.ProgramExit exchange(
      ChildProcess child, TransferStream peer, LongConsumer sent) throws IOException {
    var receiver =
        ChildProcess.thread(() -> {
          try (var stdin = new ProcessInput(child.stdin())) {
            receive(peer, stdin);
          } catch (IOException e) {
            child.abort(e);
          }
        });
    try {
      send(child.stdout(), peer, sent);
      child.requireNotAborted();
      receiver.join();
    } catch (IOException e) {
      child.abort(e);
    } catch (InterruptedException e) {
      throw ChildProcess.cancelled();
    }
    return child.await();
  }

  /// Discards what a process no longer reads; its exit code says why.
  static final class ProcessInput extends OutputStream {
    private final OutputStream stdin;
    private boolean isBroken;

    ProcessInput(OutputStream stdin) {
      this.stdin = stdin;
    }

    @Override
    public void write(int b) {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      try {
        if (!isBroken) {
          stdin.write(bytes, offset, length);
          stdin.flush();
        }
      } catch (IOException e) {
        isBroken = true;
      }
    }

    @Override
    public void close() {
      try {
        stdin.close();
      } catch (IOException e) {
        isBroken = true;
      }
    }
  }
}
