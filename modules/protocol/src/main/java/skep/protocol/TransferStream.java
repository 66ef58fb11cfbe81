package skep.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import skep.base.Closeables;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.model.ModelJson;
import skep.text.Failures;

/// One end of a transfer: a full-duplex byte stream with half-close, checksums and flow control.
/// Input ends with -1 only if the peer closed its output; any other end is an {@link IOException}.
/// A peer may pause for any time, but one that is unreachable for 20 s fails reads and writes.
///
/// One thread may read while another writes; any thread may close. Each write is sent at once, so
/// buffer small ones. docs/design/transfers.md has the protocol.
public final class TransferStream implements AutoCloseable {
  private static final Duration PING_PERIOD = Duration.ofSeconds(4);
  private static final int SILENT_PERIODS_MAX = 5;

  /// Longer than the daemon waits for a grant and for the target node.
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(35);

  /// The window grows while the reader keeps up, so idle streams hold little memory.
  private static final int WINDOW_BYTES_MIN = 256 << 10;

  private static final int WINDOW_BYTES_MAX = 2 << 20;
  private static final int CREDIT_BYTES_MIN = WINDOW_BYTES_MIN / 2;

  /// Pings of a writer without credit. Together they outlast TCP's delayed ACK.
  private static final int PROBES_MAX = 20;

  private static final int PROBE_PERIOD_MILLIS = 2;
  private static final int TEXT_BYTES_MAX = 16 << 20;
  private static final int ERROR_CHARS_MAX = 8_000;
  private static final byte[] NOTHING = {};

  private final DaemonDialer.Connection connection;
  private final OutputStream wire;
  private final String peer;
  private final InputStream in = new Input();
  private final OutputStream out = new Output();
  private final AtomicInteger silentPeriods = new AtomicInteger();
  private final CountDownLatch disconnected = new CountDownLatch(1);

  private final ReentrantLock sending = new ReentrantLock();
  private byte[] sendBuffer = NOTHING;
  private long framesSent;

  /// Guards the fields below.
  private final Object state = new Object();

  private final ArrayDeque<ByteBuffer> received = new ArrayDeque<>();
  private int window = WINDOW_BYTES_MIN;
  private int peerCredit = WINDOW_BYTES_MIN;
  private int consumed;
  private long credit = WINDOW_BYTES_MIN;
  private boolean isInputEnded;
  private boolean isOutputEnded;
  private boolean isClosed;
  private Optional<String> failure = Optional.empty();
  private Optional<Duration> readTimeout = Optional.empty();

  private TransferStream(DaemonDialer.Connection connection, String peer) throws IOException {
    this.connection = connection;
    this.wire = connection.out();
    this.peer = peer;
  }

  /// Opens a stream to a handler on a node of the swarm. The caller closes it.
  public static TransferStream open(ApiClient client, TransferRequest request) {
    return client.hijack(
        TransferRequest.PATH,
        ModelJson.write(request),
        OPEN_TIMEOUT,
        (connection, daemon) ->
            over(
                connection,
                request.node().isEmpty()
                    ? "the skep daemon at " + daemon
                    : "node " + request.node()));
  }

  /// Starts a stream, which then owns the connection.
  ///
  /// @param peer name of the other end, for messages
  public static TransferStream over(DaemonDialer.Connection connection, String peer)
      throws IOException {
    return over(connection, peer, PING_PERIOD);
  }

  static TransferStream over(DaemonDialer.Connection connection, String peer, Duration pingPeriod)
      throws IOException {
    var stream = new TransferStream(connection, peer);
    var frames = new DataInputStream(connection.in());
    // Not virtual: decrypting gigabytes would occupy the carrier threads that serve the API.
    Thread.ofPlatform().daemon().name("skep-transfer-in").start(() -> stream.receive(frames));
    Thread.ofPlatform().daemon().name("skep-transfer-ping").start(() -> stream.watch(pingPeriod));
    return stream;
  }

  /// What the peer writes. Closing it has no effect.
  public InputStream in() {
    return in;
  }

  /// Fails each later read that waits this long for data, although the peer is reachable. The
  /// timeout is checked at each of the peer's pings.
  public void setReadTimeout(Duration timeout) {
    synchronized (state) {
      readTimeout = Optional.of(timeout);
    }
  }

  /// Closing it tells the peer that the data is complete; input stays open.
  public OutputStream out() {
    return out;
  }

