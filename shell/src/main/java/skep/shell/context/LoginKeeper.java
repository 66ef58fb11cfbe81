package skep.shell.context;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.base.Closeables;
import skep.base.ProcessDirectory;
import skep.bootstrap.host.HostException;
import skep.bootstrap.relay.ConnectionBridge;
import skep.bootstrap.relay.Multiplexer;
import skep.bootstrap.ssh.Secrets;
import skep.client.DaemonDialer;
import skep.client.DaemonDialer.UnixConnection;
import skep.client.StreamConnection;
import skep.shell.context.KeeperDialog.Topic;

/// Lets the user's commands share one login on a manager, through a unix socket. A command holds
/// one connection to it, and multiplexes its requests over that. The launcher sends plain HTTP.
///
/// A keeper that has *retired* takes no new commands, and ends with the last running one.
/// Thread-safe.
final class LoginKeeper {
  /// First bytes of a command's connection, which no HTTP request has.
  static final int COMMAND = 0;

  static final int COMMAND_ASKING_MEMBERSHIP = 1;

  static final Duration IDLE_MAX = Duration.ofMinutes(10);
  static final Duration AGE_MAX = Duration.ofHours(1);

  /// Below the 2 s for which commands and the launcher wait.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(1500);

  /// A longer time between two ticks means that the machine has slept.
  private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

  private final ManagerLogin login;

  /// Empty if sudo wants a password. Then each command opens a channel, which ends with it.
  private final Optional<DaemonChannel> shared;

  private final Path socket;
  private final ServerSocketChannel listener;

  /// The wall clock, because the monotonic one stops while a laptop sleeps.
  private final InstantSource clock;

  private final Instant startedAt;
  private final List<Path> inputs;
  private final List<Optional<String>> inputVersions;
  private final Optional<String> socketVersion;
  private Instant usedAt;
  private Instant tickedAt;
  private int commands;
  private boolean isFirstCommand = true;

