package skep.bootstrap.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import skep.base.Closeables;
import skep.client.DaemonDialer;
import skep.text.Failures;

/// Carries many connections over one byte stream. The client sends on a new connection without
/// waiting for the server, so a request costs one round trip. Thread-safe.
///
/// A frame is a type (1 byte), the number of its connection (4), a length (4) and the payload. Each
/// direction of each connection has a window, so one that is not read holds up no other.
public final class Multiplexer implements DaemonDialer, Closeable {
  static final int PAYLOAD_BYTES_MAX = 64 << 10;
  static final int CONNECTIONS_MAX = 512;

  private static final String BROKEN = "the connection broke";
  private static final byte[] NOTHING = {};

  /// Other versions of skep read the ordinals, so new types go to the end. Unknown ones are
  /// skipped.
  enum FrameType {
    OPEN,
    DATA,
    /// The payload is the number of further bytes that the peer may send.
    CREDIT,
    CLOSE,
    /// The connection failed; the payload says why.
    RESET,
    /// The server could not connect, so nothing was delivered; the payload says why.
    REFUSE,
    PING,
    PONG
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared or used as a key
  private record MuxFrame(FrameType type, int id, byte[] payload) {}

  private final Connection wire;
  private final Optional<DaemonDialer> target;
  private final Map<Integer, MuxConnection> connections = new ConcurrentHashMap<>();

  /// The server's connections to its target.
  private final Map<Integer, Connection> upstream = new ConcurrentHashMap<>();

  /// Only one thread writes to the wire, because an interrupt in a write would close it for all.
  private final BlockingQueue<MuxFrame> outgoing = new LinkedBlockingQueue<>();

  private final AtomicInteger lastId = new AtomicInteger();
  private final AtomicReference<CountDownLatch> nextFrame =
      new AtomicReference<>(new CountDownLatch(1));
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean hasRefusal;

  private Multiplexer(Connection wire, Optional<DaemonDialer> target) {
    this.wire = wire;
    this.target = target;
  }

  public static Multiplexer client(Connection wire) {
    return new Multiplexer(wire, Optional.empty()).start();
  }

  /// Connects each of the client's connections to `target`.
  public static Multiplexer server(Connection wire, DaemonDialer target) {
    return new Multiplexer(wire, Optional.of(target)).start();
  }

  private Multiplexer start() {
    Thread.ofPlatform().daemon().name("skep-mux-in").start(this::read);
    Thread.ofPlatform().daemon().name("skep-mux-out").start(this::write);
    return this;
  }

  /// If the server cannot connect, reads and writes fail with a [ConnectException].
  @Override
  public Connection dial() throws IOException {
    var connection = register(lastId.incrementAndGet());
    if (!isOpen()) {
      throw new IOException(BROKEN);
    }
    send(FrameType.OPEN, connection.id(), NOTHING);
    return connection;
  }

  private MuxConnection register(int id) {
    var connection = new MuxConnection(this, id);
    connections.put(id, connection);
    return connection;
  }

  @Override
  public boolean isMultiplexed() {
    return true;
  }

  public boolean isOpen() {
    return ended.getCount() > 0;
  }

  /// Whether the server has ever failed to connect.
  public boolean hasRefusal() {
    return hasRefusal;
  }

  /// Whether anything arrives from the peer in time. Any frame counts, since the response to the
  /// ping may wait behind a download.
  public boolean responds(Duration timeout) throws InterruptedException {
    var arrival = nextFrame.get();
    ping();
    return isOpen() && arrival.await(timeout.toNanos(), TimeUnit.NANOSECONDS) && isOpen();
  }

  void ping() {
    send(FrameType.PING, 0, NOTHING);
  }

