package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import skep.ingress.linux.DeadTaskCheck.TaskConnection;
import skep.ingress.linux.EpollLoop.ReadyHandler;
import skep.ingress.linux.PipePool.Pipe;
import skep.ingress.linux.Syscalls.Errno;

/// One end of an {@link EpollTcpPair}, with the data flowing from it to the other end.
///
/// Small pieces are copied through the loop's buffer. After two full buffers in a row the data is
/// spliced through a pipe, which costs a third less per byte and slightly more per piece. Data that
/// the other end does not accept stays in the pipe (or in `rest`, if it was copied), and nothing
/// more is read until it is gone. So a slow reader slows its sender, at 64 KiB for each.
///
/// Epoll reports only changes (EPOLLET), so `isReadable` and `isWritable` store the state. Loop
/// thread only.
final class ProxyEnd implements ReadyHandler {
  private static final int COPY_BYTES = 16 * 1024;
  private static final int PIPE_BYTES = 64 * 1024;
  private static final int SMALL_BYTES = 4 * 1024;
  private static final int FULL_READS_TO_SPLICE = 2;

  /// Bytes forwarded before other connections get their turn.
  private static final int TURN_BYTES = 1024 * 1024;

  /// Most connections never fill the socket they write to, so they need not know when it is empty.
  private static final int NARROW = Libc.EPOLLIN | Libc.EPOLLRDHUP | Libc.EPOLLET;

  private static final byte[] NOTHING = {};

  private final EpollTcpPair pair;
  private final EpollLoop loop;
  private final Syscalls sys;
  private final int fd;
  private final LongConsumer count;
  private @Nullable ProxyEnd other;
  private long ticket = -1;

  private boolean isReadable;
  private boolean isWritable = true;
  private boolean isEndNear;
  private boolean isEnded;
  private boolean isFinished;
  private boolean isWaitingAgain;
  private boolean isWide;
  private boolean isAged;
  private boolean isReleased;
  private int fullReads;
  private byte[] rest = NOTHING;
  private int restFrom;
  private @Nullable Pipe pipe;
  private int piped;

  /// @param count receives the number of bytes read here and accepted there
  ProxyEnd(EpollTcpPair pair, int fd, LongConsumer count) {
    this.pair = pair;
    this.loop = pair.loop();
    this.sys = loop.sys();
    this.fd = fd;
    this.count = count;
  }

  /// For a descriptor that the loop already watches.
  void join(ProxyEnd to, long watchedBy) {
    other = to;
    ticket = watchedBy;
    isWide = true;
  }

  /// Reads at once, because usually the client sends first, and only then registers with epoll,
  /// which reports anything that arrived in between.
  void begin(ProxyEnd to) {
    other = to;
    isReadable = true;
    pump();
    if (!pair.isClosed()) {
      watch();
    }
  }

  /// Registers with epoll. Without another end, nothing is read.
  void watch() {
    ticket = loop.watch(fd, isWritable ? NARROW : TaskDialer.INTEREST, this);
    isWide = !isWritable;
    if (ticket < 0) {
      pair.abort();
    }
  }

  /// Whether this end has closed its output, even if not all of its data was read yet.
  boolean isEndNear() {
    return isEndNear || isEnded;
  }

  /// Whether this end has closed its output.
  boolean isEnded() {
    return isEnded;
  }

  /// Keeps incoming data for the next task, which is not connected yet.
  void hold() {
    other = null;
  }

  /// Continues with another task, which has received neither `request` nor its end.
  void beginAgain(ProxyEnd to, byte[] request) {
    other = to;
    rest = request;
    restFrom = 0;
    isFinished = false;
    pump();
  }

  @Override
  public void ready(int events) {
    int ending = Libc.EPOLLRDHUP | Libc.EPOLLHUP | Libc.EPOLLERR;
    if ((events & (Libc.EPOLLIN | ending)) != 0) {
      isReadable = true;
      isEndNear |= (events & ending) != 0;
      if (isEnded && (events & Libc.EPOLLERR) != 0) {
        pair.broke(this);
        return;
      }
      pump();
    }
    if ((events & ~(Libc.EPOLLIN | Libc.EPOLLRDHUP)) != 0 && !isReleased) {
      isWritable = true;
      if (other != null) {
        other.writableAgain();
      }
    }
  }

  @Override
  public Optional<TaskConnection> toTask() {
    return pair.taskAt(this).map(target -> new TaskConnection(target, fd));
  }

  @Override
  public void age() {
    if (!isAged) {
      isAged = true;
      TaskDialer.keepAlive(sys, fd);
    }
  }

  @Override
  public void cut() {
    pair.abort();
  }

  void release(boolean isReset) {
    isReleased = true;
    if (isReset) {
      sys.resetOnClose(fd);
    }
    if (ticket >= 0) {
      loop.forget(ticket);
    }
    sys.close(fd);
    var held = pipe;
    pipe = null;
    if (held != null) {
      giveBack(held);
    }
  }

  /// The socket accepts no more data for now.
  private void full() {
    isWritable = false;
    if (!isWide && ticket >= 0) {
      isWide = true;
      loop.widen(fd, TaskDialer.INTEREST, ticket);
    }
  }

