package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import skep.base.Directories;
import skep.base.outgoing.OutgoingHttp;
import skep.cluster.agent.Ingress;
import skep.cluster.api.CommandHandler;
import skep.cluster.engine.Engine;
import skep.cluster.engine.docker.DockerEngine;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.node.process.CopierProcess;
import skep.cluster.node.process.HostShutdown;
import skep.cluster.node.process.IngressRuntime;
import skep.cluster.node.process.ProxyProcess;
import skep.cluster.node.process.ProxySupervisor;
import skep.cluster.node.process.ProxySupervisor.Supervised;
import skep.cluster.node.process.ResolverProcess;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.overlay.Overlay;
import skep.cluster.overlay.linux.LinuxOverlay;
import skep.cluster.overlay.linux.WireGuardSupport;
import skep.cluster.transport.WebSocketConnector;
import skep.ingress.log.DaemonLog;
import skep.ingress.table.IngressTable;
import skep.model.ClusterSpec.CaConfig;
import skep.model.ModelJson;
import skep.model.Task;

/// The `skep daemon` command: runs until it gets a signal.
public final class DaemonMain {
  /// How long a stop waits for a daemon that is still starting; systemd allows 90 s in all.
  private static final int START_SECONDS = 45;

  private DaemonMain() {}

  /// Where a daemon keeps its state: `SKEP_STATE`, else `/var/lib/skep`.
  public static Path state(Map<String, String> environment) {
    return Path.of(environment.getOrDefault("SKEP_STATE", "/var/lib/skep"));
  }

