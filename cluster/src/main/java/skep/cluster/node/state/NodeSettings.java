package skep.cluster.node.state;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import skep.client.DaemonDialer;
import skep.cluster.agent.Ingress;
import skep.cluster.api.CommandHandler;
import skep.cluster.engine.Engine;
import skep.cluster.engine.EngineDialer;
import skep.cluster.overlay.Overlay;
import skep.model.ClusterSpec.CaConfig;

/// Settings of a daemon.
///
/// @param state directory of everything the node keeps; made when missing, for its owner only
/// @param socket of the API for operators on this host
/// @param hostname as other nodes are to know this one
/// @param engine makes the container engine for a member of a swarm, by cluster id; what it makes
///   is closed, if it can be, when the node leaves or the daemon stops
/// @param dialer connects to that engine, for requests that it answers itself
/// @param ingress makes what answers published ports for a member of a swarm, by node id; closed
///   like the engine
/// @param overlay makes the overlay networks of a member, from its engine and its node id; closed
///   like the engine
/// @param version of skep
/// @param minCertExpiry the shortest certificate validity that may be requested; tests lower it
/// @param commands runs the command lines of operators on this host
/// @param onOutside ends the processes that outlive a daemon; called when the node starts in no
///   swarm, or has forgotten its swarm
/// @param copier connects to the copier process; without one, copies of volumes have no files
/// @param canEncrypt tests whether the host has WireGuard; always true for a node that builds no
///   real networks
@RecordBuilder
public record NodeSettings(
    Path state,
    Path socket,
    String hostname,
    Function<String, Engine> engine,
    EngineDialer dialer,
    Function<String, Ingress> ingress,
    BiFunction<Engine, String, Overlay> overlay,
    String version,
    Duration minCertExpiry,
    CommandHandler commands,
    Runnable onOutside,
    Optional<DaemonDialer> copier,
    BooleanSupplier canEncrypt)
    implements NodeSettingsBuilder.With {

  /// Without overlay networks and without an engine that answers requests itself.
  public NodeSettings(
      Path state,
      Path socket,
      String hostname,
      Function<String, Engine> engine,
      Function<String, Ingress> ingress,
      String version) {
    this(
        state,
        socket,
        hostname,
        engine,
        EngineDialer.NONE,
        ingress,
        (_, _) -> Overlay.NONE,
        version,
        CaConfig.MIN_EXPIRY,
        CommandHandler.NONE,
        () -> {},
        Optional.empty(),
        () -> true);
  }

  /// The daemon's socket: `SKEP_HOST` (`unix:///path`), else `/run/skep/skep.sock`.
  ///
  /// @throws IllegalArgumentException when `SKEP_HOST` is not a unix socket
  public static Path socketOf(Map<String, String> environment) {
    var host = environment.getOrDefault("SKEP_HOST", "unix:///run/skep/skep.sock");
    if (!host.startsWith("unix://")) {
      throw new IllegalArgumentException(
          "SKEP_HOST is %s: a daemon listens on a unix socket, unix:///path".formatted(host));
    }
    return Path.of(URI.create(host).getPath());
  }

  /// The directory of a helper process of the daemon with this environment. It is outside
  /// `/run/skep`, which the unit of the first release deletes when the daemon stops.
  public static Path helperDirectory(Map<String, String> environment, String helper) {
    var socket = socketOf(environment);
    return socket.equals(socketOf(Map.of()))
        ? Path.of("/run/skep-" + helper)
        : Path.of(socket.toAbsolutePath() + "." + helper);
  }
}
