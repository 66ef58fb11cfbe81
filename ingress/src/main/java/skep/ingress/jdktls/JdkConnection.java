package skep.ingress.jdktls;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;
import skep.text.Failures;

/// A connection of the JDK's `SSLEngine`, which wants whole records and room for whole records.
/// Partial ones are kept here.
final class JdkConnection implements TlsConnection {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /// An engine during its handshake, whose messages may have 32 kB, and after it.
  private static final int HANDSHAKE_BYTES = 64 * 1024;

  private static final int ESTABLISHED_BYTES = 16 * 1024;

  private final SSLEngine engine;

  /// The beginning of a record of the client.
  private ByteBuffer partial = NOTHING;

  /// Decrypted data that did not fit into the owner's buffer, ready to be read.
  private ByteBuffer surplus = NOTHING;

  /// Whether `partial` may hold a whole record.
  private boolean isRecordPossible;

  private boolean isReady;
  private boolean isClosed;

  JdkConnection(SSLEngine engine) {
    this.engine = engine;
  }

  @Override
  public int read(ByteBuffer received, long plain, int room) throws TlsException {
    while (true) {
      if (surplus.hasRemaining()) {
        int bytes = Math.min(surplus.remaining(), room);
        memory(plain, bytes).put(surplus.slice().limit(bytes));
        surplus.position(surplus.position() + bytes);
        surplus = surplus.hasRemaining() ? surplus : NOTHING;
        return bytes;
      }
      if (owes()) {
        return 0;
      }
      collect(received);
      var opened = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize());
      var result = unwrapped(opened);
      isRecordPossible = partial.hasRemaining() && result.getStatus() != Status.BUFFER_UNDERFLOW;
      if (result.getStatus() == Status.CLOSED) {
        return END;
      }
      if (opened.position() > 0) {
        surplus = opened.flip();
      } else if (result.getStatus() == Status.BUFFER_UNDERFLOW && !received.hasRemaining()) {
        return 0;
      } else if (result.bytesConsumed() == 0 && result.getStatus() != Status.BUFFER_UNDERFLOW) {
        return 0;
      }
    }
  }

  /// Adds received data to the record that is not complete yet.
  private void collect(ByteBuffer received) {
    int more = Math.min(received.remaining(), RECORD_BYTES);
    if (more > 0) {
      var joined = ByteBuffer.allocate(partial.remaining() + more);
      joined.put(partial).put(received.slice().limit(more)).flip();
      received.position(received.position() + more);
      partial = joined;
    }
  }

  private SSLEngineResult unwrapped(ByteBuffer plain) throws TlsException {
    try {
      var result = engine.unwrap(partial, plain);
      note(result);
      partial = partial.hasRemaining() ? partial : NOTHING;
      return result;
    } catch (SSLException e) {
      throw new TlsException(Failures.message(e), e);
    }
  }

  private void note(SSLEngineResult result) {
    isReady |= result.getHandshakeStatus() == HandshakeStatus.FINISHED;
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
      for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
        task.run();
      }
    }
  }

  @Override
  public boolean hasMore() {
    return surplus.hasRemaining() || isRecordPossible;
  }

  @Override
  public int write(long plain, int bytes, ByteBuffer toSend) throws TlsException {
    if (engine.isOutboundDone()) {
      // In TLS 1.2, the JDK closes both directions at the client's `close_notify`.
      throw new TlsException("the connection is closed");
    }
    var left = memory(plain, bytes);
    while (isReady && left.hasRemaining() && wrap(left, toSend)) {}
    return left.position();
  }

  @SuppressWarnings("restricted") // the caller's memory, for the time of the call
  private static ByteBuffer memory(long address, int bytes) {
    return MemorySegment.ofAddress(address).reinterpret(bytes).asByteBuffer();
  }

  /// Whether a record was added.
  private boolean wrap(ByteBuffer plain, ByteBuffer toSend) throws TlsException {
    try {
      var result = engine.wrap(plain, toSend);
      note(result);
      return result.bytesProduced() > 0;
    } catch (SSLException e) {
      throw new TlsException(Failures.message(e), e);
    }
  }

  @Override
  public boolean owes() {
    return !isClosed && engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP;
  }

  @Override
  public void take(ByteBuffer toSend) throws TlsException {
    while (owes() && wrap(NOTHING, toSend)) {}
  }

  @Override
  public boolean isReady() {
    return isReady;
  }

  @Override
  public int heldBytes() {
    return (isReady ? ESTABLISHED_BYTES : HANDSHAKE_BYTES)
        + partial.capacity()
        + surplus.capacity();
  }

  @Override
  public void end() {
    engine.closeOutbound();
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
