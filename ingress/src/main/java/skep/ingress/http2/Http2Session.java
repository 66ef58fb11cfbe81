package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http2.hpack.HpackDecoder;
import org.jspecify.annotations.Nullable;
import skep.ingress.http2.FrameReader.Frames;
import skep.ingress.http2.Http2Head.MalformedHead;

/// A connection of HTTP/2 without its socket: it gets what was received, and has bytes to send. The
/// owner calls {@link #next} after each change, and tells the listeners of these streams.
///
/// Data of a stream that nobody reads waits here, up to the stream's window, so it does not hold up
/// the other streams.
public final class Http2Session {
  /// Streams that a client may have at a time.
  public static final int STREAMS_MAX = 100;

  /// Payload of a frame. Every peer must accept this size, and no larger one is offered.
  static final int FRAME_MAX = 16 * 1024;

  /// The connection's receive window. The streams' own windows already limit the memory, so this
  /// one is large enough not to slow them down.
  private static final int WINDOW = 16 * 1024 * 1024;

  /// What the windows of all streams may grow together.
  private static final int GROWTH_MAX = 2 * 1024 * 1024;

  private static final int FIRST_WINDOW = 64 * 1024 - 1;
  private static final int HEAD_MAX = 32 * 1024;

  /// More data is taken when these bytes were sent.
  private static final int UNSENT_MAX = 64 * 1024;

  /// Replies to a client that does not read them.
  private static final int REPLIES_MAX = 1000;

  /// Estimates of the decoder's memory: without entries, and for each byte of its table.
  private static final int DECODER_BYTES = 4 * 1024;

  private static final int TABLE_OVERHEAD = 8;

  private static final int HEADER_TABLE_SIZE = 1;
  private static final int ENABLE_PUSH = 2;
  private static final int MAX_CONCURRENT_STREAMS = 3;
  private static final int INITIAL_WINDOW_SIZE = 4;
  private static final int MAX_FRAME_SIZE = 5;
  private static final int MAX_HEADER_LIST_SIZE = 6;

  private final boolean isClient;
  private final HeadEncoder heads;
  private final HpackWriter hpack = new HpackWriter();
  private final HpackDecoder decoder = Http2Head.decoder();
  private final FrameReader reader;
  private final FrameWriter out = new FrameWriter();
  private final ExcessLimit excess = new ExcessLimit();
  private final Map<Integer, Http2Stream> streams = new LinkedHashMap<>();
  private final ArrayDeque<Http2Stream> changed = new ArrayDeque<>();
  private final ArrayDeque<Http2Stream> waiting = new ArrayDeque<>();

  private boolean isLeaving;
  private boolean isBroken;
  private int lastOfClient;

  /// The same with the streams that a client opened after our GOAWAY, which are ignored.
  private int lastSeen;

  /// The highest stream id that a client has left out.
  private int lastSkipped;

  private int nextOwn = 1;

  private long mayBeSent = FIRST_WINDOW;
  private long streamMayBeSent = FIRST_WINDOW;
  private int streamsAllowed = STREAMS_MAX;
  private int allowed = WINDOW;
  private int growth;
  private boolean isMemoryTight;
  private int replies;

  private Http2Session(boolean isClient, HeadEncoder heads) {
    this.isClient = isClient;
    this.heads = heads;
    this.reader = new FrameReader(new Received(), !isClient);
  }

  /// For the connection of a client, from its first byte.
  public static Http2Session server(HeadEncoder heads) {
    var session = new Http2Session(false, heads);
    session.begin(MAX_CONCURRENT_STREAMS, STREAMS_MAX);
    return session;
  }

  /// For a connection to a server that is known to speak HTTP/2.
  public static Http2Session client(HeadEncoder heads) {
    var session = new Http2Session(true, heads);
    session.out.bytes(FrameReader.PREFACE, 0, FrameReader.PREFACE.length);
    session.begin(ENABLE_PUSH, 0);
    return session;
  }

  private void begin(int setting, int value) {
    out.frame(FrameWriter.SETTINGS, 0, 0, 12);
    out.setting(setting, value);
    out.setting(MAX_HEADER_LIST_SIZE, HEAD_MAX);
    allow(0, WINDOW - FIRST_WINDOW);
  }

  /// Whether bytes begin as a connection of HTTP/2 does, which no request of HTTP/1.1 does.
  ///
  /// @return negative: no; 0: more bytes are needed; positive: yes
  public static int isBegin(byte[] bytes, int from, int to) {
    return FrameReader.isBegin(bytes, from, to);
  }

  boolean isClient() {
    return isClient;
  }

  HeadEncoder heads() {
    return heads;
  }

