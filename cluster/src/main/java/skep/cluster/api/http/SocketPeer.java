package skep.cluster.api.http;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import jdk.net.ExtendedSocketOptions;
import skep.base.Subprocess;
import skep.ingress.libc.NativeCalls;
import skep.model.HistoryEntry.Author;

/// Finds out from the kernel who is at the other end of a unix socket. Thread-safe.
final class SocketPeer {
  private static final Path PROC = Path.of("/proc");
  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVBUF = 8;
  private static final int SO_PEERCRED = 17;

  /// A buffer size that no other socket has. Linux reports twice the size that was set.
  private static final int MARK = 54_321;

  private static final Map<Long, String> NAMES = new ConcurrentHashMap<>();

  private SocketPeer() {}

  /// Without the node. Only root's clients get a login: any other process could set its own.
  static Author of(SocketChannel channel) {
    var user = account(channel);
    return Author.of(user, user.equals("root") ? login(channel).orElse("") : "", "");
  }

  /// Empty if it is unknown.
  static String account(SocketChannel channel) {
    try {
      return channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName();
    } catch (IOException | UnsupportedOperationException _) {
      return "";
    }
  }

  private static Optional<String> login(SocketChannel channel) {
    try {
      var pid = Files.isDirectory(PROC.resolve("self/fd")) ? pid(channel) : OptionalInt.empty();
      return pid.isEmpty()
          ? Optional.empty()
          : ProcessLogin.uid(PROC, pid.getAsInt()).map(SocketPeer::name);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// Java tells neither the peer's process id nor the channel's descriptor. So the socket is marked
  /// with the size of its receive buffer, which unix sockets do not use, and looked for among the
  /// descriptors of this process.
  private static synchronized OptionalInt pid(SocketChannel channel) throws IOException {
    int size = channel.getOption(StandardSocketOptions.SO_RCVBUF);
    channel.setOption(StandardSocketOptions.SO_RCVBUF, MARK);
    try (var calls = new NativeCalls();
        var descriptors = Files.newDirectoryStream(PROC.resolve("self/fd"))) {
      var getsockopt = NativeCalls.function("getsockopt");
      for (var descriptor : descriptors) {
        int fd = Integer.parseInt(descriptor.getFileName().toString());
        if (option(calls, getsockopt, fd, SO_RCVBUF) == 2 * MARK) {
          int pid = option(calls, getsockopt, fd, SO_PEERCRED);
          return pid > 0 ? OptionalInt.of(pid) : OptionalInt.empty();
        }
      }
      return OptionalInt.empty();
    } finally {
      channel.setOption(StandardSocketOptions.SO_RCVBUF, size);
    }
  }

  /// The first integer of a socket option; -1 after an error.
  private static int option(NativeCalls calls, MemorySegment getsockopt, int fd, int name) {
    var value = calls.arena().allocate(JAVA_INT);
    var length = calls.arena().allocateFrom(JAVA_INT, Integer.BYTES);
    return calls.call(getsockopt, fd, SOL_SOCKET, name, value.address(), length.address()) < 0
        ? -1
        : value.get(JAVA_INT, 0);
  }

  /// `id` also knows the accounts of a directory service.
  private static String name(long uid) {
    var name = NAMES.get(uid);
    if (name != null) {
      return name;
    }
    var result = Subprocess.system("id", "-nu", Long.toString(uid)).run();
    if (!result.isOk()) {
      return Long.toString(uid);
    }
    NAMES.put(uid, result.stdout().strip());
    return result.stdout().strip();
  }
}