  /// Listens at once, in place of any other keeper of that socket.
  ///
  /// @throws HostException if the login cannot reach the daemon
  LoginKeeper(ManagerLogin login, Path socket, InstantSource clock)
      throws HostException, IOException {
    this.login = login;
    this.socket = socket;
    this.clock = clock;
    this.inputs = login.inputs().stream().map(ProcessDirectory::absolute).toList();
    this.inputVersions = inputs.stream().map(LoginKeeper::version).toList();
    this.shared = openShared(login);
    this.startedAt = clock.instant();
    this.usedAt = startedAt;
    this.tickedAt = startedAt;
    var hidden = socket.resolveSibling(ProcessHandle.current().pid() + ".new");
    Files.deleteIfExists(hidden);
    this.listener =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(hidden));
    Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString("rw-------"));
    this.socketVersion = version(hidden);
    AtomicFile.renameUnsynced(hidden, socket);
    Thread.ofPlatform().daemon().name("skep-keeper").start(this::accept);
  }

  private static Optional<DaemonChannel> openShared(ManagerLogin login) throws HostException {
    try {
      return Optional.of(login.open(Secrets.NONE));
    } catch (HostException e) {
      if (e.reason() != HostException.Reason.AUTHENTICATION) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /// Differs after the file was changed or replaced; empty if it is missing.
  private static Optional<String> version(Path file) {
    try {
      var attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return Optional.of(attributes.fileKey() + " " + attributes.lastModifiedTime());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// To be called about once a second.
  ///
  /// @return false once the keeper has ended, and closed its login
  boolean tick() throws InterruptedException {
    boolean isLost =
        !login.isConnected()
            || multiplexer().filter(it -> !it.isOpen()).isPresent()
            || (hasSlept() && !responds());
    synchronized (this) {
      if (isLost || !takesCommands()) {
        retire();
      }
      if (listener.isOpen() || (commands > 0 && !isLost)) {
        return true;
      }
    }
    shared.ifPresent(DaemonChannel::close);
    login.close();
    return false;
  }

  private synchronized boolean hasSlept() {
    var before = tickedAt;
    tickedAt = clock.instant();
    return tickedAt.isAfter(before.plus(PAUSE_MAX));
  }

  private synchronized boolean takesCommands() {
    var now = clock.instant();
    return now.isBefore(startedAt.plus(AGE_MAX))
        && (commands > 0 || now.isBefore(usedAt.plus(IDLE_MAX)))
        && version(socket).equals(socketVersion)
        && inputs.stream().map(LoginKeeper::version).toList().equals(inputVersions);
  }

  synchronized void retire() {
    try (listener) {
      if (version(socket).equals(socketVersion)) {
        Files.deleteIfExists(socket);
      }
    } catch (IOException _) {
      // A socket that nobody listens on is replaced by the next keeper.
    }
  }

  private Optional<Multiplexer> multiplexer() {
    return shared.isPresent() && shared.get().dialer() instanceof Multiplexer multiplexer
        ? Optional.of(multiplexer)
        : Optional.empty();
  }

  private boolean responds() throws InterruptedException {
    var multiplexer = multiplexer();
    return multiplexer.isPresent()
        ? multiplexer.get().responds(RESPONSE_TIMEOUT)
        : login.responds(RESPONSE_TIMEOUT);
  }

  /// Retires if the host is silent. Running commands go on, since the silence may be short.
  private boolean confirmAlive() throws InterruptedException {
    synchronized (this) {
      if (isFirstCommand && clock.instant().isBefore(startedAt.plus(RESPONSE_TIMEOUT))) {
        // However slow the line is, the command that has just logged in gets its login.
        isFirstCommand = false;
        return true;
      }
    }
    if (responds()) {
      return true;
    }
    retire();
    return false;
  }

  private void accept() {
    try {
      while (true) {
        var client = new UnixConnection(listener.accept());
        if (admit()) {
          Thread.ofPlatform().daemon().name("skep-keeper-client").start(() -> serve(client));
        } else {
          retire();
          client.close();
        }
      }
    } catch (IOException _) {
      retire();
    }
  }

  private synchronized boolean admit() {
    if (!takesCommands()) {
      return false;
    }
    commands++;
    return true;
  }

  private void serve(DaemonDialer.Connection client) {
    try (client) {
      int first = client.in().read();
      if (first == COMMAND || first == COMMAND_ASKING_MEMBERSHIP) {
        serveCommand(client, first == COMMAND_ASKING_MEMBERSHIP);
      } else if (first > 0 && shared.isPresent()) {
        serveLauncher(client, (byte) first, shared.get());
      }
    } catch (IOException | InterruptedException _) {
      // The client notices that its connection has ended.
    } finally {
      synchronized (this) {
        commands--;
        usedAt = clock.instant();
      }
    }
  }

  private void serveCommand(DaemonDialer.Connection client, boolean asksMembership)
      throws IOException, InterruptedException {
    var dialog = new KeeperDialog(client.in(), client.out());
    Optional<DaemonChannel> own = Optional.empty();
    try {
      // Where it costs no waiting, the probe shares its round trip with the ping.
      Optional<DaemonChannel.PendingProbe> early =
          multiplexer().filter(Multiplexer::isOpen).isPresent()
              ? Optional.of(shared.orElseThrow().probe(asksMembership))
              : Optional.empty();
      if (!confirmAlive()) {
        return;
      }
      dialog.send(Topic.ALIVE);
      if (shared.isEmpty()) {
        own = Optional.of(login.open(dialog));
      }
      var channel = own.orElseGet(shared::orElseThrow);
      var probed = (early.isPresent() ? early.get() : channel.probe(asksMembership)).result();
      dialog.send(
          Topic.READY,
          probed.fitness().name(),
          String.valueOf(channel.isMultiplexed()),
          String.valueOf(channel.isOfUser()),
          probed.swarmId());
      try (var multiplexer = Multiplexer.server(client, channel)) {
        while (!multiplexer.awaitEnd(AGE_MAX)) {
          // A command may run for any time.
        }
      }
    } catch (HostException e) {
      // A user who was refused may have another key next time. A missing daemon is no reason for a
      // new login, of which a firewall may allow only a few.
      if (shared.isPresent() && e.reason() == HostException.Reason.AUTHENTICATION) {
        retire();
      }
      dialog.fail(e);
    } finally {
      own.ifPresent(DaemonChannel::close);
    }
  }

  /// The launcher only reads, so its request need not wait for the ping.
  private void serveLauncher(DaemonDialer.Connection client, byte first, DaemonChannel channel)
      throws IOException {
    Thread.ofPlatform().daemon().name("skep-keeper-ping").start(() -> closeIfSilent(client));
    var request =
        new SequenceInputStream(new ByteArrayInputStream(new byte[] {first}), client.in());
    try (var daemon = channel.dial()) {
      ConnectionBridge.run(new StreamConnection(request, client.out(), client), daemon);
    }
  }

  private void closeIfSilent(DaemonDialer.Connection client) {
    try {
      if (!confirmAlive()) {
        Closeables.closeQuietly(client);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
