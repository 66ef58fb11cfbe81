package skep.shell.context;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import skep.base.Closeables;
import skep.base.ProcessDirectory;
import skep.bootstrap.host.HostException;
import skep.bootstrap.relay.Multiplexer;
import skep.bootstrap.ssh.Secrets;
import skep.client.DaemonDialer;
import skep.common.UserDirectories;
import skep.shell.context.DaemonChannel.Probed;
import skep.text.Hashes;

/// A command's side of the [LoginKeeper] for one manager.
///
/// Its socket is named by a hash of all that decides where ssh logs in and as whom, so a command
/// never gets a login that it could not have made itself.
final class KeptConnection {
  /// `SKEP_KEEP_CONNECTION=0` switches keeping off.
  static final String VARIABLE = "SKEP_KEEP_CONNECTION";

  private static final String LINK = ".sock";
  private static final String SOCKET = ".login";

  /// What macOS allows.
  private static final int SOCKET_BYTES_MAX = 103;

  private static final Duration ALIVE_TIMEOUT = Duration.ofMillis(1900);

  private final Contexts.Way way;
  private final Map<String, String> environment;
  private final BooleanSupplier asksMembership;
  private final Path directory;
  private final Path socket;
  private Optional<DaemonDialer.Connection> prepared = Optional.empty();

  /// @param asksMembership whether there are other managers to choose from
  KeptConnection(
      Contexts.Way way, Map<String, String> environment, BooleanSupplier asksMembership) {
    this.way = way;
    this.environment = environment;
    this.asksMembership = asksMembership;
    this.directory = ProcessDirectory.absolute(UserDirectories.of(environment).runtime());
    this.socket = directory.resolve(prefix(way) + hash(surroundings()) + SOCKET);
  }

  private static String prefix(Contexts.Way way) {
    return hash(
            String.join("\0", way.url(), way.identity(), way.jump(), way.hostKey(), way.config()))
        + "-";
  }

  private String surroundings() {
    var jar = new File(System.getProperty("java.class.path", ""));
    return String.join(
        "\0",
        jar.length() + " " + jar.lastModified(),
        way.identity().isEmpty() || way.identity().startsWith("~")
            ? ""
            : ProcessDirectory.absolute(Path.of(way.identity())).toString(),
        way.configFile(environment).map(ProcessDirectory::absolute).map(Path::toString).orElse(""),
        environment.getOrDefault("HOME", ""),
        environment.getOrDefault("SSH_AUTH_SOCK", ""),
        environment.getOrDefault("SKEP_OPENSSH", ""));
  }

  private static String hash(String text) {
    return Hashes.sha256Hex(text).substring(0, 10);
  }

  Path socket() {
    return socket;
  }

  /// Whether a keeper seems to run.
  boolean exists() {
    return Files.exists(socket) && isOwn(directory) && isOwn(socket);
  }

  private static boolean isOwn(Path path) {
    try {
      return Files.getOwner(path).getName().equals(System.getProperty("user.name"));
    } catch (IOException _) {
      return false;
    }
  }

  /// Has a running keeper check its login now, while the command still reads its files.
  synchronized void prepare() {
    if (prepared.isPresent() || !exists()) {
      return;
    }
    try {
      var connection = DaemonDialer.unix(socket).dial();
      prepared = Optional.of(connection);
      connection
          .out()
          .write(
              asksMembership.getAsBoolean()
                  ? LoginKeeper.COMMAND_ASKING_MEMBERSHIP
                  : LoginKeeper.COMMAND);
    } catch (IOException _) {
      // It has just ended, or was killed.
    }
  }

