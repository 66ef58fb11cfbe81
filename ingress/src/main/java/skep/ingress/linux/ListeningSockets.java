package skep.ingress.linux;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/// The sockets of a process's published ports: those in use, and those that it has inherited from
/// its predecessor and not yet used. Both processes then share one accept queue, so no client is
/// refused during an upgrade. Thread-safe.
public final class ListeningSockets {
  /// The first descriptor that systemd passes, see sd_listen_fds(3).
  private static final int FIRST_PASSED = 3;

  private final Map<Binding, Integer> inherited = new HashMap<>();
  private final Set<Integer> used = new TreeSet<>();
  private volatile Optional<InetSocketAddress> routes = Optional.empty();

  /// @param isIpv6Only tells a socket for IPv6 from one for both families; both are bound to `::`
  private record Binding(int type, String ip, int port, boolean isIpv6Only) {
    Binding(int type, SocketAddress address, boolean isIpv6Only) {
      this(type, HexFormat.of().formatHex(address.ip()), address.port(), isIpv6Only);
    }
  }

  /// Serves HTTP routes at this address, and HTTPS at the next port, in place of ports 80 and 443
  /// of all addresses. Call it before the first table.
  public ListeningSockets routesAt(InetSocketAddress address) {
    routes = Optional.of(address);
    return this;
  }

  Optional<InetSocketAddress> routes() {
    return routes;
  }

  /// Inherits the sockets that a release without a proxy process has left in systemd's file
  /// descriptor store.
  public void inheritFromSystemd(Map<String, String> environment) {
    if (Long.toString(ProcessHandle.current().pid()).equals(environment.get("LISTEN_PID"))) {
      int count = Integer.parseInt(environment.getOrDefault("LISTEN_FDS", "0"));
      for (int fd = FIRST_PASSED; fd < FIRST_PASSED + count; fd++) {
        inherit(fd);
      }
    }
  }

  /// Closes this process's copies of those, and has systemd close its own.
  public void releaseToSystemd(Map<String, String> environment) {
    closeUnused();
    var manager = environment.getOrDefault("NOTIFY_SOCKET", "");
    if (!manager.isEmpty()) {
      try (var unix = new UnixSockets()) {
        unix.sendDatagram(manager, "FDSTOREREMOVE=1\nFDNAME=stored");
      }
    }
  }

  /// Inherits what a {@link ListenerOffer} has; nothing if its process has ended.
  public void inheritFrom(Path offer) {
    try (var unix = new UnixSockets()) {
      unix.receiveAll(offer, this::inherit);
    }
  }

  public synchronized boolean hasInherited() {
    return !inherited.isEmpty();
  }

  private synchronized void inherit(int fd) {
    try (var sys = new Syscalls()) {
      var address = new SocketAddress(sys.allocate(SocketAddress.MAX_BYTES));
      if (sys.localAddress(fd, address) < 0
          || inherited.putIfAbsent(new Binding(sys.socketType(fd), address, sys.isIpv6Only(fd)), fd)
              != null) {
        sys.close(fd);
      }
    }
  }

  /// An inherited socket that is bound to `address`.
  synchronized OptionalInt take(int type, SocketAddress address, boolean isIpv6Only) {
    var fd = inherited.remove(new Binding(type, address, isIpv6Only));
    return fd == null ? OptionalInt.empty() : OptionalInt.of(fd);
  }

  synchronized void add(int fd) {
    used.add(fd);
  }

  synchronized void close(int fd, Syscalls sys) {
    used.remove(fd);
    sys.close(fd);
  }

  /// Closes the inherited sockets that were not taken.
  synchronized void closeUnused() {
    if (hasInherited()) {
      try (var sys = new Syscalls()) {
        inherited.values().forEach(sys::close);
      }
      inherited.clear();
    }
  }

  /// No socket is closed meanwhile.
  synchronized void forEach(IntConsumer action) {
    var all = new ArrayList<>(used);
    all.addAll(inherited.values());
    all.forEach(action::accept);
  }
}
