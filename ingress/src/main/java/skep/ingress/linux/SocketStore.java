package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/// Listening sockets that outlive this process. systemd has a copy of each in its *file descriptor
/// store*, so clients that connect while the daemon restarts wait for the next daemon, which gets
/// the sockets back. Without systemd nothing is kept. Thread-safe.
final class SocketStore {
  /// The one of this process.
  static final SocketStore PROCESS = new SocketStore(System.getenv());

  private static final System.Logger LOG = System.getLogger(SocketStore.class.getName());

  /// The first descriptor that systemd passes, see sd_listen_fds(3).
  private static final int FIRST_PASSED = 3;

  private static final int SCM_RIGHTS = 1;

  /// Address of systemd's socket; empty: there is no store.
  private final String manager;

  /// Sockets that systemd has a copy of, by TCP port: those that a data path uses, and those that
  /// an earlier one has left.
  private final TreeMap<Integer, Integer> used = new TreeMap<>();

  private final TreeMap<Integer, Integer> left = new TreeMap<>();

  private SocketStore(Map<String, String> environment) {
    manager = environment.getOrDefault("NOTIFY_SOCKET", "");
    boolean isForUs =
        environment
            .getOrDefault("LISTEN_PID", "")
            .equals(Long.toString(ProcessHandle.current().pid()));
    int passed = isForUs ? Integer.parseInt(environment.getOrDefault("LISTEN_FDS", "0")) : 0;
    if (passed > 0) {
      try (var sys = new Syscalls()) {
        var address = new SocketAddress(sys.allocate(SocketAddress.MAX_BYTES));
        for (int fd = FIRST_PASSED; fd < FIRST_PASSED + passed; fd++) {
          if (sys.localAddress(fd, address) >= 0) {
            left.put(address.port(), fd);
          }
        }
      }
    }
  }

  /// The socket of a port that an earlier daemon or data path has left.
  synchronized OptionalInt take(int port) {
    var fd = left.remove(port);
    if (fd == null) {
      return OptionalInt.empty();
    }
    used.put(port, fd);
    return OptionalInt.of(fd);
  }

  /// Keeps a new socket, if there is a store.
  synchronized void keep(int port, int fd) {
    if (!manager.isEmpty()) {
      long sent = send(fd);
      if (sent < 0) {
        LOG.log(
            Level.WARNING,
            "port %d will be closed while the daemon restarts: systemd does not take its socket, error %d"
                .formatted(port, -sent));
      } else {
        used.put(port, fd);
      }
    }
  }

  /// Leaves the socket to the next data path or daemon; false if it is not kept.
  synchronized boolean leave(int port, int fd) {
    boolean isKept = used.remove(port, fd);
    if (isKept) {
      left.put(port, fd);
    }
    return isKept;
  }

  /// Closes the socket of a port that is no longer served.
  synchronized void close(int port, int fd, Syscalls sys) {
    if (used.remove(port, fd)) {
      stop(fd, sys);
    } else {
      sys.close(fd);
    }
  }

  /// Closes the sockets that were left and that nobody has taken.
  synchronized void closeLeft() {
    if (!left.isEmpty()) {
      try (var sys = new Syscalls()) {
        left.values().forEach(fd -> stop(fd, sys));
      }
      left.clear();
    }
  }

  /// No process can accept from the socket any more. systemd notices that and closes its copy.
  private static void stop(int fd, Syscalls sys) {
    sys.stopListening(fd);
    sys.close(fd);
  }

  /// Sends a copy of the descriptor, see sd_notify(3).
  private long send(int fd) {
    try (var sys = new Syscalls()) {
      var path = manager.getBytes(UTF_8);
      var address = sys.allocate(Short.BYTES + path.length + 1);
      address.set(JAVA_SHORT, 0, (short) Libc.AF_UNIX);
      address.asSlice(Short.BYTES).copyFrom(MemorySegment.ofArray(path));
      if (path[0] == '@') {
        address.set(JAVA_BYTE, Short.BYTES, (byte) 0);
      }
      var text = "FDSTORE=1".getBytes(UTF_8);
      var message = sys.allocate(text.length);
      message.copyFrom(MemorySegment.ofArray(text));
      var vector = sys.allocate(2 * Long.BYTES);
      vector.set(JAVA_LONG, 0, message.address());
      vector.set(JAVA_LONG, 8, text.length);
      var control = sys.allocate(3 * Long.BYTES);
      control.set(JAVA_LONG, 0, 20);
      control.set(JAVA_INT, 8, Libc.SOL_SOCKET);
      control.set(JAVA_INT, 12, SCM_RIGHTS);
      control.set(JAVA_INT, 16, fd);
      var header = sys.allocate(Datagrams.HEADER_BYTES);
      header.set(JAVA_LONG, 0, address.address());
      header.set(JAVA_INT, 8, Short.BYTES + path.length);
      header.set(JAVA_LONG, 16, vector.address());
      header.set(JAVA_LONG, 24, 1);
      header.set(JAVA_LONG, 32, control.address());
      header.set(JAVA_LONG, 40, control.byteSize());
      int socket = sys.socket(Libc.AF_UNIX, Libc.SOCK_DGRAM);
      long sent = socket < 0 ? socket : sys.sendMessage(socket, header.address());
      if (socket >= 0) {
        sys.close(socket);
      }
      return sent;
    }
  }
}
