package skep.shell.compose;

import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.ingress.libc.NativeCalls.function;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import skep.ingress.libc.NativeCalls;

/// Without a terminal, Docker's client passes no signal on to a plugin, but closes a socket. This
/// turns that into SIGTERM. The socket is an abstract one, which Java's channels cannot open.
final class PluginSignal {
  private static final int AF_UNIX = 1;
  private static final int SOCK_STREAM = 1;
  private static final int EINTR = 4;
  private static final int ECONNREFUSED = 111;
  private static final int SIGTERM = 15;

  /// A signal to the whole process group comes first, above all the SIGHUP of a closed terminal,
  /// which stops no service.
  private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private PluginSignal() {}

  static void watch(Map<String, String> environment) {
    var address = environment.getOrDefault("DOCKER_CLI_PLUGIN_SOCKET", "");
    if (address.startsWith("@")) {
      Thread.ofPlatform().daemon().name("skep-plugin").start(() -> relay(address.substring(1)));
    }
  }

  private static void relay(String name) {
    try (var libc = new NativeCalls()) {
      if (awaitClose(libc, name)) {
        LockSupport.parkNanos(DELAY_NANOS);
        var _ = libc.call(function("kill"), ProcessHandle.current().pid(), SIGTERM);
      }
    }
  }

  /// @return false if the socket cannot be watched
  private static boolean awaitClose(NativeCalls libc, String name) {
    // A sockaddr_un: the family, a zero, and the name without an end.
    int length = 3 + name.getBytes(UTF_8).length;
    var memory = libc.arena().allocate(length + 1L, 2);
    memory.set(JAVA_SHORT, 0, (short) AF_UNIX);
    memory.setString(3, name);
    int socket = libc.call(function("socket"), AF_UNIX, SOCK_STREAM, 0);
    int result = libc.call(function("connect"), socket, memory.address(), length);
    if (result < 0) {
      return result == -ECONNREFUSED; // The signal came while the JVM started.
    }
    do {
      result = libc.call(function("read"), socket, memory.address(), 1);
    } while (result > 0 || result == -EINTR);
    return true;
  }
}