  /// @return whether it has ended
  public boolean awaitEnd(Duration timeout) throws InterruptedException {
    return ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Does not block.
  void send(FrameType type, int id, byte[] payload) {
    if (isOpen()) {
      outgoing.add(new MuxFrame(type, id, payload));
    }
  }

  /// Sends the last frame of a connection.
  void end(int id, FrameType type, String reason) {
    if (connections.remove(id) != null) {
      send(type, id, reason.substring(0, Math.min(reason.length(), 1000)).getBytes(UTF_8));
    }
  }

  @SuppressWarnings("EnumOrdinal") // the wire format numbers the types in their order
  private void write() {
    try {
      var out = new DataOutputStream(new BufferedOutputStream(wire.out(), PAYLOAD_BYTES_MAX));
      for (var frame = outgoing.take(); isOpen(); frame = outgoing.take()) {
        out.writeByte(frame.type().ordinal());
        out.writeInt(frame.id());
        out.writeInt(frame.payload().length);
        out.write(frame.payload());
        var connection = connections.get(frame.id());
        if (frame.type() == FrameType.DATA && connection != null) {
          connection.written(frame.payload().length);
        }
        if (outgoing.isEmpty()) {
          out.flush();
        }
      }
    } catch (IOException | InterruptedException _) {
      close();
    }
  }

  private void read() {
    try {
      var in = new DataInputStream(new BufferedInputStream(wire.in(), PAYLOAD_BYTES_MAX));
      var types = FrameType.values();
      while (isOpen()) {
        int type = in.readUnsignedByte();
        int id = in.readInt();
        int length = in.readInt();
        if (length < 0 || length > PAYLOAD_BYTES_MAX) {
          throw new IOException("protocol error: invalid frame length " + length);
        }
        var payload = new byte[length];
        in.readFully(payload);
        nextFrame.getAndSet(new CountDownLatch(1)).countDown();
        if (type < types.length) {
          receive(types[type], id, payload);
        }
      }
    } catch (IOException _) {
      close();
    }
  }

  private void receive(FrameType type, int id, byte[] payload) throws IOException {
    var connection = Optional.ofNullable(connections.get(id));
    switch (type) {
      case OPEN -> accept(id);
      case DATA -> {
        if (connection.isPresent()) {
          connection.get().received(payload);
        }
      }
      case CREDIT -> {
        if (payload.length != Integer.BYTES) {
          throw new IOException("protocol error: invalid credit");
        }
        connection.ifPresent(it -> it.credited(ByteBuffer.wrap(payload).getInt()));
      }
      case CLOSE, RESET, REFUSE -> {
        if (type == FrameType.REFUSE) {
          hasRefusal = true;
        }
        connections.remove(id);
        connection.ifPresent(it -> it.ended(type, new String(payload, UTF_8)));
      }
      case PING -> {
        // Any frame is a response, and a peer that does not read must not make the queue grow.
        if (outgoing.isEmpty()) {
          send(FrameType.PONG, 0, NOTHING);
        }
      }
      case PONG -> {}
    }
  }

  private void accept(int id) throws IOException {
    if (target.isEmpty() || connections.containsKey(id)) {
      throw new IOException("protocol error: unexpected connection");
    }
    var near = register(id);
    if (connections.size() > CONNECTIONS_MAX) {
      near.fail(new ConnectException("more than " + CONNECTIONS_MAX + " open connections"));
    } else {
      Thread.ofPlatform().daemon().name("skep-mux-down").start(() -> serve(near));
    }
  }

  private void serve(MuxConnection near) {
    Connection far;
    try {
      far = target.orElseThrow().dial();
    } catch (IOException e) {
      near.fail(new ConnectException(Failures.message(e)));
      return;
    }
    upstream.put(near.id(), far);
    try (far) {
      if (isOpen()) {
        ConnectionBridge.run(near, far);
      }
      near.close();
    } catch (IOException e) {
      near.fail(e);
    } finally {
      upstream.remove(near.id());
    }
  }

  @Override
  public void close() {
    ended.countDown();
    nextFrame.get().countDown();
    // Wakes the writer, which then ends.
    outgoing.add(new MuxFrame(FrameType.PING, 0, NOTHING));
    connections.values().forEach(connection -> connection.ended(FrameType.RESET, BROKEN));
    connections.clear();
    upstream.values().forEach(Closeables::closeQuietly);
    Closeables.closeQuietly(wire);
  }
}