  /// Uses the running keeper.
  ///
  /// @param secrets for sudo's password
  /// @return empty if there is none, or its host is silent
  /// @throws HostException if its login works, but does not lead to a daemon
  Optional<Probed> join(Secrets secrets) throws HostException {
    DaemonDialer.Connection connection;
    synchronized (this) {
      prepare();
      if (prepared.isEmpty()) {
        return Optional.empty();
      }
      connection = prepared.get();
      prepared = Optional.empty();
    }
    Optional<Probed> joined = Optional.empty();
    try {
      var dialog = new KeeperDialog(connection.in(), connection.out());
      awaitAlive(dialog, connection);
      secrets.hostAnswered();
      var ready = dialog.awaitReady(secrets);
      var multiplexer = Multiplexer.client(connection);
      var channel =
          new DaemonChannel(
              multiplexer,
              Boolean.parseBoolean(ready.word(1)),
              Boolean.parseBoolean(ready.word(2)),
              multiplexer);
      joined =
          Optional.of(
              new Probed(channel, DaemonChannel.Fitness.valueOf(ready.word(0)), ready.word(3)));
    } catch (IOException _) {
      // No request has been sent, so a new login can take over.
    } finally {
      if (joined.isEmpty()) {
        Closeables.closeQuietly(connection);
      }
    }
    return joined;
  }

  /// The timeout covers a keeper that is itself stuck.
  private static void awaitAlive(KeeperDialog dialog, DaemonDialer.Connection connection)
      throws IOException {
    var responded = new CountDownLatch(1);
    Runnable watchdog =
        () -> {
          try {
            if (!responded.await(ALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
              connection.close();
            }
          } catch (IOException | InterruptedException _) {
            // The read ends either way.
          }
        };
    Thread.ofPlatform().daemon().name("skep-watchdog").start(watchdog);
    try {
      if (dialog.read().topic() != KeeperDialog.Topic.ALIVE) {
        throw new IOException("the login has ended");
      }
    } finally {
      responded.countDown();
    }
  }

  /// Starts a keeper, which logs in, and uses it.
  ///
  /// @return empty if no login can be kept on this machine
  Optional<Probed> start(Secrets secrets) throws HostException {
    try {
      if (socket.toString().getBytes(UTF_8).length > SOCKET_BYTES_MAX || !makeDirectory()) {
        return Optional.empty();
      }
      KeeperProcess.start(way, socket, environment, secrets);
    } catch (IOException _) {
      return Optional.empty();
    }
    return join(secrets);
  }

  /// @return false if it would lie in another user's directory, as under `sudo -E`
  private boolean makeDirectory() throws IOException {
    var existing = directory;
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    if (!isOwn(existing)) {
      return false;
    }
    Files.createDirectories(directory);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    return true;
  }

  /// Makes this the connection that `launch.sh` uses for a context. The link is named after the
  /// inode and time of the context's file, so it is not found for another file of the same name.
  void link(Path contextFile) {
    try {
      var link =
          directory.resolve(
              Files.getAttribute(contextFile, "unix:ino")
                  + "-"
                  + Files.getLastModifiedTime(contextFile).to(TimeUnit.SECONDS)
                  + LINK);
      if (!Files.isSymbolicLink(link) || !Files.readSymbolicLink(link).equals(socket)) {
        delete(directory, "*" + LINK, old -> old.equals(link) || !Files.exists(old));
        Files.createSymbolicLink(link, socket);
      }
    } catch (IOException _) {
      // Another command has just made it; or else the launcher starts Java, which is only slower.
    }
  }

  /// Retires the keepers of a context: one notices within a second that its socket is gone.
  static void end(UserDirectories places, Contexts.Context context) throws IOException {
    for (var way : context.hosts()) {
      delete(places.runtime(), prefix(way) + "*" + SOCKET, _ -> true);
    }
  }

  static void endAll(UserDirectories places) throws IOException {
    delete(places.runtime(), "*" + SOCKET, _ -> true);
  }

  private static void delete(Path directory, String glob, Predicate<Path> isMeant)
      throws IOException {
    if (Files.isDirectory(directory)) {
      try (var files = Files.newDirectoryStream(directory, glob)) {
        for (var file : files) {
          if (isMeant.test(file)) {
            Files.deleteIfExists(file);
          }
        }
      }
    }
  }
}
