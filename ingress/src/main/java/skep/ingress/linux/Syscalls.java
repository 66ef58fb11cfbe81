package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.MemorySegment;
import skep.ingress.libc.NativeCalls;

/// System calls of one thread. Each returns the call's result or, like the kernel itself, a
/// negative error number. Addresses are those of native memory.
final class Syscalls implements AutoCloseable {
  private static final int SCRATCH_BYTES = 256;

  /// Offset of `tcpi_notsent_bytes` in `struct tcp_info`.
  private static final int TCP_INFO_UNSENT = 144;

  private final NativeCalls libc = new NativeCalls();
  private final MemorySegment scratch = allocate(SCRATCH_BYTES);
  private final long scratchAddress = scratch.address();

  /// Allocates native memory that is freed with this object.
  MemorySegment allocate(long bytes) {
    return libc.arena().allocate(bytes, 8);
  }

  int socket(int family, int type) {
    int flags = Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC;
    return libc.call(Libc.SOCKET, family, type | flags, 0);
  }

  int bind(int fd, SocketAddress address) {
    return libc.call(Libc.BIND, fd, address.pointer(), address.bytes());
  }

  int listen(int fd, int backlog) {
    return libc.call(Libc.LISTEN, fd, backlog);
  }

  int accept(int fd) {
    int flags = Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC;
    return libc.call(Libc.ACCEPT, fd, 0L, 0L, flags);
  }

  int connect(int fd, SocketAddress address) {
    return libc.call(Libc.CONNECT, fd, address.pointer(), address.bytes());
  }

  int setOption(int fd, int level, int option, int value) {
    scratch.set(JAVA_INT, 0, value);
    return setOption(fd, level, option);
  }

  /// Closing `fd` will send a reset instead of an orderly end.
  int resetOnClose(int fd) {
    scratch.set(JAVA_LONG, 0, 1);
    return libc.call(Libc.SETSOCKOPT, fd, Libc.SOL_SOCKET, Libc.SO_LINGER, scratchAddress, 8);
  }

  /// The socket's pending error, negative; 0 if there is none.
  int pendingError(int fd) {
    scratch.set(JAVA_INT, 0, 0);
    scratch.set(JAVA_INT, 4, 4);
    int failure =
        libc.call(
            Libc.GETSOCKOPT,
            fd,
            Libc.SOL_SOCKET,
            Libc.SO_ERROR,
            scratchAddress,
            scratchAddress + 4);
    return failure < 0 ? failure : -scratch.get(JAVA_INT, 0);
  }

  /// Whether a read would return data, the end or an error. Unlike a read, it consumes no error.
  boolean isReadable(int fd) {
    scratch.set(JAVA_INT, 0, fd);
    scratch.set(JAVA_SHORT, 4, Libc.POLLIN);
    return libc.call(Libc.POLL, scratchAddress, 1, 0) != 0;
  }

  /// How many retransmissions, or how many probes, a TCP connection has sent since the last
  /// acknowledgement.
  int unacknowledged(int fd) {
    // The first four bytes of `struct tcp_info`: state, ca_state, retransmits, probes.
    int failure = readTcpInfo(fd, 4);
    return failure < 0
        ? failure
        : Math.max(
            Byte.toUnsignedInt(scratch.get(JAVA_BYTE, 2)),
            Byte.toUnsignedInt(scratch.get(JAVA_BYTE, 3)));
  }

  /// Bytes that a TCP socket has accepted and not sent yet.
  int unsentBytes(int fd) {
    scratch.set(JAVA_INT, TCP_INFO_UNSENT, 0);
    int failure = readTcpInfo(fd, TCP_INFO_UNSENT + 4);
    return failure < 0 ? failure : scratch.get(JAVA_INT, TCP_INFO_UNSENT);
  }

  /// Reads the first `bytes` of `struct tcp_info` into the scratch memory.
  private int readTcpInfo(int fd, int bytes) {
    scratch.set(JAVA_INT, bytes, bytes);
    return libc.call(
        Libc.GETSOCKOPT,
        fd,
        Libc.IPPROTO_TCP,
        Libc.TCP_INFO,
        scratchAddress,
        scratchAddress + bytes);
  }

  /// Resets a TCP connection and leaves `fd` open, with the error ECONNRESET.
  int disconnect(int fd) {
    scratch.set(JAVA_INT, 0, Libc.AF_UNSPEC);
    return libc.call(Libc.CONNECT, fd, scratchAddress, 4);
  }

  /// SOCK_STREAM or SOCK_DGRAM.
  int socketType(int fd) {
    return option(fd, Libc.SOL_SOCKET, Libc.SO_TYPE);
  }

  /// Linux also sets the option by itself when a socket binds a single IPv6 address.
  boolean isIpv6Only(int fd) {
    return option(fd, Libc.IPPROTO_IPV6, Libc.IPV6_V6ONLY) == 1;
  }

