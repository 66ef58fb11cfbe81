package skep.shell.context;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.common.VersionCheck;

/// A process's connection to the daemon of an endpoint. It connects when it is used, and refuses a
/// daemon that is too old; see [VersionCheck].
///
/// @param remote finds a manager among the endpoint's hosts
public record DaemonLink(
    DaemonEndpoint endpoint, ApiClient client, SwarmPin pin, RemoteDaemon remote) {
  /// Leaves the pin the time for its own request.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /// @param hint what to do if the daemon of a local socket does not answer
  public static DaemonLink of(
      DaemonEndpoint endpoint, ConnectionConsole console, Supplier<String> hint) {
    var pin = new SwarmPin(endpoint.title());
    var remote = new RemoteDaemon(endpoint, console, pin);
    var client =
        endpoint.socket().isPresent()
            ? ApiClient.unix(endpoint.socket().get(), hint)
            : remote.client();
    var person = ClaimedName.of(console.get().environment());
    return new DaemonLink(
        endpoint, VersionCheck.requiringSupported(client.withPerson(person)), pin, remote);
  }

  /// The same link for a process that stays open: it keeps to its swarm, and tries the hosts that
  /// other processes add to its context.
  public DaemonLink pinned() {
    pin.arm();
    if (endpoint.socket().isEmpty()) {
      return this;
    }
    // The socket may be forwarded from a distant host, so it gets parallel requests, as SSH does.
    var guarded =
        client
            .withDialer(socket -> new DaemonChannel(() -> dial(socket), true, false, () -> {}))
            .withConnectTimeout(CONNECT_TIMEOUT);
    return new DaemonLink(endpoint, guarded, pin, remote);
  }

  private DaemonDialer.Connection dial(DaemonDialer socket) throws IOException {
    try {
      pin.check(socket);
      return socket.dial();
    } catch (IOException e) {
      if (remote.savedWays().equals(endpoint.ways())) {
        throw e;
      }
      return remote.dial();
    }
  }
}
