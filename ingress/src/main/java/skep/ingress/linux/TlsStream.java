package skep.ingress.linux;

import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.ClientHello;
import skep.ingress.http.ClientHello.Reading;
import skep.ingress.linux.Syscalls.Errno;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;

/// A client's connection with TLS. The client's first message is read here, before the TLS library
/// gets it, because it chooses the certificate.
///
/// Received data that cannot be decrypted yet, and encrypted data that the socket does not accept,
/// wait in arrays of their own size. The buffers are those of the loop.
final class TlsStream implements ClientStream {
  private static final System.Logger LOG = System.getLogger(TlsStream.class.getName());
  private static final byte[] NOTHING = {};

  /// A fatal alert: the host is not known here (RFC 6066).
  private static final byte[] UNKNOWN_HOST = {21, 3, 3, 0, 2, 2, 112};

  private final TlsBuffers buffers;
  private final int fd;
  private @Nullable TlsConnection tls;
  private boolean isAcme;

  /// The connection had to send something first, and may have kept data that was received.
  private boolean isInterrupted;

  /// The last read took all that the socket had.
  private boolean isEmptied;

  /// The socket's output is shut down as soon as the `close_notify` has left.
  private boolean isEnding;

  private byte[] unread = NOTHING;
  private byte[] unsent = NOTHING;

  /// Memory that all connections of a loop share.
  ///
  /// @param received encrypted data of a client
  /// @param toSend encrypted data for a client
  record TlsBuffers(Syscalls sys, HostCertificates certificates, Memory received, Memory toSend) {
    private static final int SEND_BYTES = 4 * TlsConnection.RECORD_BYTES;

    static TlsBuffers of(Syscalls sys, HostCertificates certificates) {
      return new TlsBuffers(
          sys,
          certificates,
          Memory.of(sys.allocate(TlsConnection.RECORD_BYTES)),
          Memory.of(sys.allocate(SEND_BYTES)));
    }

    /// Native memory as system calls and as the TLS library see it.
    private record Memory(long address, ByteBuffer buffer) {
      static Memory of(MemorySegment segment) {
        return new Memory(segment.address(), segment.asByteBuffer());
      }

      ByteBuffer clear() {
        return buffer.clear();
      }
    }
  }

  TlsStream(TlsBuffers buffers, int fd) {
    this.buffers = buffers;
    this.fd = fd;
  }

  @Override
  public int fd() {
    return fd;
  }

  @Override
  public long read(long buffer, int length) {
    var received = buffers.received().clear().limit(unread.length);
    if (unread.length > 0) {
      received.put(0, unread);
      unread = NOTHING;
    }
    isEmptied = false;
    while (true) {
      long result = received.hasRemaining() || hasMore() ? decrypt(received, buffer, length) : 0;
      if (result != 0) {
        keep(received);
        return result == TlsConnection.END ? 0 : result;
      }
      if (unsent.length > 0) {
        keep(received);
        return Errno.EAGAIN;
      }
      var room = received.hasRemaining() ? received.compact() : received.clear();
      if (!room.hasRemaining()) {
        // A first message that is longer than any client's.
        return Errno.ECONNABORTED;
      }
      long bytes = receive(room);
      received.flip();
      if (bytes <= 0) {
        keep(received);
        return bytes;
      }
    }
  }

  private long receive(ByteBuffer into) {
    int room = into.remaining();
    long bytes = buffers.sys().receive(fd, buffers.received().address() + into.position(), room);
    isEmptied = bytes < room;
    if (bytes > 0) {
      into.position(into.position() + (int) bytes);
    }
    return bytes;
  }

  private void keep(ByteBuffer received) {
    if (received.hasRemaining()) {
      unread = new byte[received.remaining()];
      received.get(unread);
    }
  }

  /// @return number of bytes; 0 when more must be received or sent; {@link TlsConnection#END}; or
  ///   an error number
  private long decrypt(ByteBuffer received, long buffer, int length) {
    try {
      var connection = tls;
      if (connection == null) {
        connection = begun(received);
        if (connection == null) {
          return 0;
        }
        tls = connection;
      }
      while (true) {
        int bytes = connection.read(received, buffer, length);
        isInterrupted = bytes == 0 && connection.owes();
        long sent = sendDebt(connection);
        if (sent < 0 && sent != Errno.EAGAIN) {
          return sent;
        }
        if (bytes != 0 || sent != 0 || !(received.hasRemaining() || isInterrupted)) {
          return isAcme && connection.isReady() ? TlsConnection.END : bytes;
        }
      }
    } catch (TlsException refused) {
      LOG.log(Level.DEBUG, () -> "a TLS connection ends: " + refused.getMessage());
      return failed();
    }
  }

