package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.BadMessage;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.MessageBody;
import skep.ingress.http.ResponseHead;
import skep.ingress.http2.Http2Head.MalformedHead;
import skep.model.Fields;

/// One request and its response on a connection of HTTP/2. Its owner reads and writes HTTP/1.1, as
/// on a connection that ends with the response.
public final class Http2Stream {
  /// Results of {@link #read} besides numbers of bytes.
  public static final int END = 0;

  public static final int NOTHING_YET = -1;
  public static final int BROKEN = -2;

  /// What may wait to be read, at first and at most. It grows while the reader has always read
  /// everything, so that the distance to the sender does not limit an upload.
  static final int WINDOW = 64 * 1024 - 1;

  static final int WINDOW_MAX = 1024 * 1024;

  /// The size of a chunk, and the ends of two lines.
  private static final int CHUNK_FRAME = 16;

  private static final byte[] NOTHING = {};

  private final Http2Session session;
  private final int id;
  private @Nullable Runnable listener;

  // What is received.
  private byte[] head = NOTHING;
  private int headRead;
  private boolean hasHead;
  private final ByteQueue received = new ByteQueue();
  private byte[] end = NOTHING;
  private long length;
  private long missing;
  private int window = WINDOW;
  private int allowed = WINDOW;
  private long sinceGrowth;
  private boolean isHeadComplete;
  private boolean isReceived;
  private boolean isBroken;
  private boolean isUnprocessed;

  // How the owner reads the body. Only chunks can be followed by trailers.
  private boolean isChunked;
  private boolean isVersion11;
  private boolean wantsTrailers;

  // What is sent.
  private final MessageBody body = new MessageBody();
  private boolean isHeadSent;
  private boolean isSent;
  private boolean isToHead;

  /// May become negative by a new setting.
  long mayBeSent;

  boolean isWaiting;
  boolean isChanged;
  private boolean isClosed;

  Http2Stream(Http2Session session, int id, long mayBeSent) {
    this.session = session;
    this.id = id;
    this.mayBeSent = mayBeSent;
  }

  int id() {
    return id;
  }

  /// Notified of changes; null until one is set.
  public @Nullable Runnable listener() {
    return listener;
  }

  /// @param callback when there is more to read, room to write, or nothing more to expect
  public void listen(Runnable callback) {
    listener = callback;
  }

  /// Whether the other side, or a broken rule, has ended the stream before its time.
  public boolean isBroken() {
    return isBroken;
  }

  /// Whether the server has declared that it did nothing with the request, so that any request may
  /// be sent again (RFC 9113, 8.7).
  public boolean isUnprocessed() {
    return isUnprocessed;
  }

  /// Delivers the response in chunks even if it has a length and announces no trailers. Its head
  /// then has both `Content-Length` and `Transfer-Encoding`, and the length is still enforced.
  public void wantTrailers() {
    wantsTrailers = true;
  }

  /// Memory for what was received and not read.
  public int heldBytes() {
    return head.length + received.capacity() + end.length;
  }

  // Received.

  /// The head of a request.
  void begin(Http2Head head, boolean isLast) throws MalformedHead {
    isToHead = head.isHead();
    var text = session.heads().text();
    long bodyLength = head.request(isLast, text);
    isChunked = bodyLength == MessageBody.CHUNKED;
    begin(bodyLength, text, isLast);
  }

  /// The head of a response, or the trailers.
  void onHeaders(Http2Head head, boolean isLast) throws MalformedHead {
    if (!isHeadComplete) {
      var text = session.heads().text();
      long bodyLength = head.response(isLast, isToHead, text);
      if (head.status() >= 200) {
        boolean needsChunks =
            bodyLength == MessageBody.CHUNKED || wantsTrailers || head.announcesTrailers();
        isChunked = needsChunks && isVersion11 && !isLast && !head.isBodyless(isToHead);
        begin(bodyLength, text, isLast);
      } else if (isLast) {
        throw new MalformedHead("an informational response that ends the stream");
      } else {
        addHead(text.endLine());
      }
    } else if (isLast && !isReceived) {
      trailers(head);
      complete();
    } else {
      throw new MalformedHead("a head in a wrong place");
    }
  }

