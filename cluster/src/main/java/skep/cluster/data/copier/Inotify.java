package skep.cluster.data.copier;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.function.Consumer;
import skep.ingress.libc.NativeCalls;

/// An inotify instance, for one thread at a time. The JDK's `WatchService` cannot be emptied at a
/// given instant, and does not report the closing of a file.
final class Inotify implements AutoCloseable {
  static final Path WATCH_LIMIT = Path.of("/proc/sys/fs/inotify/max_user_watches");

  /// IN_MOVED_FROM, IN_MOVED_TO, IN_CREATE and IN_DELETE.
  private static final int NAME_EVENTS = 0x40 | 0x80 | 0x100 | 0x200;

  /// IN_MODIFY, IN_ATTRIB and IN_CLOSE_WRITE.
  private static final int CONTENT_EVENTS = 0x2 | 0x4 | 0x8;

  /// IN_UNMOUNT and IN_Q_OVERFLOW.
  private static final int LOSS_EVENTS = 0x2000 | 0x4000;

  private static final int IN_IGNORED = 0x8000;
  private static final int IN_ONLYDIR = 0x1000000;
  private static final int IN_DONT_FOLLOW = 0x2000000;
  private static final int IN_ISDIR = 0x40000000;
  private static final int NONBLOCK_CLOEXEC = 04000 | 02000000;
  private static final int HEADER_BYTES = 16;
  private static final int ENOENT = 2;
  private static final int EAGAIN = 11;
  private static final int ENOTDIR = 20;
  private static final int ENOSPC = 28;

  private final MemorySegment addWatch = NativeCalls.function("inotify_add_watch");
  private final MemorySegment read = NativeCalls.function("read");
  private final NativeCalls calls = new NativeCalls();
  private final MemorySegment buffer = calls.arena().allocate(64 << 10, Long.BYTES);
  private final int descriptor;

  /// @param name raw; empty for the watched directory itself
  record Event(int watch, int mask, String name) {
    /// Whether a directory has got or lost this name.
    boolean isOfTree() {
      return (mask & IN_ISDIR) != 0 && (mask & NAME_EVENTS) != 0;
    }

    boolean isLoss() {
      return (mask & LOSS_EVENTS) != 0;
    }

    boolean endsWatch() {
      return (mask & IN_IGNORED) != 0;
    }
  }

  /// The kernel has refused an instance or a watch.
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message);
    }
  }

  Inotify() throws RefusedException {
    descriptor = calls.call(NativeCalls.function("inotify_init1"), NONBLOCK_CLOEXEC);
    if (descriptor < 0) {
      calls.close();
      throw new RefusedException("the node's fs.inotify.max_user_instances is too low");
    }
  }

  /// Changes the limit of watches, which root's other processes share. Returns whether it could.
  static synchronized boolean addToLimit(Path limit, long watches) {
    try {
      long now = Long.parseLong(Files.readAllLines(limit).getFirst().strip());
      if (now + watches <= 0) {
        return false;
      }
      Files.writeString(limit, (now + watches) + "\n");
      return true;
    } catch (IOException readOnly) {
      return false;
    }
  }

  /// A directory that is watched already keeps its number. Empty if it is gone.
  OptionalInt watch(Path directory) throws RefusedException {
    try (var arena = Arena.ofConfined()) {
      var path = arena.allocateFrom(RawPaths.of(directory), ISO_8859_1);
      int mask = NAME_EVENTS | CONTENT_EVENTS | IN_ONLYDIR | IN_DONT_FOLLOW;
      int watch = calls.call(addWatch, descriptor, path.address(), mask);
      if (watch == -ENOENT || watch == -ENOTDIR) {
        return OptionalInt.empty();
      }
      if (watch < 0) {
        throw new RefusedException(
            watch == -ENOSPC
                ? "the node's fs.inotify.max_user_watches is too low"
                : "inotify fails with error " + -watch);
      }
      return OptionalInt.of(watch);
    }
  }

  /// Hands over the queued events, without waiting. A failure to read them is a loss.
  void drain(Consumer<Event> events) {
    int length;
    do {
      length = calls.call(read, descriptor, buffer.address(), buffer.byteSize());
      for (long at = 0; at < length; ) {
        int nameBytes = buffer.get(JAVA_INT, at + 12);
        var name = nameBytes == 0 ? "" : buffer.getString(at + HEADER_BYTES, ISO_8859_1);
        events.accept(new Event(buffer.get(JAVA_INT, at), buffer.get(JAVA_INT, at + 4), name));
        at += HEADER_BYTES + nameBytes;
      }
      // A read that leaves room for an event has emptied the queue.
    } while (length > buffer.byteSize() / 2);
    if (length < 0 && length != -EAGAIN) {
      events.accept(new Event(-1, LOSS_EVENTS, ""));
    }
  }

  @Override
  public void close() {
    var _ = calls.call(NativeCalls.function("close"), descriptor);
    calls.close();
  }
}
