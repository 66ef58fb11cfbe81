package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.function.IntConsumer;
import skep.ingress.libc.NativeCalls;
import skep.ingress.linux.Syscalls.Errno;

/// Blocking Unix sockets that pass file descriptors, which the JDK's cannot; see unix(7) and
/// cmsg(3). For one thread.
final class UnixSockets implements AutoCloseable {
  private static final int SOCK_SEQPACKET = 5;
  private static final int SO_RCVTIMEO = 20;
  private static final int SO_SNDTIMEO = 21;
  private static final int SCM_RIGHTS = 1;
  private static final int MSG_CMSG_CLOEXEC = 0x40000000;
  private static final int TIMEOUT_SECONDS = 5;
  private static final int BACKLOG = 8;

  /// `struct cmsghdr` and one descriptor, without padding.
  private static final int CONTROL_BYTES = 20;

  private final NativeCalls libc = new NativeCalls();
  private final MemorySegment header = allocate(Datagrams.HEADER_BYTES);
  private final MemorySegment control = allocate(3 * Long.BYTES);
  private final MemorySegment vector = allocate(2 * Long.BYTES);
  private boolean isBroken;

  UnixSockets() {
    vector.set(JAVA_LONG, 0, allocate(1).address());
    vector.set(JAVA_LONG, 8, 1);
    header.set(JAVA_LONG, 16, vector.address());
    header.set(JAVA_LONG, 24, 1);
    header.set(JAVA_LONG, 32, control.address());
  }

  int listen(Path path) throws IOException {
    int fd = socket(SOCK_SEQPACKET);
    var address = address(path.toString());
    int result = fd < 0 ? fd : libc.call(Libc.BIND, fd, address.address(), address.byteSize());
    result = result < 0 ? result : libc.call(Libc.LISTEN, fd, BACKLOG);
    if (result < 0) {
      close(fd);
      throw new IOException("cannot listen on %s: error %d".formatted(path, -result));
    }
    return fd;
  }

  int accept(int fd) {
    return libc.call(Libc.ACCEPT, fd, 0, 0, Libc.SOCK_CLOEXEC);
  }

  /// Closes `client` afterwards.
  void sendAll(int client, ListeningSockets sockets) {
    setTimeouts(client);
    isBroken = false;
    sockets.forEach(fd -> isBroken = isBroken || !send(client, fd));
    close(client);
  }

  private boolean send(int client, int fd) {
    control.set(JAVA_LONG, 0, CONTROL_BYTES);
    control.set(JAVA_INT, 8, Libc.SOL_SOCKET);
    control.set(JAVA_INT, 12, SCM_RIGHTS);
    control.set(JAVA_INT, 16, fd);
    return transfer(Libc.SENDMSG, client, Libc.MSG_NOSIGNAL);
  }

  void receiveAll(Path path, IntConsumer received) {
    int fd = socket(SOCK_SEQPACKET);
    setTimeouts(fd);
    if (connect(fd, path.toString())) {
      while (transfer(Libc.RECVMSG, fd, MSG_CMSG_CLOEXEC)) {
        if (header.get(JAVA_LONG, 40) >= CONTROL_BYTES) {
          received.accept(control.get(JAVA_INT, 16));
        }
      }
    }
    close(fd);
  }

  private boolean transfer(MemorySegment function, int fd, int flags) {
    int result;
    do {
      header.set(JAVA_LONG, 40, control.byteSize());
      result = libc.call(function, fd, header.address(), flags);
    } while (result == Errno.EINTR);
    return result > 0;
  }

  /// @param name a path, or `@` and an abstract name
  void sendDatagram(String name, String text) {
    int fd = socket(Libc.SOCK_DGRAM);
    setTimeouts(fd);
    if (connect(fd, name)) {
      var bytes = libc.arena().allocateFrom(JAVA_BYTE, text.getBytes(UTF_8));
      libc.call(Libc.SEND, fd, bytes.address(), bytes.byteSize(), Libc.MSG_NOSIGNAL);
    }
    close(fd);
  }

  void close(int fd) {
    libc.call(Libc.CLOSE, fd);
  }

  @Override
  public void close() {
    libc.close();
  }

  private int socket(int type) {
    return libc.call(Libc.SOCKET, Libc.AF_UNIX, type | Libc.SOCK_CLOEXEC, 0);
  }

  private boolean connect(int fd, String name) {
    var address = address(name);
    return libc.call(Libc.CONNECT, fd, address.address(), address.byteSize()) >= 0;
  }

  private void setTimeouts(int fd) {
    var time = allocate(2 * Long.BYTES);
    time.set(JAVA_LONG, 0, TIMEOUT_SECONDS);
    libc.call(Libc.SETSOCKOPT, fd, Libc.SOL_SOCKET, SO_RCVTIMEO, time.address(), time.byteSize());
    libc.call(Libc.SETSOCKOPT, fd, Libc.SOL_SOCKET, SO_SNDTIMEO, time.address(), time.byteSize());
  }

  private MemorySegment address(String name) {
    var path = name.getBytes(UTF_8);
    if (path[0] == '@') {
      path[0] = 0;
    }
    var address = allocate(Short.BYTES + path.length);
    address.set(JAVA_SHORT, 0, (short) Libc.AF_UNIX);
    address.asSlice(Short.BYTES).copyFrom(MemorySegment.ofArray(path));
    return address;
  }

  private MemorySegment allocate(long bytes) {
    return libc.arena().allocate(bytes, Long.BYTES);
  }
}