  private void begin(long bodyLength, HeadWriter text, boolean isLast) throws MalformedHead {
    length = bodyLength;
    missing = bodyLength;
    isHeadComplete = true;
    if (isChunked) {
      text.text("Transfer-Encoding: chunked\r\n");
    }
    addHead(text.text("Connection: close\r\n\r\n"));
    if (isLast) {
      complete();
    }
  }

  private void addHead(HeadWriter text) {
    hasHead = true;
    var more = text.toBytes();
    if (headRead < head.length) {
      text.clear().bytes(head, headRead, head.length).bytes(more, 0, more.length);
      more = text.toBytes();
    }
    head = more;
    headRead = 0;
  }

  /// Whether the stream has ended in both directions.
  boolean hasEnded() {
    return isBroken || (isSent && isReceived);
  }

  /// Whether the other side must not send anything more.
  boolean isOver() {
    return isReceived || isBroken;
  }

  /// False if the sender was not allowed so much.
  boolean receive(int bytes) {
    allowed -= bytes;
    sinceGrowth += bytes;
    return allowed >= 0;
  }

  void data(byte[] bytes, int from, int to) throws MalformedHead {
    if (!isHeadComplete) {
      throw new MalformedHead("data before the head");
    }
    if (length != MessageBody.CHUNKED) {
      missing -= to - from;
      if (missing < 0) {
        throw new MalformedHead("more data than the length says");
      }
    }
    received.add(bytes, from, to);
  }

  private void trailers(Http2Head lines) throws MalformedHead {
    var text = session.heads().text().text("0\r\n");
    lines.trailers(text);
    if (isChunked && session.isClient()) {
      end = text.text("\r\n").toBytes();
    }
  }

  void complete() throws MalformedHead {
    if (missing > 0) {
      throw new MalformedHead("less data than the length says");
    }
    if (isChunked && end.length == 0) {
      end = "0\r\n\r\n".getBytes(ISO_8859_1);
    }
    isReceived = true;
  }

  /// Ends the stream; its owner reads no more.
  void broken() {
    isBroken = true;
    head = NOTHING;
    received.clear();
  }

  /// The other side has not taken the stream. That is not believed after a response has begun.
  void refused() {
    isUnprocessed = !hasHead;
    cutOff();
  }

  /// The other side has left. A complete response stays readable, and needs no more of the request.
  void cutOff() {
    if (session.isClient() && isReceived) {
      isSent = true;
    } else {
      broken();
    }
  }

  // For the owner.

  /// Reads the other side's message as HTTP/1.1.
  ///
  /// @param max at least 64
  /// @return number of bytes, {@link #END}, {@link #NOTHING_YET} or {@link #BROKEN}
  public int read(byte[] to, int max) {
    if (isBroken) {
      return BROKEN;
    }
    if (headRead < head.length) {
      int bytes = Math.min(max, head.length - headRead);
      System.arraycopy(head, headRead, to, 0, bytes);
      headRead += bytes;
      head = headRead == head.length ? NOTHING : head;
      headRead = head.length == 0 ? 0 : headRead;
      return bytes;
    }
    if (received.size() > 0) {
      int bytes = isChunked ? chunk(to, max) : received.take(to, 0, max);
      allowMore();
      return bytes;
    }
    if (!isReceived) {
      return NOTHING_YET;
    }
    int bytes = Math.min(max, end.length);
    System.arraycopy(end, 0, to, 0, bytes);
    end = bytes == end.length ? NOTHING : Arrays.copyOfRange(end, bytes, end.length);
    return bytes;
  }

  private int chunk(byte[] to, int max) {
    int size = Math.min(max - CHUNK_FRAME, received.size());
    var line = Integer.toHexString(size) + "\r\n";
    int at = 0;
    for (; at < line.length(); at++) {
      to[at] = (byte) line.charAt(at);
    }
    at += received.take(to, at, size);
    to[at++] = '\r';
    to[at++] = '\n';
    return at;
  }

