package skep.ingress.linux;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteOrder;
import skep.ingress.http.ClientAddresses;

/// A `struct sockaddr_in` or `sockaddr_in6` for one thread; system calls need it in native memory.
final class SocketAddress {
  static final int MAX_BYTES = 28;

  private static final int IPV4_BYTES = 16;
  private static final ValueLayout.OfShort PORT =
      ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private final MemorySegment memory;
  private final long pointer;

  SocketAddress(MemorySegment memory) {
    this.memory = memory;
    this.pointer = memory.address();
  }

  long pointer() {
    return pointer;
  }

  int family() {
    return memory.get(ValueLayout.JAVA_SHORT_UNALIGNED, 0);
  }

  int bytes() {
    return family() == Libc.AF_INET ? IPV4_BYTES : MAX_BYTES;
  }

  /// All addresses of this node.
  void setAny(int family, int port) {
    memory.fill((byte) 0);
    memory.set(JAVA_SHORT, 0, (short) family);
    memory.set(PORT, 2, (short) port);
  }

  /// @param ip 4 or 16 bytes
  void set(byte[] ip, int port) {
    boolean isIpv4 = ip.length == 4;
    memory.set(JAVA_SHORT, 0, (short) (isIpv4 ? Libc.AF_INET : Libc.AF_INET6));
    memory.set(PORT, 2, (short) port);
    memory.set(JAVA_INT, 4, 0);
    MemorySegment.copy(ip, 0, memory, JAVA_BYTE, isIpv4 ? 4 : 8, ip.length);
    if (!isIpv4) {
      memory.set(JAVA_INT, 24, 0);
    }
  }

  /// 4 or 16 bytes.
  byte[] ip() {
    boolean isIpv4 = family() == Libc.AF_INET;
    return memory.asSlice(isIpv4 ? 4 : 8, isIpv4 ? 4 : 16).toArray(JAVA_BYTE);
  }

  /// The address as text, an IPv4 address also when it is in IPv6 form.
  String host() {
    try {
      var ip = ip();
      return InetAddress.getByAddress(ip) instanceof Inet4Address ipv4
          ? ipv4.getHostAddress()
          : ClientAddresses.ipv6(i -> Byte.toUnsignedInt(ip[i]));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address of another length", e);
    }
  }

  int port() {
    return Short.toUnsignedInt(memory.get(PORT, 2));
  }
}
