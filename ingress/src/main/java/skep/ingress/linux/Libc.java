package skep.ingress.linux;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import skep.ingress.libc.NativeCalls;

/// Functions of the C library that the data path calls, and their constants.
final class Libc {
  static final int AF_UNSPEC = 0;
  static final int AF_UNIX = 1;
  static final int AF_INET = 2;
  static final int AF_INET6 = 10;
  static final int SOCK_STREAM = 1;
  static final int SOCK_DGRAM = 2;
  static final int SOCK_NONBLOCK = 0x800;
  static final int SOCK_CLOEXEC = 0x80000;

  static final int SOL_SOCKET = 1;
  static final int SO_REUSEADDR = 2;
  static final int SO_TYPE = 3;
  static final int SO_ERROR = 4;
  static final int SO_RCVBUF = 8;
  static final int SO_KEEPALIVE = 9;
  static final int SO_LINGER = 13;
  static final int IPPROTO_IP = 0;
  static final int IP_TRANSPARENT = 19;
  static final int IP_BIND_ADDRESS_NO_PORT = 24;
  static final int IPPROTO_TCP = 6;
  static final int TCP_NODELAY = 1;
  static final int TCP_KEEPIDLE = 4;
  static final int TCP_KEEPINTVL = 5;
  static final int TCP_INFO = 11;
  static final int TCP_NOTSENT_LOWAT = 25;
  static final int IP_PKTINFO = 8;
  static final int IPPROTO_IPV6 = 41;
  static final int IPV6_V6ONLY = 26;
  static final int IPV6_RECVPKTINFO = 49;

  static final int MSG_PEEK = 0x2;
  static final int MSG_DONTWAIT = 0x40;
  static final int MSG_NOSIGNAL = 0x4000;
  static final int SHUT_WR = 1;
  static final int SHUT_RDWR = 2;
  static final int SPLICE_F_MOVE = 1;
  static final int SPLICE_F_NONBLOCK = 2;
  static final int RLIMIT_NOFILE = 7;

  static final short POLLIN = 0x1;
  static final int EPOLLIN = 0x1;
  static final int EPOLLOUT = 0x4;
  static final int EPOLLERR = 0x8;
  static final int EPOLLHUP = 0x10;
  static final int EPOLLRDHUP = 0x2000;
  static final int EPOLLEXCLUSIVE = 1 << 28;
  static final int EPOLLET = 1 << 31;
  static final int EPOLL_CTL_ADD = 1;
  static final int EPOLL_CTL_DEL = 2;
  static final int EPOLL_CTL_MOD = 3;

  /// `struct epoll_event` is packed on x86-64 only.
  static final int EPOLL_DATA_OFFSET = System.getProperty("os.arch").equals("amd64") ? 4 : 8;

  static final int EPOLL_EVENT_BYTES = EPOLL_DATA_OFFSET + 8;

  static final ValueLayout.OfLong EPOLL_DATA = ValueLayout.JAVA_LONG_UNALIGNED;

  static final MemorySegment SOCKET = NativeCalls.function("socket");
  static final MemorySegment BIND = NativeCalls.function("bind");
  static final MemorySegment LISTEN = NativeCalls.function("listen");
  static final MemorySegment ACCEPT = NativeCalls.function("accept4");
  static final MemorySegment CONNECT = NativeCalls.function("connect");
  static final MemorySegment SETSOCKOPT = NativeCalls.function("setsockopt");
  static final MemorySegment GETSOCKOPT = NativeCalls.function("getsockopt");
  static final MemorySegment GETSOCKNAME = NativeCalls.function("getsockname");
  static final MemorySegment GETPEERNAME = NativeCalls.function("getpeername");
  static final MemorySegment SHUTDOWN = NativeCalls.function("shutdown");
  static final MemorySegment CLOSE = NativeCalls.function("close");
  static final MemorySegment RECV = NativeCalls.function("recv");
  static final MemorySegment SEND = NativeCalls.function("send");
  static final MemorySegment RECVMSG = NativeCalls.function("recvmsg");
  static final MemorySegment SENDMSG = NativeCalls.function("sendmsg");
  static final MemorySegment PIPE = NativeCalls.function("pipe2");
  static final MemorySegment SPLICE = NativeCalls.function("splice");
  static final MemorySegment EVENTFD = NativeCalls.function("eventfd");
  static final MemorySegment READ = NativeCalls.function("read");
  static final MemorySegment WRITE = NativeCalls.function("write");
  static final MemorySegment GETRLIMIT = NativeCalls.function("getrlimit");
  static final MemorySegment POLL = NativeCalls.function("poll");
  static final MemorySegment EPOLL_CREATE = NativeCalls.function("epoll_create1");
  static final MemorySegment EPOLL_CTL = NativeCalls.function("epoll_ctl");
  static final MemorySegment EPOLL_WAIT = NativeCalls.function("epoll_wait");

  private Libc() {}
}