  /// Tells the client why, if the library has words for it. Then its data counts as ended: after an
  /// error, the owner would reset the connection, and the client might not read the reason.
  private long failed() {
    var connection = tls;
    try {
      if (connection == null) {
        unsent = UNKNOWN_HOST;
        flush();
      } else {
        sendDebt(connection);
      }
    } catch (TlsException alsoRefused) {
      LOG.log(Level.TRACE, "no alert", alsoRefused);
    }
    return TlsConnection.END;
  }

  /// Null while a part of the client's first message is missing.
  private @Nullable TlsConnection begun(ByteBuffer received) throws TlsException {
    var bytes = new byte[received.remaining()];
    received.get(received.position(), bytes);
    return switch (ClientHello.read(bytes, bytes.length)) {
      case Reading.Incomplete _ -> null;
      case Reading.Refused(var reason) -> throw new TlsException(reason);
      case Reading.Complete(var hello) -> {
        isAcme = hello.isAcme();
        yield buffers.certificates().accept(hello);
      }
    };
  }

  @Override
  public boolean isEmptied(int bytes, int length) {
    return isEmptied;
  }

  @Override
  public boolean hasMore() {
    var connection = tls;
    return connection != null && (unread.length > 0 || isInterrupted || connection.hasMore());
  }

  @Override
  public long write(long buffer, int length) {
    var connection = tls;
    if (connection == null) {
      return Errno.EAGAIN;
    }
    long before = flush();
    if (before != 0) {
      return before;
    }
    try {
      int written = 0;
      long sent = 0;
      int bytes = 1;
      // A library may take less than there is room for. Only a full socket ends this.
      while (written < length && bytes > 0 && sent == 0) {
        var toSend = buffers.toSend().clear();
        bytes = connection.write(buffer + written, length - written, toSend);
        sent = send(toSend.flip());
        written += bytes;
      }
      return sent < 0 && sent != Errno.EAGAIN ? sent : written;
    } catch (TlsException broken) {
      LOG.log(Level.DEBUG, () -> "a TLS connection ends: " + broken.getMessage());
      return Errno.ECONNABORTED;
    }
  }

  @Override
  public long flush() {
    if (unsent.length > 0) {
      var toSend = buffers.toSend().clear().put(unsent).flip();
      unsent = NOTHING;
      long sent = send(toSend);
      if (sent < 0) {
        return sent;
      }
    }
    var connection = tls;
    try {
      long sent = connection == null ? 0 : sendDebt(connection);
      if (sent == 0 && isEnding) {
        isEnding = false;
        buffers.sys().shutdownOutput(fd);
      }
      return sent;
    } catch (TlsException broken) {
      LOG.log(Level.DEBUG, () -> "a TLS connection ends: " + broken.getMessage());
      return Errno.ECONNABORTED;
    }
  }

  /// Sends what the connection owes: messages of the handshake, mostly.
  private long sendDebt(TlsConnection connection) throws TlsException {
    while (unsent.length == 0 && connection.owes()) {
      var toSend = buffers.toSend().clear();
      connection.take(toSend);
      if (toSend.position() == 0) {
        return 0;
      }
      long sent = send(toSend.flip());
      if (sent < 0) {
        return sent;
      }
    }
    return unsent.length == 0 ? 0 : Errno.EAGAIN;
  }

  /// Sends all, or keeps the rest.
  ///
  /// @return 0, {@link Errno#EAGAIN} if a rest is kept, or another error number
  private long send(ByteBuffer toSend) {
    while (toSend.hasRemaining()) {
      long sent =
          buffers
              .sys()
              .send(fd, buffers.toSend().address() + toSend.position(), toSend.remaining());
      if (sent < 0 && sent != Errno.EINTR) {
        if (sent == Errno.EAGAIN) {
          unsent = new byte[toSend.remaining()];
          toSend.get(unsent);
        }
        return sent;
      }
      toSend.position(toSend.position() + (int) Math.max(sent, 0));
    }
    return 0;
  }

  @Override
  public boolean hasUnsent() {
    return unsent.length > 0;
  }

  @Override
  public int heldBytes() {
    return unread.length + unsent.length + (tls == null ? 0 : tls.heldBytes());
  }

  @Override
  public boolean isPlain() {
    return false;
  }

  @Override
  public void shutdownOutput() {
    var connection = tls;
    if (connection != null) {
      try {
        connection.end();
        sendDebt(connection);
      } catch (TlsException broken) {
        LOG.log(Level.TRACE, "no end", broken);
      }
    }
    isEnding = hasUnsent();
    if (!isEnding) {
      buffers.sys().shutdownOutput(fd);
    }
  }

  @Override
  public void free() {
    var connection = tls;
    if (connection != null) {
      connection.close();
    }
  }
}