  private int option(int fd, int level, int name) {
    scratch.set(JAVA_INT, 4, 4);
    int failure = libc.call(Libc.GETSOCKOPT, fd, level, name, scratchAddress, scratchAddress + 4);
    return failure < 0 ? failure : scratch.get(JAVA_INT, 0);
  }

  int localAddress(int fd, SocketAddress into) {
    scratch.set(JAVA_INT, 0, SocketAddress.MAX_BYTES);
    return libc.call(Libc.GETSOCKNAME, fd, into.pointer(), scratchAddress);
  }

  int peerAddress(int fd, SocketAddress into) {
    scratch.set(JAVA_INT, 0, SocketAddress.MAX_BYTES);
    return libc.call(Libc.GETPEERNAME, fd, into.pointer(), scratchAddress);
  }

  int shutdownOutput(int fd) {
    return shutdown(fd, Libc.SHUT_WR);
  }

  /// Ends listening for all processes that have the socket.
  int stopListening(int fd) {
    return shutdown(fd, Libc.SHUT_RDWR);
  }

  private int shutdown(int fd, int how) {
    return libc.call(Libc.SHUTDOWN, fd, how);
  }

  int close(int fd) {
    return libc.call(Libc.CLOSE, fd);
  }

  long receive(int fd, long buffer, long bytes) {
    return libc.call(Libc.RECV, fd, buffer, bytes, 0);
  }

  /// Like {@link #receive}, but the bytes stay in the socket.
  long peek(int fd, long buffer, long bytes) {
    return libc.call(Libc.RECV, fd, buffer, bytes, Libc.MSG_PEEK);
  }

  long send(int fd, long buffer, long bytes) {
    return libc.call(Libc.SEND, fd, buffer, bytes, Libc.MSG_NOSIGNAL);
  }

  long receiveMessage(int fd, long header) {
    return libc.call(Libc.RECVMSG, fd, header, Libc.MSG_DONTWAIT);
  }

  long sendMessage(int fd, long header) {
    int flags = Libc.MSG_DONTWAIT | Libc.MSG_NOSIGNAL;
    return libc.call(Libc.SENDMSG, fd, header, flags);
  }

  /// Reading end in the low half, writing end in the high half.
  long pipe() {
    int flags = Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC;
    int failure = libc.call(Libc.PIPE, scratchAddress, flags);
    return failure < 0 ? failure : (long) scratch.get(JAVA_INT, 4) << 32 | scratch.get(JAVA_INT, 0);
  }

  long splice(int from, int to, long bytes) {
    int flags = Libc.SPLICE_F_MOVE | Libc.SPLICE_F_NONBLOCK;
    return libc.call(Libc.SPLICE, from, 0L, to, 0L, bytes, flags);
  }

  int eventFd() {
    int flags = Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC;
    return libc.call(Libc.EVENTFD, 0, flags);
  }

  /// Resets the counter of an event descriptor.
  long drain(int eventFd) {
    return libc.call(Libc.READ, eventFd, scratchAddress, 8L);
  }

  long signal(int eventFd) {
    scratch.set(JAVA_LONG, 0, 1);
    return libc.call(Libc.WRITE, eventFd, scratchAddress, 8L);
  }

  /// Limit of open files of this process.
  long fileLimit() {
    int failure = libc.call(Libc.GETRLIMIT, Libc.RLIMIT_NOFILE, scratchAddress);
    return failure < 0 ? failure : scratch.get(JAVA_LONG, 0);
  }

  int epollCreate() {
    return libc.call(Libc.EPOLL_CREATE, Libc.SOCK_CLOEXEC);
  }

  int epollControl(int epoll, int operation, int fd, int events, long data) {
    scratch.set(JAVA_INT, 0, events);
    scratch.set(Libc.EPOLL_DATA, Libc.EPOLL_DATA_OFFSET, data);
    return libc.call(Libc.EPOLL_CTL, epoll, operation, fd, scratchAddress);
  }

  /// Waits until a descriptor is ready, for at most `timeoutMillis`; -1: for ever.
  int await(int epoll, long events, int count, int timeoutMillis) {
    return libc.call(Libc.EPOLL_WAIT, epoll, events, count, timeoutMillis);
  }

  @Override
  public void close() {
    libc.close();
  }

  private int setOption(int fd, int level, int option) {
    return libc.call(Libc.SETSOCKOPT, fd, level, option, scratchAddress, 4);
  }

  /// Error numbers of Linux, negative as {@link Syscalls} returns them. The same on all
  /// architectures that Java 25 supports.
  static final class Errno {
    static final int EPERM = -1;
    static final int EINTR = -4;
    static final int EAGAIN = -11;
    static final int EACCES = -13;
    static final int ENFILE = -23;
    static final int EMFILE = -24;
    static final int EAFNOSUPPORT = -97;
    static final int EADDRINUSE = -98;
    static final int EADDRNOTAVAIL = -99;
    static final int ECONNABORTED = -103;
    static final int EINPROGRESS = -115;

    private Errno() {}

    /// The process or the system has no more files.
    static boolean isOutOfFiles(long result) {
      return result == EMFILE || result == ENFILE;
    }
  }
}