  HpackWriter hpack() {
    return hpack;
  }

  /// Whether no stream is open.
  public boolean isIdle() {
    return streams.isEmpty();
  }

  /// Whether every open stream waits for room to send.
  public boolean isBlocked() {
    return waiting.size() >= streams.size()
        && streams.values().stream().allMatch(stream -> stream.isWaiting);
  }

  /// Memory of the connection without that of its streams, see {@link Http2Stream#heldBytes}.
  public int ownBytes() {
    int table = TABLE_OVERHEAD * decoder.getHpackContext().getDynamicTableSize();
    return reader.held() + out.buffer().length + hpack.buffer().length + DECODER_BYTES + table;
  }

  /// Frees buffers that an idle connection does not need.
  public void trim() {
    out.trim();
  }

  /// @param nowNanos of any clock that does not go back
  /// @return how many bytes were used; the others are needed again, with those that follow
  /// @throws Http2Violation when the connection has to end, see {@link #fail}
  public int receive(byte[] bytes, int from, int to, long nowNanos) throws Http2Violation {
    excess.forgive(nowNanos);
    return reader.read(bytes, from, to);
  }

  /// A stream that has changed, once for each change; for a server new streams, too.
  public Optional<Http2Stream> next() {
    for (var first = changed.poll(); first != null; first = changed.poll()) {
      first.isChanged = false;
      if (!first.isClosed()) {
        return Optional.of(first);
      }
    }
    for (int left = waiting.size();
        left > 0 && mayBeSent > 0 && out.length() < UNSENT_MAX;
        left--) {
      var stream = waiting.remove();
      stream.isWaiting = false;
      if (stream.mayBeSent > 0) {
        return Optional.of(stream);
      }
      await(stream);
    }
    return Optional.empty();
  }

  private void changed(Http2Stream stream) {
    if (!stream.isChanged && !stream.isClosed()) {
      stream.isChanged = true;
      changed.add(stream);
    }
  }

  /// Tells the stream's listener when there is room. Streams take turns.
  void await(Http2Stream stream) {
    if (!stream.isWaiting && !stream.isClosed()) {
      stream.isWaiting = true;
      waiting.add(stream);
    }
  }

  int room(Http2Stream stream) {
    long window = Math.min(mayBeSent, stream.mayBeSent);
    return Math.clamp(window, 0, Math.max(UNSENT_MAX - out.length(), 0));
  }

  // What is to be sent.

  /// Bytes to send, valid until the next call; do not modify.
  public byte[] unsent() {
    return out.buffer();
  }

  public int unsentLength() {
    return out.length();
  }

  /// All of {@link #unsent} is on its way.
  public void sent() {
    out.clear();
    replies = 0;
  }

  /// Sends a head.
  void send(Http2Stream stream, HpackWriter head, boolean isLast) {
    int length = head.length();
    int type = FrameWriter.HEADERS;
    int flags = isLast ? FrameWriter.END_STREAM : 0;
    for (int at = 0; at < length; at += FRAME_MAX) {
      int end = Math.min(length, at + FRAME_MAX);
      flags |= end == length ? FrameWriter.END_HEADERS : 0;
      out.frame(type, flags, stream.id(), end - at).bytes(head.buffer(), at, end);
      type = FrameWriter.CONTINUATION;
      flags = 0;
    }
  }

  /// Sends data, for which there is room.
  void send(Http2Stream stream, byte[] bytes, int from, int to, boolean isLast) {
    mayBeSent -= to - from;
    stream.mayBeSent -= to - from;
    int at = from;
    do {
      int end = Math.min(to, at + FRAME_MAX);
      int flags = isLast && end == to ? FrameWriter.END_STREAM : 0;
      out.frame(FrameWriter.DATA, flags, stream.id(), end - at).bytes(bytes, at, end);
      at = end;
    } while (at < to);
  }

  /// Allows the other side to send more.
  void allow(int stream, int bytes) {
    out.frame(FrameWriter.WINDOW_UPDATE, 0, stream, 4).number(bytes, 4);
  }

  /// No window grows while memory is tight.
  public void setMemoryTight(boolean isTight) {
    isMemoryTight = isTight;
  }

  /// What a stream's window may grow, out of `wanted`.
  int grant(int wanted) {
    int granted = isMemoryTight ? 0 : Math.min(wanted, GROWTH_MAX - growth);
    growth += granted;
    return granted;
  }

  private void reset(int stream, Http2Error error) {
    out.frame(FrameWriter.RST_STREAM, 0, stream, 4).number(error.code(), 4);
  }

  // How streams and connections end.

