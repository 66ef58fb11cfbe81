package skep.ingress.boring;

import io.netty.internal.tcnative.Buffer;
import io.netty.internal.tcnative.SSL;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;
import skep.ingress.tls.TlsLibrary.TlsCertificate;

/// A connection of BoringSSL. The library reads and writes the owner's buffers directly, and only
/// during a call. What it has to say meanwhile waits in a small buffer of its own.
final class BoringConnection implements TlsConnection {
  private static final int OWN_BYTES = 2048;

  /// What a record adds to its data, at most.
  private static final int OVERHEAD = 128;

  private static final int PLAIN_BYTES = 16 * 1024;

  /// Native memory of a connection during its handshake and after it, without a record. A handshake
  /// takes 9 kB, and a client can make it keep a message of 16 kB.
  private static final int HANDSHAKE_BYTES = 28 * 1024;

  private static final int ESTABLISHED_BYTES = 8 * 1024;

  private final long ssl;

  /// Belongs to `ssl` and is freed with it, never by itself.
  private final long bio;

  /// Has native memory that `ssl` uses.
  private final TlsCertificate certificate;

  private final BufferAddress receivedAt = new BufferAddress();
  private final BufferAddress toSendAt = new BufferAddress();

  private boolean isReady;
  private boolean isBlocked;

  /// Whether the library may hold a part of a record, for which it allocates a whole one.
  private boolean isMidRecord;

  private boolean isClosed;

  // The owner asks often, and each call of the library has its price.
  private boolean mayHaveMore;
  private boolean mayOwe;

  BoringConnection(long ssl, TlsCertificate certificate) {
    this.ssl = ssl;
    this.certificate = certificate;
    this.bio = SSL.bioNewByteBuffer(ssl, OWN_BYTES);
  }

  @Override
  public int read(ByteBuffer received, long plain, int room) throws TlsException {
    requireOpen();
    boolean hasInput = received.hasRemaining();
    if (hasInput) {
      SSL.bioSetByteBuffer(bio, receivedAt.of(received), received.remaining(), false);
    }
    int bytes = SSL.readFromSSL(ssl, plain, room);
    mayHaveMore = bytes == room;
    isMidRecord = bytes > 0 ? mayHaveMore : isMidRecord || hasInput;
    mayOwe = true;
    if (received.hasRemaining()) {
      received.position(received.limit() - SSL.bioLengthByteBuffer(bio));
      SSL.bioClearByteBuffer(bio);
    }
    return bytes > 0 ? bytes : outcome(bytes);
  }

  /// @return {@link #END}, or 0 when the connection can continue later
  private int outcome(int result) throws TlsException {
    int error = SSL.getError(ssl, result);
    if (error == SSL.SSL_ERROR_WANT_READ) {
      return 0;
    }
    if (error == SSL.SSL_ERROR_WANT_WRITE) {
      isBlocked = true;
      return 0;
    }
    if (error == SSL.SSL_ERROR_ZERO_RETURN) {
      return END;
    }
    var reason = SSL.getLastError();
    // The errors are the thread's: the next connection would find them.
    SSL.clearError();
    throw new TlsException(reason);
  }

  @Override
  public boolean hasMore() {
    return mayHaveMore && !isClosed && SSL.sslPending(ssl) > 0;
  }

  @Override
  public int write(long plain, int bytes, ByteBuffer toSend) throws TlsException {
    requireOpen();
    int done = 0;
    while (isReady() && done < bytes) {
      // Only as much as has room: the library would keep the rest, and ask for the same data again.
      int room = toSend.remaining() - OVERHEAD - OWN_BYTES;
      int part = Math.min(Math.min(bytes - done, PLAIN_BYTES), room);
      if (part <= 0) {
        break;
      }
      SSL.bioSetByteBuffer(bio, toSendAt.of(toSend), toSend.remaining(), true);
      int written = SSL.writeToSSL(ssl, plain + done, part);
      sent(toSend);
      if (written <= 0) {
        mayOwe = true;
        outcome(written);
        break;
      }
      done += written;
    }
    return done;
  }

  @Override
  public boolean owes() {
    mayOwe = mayOwe && !isClosed && (isBlocked || SSL.bioLengthNonApplication(bio) > 0);
    return mayOwe;
  }

  @Override
  public void take(ByteBuffer toSend) throws TlsException {
    requireOpen();
    if (!toSend.hasRemaining()) {
      return;
    }
    SSL.bioSetByteBuffer(bio, toSendAt.of(toSend), toSend.remaining(), true);
    SSL.bioFlushByteBuffer(bio);
    int result = 1;
    if (isBlocked) {
      isBlocked = false;
      result = SSL.doHandshake(ssl);
    }
    sent(toSend);
    if (result <= 0) {
      outcome(result);
    }
  }

  private void sent(ByteBuffer toSend) {
    toSend.position(toSend.limit() - SSL.bioLengthByteBuffer(bio));
    SSL.bioClearByteBuffer(bio);
  }

  @Override
  public boolean isReady() {
    if (!isReady && !isClosed) {
      isReady = SSL.isInInit(ssl) == 0;
    }
    return isReady;
  }

  @Override
  public int heldBytes() {
    return (isReady() ? ESTABLISHED_BYTES : HANDSHAKE_BYTES) + (isMidRecord ? RECORD_BYTES : 0);
  }

  @Override
  public void end() {
    if (isReady() && !isClosed) {
      mayOwe = true;
      SSL.shutdownSSL(ssl);
      SSL.clearError();
    }
  }

  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      try {
        SSL.freeSSL(ssl);
      } finally {
        Reference.reachabilityFence(certificate);
      }
    }
  }

  private void requireOpen() throws TlsException {
    if (isClosed) {
      throw new TlsException("the connection is closed");
    }
  }

  /// The address of a buffer's position. An owner passes the same buffer each time, so the library
  /// is asked once.
  private static final class BufferAddress {
    private @Nullable ByteBuffer known;
    private long begin;

    @SuppressWarnings("ReferenceEquality") // equal buffers have equal bytes, not equal addresses
    long of(ByteBuffer buffer) {
      if (buffer != known) {
        if (!buffer.isDirect()) {
          throw new IllegalArgumentException("the buffer is not direct");
        }
        known = buffer;
        begin = Buffer.address(buffer);
      }
      return begin + buffer.position();
    }
  }
}
