package skep.cluster.overlay.linux;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import skep.ingress.libc.NativeCalls;

/// ICMP echo requests of a chosen size that may not be fragmented, which Java's sockets cannot
/// send. The other host's kernel replies with a packet of the same size. Needs CAP_NET_RAW.
final class IcmpEcho {
  private static final short AF_INET = 2;
  private static final int SOCK_RAW_CLOEXEC = 0x80003;
  private static final int IPPROTO_IP = 0;
  private static final int IPPROTO_ICMP = 1;
  private static final int IP_MTU_DISCOVER = 10;

  /// Sets "don't fragment" and ignores a path MTU that the kernel has cached.
  private static final int IP_PMTUDISC_PROBE = 3;

  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVTIMEO = 20;
  private static final int IP_HEADER = 20;
  private static final int ECHO_REQUEST = 8 << 8;
  private static final long RESEND_MICROS = 300_000;

  private static final MemorySegment SOCKET = NativeCalls.function("socket");
  private static final MemorySegment SETSOCKOPT = NativeCalls.function("setsockopt");
  private static final MemorySegment CONNECT = NativeCalls.function("connect");
  private static final MemorySegment SEND = NativeCalls.function("send");
  private static final MemorySegment RECV = NativeCalls.function("recv");
  private static final MemorySegment CLOSE = NativeCalls.function("close");

  private IcmpEcho() {}

  /// Whether a reply arrives in time. Uses the network namespace of the calling thread.
  ///
  /// @param size of the IP packet
  /// @throws IOException when there is no such socket or no route, so that nothing is known
  static boolean isAnswered(Inet4Address peer, int size, Duration timeout) throws IOException {
    try (var libc = new NativeCalls()) {
      int fd =
          check(libc.call(SOCKET, AF_INET, SOCK_RAW_CLOEXEC, IPPROTO_ICMP), "open a raw socket");
      try {
        connect(libc, fd, peer);
        return exchange(libc, fd, size, timeout);
      } finally {
        libc.call(CLOSE, fd);
      }
    }
  }

  private static void connect(NativeCalls libc, int fd, Inet4Address peer) throws IOException {
    var mode = libc.arena().allocateFrom(JAVA_INT, IP_PMTUDISC_PROBE);
    check(
        libc.call(SETSOCKOPT, fd, IPPROTO_IP, IP_MTU_DISCOVER, mode.address(), mode.byteSize()),
        "forbid fragments");
    var timeval = libc.arena().allocateFrom(JAVA_LONG, 0, RESEND_MICROS);
    check(
        libc.call(SETSOCKOPT, fd, SOL_SOCKET, SO_RCVTIMEO, timeval.address(), timeval.byteSize()),
        "set a timeout");
    var sockaddr = libc.arena().allocate(16, 4);
    sockaddr
        .asByteBuffer()
        .order(ByteOrder.nativeOrder())
        .putShort(AF_INET)
        .put(4, peer.getAddress());
    check(libc.call(CONNECT, fd, sockaddr.address(), sockaddr.byteSize()), "find a route");
  }

  private static boolean exchange(NativeCalls libc, int fd, int size, Duration timeout) {
    short id = (short) ThreadLocalRandom.current().nextInt(Short.MAX_VALUE);
    var request = libc.arena().allocate(size - IP_HEADER);
    // The rest is zeros, so the checksum has two terms, whose sum fits into 16 bits.
    request
        .asByteBuffer()
        .putShort((short) ECHO_REQUEST)
        .putShort((short) ~(ECHO_REQUEST + id))
        .putShort(id);
    var reply = libc.arena().allocate(size);
    long start = System.nanoTime();
    long sent = 0;
    for (long elapsed = 0; elapsed < timeout.toNanos(); elapsed = System.nanoTime() - start) {
      // By the clock, because the peer's own requests also end a recv.
      if (elapsed / 1000 >= sent * RESEND_MICROS) {
        libc.call(SEND, fd, request.address(), request.byteSize(), 0);
        sent++;
      }
      if (libc.call(RECV, fd, reply.address(), size, 0) == size
          && isReply(reply.asByteBuffer(), id)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isReply(ByteBuffer packet, short id) {
    return packet.get(IP_HEADER) == 0 && packet.getShort(IP_HEADER + 4) == id;
  }

  private static int check(int result, String action) throws IOException {
    if (result < 0) {
      throw new IOException("cannot %s (errno %d)".formatted(action, -result));
    }
    return result;
  }
}
