package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.time.Duration;
import skep.ingress.linux.EpollLoop.ReadyHandler;
import skep.ingress.linux.Syscalls.Errno;

/// One end of an HTTP exchange: a socket with what it has received and not used, and what it has
/// not accepted yet. Epoll reports only changes, so `isReadable` and `isWritable` store the state.
/// Loop thread only.
abstract class HttpEnd implements ReadyHandler {
  static final byte[] NOTHING = {};

  /// Most connections never fill the socket they write to, so they need not know when it is empty.
  static final int NARROW = Libc.EPOLLIN | Libc.EPOLLRDHUP | Libc.EPOLLET;

  /// A longer message is sent at once, so that a turn of the loop keeps little memory.
  private static final int DELAYED_BYTES_MAX = 4 * 1024;

  final HttpLoop http;
  final EpollLoop loop;
  final ClientStream stream;

  /// In the list of clients.
  int place;

  /// The client's address, which is counted while its connection is open; empty: not counted.
  String counted = "";

  private final MemoryBudget.Account account;
  private long ticket = -1;
  private boolean isWide;
  private long activeNanos;

  private boolean isReadable;
  private boolean isWritable = true;
  private boolean isEndNear;
  private boolean isEnded;
  private boolean isClosed;

  /// Received and not used yet.
  byte[] in = NOTHING;

  int inFrom;
  int inTo;

  private byte[] out = NOTHING;
  private int outFrom;
  private int outTo;

  HttpEnd(HttpLoop http, ClientStream stream) {
    this.http = http;
    this.loop = http.loop();
    this.stream = stream;
    this.account = loop.memory().open(this::evict);
    this.activeNanos = loop.nowNanos();
  }

  /// Takes the place of `before`, which ends without closing its connection.
  HttpEnd(HttpEnd before) {
    this(before.http, before.stream);
    counted = before.counted;
    ticket = before.ticket;
    isWide = before.isWide;
    isReadable = before.isReadable;
    isWritable = before.isWritable;
    isEndNear = before.isEndNear;
    in = before.in;
    inFrom = before.inFrom;
    inTo = before.inTo;
    before.isClosed = true;
    before.account.close();
    if (ticket >= 0) {
      loop.handOver(ticket, this);
    }
  }

  /// Called from time to time for clients.
  void checkTimeouts(long now) {}

  /// The node stops: a client is told to connect again.
  void leave() {}

  /// More may have been received, or there is room to send more.
  abstract void resume();

  /// Nothing can be sent any more, because the connection was reset or closed by both sides.
  ///
  /// @param isReadToEnd whether all that was received has been read
  abstract void broken(boolean isReadToEnd);

  /// Closes the connection, because memory or files are needed for faster ones.
  abstract void evict();

  /// What the connection waits for when it has nothing to send.
  abstract MemoryBudget.Kind kind();

  /// Memory that the subclass holds for this connection.
  long heldBytes() {
    return 0;
  }

  /// Updates the memory budget. Called after every step that may have changed a buffer.
  final void recount() {
    if (isClosed) {
      return;
    }
    var kind = !isWritable && !isDrained() ? MemoryBudget.Kind.BLOCKED : kind();
    long buffers = (long) in.length + out.length + stream.heldBytes();
    account.set(kind, MemoryBudget.CONNECTION_BYTES + buffers + heldBytes());
  }

  /// False if the loop cannot watch it.
  final boolean watch() {
    ticket = loop.watch(stream.fd(), isWritable ? NARROW : TaskDialer.INTEREST, this);
    isWide = !isWritable;
    return ticket >= 0;
  }

  final boolean isWatched() {
    return ticket >= 0;
  }

  /// For a descriptor that the loop already watches for everything.
  final void watchedBy(long known) {
    ticket = known;
    isWide = true;
  }