  private static Overlay overlay(
      Engine engine, String nodeId, Map<String, String> environment, Supplier<String> launcher) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return Overlay.NONE;
    }
    var state = state(environment);
    var table = state.resolve(LinuxOverlay.FILE);
    var directory = NodeSettings.helperDirectory(environment, "resolver");
    var supervisor =
        new ProxySupervisor(Supervised.RESOLVER, directory, state, environment, launcher);
    var standby = new ResolverProcess(directory, supervisor, nodeId, table);
    return new LinuxOverlay(engine, nodeId, table, standby::ensure);
  }

  private static Optional<ProxyProcess> proxy(
      Map<String, String> environment, Supplier<String> launcher) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return Optional.empty();
    }
    var directory = NodeSettings.helperDirectory(environment, "proxy");
    var supervisor =
        new ProxySupervisor(Supervised.PROXY, directory, state(environment), environment, launcher);
    return Optional.of(new ProxyProcess(directory, supervisor, environment));
  }

  /// Returns after SIGTERM or SIGINT, when everything has stopped. Containers keep running.
  ///
  /// @param commands runs the command lines of operators on this host
  /// @param launcher the text of `launch.sh`, which starts the proxy process
  /// @throws IOException naming what is in the way, and what to do; also when a bug has left the
  ///   process with a thread that nothing can stop: the service manager starts another
  public static void run(
      Map<String, String> environment,
      String version,
      CommandHandler commands,
      Supplier<String> launcher)
      throws IOException {
    DaemonLog.toStandardError();
    spareManagement();
    OutgoingHttp.allowProxyCredentials();
    var state = state(environment);
    var proxy = proxy(environment, launcher);
    var copier = new CopierProcess(environment, launcher);
    copier.thawLeftovers();
    var settings =
        new NodeSettings(
            state,
            NodeSettings.socketOf(environment),
            hostname(environment),
            DockerEngine::ofEnvironment,
            DockerEngine.dialerOfEnvironment(),
            nodeId ->
                IngressRuntime.onThisSystem(nodeId, proxy, state.resolve(IngressRuntime.FILE)),
            (engine, nodeId) -> overlay(engine, nodeId, environment, launcher),
            version,
            CaConfig.MIN_EXPIRY,
            commands,
            () -> proxy.ifPresent(ProxyProcess::drainAll),
            Optional.of(copier),
            () -> !System.getProperty("os.name").equals("Linux") || WireGuardSupport.isPresent());
    var stopped = new CompletableFuture<String>();
    var started = new CompletableFuture<Optional<Daemon>>();
    // A daemon that begins serves the published ports before all else, so it must end in order,
    // too.
    Runtime.getRuntime()
        .addShutdownHook(
            Thread.ofPlatform()
                .unstarted(() -> {
                  started
                      .completeOnTimeout(Optional.empty(), START_SECONDS, TimeUnit.SECONDS)
                      .join()
                      .ifPresent(DaemonMain::stop);
                  stopped.complete("");
                }));
    Optional<Daemon> daemon = Optional.empty();
    try {
      daemon =
          Optional.of(
              new Daemon(
                  settings,
                  why -> stopped.complete(why + "; this daemon ends, so that another can begin")));
    } finally {
      started.complete(daemon);
    }
    System.getLogger(DaemonMain.class.getName())
        .log(Level.INFO, () -> "skep " + version + " answers on " + settings.socket());
    var why = stopped.join();
    if (!why.isEmpty()) {
      throw new IOException(why);
    }
  }

  /// Loads what the start of every node needs, for a JVM that writes an AOT cache at its end. The
  /// whole cache stays in memory, so it has nothing that only managers need. Reads from the Docker
  /// Engine and leaves nothing behind.
  ///
  /// @throws IOException when no daemon can start, or the Engine does not answer
  public static void train(Map<String, String> environment, String version) throws IOException {
    DaemonLog.toStandardError();
    DaemonLog.onlyTrouble();
    spareManagement();
    var directory = Files.createTempDirectory("skep-training-");
    var settings =
        new NodeSettings(
            directory.resolve("state"),
            directory.resolve("s"),
            hostname(environment),
            DockerEngine::ofEnvironment,
            _ -> Ingress.NONE,
            version);
    try (var _ = new Daemon(settings);
        var loop = new ThreadLoop("skep-training", _ -> {});
        var _ = new WebSocketConnector(SSLContext.getDefault(), loop);
        var engine = DockerEngine.ofEnvironment("training")) {
      CompletableFuture.allOf(engine.describe(), engine.containers(), engine.networks()).join();
      ModelJson.readList(Task.class, "[]");
      ModelJson.readList(IngressTable.class, "[]");
    } catch (NoSuchAlgorithmException | CompletionException e) {
      throw new IOException(e);
    } finally {
      Directories.deleteTree(directory);
    }
  }

  /// Jetty pads a queue to cache lines. It would ask the JVM's management for the width of a
  /// reference, which loads 600 classes nothing else needs: 4 MB, and a good part of the start.
  private static void spareManagement() {
    System.setProperty("org.eclipse.jetty.util.referencesPerCacheLine", "16");
  }

  /// When the host shuts down, the daemon serves until the users of Docker have stopped. Its tasks
  /// are then needed elsewhere at once.
  private static void stop(Daemon daemon) {
    boolean isHostStopping = HostShutdown.isUnderWay();
    if (isHostStopping) {
      var left = HostShutdown.awaitUsersOfDocker();
      if (!left.isEmpty()) {
        warnAtExit("stopping before these users of Docker have: " + String.join(", ", left));
      }
    }
    daemon
        .announceStop(isHostStopping)
        .ifPresent(why -> warnAtExit("this restart is not announced, so tasks may move: " + why));
    close(daemon);
  }

  private static void warnAtExit(String text) {
    DaemonLog.toStandardError(); // The JDK's own shutdown hook has removed the log handlers.
    System.getLogger(DaemonMain.class.getName()).log(Level.WARNING, () -> text);
  }

  private static void close(Daemon daemon) {
    try {
      daemon.close();
    } catch (IOException e) {
      System.getLogger(DaemonMain.class.getName()).log(Level.WARNING, "stopping", e);
    }
  }

  private static String hostname(Map<String, String> environment) {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return environment.getOrDefault("HOSTNAME", "localhost");
    }
  }
}
