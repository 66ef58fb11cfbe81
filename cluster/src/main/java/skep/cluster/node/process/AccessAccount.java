package skep.cluster.node.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.model.User.ACCOUNT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.http.UnixApiServer;
import skep.cluster.api.users.SshdRules;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.node.state.NodeSettings;
import skep.model.User;
import skep.protocol.UserRequests.LoginCheck;
import skep.text.Failures;

/// Keeps the host's account for users: a manager creates it with the first user and writes the keys
/// into it, a worker has no keys, and a host that leaves its swarm removes it. The account owns no
/// file. Thread-safe.
public final class AccessAccount implements LoginAccount, AutoCloseable {
  private static final Path HOME = Path.of("/var/lib", ACCOUNT);
  private static final Path KEYS = HOME.resolve(".ssh/authorized_keys");
  private static final Path RELAY = HOME.resolve("relay.sh");
  private static final Duration RETRY = Duration.ofSeconds(30);

  /// The password `*` matches none. sshd would take `!` for a locked account.
  private static final String CREATE =
      """
      if command -v useradd; then useradd -r -U -M -d %1$s -s /bin/sh -p '*' %2$s; \
      else addgroup -S %2$s; adduser -S -D -H -h %1$s -s /bin/sh -G %2$s %2$s && \
      echo '%2$s:*' | chpasswd -e; fi\
      """
          .formatted(HOME, ACCOUNT);

  private static final String REMOVE = "userdel -f %1$s || deluser %1$s".formatted(ACCOUNT);

  private final Path socket;
  private final NodeControl node;
  private final Semaphore closed = new Semaphore(0);
  private final BackgroundJob job = new BackgroundJob("writing the keys of users", this::update);

  /// What the file has; empty before this daemon has written it.
  private Optional<String> written = Optional.empty();

  private AccessAccount(Path socket, NodeControl node) {
    this.socket = socket;
    this.node = node;
  }

  /// Empty unless this is the host's own daemon.
  public static Optional<AccessAccount> ofHost(Path socket, NodeControl node) {
    return socket.equals(NodeSettings.socketOf(Map.of()))
            && "root".equals(System.getProperty("user.name"))
        ? Optional.of(new AccessAccount(UnixApiServer.forUsers(socket), node))
        : Optional.empty();
  }

  public void start() {
    Thread.ofPlatform().daemon().name("skep-keys").start(this::run);
  }

  private void run() {
    try {
      do {
        job.run();
      } while (!closed.tryAcquire(
          job.problem().isPresent() ? RETRY.toSeconds() : 1, TimeUnit.SECONDS));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void update() throws IOException {
    var manager = node.manager();
    if (manager.isPresent()) {
      write(authorizedKeys(manager.get().state().all(User.KIND).values(), socket, Instant.now()));
    } else if (Files.exists(HOME)) {
      // A manager that is starting or locked keeps its keys, and tells users why it is not ready.
      var info = node.info().join();
      if (info.state() == LocalState.INACTIVE) {
        write("");
        var _ = outsideSandbox(REMOVE);
        Directories.deleteTree(HOME);
        written = Optional.empty();
      } else if (info.state() == LocalState.ACTIVE && !info.controlAvailable()) {
        write("");
      }
    }
  }

  /// Only the type and data of a key are written, and both were checked when it was stored.
  static String authorizedKeys(Collection<User> users, Path socket, Instant now) {
    return users.stream()
        .flatMap(user -> user.keys().stream())
        .filter(key -> !key.isExpired(now))
        .map(key ->
            "restrict,command=\"exec /bin/sh %s %s %s\" %s %s\n"
                .formatted(RELAY, socket, key.fingerprint(), key.type(), key.data()))
        .collect(Collectors.joining());
  }

  private void write(String keys) throws IOException {
    if (written.equals(Optional.of(keys)) || (keys.isEmpty() && !Files.exists(KEYS))) {
      return;
    }
    if (!keys.isEmpty()) {
      prepare();
    }
    AtomicFile.at(KEYS).permissions("rw-r--r--").write(keys);
    written = Optional.of(keys);
  }

  private void prepare() throws IOException {
    boolean isNew = !Files.exists(KEYS);
    if (entry().isEmpty()) {
      var result = outsideSandbox(CREATE);
      if (entry().isEmpty()) {
        throw new IOException("cannot create the account %s: %s".formatted(ACCOUNT, result.why()));
      }
    }
    if (entry().filter(line -> line.contains(":" + HOME + ":")).isEmpty()) {
      throw new IOException("the account %s has another home than %s".formatted(ACCOUNT, HOME));
    }
    var directory = Objects.requireNonNull(socket.getParent());
    for (var path : List.of(HOME, KEYS.getParent(), directory, directory.getParent())) {
      Files.createDirectories(path);
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    if (isNew && Files.exists(Path.of("/sys/fs/selinux/enforce"))) {
      var _ = Subprocess.system("restorecon", "-R", HOME.toString()).run();
    }
    AtomicFile.at(RELAY).permissions("rw-r--r--").write(relay());
  }

  static String relay() throws IOException {
    try (var in = Objects.requireNonNull(AccessAccount.class.getResourceAsStream("relay.sh"))) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static Optional<String> entry() throws IOException {
    return new String(Files.readAllBytes(Path.of("/etc/passwd")), UTF_8)
        .lines()
        .filter(line -> line.startsWith(ACCOUNT + ":"))
        .findFirst();
  }

  /// The daemon's unit may not write to `/etc`.
  private static ProcessResult outsideSandbox(String script) {
    var command = new ArrayList<String>();
    if (Files.isDirectory(Path.of("/run/systemd/system"))) {
      command.addAll(List.of("systemd-run", "--quiet", "--collect", "--service-type=oneshot"));
    }
    command.addAll(List.of("/bin/sh", "-c", "PATH=/usr/sbin:/usr/bin:/sbin:/bin; " + script));
    return Subprocess.system(command).run();
  }

  /// Also repairs files that somebody has changed.
  @Override
  public synchronized List<LoginCheck> check(String name) {
    try {
      written = Optional.empty();
      update();
      if (entry().filter(line -> line.matches(".*/(nologin|false)")).isPresent()) {
        return problem(
            name,
            ACCOUNT + " has no shell to run its forced command",
            "usermod -s /bin/sh " + ACCOUNT);
      }
    } catch (IOException e) {
      return problem(name, Failures.message(e), "see the daemon's log");
    }
    if (Files.exists(Path.of("/etc/nologin"))) {
      return problem(name, "/etc/nologin lets only root log in", "rm /etc/nologin");
    }
    // -G needs OpenSSH 9.3, and -T needs a directory that exists only while sshd runs.
    var connection = "user=" + ACCOUNT + ",host=localhost,addr=127.0.0.1";
    return Stream.of("-G", "-T")
        .map(mode -> Subprocess.system("sshd", mode, "-C", connection).run())
        .filter(ProcessResult::isOk)
        .findFirst()
        .map(result -> new SshdRules(name, result.stdout().lines().toList()).problems())
        .map(problems -> problems.isEmpty() ? problem(name, "", "") : problems)
        .orElseGet(() -> List.of(LoginCheck.unknown(name, "`sshd -T` fails there")));
  }

  private static List<LoginCheck> problem(String name, String problem, String fix) {
    return List.of(new LoginCheck(name, true, problem, fix));
  }

  @Override
  public void close() {
    closed.release();
  }
}