  @Override
  public final void ready(int events) {
    if (isClosed) {
      return;
    }
    int ending = Libc.EPOLLRDHUP | Libc.EPOLLHUP | Libc.EPOLLERR;
    if ((events & (Libc.EPOLLIN | ending)) != 0) {
      isReadable = true;
      isEndNear |= (events & ending) != 0;
    }
    if ((events & Libc.EPOLLOUT) != 0 && !isWritable) {
      isWritable = true;
      restartIdleTime();
    }
    if ((events & (Libc.EPOLLERR | Libc.EPOLLHUP)) != 0) {
      broken(isEnded);
    } else {
      resume();
    }
    recount();
  }

  final boolean isEnded() {
    return isEnded;
  }

  /// Whether the other side has closed its output, even if not all of its data was read yet. The
  /// end of a message on an HTTP/2 stream does not count.
  final boolean isEndNear() {
    return isEndNear || (isEnded && stream.isSocket());
  }

  final void restartIdleTime() {
    activeNanos = loop.nowNanos();
  }

  /// Whether no data was received or sent for longer than `limit`.
  final boolean isIdleFor(Duration limit) {
    return loop.nowNanos() - activeNanos > limit.toNanos();
  }

  private void moved(int bytes) {
    if (bytes > 0) {
      account.moved(bytes);
      restartIdleTime();
    }
  }

  final boolean isClosed() {
    return isClosed;
  }

  final boolean mayHaveMore() {
    return !isEnded && (isReadable || stream.hasMore());
  }

  /// Reads the socket with the next {@link #receive}, though epoll has not reported anything.
  final void expectMore() {
    isReadable = true;
  }

  final int unused() {
    return inTo - inFrom;
  }

  /// Reads to the loop's buffer.
  ///
  /// @return number of bytes; 0 when there is nothing now or the data has ended; negative: broken
  final int receive(int max) {
    if (!mayHaveMore()) {
      return 0;
    }
    int bytes = (int) stream.read(loop.buffer().address(), max);
    if (stream.hasUnsent()) {
      full();
    }
    if (bytes > 0) {
      moved(bytes);
      if (stream.isEmptied(bytes, max)) {
        // Epoll reports new data; only an end was reported already.
        isReadable = isEndNear;
      }
      return bytes;
    }
    if (bytes == 0) {
      isEnded = true;
    } else if (bytes == Errno.EAGAIN) {
      isReadable = false;
      return 0;
    }
    return bytes == Errno.EINTR ? 0 : bytes;
  }

  /// Keeps bytes for later, behind those that are kept already.
  final void keep(byte[] bytes, int from, int to) {
    int more = to - from;
    if (more == 0) {
      return;
    }
    int kept = unused();
    if (inTo + more > in.length) {
      var larger = new byte[Math.max(kept + more, 2 * kept)];
      System.arraycopy(in, inFrom, larger, 0, kept);
      in = larger;
      inFrom = 0;
      inTo = kept;
    }
    System.arraycopy(bytes, from, in, inTo, more);
    inTo += more;
  }

  final void used(int bytes) {
    inFrom += bytes;
    if (inFrom == inTo) {
      in = NOTHING;
      inFrom = 0;
      inTo = 0;
    }
  }

  /// Whether everything was sent, so that more may be read for this end.
  final boolean isDrained() {
    return outFrom == outTo && !stream.hasUnsent();
  }

  /// Whether data waits for the other side to read, here or in the kernel. The kernel gives up on
  /// the data of a closed socket within minutes.
  final boolean hasUndelivered() {
    return !isDrained() || (stream.isSocket() && loop.sys().unsentBytes(stream.fd()) > 0);
  }

  /// Sends bytes, and keeps what is not accepted now. False: broken.
  final boolean send(byte[] bytes, int from, int to) {
    if (!isDrained()) {
      keepUnsent(bytes, from, to);
      return true;
    }
    int at = from;
    while (at < to) {
      // An HTTP/2 stream needs a head in one piece, and does not use the loop's buffer.
      int piece = stream.isSocket() ? Math.min(to - at, EpollLoop.BUFFER_BYTES) : to - at;
      int sent = write(bytes, at, piece);
      if (sent < 0) {
        return false;
      }
      at += sent;
      if (sent < piece) {
        keepUnsent(bytes, at, to);
        return true;
      }
    }
    return true;
  }