  /// Sends window updates in small steps, because credit that is held back reduces the data that
  /// the peer can send in each round trip.
  private void allowMore() {
    if (isReceived) {
      return;
    }
    if (received.size() == 0 && sinceGrowth >= window) {
      sinceGrowth = 0;
      window += session.grant(Math.min(3 * window, WINDOW_MAX - window));
    }
    int more = window - allowed - received.size();
    if (more >= window / 16) {
      allowed += more;
      session.allow(id, more);
    }
  }

  /// How many bytes of a body {@link #write} takes now. Without room the listener is notified
  /// later.
  public int room() {
    int room = session.room(this);
    if (room == 0) {
      session.await(this);
    }
    return room;
  }

  /// Sends a part of a message that is written as HTTP/1.1. A head has to be whole.
  ///
  /// @return number of bytes that were taken; if not all, the listener is notified when there is
  ///   room
  public int write(byte[] bytes, int from, int to) throws BadMessage {
    int at = from;
    while (at < to && !isSent && !isBroken) {
      if (!isHeadSent) {
        at += writeHead(bytes, at, to);
        continue;
      }
      int taken = writeBody(bytes, at, to);
      at += taken;
      if (taken == 0) {
        session.await(this);
        return at - from;
      }
    }
    return to - from;
  }

  private int writeHead(byte[] bytes, int from, int to) throws BadMessage {
    var heads = session.heads();
    if (session.isClient()) {
      int size = heads.request(bytes, from, to);
      isToHead = heads.request().isHead();
      isVersion11 = heads.request().isVersion11();
      beginBody(heads.request().length());
      session.send(this, heads.encodedRequest(session.hpack()), isSent);
      return size;
    }
    int size = heads.response(bytes, from, to, isToHead);
    respond(heads.response(), Fields.map(null), List.of());
    return size;
  }

  /// Sends the head of a response that was read already; {@link #write} takes its body.
  ///
  /// @param added and `cookies` as for {@link ResponseHead#write}
  /// @return bytes of the head
  public int respond(ResponseHead response, SortedMap<String, String> added, List<String> cookies) {
    if (isBroken) {
      return 0;
    }
    if (!response.isInformational()) {
      beginBody(response.length());
    }
    var encoded = session.hpack().begin().status(response.status());
    response.passOn(encoded, added, cookies);
    session.send(this, encoded, isSent);
    return encoded.length();
  }

  private void beginBody(long bodyLength) {
    isHeadSent = true;
    body.begin(bodyLength, true);
    isSent = body.isComplete();
  }

  private int writeBody(byte[] bytes, int from, int to) throws BadMessage {
    int room = session.room(this);
    if (!body.isChunked()) {
      int taken = body.take(Math.min(room, to - from));
      isSent = body.isComplete();
      if (taken > 0) {
        session.send(this, bytes, from, from + taken, isSent);
      }
      return taken;
    }
    int taken = body.takePiece(bytes, from, to, room);
    isSent = body.isComplete();
    var trailers = body.trailers();
    int begin = body.pieceBegin();
    int end = body.pieceEnd();
    if (begin < end || (isSent && trailers.isEmpty())) {
      session.send(this, bytes, begin, end, isSent && trailers.isEmpty());
    }
    if (isSent && !trailers.isEmpty()) {
      session.send(this, HeadEncoder.encodedTrailers(trailers, session.hpack()), true);
    }
    return taken;
  }

  /// Ends a message whose length was not known before.
  public void end() {
    if (isHeadSent && !isSent && !isBroken && body.isUntilClose()) {
      isSent = true;
      session.send(this, NOTHING, 0, 0, true);
    }
  }

  /// Leaves the stream. A message that is not complete is cut off, so that nobody takes it for a
  /// whole one.
  public void close() {
    if (!isClosed) {
      isClosed = true;
      head = NOTHING;
      received.clear();
      session.closed(this, window - WINDOW, hasEnded(), isSent);
    }
  }

  boolean isClosed() {
    return isClosed;
  }
}
