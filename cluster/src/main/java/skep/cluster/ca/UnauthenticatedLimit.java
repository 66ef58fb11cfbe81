package skep.cluster.ca;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import skep.model.Limits;

/// Limits connections whose peer has not yet proved to be a node of the swarm, in total and per
/// address. At the limit, a connection older than the time allowed is closed to make room;
/// otherwise the new one is refused. So silent connections cannot keep nodes out for long, and many
/// nodes that connect at once do not interrupt each other's handshakes. Thread-safe.
///
/// @param <C> a connection, compared by identity
public final class UnauthenticatedLimit<C> {
  /// Time allowed for a handshake, which takes milliseconds, or some hundred on a busy host.
  private static final long TIME_NANOS = 2_000_000_000;

  private static final int IPV6_NETWORK_BYTES = 8;

  private record Pending(String network, long since, Runnable hangUp) {}

  private final LongSupplier nanoTime;
  private final SequencedMap<C, Pending> pending = new LinkedHashMap<>();

  public UnauthenticatedLimit(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /// @param hangUp closes the connection when another needs its place
  /// @return false when there is no room: the caller closes the connection
  public boolean opened(C connection, String address, Runnable hangUp) {
    var added = new Pending(network(address), nanoTime.getAsLong(), hangUp);
    Runnable makeRoom = () -> {};
    synchronized (pending) {
      Predicate<Pending> isNeighbour = other -> other.network().equals(added.network());
      boolean isFullOfNeighbours =
          pending.values().stream().filter(isNeighbour).count() >= Limits.STRANGERS_PER_ADDRESS_MAX;
      if (isFullOfNeighbours || pending.size() >= Limits.STRANGERS_MAX) {
        var oldest = oldest(isFullOfNeighbours ? isNeighbour : _ -> true);
        if (added.since() - oldest.getValue().since() < TIME_NANOS) {
          return false;
        }
        pending.remove(oldest.getKey());
        makeRoom = oldest.getValue().hangUp();
      }
      pending.put(connection, added);
    }
    makeRoom.run();
    return true;
  }

  private Map.Entry<C, Pending> oldest(Predicate<Pending> which) {
    return pending.entrySet().stream()
        .filter(entry -> which.test(entry.getValue()))
        .findFirst()
        .orElseThrow();
  }

  /// The connection has ended, or its peer has sent a node's certificate.
  public void passed(C connection) {
    synchronized (pending) {
      pending.remove(connection);
    }
  }

  /// The key for the limit per address: for IPv6, where one host can have many addresses, the
  /// network.
  public static String network(String address) {
    if (address.indexOf(':') < 0) {
      return address;
    }
    try {
      var bytes = InetAddress.ofLiteral(address).getAddress();
      return bytes.length <= IPV6_NETWORK_BYTES
          ? address
          : HexFormat.ofDelimiter(":").formatHex(Arrays.copyOf(bytes, IPV6_NETWORK_BYTES));
    } catch (IllegalArgumentException _) {
      return address;
    }
  }
}
