package skep.shell.context;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import skep.base.Closeables;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.relay.Multiplexer;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.UnreachableException;
import skep.common.SystemApi;
import skep.text.JsonText;
import skep.text.Value;

/// An open way to one manager's daemon.
///
/// @param isMultiplexed whether many connections may be open, as none needs its own SSH channel
/// @param isOfUser whether it leads to the users' socket
/// @param resource closing it ends all connections
record DaemonChannel(
    DaemonDialer dialer, boolean isMultiplexed, boolean isOfUser, Closeable resource)
    implements DaemonDialer, Closeable {
  private static final int UNAUTHORIZED = 401;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

  /// As long as a new SSH channel and a process behind it may take.
  private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(60);

  /// How well a daemon can serve commands. The best comes first.
  enum Fitness {
    MANAGER("it is a manager"),
    SILENT("its daemon did not answer in time"),
    WITHOUT_QUORUM("it reaches no majority of the managers"),
    NOT_READY("it is locked, or still starting"),
    WORKER("it is not a manager"),
    OUTSIDER("it is in no swarm, or cannot take part in its own");

    final String text;

    Fitness(String text) {
      this.text = text;
    }

    boolean isBetterThan(Fitness other) {
      return compareTo(other) < 0;
    }

    boolean isManager() {
      return this == MANAGER || this == WITHOUT_QUORUM;
    }
  }

  /// A channel that leads to a daemon.
  ///
  /// @param swarmId empty if the daemon has not reported it
  record Probed(DaemonChannel channel, Fitness fitness, String swarmId) {}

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

  /// @param asksMembership false: any daemon counts as a manager
  PendingProbe probe(boolean asksMembership) throws HostException {
    var client =
        ApiClient.over("", "", this).withTimeout(PROBE_TIMEOUT).withConnectTimeout(DIAL_TIMEOUT);
    try {
      // Only a manager takes a user's ping.
      boolean readsInfo = asksMembership && !isOfUser;
      var response = (readsInfo ? SystemApi.info() : SystemApi.ping()).beginRaw(client);
      return () -> {
        try {
          var answer = response.get();
          return asksMembership ? probed(answer) : unexamined();
        } catch (ApiException e) {
          if (isOfUser) {
            var reason = e.status() == UNAUTHORIZED ? Reason.AUTHENTICATION : Reason.FAILED;
            throw new HostException(reason, ApiException.reason(e), "");
          }
        } catch (UnreachableException e) {
          if (!e.isSlow()) {
            throw noDaemon();
          }
          return asksMembership ? new Probed(this, Fitness.SILENT, "") : unexamined();
        }
        return unexamined();
      };
    } catch (UnreachableException _) {
      throw noDaemon();
    }
  }

  Probed unexamined() {
    return new Probed(this, Fitness.MANAGER, "");
  }

  /// An upgrade begins on a daemon of any release, and those before 0.9.0 send neither
  /// `Skep-Has-Quorum` nor `Skep-Swarm-Id`.
  private Probed probed(ApiClient.ApiAnswer answer) {
    var swarm = isOfUser ? Value.noFields() : JsonText.read(answer.body()).get("Swarm");
    var control = swarm.get("ControlAvailable");
    var fitness =
        switch (swarm.get("LocalNodeState").text()) {
          case "inactive", "error" -> Fitness.OUTSIDER;
          case "locked", "pending" -> Fitness.NOT_READY;
          case String _ when control.isPresent() && !control.isTrue() -> Fitness.WORKER;
          default ->
              answer.header("Skep-Has-Quorum").equals(Optional.of("false"))
                  ? Fitness.WITHOUT_QUORUM
                  : Fitness.MANAGER;
        };
    return new Probed(
        this, fitness, answer.header("Skep-Swarm-Id").orElse(swarm.at("Cluster.ID").text()));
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
