package skep.shell.context;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import skep.base.Closeables;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.relay.Multiplexer;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.UnreachableException;
import skep.text.JsonText;

/// An open way to one manager's daemon.
///
/// @param isMultiplexed whether all connections share one SSH channel
/// @param isOfUser whether it leads to the users' socket
/// @param resource closing it ends all connections
record DaemonChannel(
    DaemonDialer dialer, boolean isMultiplexed, boolean isOfUser, Closeable resource)
    implements DaemonDialer, Closeable {
  private static final int UNAUTHORIZED = 401;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

  /// As long as a new SSH channel and a process behind it may take.
  private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(60);

  /// A channel whose daemon has responded.
  ///
  /// @param isOutsider whether the daemon says that it is in no swarm, or cannot take part in its
  ///   own, as after a recovery without it
  record Probed(DaemonChannel channel, boolean isOutsider) {}

  /// A probe that has been started.
  interface PendingProbe {
    /// A daemon that is only slow passes: the command itself will say what is wrong.
    ///
    /// @throws HostException if no daemon is there, or it refuses the user
    Probed result() throws HostException;
  }

  @Override
  public Connection dial() throws IOException {
    return dialer.dial();
  }

  /// Whether its login has ended, or its daemon was found missing.
  boolean isBroken() {
    return dialer instanceof Multiplexer shared && (!shared.isOpen() || shared.hasRefusal());
  }

  /// @param asksMembership false: the daemon never counts as an outsider
  PendingProbe probe(boolean asksMembership) throws HostException {
    var client =
        ApiClient.over("", "", this).withTimeout(PROBE_TIMEOUT).withConnectTimeout(DIAL_TIMEOUT);
    try {
      // Only a manager takes a user's ping.
      boolean readsInfo = asksMembership && !isOfUser;
      var response = client.begin(readsInfo ? "/info" : "/_ping");
      return () -> {
        try {
          var body = response.get().body();
          return new Probed(this, readsInfo && isOutsider(body));
        } catch (ApiException e) {
          if (isOfUser) {
            var reason = e.status() == UNAUTHORIZED ? Reason.AUTHENTICATION : Reason.FAILED;
            throw new HostException(reason, ApiException.reason(e), "");
          }
        } catch (UnreachableException e) {
          if (!e.isSlow()) {
            throw noDaemon();
          }
        }
        return new Probed(this, false);
      };
    } catch (UnreachableException _) {
      throw noDaemon();
    }
  }

  private static boolean isOutsider(String info) {
    var state = JsonText.read(info).at("Swarm.LocalNodeState").text();
    return state.equals("inactive") || state.equals("error");
  }

  private HostException noDaemon() {
    var text =
        isOfUser ? "its daemon does not answer" : "no answer at " + RemoteDaemon.ApiOverSsh.SOCKET;
    return new HostException(Reason.FAILED, text, "is the daemon running there?");
  }

  /// The same channel, which also closes `other`.
  DaemonChannel closing(Closeable other) {
    return new DaemonChannel(
        dialer,
        isMultiplexed,
        isOfUser,
        () -> {
          try (other) {
            resource.close();
          }
        });
  }

  @Override
  public void close() {
    Closeables.closeQuietly(resource);
  }
}