  /// The owner has left the stream.
  ///
  /// @param grown what the stream's window has grown
  /// @param isOver whether both sides know that it is over
  /// @param isSent whether our message is complete
  void closed(Http2Stream stream, int grown, boolean isOver, boolean isSent) {
    growth -= grown;
    streams.remove(stream.id());
    if (stream.isWaiting) {
      waiting.remove(stream);
    }
    if (!isOver && !isBroken) {
      var error = isSent ? Http2Error.NO_ERROR : Http2Error.INTERNAL_ERROR;
      reset(stream.id(), isClient ? Http2Error.CANCEL : error);
    }
  }

  /// Takes no new streams. Open ones continue.
  public void leave() {
    if (!isLeaving) {
      isLeaving = true;
      goAway(Http2Error.NO_ERROR, "");
    }
  }

  public boolean isLeaving() {
    return isLeaving;
  }

  /// Ends everything, and tells the other side why.
  public void fail(Http2Violation violation) {
    goAway(violation.error(), String.valueOf(violation.getMessage()));
    isLeaving = true;
    broken();
  }

  /// The connection is gone.
  public void broken() {
    isBroken = true;
    for (var stream : streams.values()) {
      stream.cutOff();
      changed(stream);
    }
  }

  private void goAway(Http2Error error, String reason) {
    var text = reason.getBytes(ISO_8859_1);
    out.frame(FrameWriter.GOAWAY, 0, 0, 8 + text.length);
    out.number(lastOfClient, 4).number(error.code(), 4).bytes(text, 0, text.length);
  }

  private void refuse(int id, @Nullable Http2Stream stream, Http2Error error) {
    reset(id, error);
    if (stream != null) {
      stream.broken();
      changed(stream);
    }
  }

  // What a client opens.

  /// Whether {@link #open} is possible.
  public boolean isOpen() {
    return !isLeaving && !isBroken && streams.size() < streamsAllowed && nextOwn > 0;
  }

  /// Begins a request.
  public Http2Stream open() {
    var stream = new Http2Stream(this, nextOwn, streamMayBeSent);
    streams.put(nextOwn, stream);
    nextOwn += 2;
    return stream;
  }

  /// The meaning of received frames.
  private final class Received implements Frames {
    /// Data counts as received when it arrives, before its stream reads it. The windows of the
    /// streams limit how much waits.
    @Override
    public void dataBegins(int id, int bytes) throws Http2Violation {
      allowed -= bytes;
      if (allowed < 0) {
        throw tooMuch();
      }
      if (allowed < WINDOW / 2) {
        allow(0, WINDOW - allowed);
        allowed = WINDOW;
      }
      var stream = opened(id);
      if (stream == null || stream.isOver()) {
        late(id, stream);
      } else if (!stream.receive(bytes)) {
        throw tooMuch();
      }
    }

    /// A frame after the end of its stream. It may have been on its way when we ended the stream.
    private void late(int id, @Nullable Http2Stream stream) throws Http2Violation {
      reply();
      refuse(id, stream, Http2Error.STREAM_CLOSED);
    }

    private static Http2Violation tooMuch() {
      return new Http2Violation(Http2Error.FLOW_CONTROL_ERROR, "more data than was asked for");
    }

    @Override
    public void data(int id, byte[] bytes, int from, int to, boolean isLast) throws Http2Violation {
      var stream = streams.get(id);
      if (stream == null || stream.isBroken()) {
        return;
      }
      try {
        stream.data(bytes, from, to);
        if (isLast) {
          stream.complete();
        }
        changed(stream);
      } catch (MalformedHead malformed) {
        malformed(id, stream);
      }
    }

    /// The stream of a frame; null if it is over.
    private @Nullable Http2Stream opened(int id) throws Http2Violation {
      var stream = streams.get(id);
      if (stream == null && (id % 2 == 0 || (isClient ? id >= nextOwn : id > lastSeen))) {
        throw new Http2Violation(
            Http2Error.PROTOCOL_ERROR, "a frame for stream " + id + ", which was never opened");
      }
      return stream;
    }

    /// The stream ends, but the connection stays usable.
    private void malformed(int id, @Nullable Http2Stream stream) throws Http2Violation {
      excess("malformed messages");
      refuse(id, stream, Http2Error.PROTOCOL_ERROR);
    }

