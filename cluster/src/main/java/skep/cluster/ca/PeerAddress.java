package skep.cluster.ca;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;
import skep.core.dispatch.HostRule.PeerHost;

/// Reads from a connection's two ends where its peer is.
public final class PeerAddress {
  private PeerAddress() {}

  /// The address is empty if the connection has closed.
  public static PeerHost of(@Nullable SocketAddress remote, @Nullable SocketAddress local) {
    if (!(remote instanceof InetSocketAddress far) || far.getAddress() == null) {
      return PeerHost.of("", false);
    }
    var address = far.getAddress();
    boolean isLocal =
        address.isLoopbackAddress()
            || (local instanceof InetSocketAddress near && address.equals(near.getAddress()));
    return PeerHost.of(address.getHostAddress(), isLocal);
  }
}
