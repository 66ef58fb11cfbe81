package skep.shell.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.common.UserError;
import skep.shell.command.CommandContext.DaemonStarter;
import skep.text.Failures;

/// This host's daemon as a service: where systemd runs, its unit starts the daemon, now and at
/// boot. Anywhere else the daemon is a detached process.
public final class DaemonService implements DaemonStarter {
  static final Path SOCKET = Path.of("/run/skep/skep.sock");
  private static final String ENABLED =
      "The daemon starts at boot: systemd unit skep.service (--no-service: it does not)";

  private final DetachedDaemon detached;
  private final BootUnit unit;
  private final boolean isRoot;
  private final Consumer<String> notes;

  /// @param notes receives messages for the user, one line each
  DaemonService(DetachedDaemon detached, BootUnit unit, boolean isRoot, Consumer<String> notes) {
    this.detached = detached;
    this.unit = unit;
    this.isRoot = isRoot;
    this.notes = notes;
  }

  /// What starts the daemon of a socket. A daemon with another socket or state directory than the
  /// host's own is none of systemd's business.
  public static DaemonStarter of(
      Path socket,
      DetachedDaemon detached,
      Map<String, String> environment,
      Consumer<String> notes) {
    return isHosts(socket, environment)
        ? new DaemonService(
            detached, BootUnit.ofThisHost(), "root".equals(System.getProperty("user.name")), notes)
        : detached;
  }

  static boolean isHosts(Path socket, Map<String, String> environment) {
    return socket.equals(SOCKET) && !environment.containsKey("SKEP_STATE");
  }

  @Override
  public boolean isService() {
    return unit.isEnabled();
  }

  @Override
  public DaemonStarter withoutService() {
    return detached;
  }

  @Override
  public void ensureRunning() {
    if (!unit.isSystemd() || !isRoot || detached.isAnswering()) {
      detached.ensureRunning();
      return;
    }
    try {
      install();
      unit.start();
      detached.await();
    } catch (IOException | UserError e) {
      notes.accept(
          "warning: systemd cannot start the daemon (see journalctl -u skep): %s; it runs without"
                  .formatted(Failures.message(e))
              + " systemd until this host is restarted");
      attempt(unit::stop);
      detached.ensureRunning();
    } catch (InterruptedException _) {
      throw interrupted();
    }
  }

  /// The unit runs the program that is installed, so there must be one.
  private void install() throws IOException, InterruptedException {
    if (!unit.hasProgram()) {
      InstallCommand.installProgram(unit.root().resolve("usr/local"), "");
      notes.accept("installed this program as /usr/local/bin/skep, for " + BootUnit.NAME);
    }
    unit.install();
  }

  /// A member's command is about to be refused, or is a recovery that must not wait for packages.
  @Override
  public void installPrograms(boolean isEncrypted) {
    if (isRoot && !mayBeMember(SOCKET, Map.of(), unit)) {
      new LocalPackages(Map.of(), notes).install(isEncrypted);
    }
  }

  /// The unit is enabled first: a manager that loses its power right after its join has a vote.
  @Override
  public <T> T enterSwarm(Supplier<T> request) {
    ensureRunning();
    if (!unit.isSystemd() || !isRoot || !unit.isInstalled() || unit.isEnabled()) {
      return request.get();
    }
    attempt(unit::enable);
    try {
      return request.get();
    } finally {
      if (!mayBeMember(SOCKET, Map.of(), unit)) {
        attempt(unit::disable);
      } else if (unit.isEnabled()) {
        notes.accept(ENABLED);
      }
    }
  }

  @Override
  public void startAtBoot(boolean isWanted) {
    if (unit.isSystemd() && isWanted && isRoot && unit.isInstalled()) {
      // One of an earlier version may forbid what the daemon does now.
      attempt(unit::install);
    }
    if (!unit.isSystemd() || unit.isEnabled() == isWanted) {
      return;
    }
    if (!isRoot) {
      notes.accept(
          isWanted
              ? "warning: the daemon does not start at boot: " + HostFindings.INSTALL_SERVICE
              : "warning: the daemon still starts at boot: sudo systemctl disable skep");
      return;
    }
    attempt(() -> {
      if (isWanted) {
        install();
      }
      boolean isDone = isWanted ? unit.enable() : unit.disable();
      if (!isDone) {
        throw new IOException("see systemctl status skep");
      }
      notes.accept(
          isWanted
              ? ENABLED
              : "The daemon does not start at boot any more: skep.service is disabled");
    });
  }

  /// Something of systemd's.
  private interface Change {
    void run() throws IOException, InterruptedException;
  }

  private void attempt(Change change) {
    try {
      change.run();
    } catch (IOException | UserError e) {
      notes.accept("warning: " + BootUnit.NAME + " was not changed: " + Failures.message(e));
    } catch (InterruptedException _) {
      throw interrupted();
    }
  }

  private static UserError interrupted() {
    return UserError.interrupted("interrupted while skep daemon starts", "");
  }

  /// What to do when the daemon of a socket does not answer. Only a host that is in no swarm is
  /// told to make one.
  public static String hint(Path socket, Map<String, String> environment, BootUnit unit) {
    if (isFresh(socket, environment, unit)) {
      return "there is no swarm yet: `skep bootstrap apply USER@HOST` makes one over SSH, `skep demo` shows one, and `skep swarm init` makes one of this machine";
    }
    if (!mayBeMember(socket, environment, unit)) {
      return "is the daemon running? start it with `skep daemon`, and a swarm with `skep swarm"
          + " init`";
    }
    var start = isHosts(socket, environment) ? command(unit) : "skep daemon";
    return "this host's daemon is off: start it with `" + start + "`";
  }

  /// Whether this machine is no node and was not set up to become one, such as a laptop.
  public static boolean isFresh(Path socket, Map<String, String> environment, BootUnit unit) {
    return isHosts(socket, environment)
        && !mayBeMember(socket, environment, unit)
        && !unit.isInstalled()
        && !unit.isEnabled();
  }

  /// Whether a host is in a swarm, as its files tell. They may be hidden from this user: a host has
  /// some from its first swarm on.
  public static boolean mayBeMember(Path socket, Map<String, String> environment, BootUnit unit) {
    var own = environment.getOrDefault("SKEP_STATE", "");
    if (own.isEmpty() && !socket.equals(SOCKET)) {
      return false;
    }
    var state = own.isEmpty() ? unit.root().resolve("var/lib/skep") : Path.of(own);
    boolean isHidden = Files.exists(state) && !Files.isExecutable(state);
    return isHidden || Files.exists(state.resolve("certificates"));
  }

  private static String command(BootUnit unit) {
    if (!unit.isSystemd()) {
      return unit.isEnabled() ? "sudo /etc/init.d/skep start" : "sudo skep daemon";
    }
    return unit.isInstalled() ? "sudo systemctl start skep" : HostFindings.INSTALL_SERVICE;
  }
}