  /// The other end accepts data again.
  private void writableAgain() {
    if (isPending()) {
      pump();
    }
  }

  /// Forwards everything that can be forwarded now.
  private void pump() {
    forward();
    pair.recount();
  }

  private void forward() {
    long moved = 0;
    while (moved < TURN_BYTES) {
      if (isReleased || other == null) {
        return;
      }
      if (isPending() && !flush()) {
        return;
      }
      if (isEnded) {
        finish();
        return;
      }
      if (!isReadable) {
        returnPipe();
        return;
      }
      boolean isBulk = fullReads >= FULL_READS_TO_SPLICE && !loop.memory().isTight();
      int bytes = isBulk && takePipe() ? fill() : copy();
      if (bytes < 0) {
        pair.broke(this);
        return;
      }
      moved += bytes;
      pair.moved(bytes);
    }
    if (!isWaitingAgain) {
      isWaitingAgain = true;
      loop.again(this::resume);
    }
  }

  private void resume() {
    isWaitingAgain = false;
    pump();
  }

  /// Memory for data that the other end has not accepted, in the kernel's pipe too.
  int heldBytes() {
    return rest.length + (piped > 0 ? PIPE_BYTES : 0);
  }

  private boolean isPending() {
    return piped > 0 || rest.length > 0;
  }

  /// Returns the number of bytes read, or an error number.
  private int copy() {
    long buffer = loop.buffer().address();
    int bytes = (int) sys.receive(fd, buffer, COPY_BYTES);
    if (bytes <= 0) {
      return nothingRead(bytes);
    }
    if (bytes == COPY_BYTES) {
      fullReads++;
    } else {
      fullReads = 0;
      // The socket is empty, and epoll reports new data; only an end was reported already.
      isReadable = isEndNear;
    }
    pair.onRead(this, bytes);
    long sent = other().isWritable ? sys.send(other().fd, buffer, bytes) : Errno.EAGAIN;
    if (sent < 0 && sent != Errno.EAGAIN) {
      pair.broke(other());
      return 0;
    }
    int taken = (int) Math.max(sent, 0);
    if (taken < bytes) {
      other().full();
      rest = loop.buffer().asSlice(taken, bytes - taken).toArray(JAVA_BYTE);
      restFrom = 0;
    }
    count.accept(taken);
    return bytes;
  }

  /// The same through the pipe, which must be empty.
  private int fill() {
    int bytes = (int) sys.splice(fd, heldPipe().writer(), PIPE_BYTES);
    if (bytes <= 0) {
      return nothingRead(bytes);
    }
    piped = bytes;
    if (bytes < SMALL_BYTES) {
      fullReads--;
    } else {
      fullReads = 2 * FULL_READS_TO_SPLICE;
    }
    return bytes;
  }

  private int nothingRead(int result) {
    if (result == 0) {
      isEnded = true;
      return 0;
    }
    if (result == Errno.EAGAIN) {
      isReadable = false;
      return 0;
    }
    return result == Errno.EINTR ? 0 : result;
  }

  /// True when nothing is pending; false when the other end is full or broken.
  private boolean flush() {
    while (isPending()) {
      if (!other().isWritable) {
        return false;
      }
      long sent = piped > 0 ? sys.splice(heldPipe().reader(), other().fd, piped) : sendRest();
      if (sent == Errno.EAGAIN) {
        other().full();
        return false;
      }
      if (sent < 0) {
        pair.broke(other());
        return false;
      }
      count.accept(sent);
      taken((int) sent);
    }
    return true;
  }

  private long sendRest() {
    int length = rest.length - restFrom;
    MemorySegment.copy(rest, restFrom, loop.buffer(), JAVA_BYTE, 0, length);
    return sys.send(other().fd, loop.buffer().address(), length);
  }

  private void taken(int bytes) {
    if (piped > 0) {
      piped -= bytes;
    } else {
      restFrom += bytes;
      if (restFrom == rest.length) {
        rest = NOTHING;
      }
    }
  }

  /// Forwards the end of the data, once.
  private void finish() {
    if (isFinished || pair.askElsewhere(this)) {
      return;
    }
    isFinished = true;
    returnPipe();
    if (other().isFinished) {
      pair.close();
    } else {
      sys.shutdownOutput(other().fd);
    }
  }

  private boolean takePipe() {
    if (pipe == null) {
      pipe = loop.pipes().take().orElse(null);
    }
    return pipe != null;
  }

  private void returnPipe() {
    var held = pipe;
    if (held != null) {
      pipe = null;
      giveBack(held);
    }
  }

  private void giveBack(Pipe held) {
    if (piped == 0) {
      loop.pipes().give(held);
    } else {
      loop.pipes().close(held);
    }
  }

  private Pipe heldPipe() {
    var held = pipe;
    if (held == null) {
      throw new IllegalStateException(piped + " bytes in no pipe");
    }
    return held;
  }

  private ProxyEnd other() {
    var joined = other;
    if (joined == null) {
      throw new IllegalStateException("a side without another");
    }
    return joined;
  }
}