    @Override
    public void head(int id, byte[] bytes, int from, int to, boolean isLast) throws Http2Violation {
      boolean isNew = !isClient && id > lastSeen && id % 2 == 1;
      var stream = isNew ? null : opened(id);
      if (isNew) {
        lastSkipped = id - lastSeen > 2 ? id - 2 : lastSkipped;
        lastSeen = id;
        lastOfClient = isLeaving ? lastOfClient : id;
      }
      // Unwanted heads are decoded too, because each changes the HPACK table.
      var head = Http2Head.decode(decoder, bytes, from, to);
      if (isNew) {
        begin(id, head, isLast);
      } else if (stream == null && !isClient && head.isRequest()) {
        // Only trailers can have been on their way when the stream ended (RFC 9113, 5.1 and 5.1.1).
        throw new Http2Violation(
            id > lastSkipped ? Http2Error.STREAM_CLOSED : Http2Error.PROTOCOL_ERROR,
            "a request on stream " + id + ", which is closed");
      } else if (stream == null || stream.isOver()) {
        late(id, stream);
      } else {
        try {
          stream.onHeaders(head, isLast);
          changed(stream);
        } catch (MalformedHead malformed) {
          malformed(id, stream);
        }
      }
    }

    /// Streams that have just ended do not count, although their owners have yet to close them.
    private boolean isFull() {
      return streams.size() >= STREAMS_MAX
          && streams.values().stream().filter(stream -> !stream.hasEnded()).count() >= STREAMS_MAX;
    }

    private void begin(int id, Http2Head head, boolean isLast) throws Http2Violation {
      if (isLeaving) {
        return; // the client knows that nobody sees it
      }
      if (isFull()) {
        excess("requests at a time");
        Http2Session.this.reset(id, Http2Error.REFUSED_STREAM);
        return;
      }
      var stream = new Http2Stream(Http2Session.this, id, streamMayBeSent);
      try {
        stream.begin(head, isLast);
        streams.put(id, stream);
        changed(stream);
      } catch (MalformedHead malformed) {
        malformed(id, null);
      }
    }

    @Override
    public void reset(int id, long error) throws Http2Violation {
      var stream = opened(id);
      if (stream != null) {
        if (isClient && error == Http2Error.REFUSED_STREAM.code()) {
          stream.refused();
        } else {
          stream.cutOff();
        }
        changed(stream);
      }
      if (!isClient) {
        excess("cancelled requests");
      }
    }

    @Override
    public void setting(int name, long value) throws Http2Violation {
      if (name == HEADER_TABLE_SIZE) {
        hpack.resize(value);
      } else if (name == MAX_CONCURRENT_STREAMS) {
        streamsAllowed = (int) Math.min(value, STREAMS_MAX);
      } else if ((name == ENABLE_PUSH && value > 1)
          || (name == MAX_FRAME_SIZE && (value < FRAME_MAX || value >= 1 << 24))) {
        throw new Http2Violation(
            Http2Error.PROTOCOL_ERROR, "setting " + name + " with the value " + value);
      } else if (name == INITIAL_WINDOW_SIZE) {
        long more = value - streamMayBeSent;
        streamMayBeSent = checked(value);
        for (var stream : streams.values()) {
          stream.mayBeSent = checked(stream.mayBeSent + more);
        }
      }
    }

    @Override
    public void settingsEnd() throws Http2Violation {
      excess("settings");
      reply();
      out.frame(FrameWriter.SETTINGS, FrameWriter.ACK, 0, 0);
    }

    @Override
    public void ping(byte[] bytes, int from, int to) throws Http2Violation {
      reply();
      out.frame(FrameWriter.PING, FrameWriter.ACK, 0, to - from).bytes(bytes, from, to);
    }

    private void reply() throws Http2Violation {
      if (++replies > REPLIES_MAX) {
        throw new Http2Violation(
            Http2Error.ENHANCE_YOUR_CALM, "too many frames whose replies are not read");
      }
    }

    @Override
    public void goAway(int last) {
      if (isClient) {
        isLeaving = true;
        for (var stream : streams.values()) {
          if (stream.id() > last) {
            stream.refused();
            changed(stream);
          }
        }
      }
    }

    @Override
    public void windowUpdate(int id, long more) throws Http2Violation {
      if (more == 0) {
        throw new Http2Violation(Http2Error.PROTOCOL_ERROR, "a window that grows by nothing");
      }
      if (id == 0) {
        mayBeSent = checked(mayBeSent + more);
      } else {
        var stream = opened(id);
        if (stream != null && stream.mayBeSent + more > Integer.MAX_VALUE) {
          refuse(id, stream, Http2Error.FLOW_CONTROL_ERROR);
        } else if (stream != null) {
          stream.mayBeSent += more;
        }
      }
    }

    private static long checked(long window) throws Http2Violation {
      if (window > Integer.MAX_VALUE) {
        throw new Http2Violation(Http2Error.FLOW_CONTROL_ERROR, "a window that is too large");
      }
      return window;
    }

    @Override
    public void excess(String what) throws Http2Violation {
      excess.add(what);
    }
  }
}