  /// Sends a message for {@link #readText}, of at most 16 MiB.
  public void writeText(String text) throws IOException {
    var bytes = text.getBytes(UTF_8);
    requireTextLength(bytes.length);
    out.write(
        ByteBuffer.allocate(Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes).array());
  }

  public String readText() throws IOException {
    int length = ByteBuffer.wrap(readExactly(Integer.BYTES)).getInt();
    requireTextLength(length);
    return new String(readExactly(length), UTF_8);
  }

  private static void requireTextLength(int length) throws IOException {
    if (length < 0 || length > TEXT_BYTES_MAX) {
      throw new IOException("a message in a transfer is limited to " + TEXT_BYTES_MAX + " bytes");
    }
  }

  private byte[] readExactly(int length) throws IOException {
    var bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException(peer + " ended the transfer early");
    }
    return bytes;
  }

  /// For an end that neither reads nor writes for a while.
  ///
  /// @throws IOException if either end has closed the stream, or the connection is lost
  public void requireConnected() throws IOException {
    synchronized (state) {
      requireOpen();
    }
  }

  /// Closes the stream; the peer gets an {@link IOException} with this message after the data that
  /// was already written. Does not block.
  public void fail(String message) {
    synchronized (state) {
      if (isClosed) {
        return;
      }
      isClosed = true;
      received.clear();
      state.notifyAll();
    }
    var text = message.substring(0, Math.min(message.length(), ERROR_CHARS_MAX)).getBytes(UTF_8);
    // The peer disconnects when it has read this. Doing so here could discard data in flight.
    Thread.startVirtualThread(() -> sendControl(TransferFrame.CLOSE, text));
  }

  /// Does not block. Unless {@link #out} was closed, the peer's read fails. To know that the peer
  /// has processed everything, read its response first.
  @Override
  public void close() {
    fail("");
  }

  private void receive(DataInputStream frames) {
    try {
      for (long number = 0; ; number++) {
        var frame = TransferFrame.read(frames, number);
        if (frame.type() == TransferFrame.CLOSE) {
          var message = new String(frame.payload(), UTF_8);
          disconnect(message.isEmpty() ? peer + " closed the transfer" : message);
          return;
        }
        accept(frame);
      }
    } catch (IOException e) {
      disconnect(lost(e));
    }
  }

  private void accept(TransferFrame frame) throws IOException {
    var payload = ByteBuffer.wrap(frame.payload());
    synchronized (state) {
      if (isClosed) {
        return;
      }
      silentPeriods.set(0);
      switch (frame.type()) {
        case TransferFrame.DATA -> {
          peerCredit -= payload.remaining();
          if (peerCredit < 0 || isInputEnded || !payload.hasRemaining()) {
            throw new IOException("protocol error: unexpected data");
          }
          received.add(payload);
        }
        case TransferFrame.END -> isInputEnded = true;
        case TransferFrame.CREDIT ->
            credit += payload.remaining() == Integer.BYTES ? payload.getInt() : 0;
        default -> {} // a ping, or an optional frame of a later version
      }
      state.notifyAll();
    }
  }

  /// Counts periods rather than time, so that a pause of this process is not blamed on the peer.
  private void watch(Duration period) {
    try {
      while (!disconnected.await(period.toMillis(), TimeUnit.MILLISECONDS)) {
        if (silentPeriods.incrementAndGet() > SILENT_PERIODS_MAX) {
          disconnect(
              "no response from %s for %d s"
                  .formatted(peer, period.multipliedBy(SILENT_PERIODS_MAX).toSeconds()));
        } else if (!sending.isLocked()) {
          Thread.startVirtualThread(() -> sendControl(TransferFrame.PING, NOTHING));
        }
      }
    } catch (InterruptedException e) {
      disconnect("the transfer was interrupted");
    }
  }

  private String lost(IOException cause) {
    var lost = "lost the connection to " + peer;
    return cause.getMessage() == null ? lost : lost + ": " + Failures.message(cause);
  }

  private void disconnect(String why) {
    synchronized (state) {
      failure = failure.or(() -> Optional.of(why));
      state.notifyAll();
    }
    disconnected.countDown();
    Closeables.closeQuietly(connection);
  }

  private void sendControl(int type, byte[] payload) {
    try {
      send(type, payload, 0, payload.length);
    } catch (IOException ignored) {
      // The receiving thread reports the lost connection.
    }
  }

  private void send(int type, byte[] data, int offset, int length) throws IOException {
    sending.lock();
    try {
      if (sendBuffer.length < TransferFrame.HEAD_BYTES + length) {
        sendBuffer = new byte[TransferFrame.HEAD_BYTES + length];
      }
      wire.write(
          sendBuffer,
          0,
          TransferFrame.encode(sendBuffer, framesSent++, type, data, offset, length));
      wire.flush();
    } catch (IOException e) {
      throw new IOException(reasonAfter(e), e);
    } finally {
      sending.unlock();
    }
  }

  /// The peer's error message may still be on its way to the receiving thread.
  private String reasonAfter(IOException writeFailure) {
    try {
      var _ = disconnected.await(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    disconnect(lost(writeFailure));
    synchronized (state) {
      return failure.orElseThrow();
    }
  }

  /// Call these two while holding `state`.
  private void requireOpen() throws IOException {
    if (isClosed || failure.isPresent()) {
      throw new IOException(isClosed ? "the transfer is closed" : failure.orElseThrow());
    }
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private void awaitChange(int timeoutMillis) throws IOException {
    requireOpen();
    try {
      state.wait(timeoutMillis);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the transfer was interrupted");
    }
  }

  private final class Input extends InputStream {
    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, buffer.length);
      if (length == 0) {
        return 0;
      }
      int count;
      int granted;
      long startNanos = System.nanoTime();
      synchronized (state) {
        while (received.isEmpty()) {
          if (isInputEnded && !isClosed) {
            return -1;
          }
          requireInTime(startNanos);
          awaitChange(0);
        }
        var next = received.element();
        count = Math.min(length, next.remaining());
        next.get(buffer, offset, count);
        if (!next.hasRemaining()) {
          received.remove();
        }
        granted = creditFor(count);
      }
      if (granted > 0) {
        sendControl(
            TransferFrame.CREDIT, ByteBuffer.allocate(Integer.BYTES).putInt(granted).array());
      }
      return count;
    }

    private void requireInTime(long startNanos) throws IOException {
      var waited = Duration.ofNanos(System.nanoTime() - startNanos);
      if (readTimeout.isPresent() && waited.compareTo(readTimeout.get()) >= 0) {
        throw new IOException(
            "the transfer timed out: its sender sent no data for %d s"
                .formatted(readTimeout.get().toSeconds()));
      }
    }

    private int creditFor(int count) {
      consumed += count;
      if (consumed < Math.max(CREDIT_BYTES_MIN, window / 4)
          || isInputEnded
          || failure.isPresent()) {
        return 0;
      }
      int growth = Math.min(consumed, WINDOW_BYTES_MAX - window);
      int granted = consumed + growth;
      window += growth;
      peerCredit += granted;
      consumed = 0;
      return granted;
    }

    @Override
    public long transferTo(OutputStream to) throws IOException {
      var buffer = new byte[TransferFrame.PAYLOAD_BYTES_MAX];
      long total = 0;
      for (int n = read(buffer); n >= 0; n = read(buffer)) {
        to.write(buffer, 0, n);
        total += n;
      }
      return total;
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, data.length);
      for (int done = 0, count; done < length; done += count) {
        probeForCredit();
        count = takeCredit(Math.min(length - done, TransferFrame.PAYLOAD_BYTES_MAX));
        send(TransferFrame.DATA, data, offset + done, count);
      }
    }

    /// sshd uses Nagle's algorithm, so it holds the peer's credit until this end has acknowledged
    /// its last packet. A ping carries that ACK, which TCP would otherwise delay by 40 ms.
    private void probeForCredit() throws IOException {
      for (int i = 0; i < PROBES_MAX && isStalled(); i++) {
        sendControl(TransferFrame.PING, NOTHING);
      }
    }

    private boolean isStalled() throws IOException {
      synchronized (state) {
        if (credit <= 0 && !isOutputEnded) {
          awaitChange(PROBE_PERIOD_MILLIS);
        }
        return credit <= 0 && !isOutputEnded;
      }
    }

    private int takeCredit(int wanted) throws IOException {
      synchronized (state) {
        if (isOutputEnded) {
          throw new IOException("the transfer's output is closed");
        }
        while (credit <= 0) {
          awaitChange(0);
        }
        requireOpen();
        int count = (int) Math.min(wanted, credit);
        credit -= count;
        return count;
      }
    }

    /// A lost connection is reported by the next read, which may have the peer's response.
    @Override
    public void close() {
      synchronized (state) {
        if (isOutputEnded || isClosed) {
          return;
        }
        isOutputEnded = true;
      }
      sendControl(TransferFrame.END, NOTHING);
    }
  }
}