  /// Whether {@link #sendAtEndOfTurn} takes a message of this length.
  final boolean mayDelay(int bytes) {
    return bytes <= DELAYED_BYTES_MAX && stream.isSocket() && isDrained();
  }

  /// Sends a message after the loop has read from all ready sockets. A send runs much of the kernel
  /// and wakes the receiver, so the next message would be parsed with cold processor caches.
  ///
  /// @param message is not copied; {@link #resume} sends it, and sees a failure
  final void sendAtEndOfTurn(byte[] message) {
    out = message;
    outFrom = 0;
    outTo = message.length;
    loop.atEndOfTurn(this);
  }

  /// Like {@link #send}, for the first bytes of the loop's buffer. Only when drained.
  final boolean sendBuffer(int bytes) {
    if (bytes == 0) {
      return true;
    }
    int sent = isWritable ? accepted(stream.write(loop.buffer().address(), bytes), bytes) : 0;
    if (sent >= 0 && sent < bytes) {
      var rest = loop.buffer().asSlice(sent, bytes - sent).toArray(JAVA_BYTE);
      keepUnsent(rest, 0, rest.length);
    }
    return sent >= 0;
  }

  /// Sends what was kept. False: broken.
  final boolean flush() {
    long owed = isWritable ? stream.flush() : 0;
    if (owed < 0 && !isBlocked(owed)) {
      return false;
    }
    if (owed < 0) {
      full();
    }
    while (outFrom < outTo && isWritable) {
      int piece = Math.min(outTo - outFrom, EpollLoop.BUFFER_BYTES);
      int sent = write(out, outFrom, piece);
      if (sent < 0) {
        return false;
      }
      outFrom += sent;
    }
    if (outFrom == outTo) {
      out = NOTHING;
      outFrom = 0;
      outTo = 0;
    }
    return true;
  }

  /// Bytes accepted; 0 when the socket is full; negative: broken.
  private int write(byte[] bytes, int from, int length) {
    return isWritable ? accepted(stream.write(bytes, from, length, loop), length) : 0;
  }

  /// @param result of a stream's `write`
  private int accepted(long result, int bytes) {
    int sent = (int) result;
    moved(sent);
    if (stream.hasUnsent()) {
      full();
    }
    if (sent < bytes && (sent >= 0 || isBlocked(sent))) {
      full();
      return Math.max(sent, 0);
    }
    return sent;
  }

  private static boolean isBlocked(long error) {
    return error == Errno.EAGAIN || error == Errno.EINTR;
  }

  private void full() {
    isWritable = false;
    if (!isWide && ticket >= 0) {
      isWide = true;
      loop.widen(stream.fd(), TaskDialer.INTEREST, ticket);
    }
  }

  private void keepUnsent(byte[] bytes, int from, int to) {
    int kept = outTo - outFrom;
    var longer = new byte[kept + to - from];
    System.arraycopy(out, outFrom, longer, 0, kept);
    System.arraycopy(bytes, from, longer, kept, to - from);
    out = longer;
    outFrom = 0;
    outTo = longer.length;
  }

  /// Closes the socket, with a reset if the other side must not take it for a proper end.
  final void release(boolean isReset) {
    if (isClosed) {
      return;
    }
    isClosed = true;
    account.close();
    if (!stream.isSocket()) {
      stream.free();
      return;
    }
    if (isReset) {
      loop.sys().resetOnClose(stream.fd());
    }
    if (ticket >= 0) {
      loop.forget(ticket);
    }
    stream.free();
    loop.sys().close(stream.fd());
    loop.budget().give(1);
    if (!counted.isEmpty()) {
      http.limit().closed(counted);
    }
  }
}
