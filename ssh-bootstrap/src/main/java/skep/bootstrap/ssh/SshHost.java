package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.host.Script.Outcome;
import skep.bootstrap.relay.Multiplexer;
import skep.bootstrap.relay.RelayProcess;
import skep.client.StreamConnection;
import skep.text.Failures;

/// A host with an SSH connection.
public final class SshHost implements RemoteHost {
  private static final Duration CHECK_LIMIT = Duration.ofSeconds(30);
  private static final Duration UPLOAD_LIMIT = Duration.ofHours(2);
  private static final int SUDO_ATTEMPTS = 3;
  private static final int UPLOAD_BUFFER = 1 << 18;
  private static final int PREAMBLE_MAX = 1 << 16;

  /// Printed before a command starts. Earlier output comes from the login's startup files. Input
  /// after a password must wait for it: sudo-rs 0.2.5 discards whatever it reads with the password.
  private static final String READY = "skep-ssh-ready";

  /// The account of the swarm's users. Its only command leads to the daemon.
  public static final String RELAY_ACCOUNT = "skep-access";

  private static final String NEEDS_PASSWORD = "skep-sudo-needs-password";

  /// The refusals of sudo and sudo-rs that no other password would change.
  private static final Pattern SUDO_DENIES =
      Pattern.compile("not in the sudoers|not allowed to|may not run|must have a tty|I'm afraid");

  private final SshTarget target;
  private final Transport transport;
  private final Secrets secrets;
  private final long connectMillis;
  private final Object becoming = new Object();
  private Optional<Root> root = Optional.empty();
  private volatile boolean hasForwarded;

  /// By socket; empty if the host has no relay.
  private final Map<String, Optional<Multiplexer>> relays = new ConcurrentHashMap<>();

  /// Way to run commands as root on this host.
  ///
  /// @param command prefix of a command
  /// @param password first line of its standard input; empty if none is needed
  private record Root(String command, String password) {
    static final Root AS_LOGIN = new Root("", "");

    @Override
    public String toString() {
      return command;
    }
  }

  SshHost(SshTarget target, Transport transport, Secrets secrets, long connectMillis) {
    this.target = target;
    this.transport = transport;
    this.secrets = secrets;
    this.connectMillis = connectMillis;
  }

  /// Result of checking its key: `known`, `NEW` or `pinned`.
  public String keyStanding() {
    return switch (transport.keys().getLast().standing()) {
      case KNOWN -> "known";
      case PINNED -> "pinned";
      case NEW -> "NEW";
      case REFUSED, CHANGED, REVOKED ->
          throw new IllegalStateException("logged in to a host that is not believed");
    };
  }

  /// Fingerprints of new keys, including those of jump hosts, with the host's name.
  public List<String> newKeys() {
    return transport.keys().stream()
        .filter(key -> key.standing() == KnownHosts.Standing.NEW)
        .map(key -> key.host() + " " + key.fingerprint())
        .toList();
  }

  /// Stores the new keys of this host and its jump hosts, after the operator has confirmed them.
  public void storeKeys() throws IOException {
    transport.storeKeys();
  }

  /// The fingerprint of its key; empty if the system's `ssh` knew the key.
  public String fingerprint() {
    return transport.keys().getLast().fingerprint();
  }

  /// The fingerprint of a new or pinned key that cannot be stored, as with `UserKnownHostsFile
  /// /dev/null`.
  public Optional<String> unstorableKey() {
    return Optional.of(transport.keys().getLast())
        .filter(key -> key.standing() != KnownHosts.Standing.KNOWN)
        .filter(_ -> target.keyFiles().user().getFirst().equals(Path.of("/dev/null")))
        .map(Transport.CheckedKey::fingerprint);
  }

  public SshTarget target() {
    return target;
  }

  /// The same connection, without the password of sudo that this object remembers.
  public SshHost withSecrets(Secrets others) {
    return new SshHost(target, transport, others, connectMillis);
  }

  public boolean isConnected() {
    return transport.isConnected();
  }

  /// Whether a command that does nothing ends in time.
  public boolean responds(Duration timeout) throws InterruptedException {
    // Opening the channel cannot be cancelled, so that happens on another thread.
    var ended = new CountDownLatch(1);
    Runnable probe =
        () -> {
          try (var command = transport.exec("true")) {
            var _ = command.awaitExit();
            ended.countDown();
          } catch (IOException | InterruptedException _) {
            // The caller's time runs out.
          }
        };
    Thread.ofPlatform().daemon().name("skep-ssh-probe").start(probe);
    return ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  public long connectMillis() {
    return connectMillis;
  }

  @Override
  public Outcome run(Script script) throws HostException {
    var become = script.isRoot() ? root() : Root.AS_LOGIN;
    boolean hasPassword = !become.password().isEmpty();
    try (var command = exec(marked(become, "exec sh -s"))) {
      return within(
          script.limit(),
          command,
          () -> {
            if (!hasPassword) {
              send(command.out(), script.wrapped());
            }
            awaitReady(command, become);
            if (hasPassword) {
              send(command.out(), script.wrapped());
            }
            return outcome(command);
          });
    }
  }

  @Override
  public Stream start(Script script) throws HostException {
    var command = started(Root.AS_LOGIN, "exec sh -s");
    try {
      command.out().write(script.wrapped().getBytes(UTF_8));
      command.out().flush();
      return command;
    } catch (IOException e) {
      command.close();
      throw broken(e);
    }
  }

  /// Determines once how to become root; tests the password before sending anything after it.
  private Root root() throws HostException {
    synchronized (becoming) {
      if (root.isEmpty()) {
        root = Optional.of(findRoot());
      }
      return root.get();
    }
  }

  private Root findRoot() throws HostException {
    var probe =
        "if [ \"$(id -u)\" = 0 ]; then echo root; elif ! command -v sudo >/dev/null; then"
            + " echo none; elif sudo -n true; then echo free; else echo password; fi";
    var outcome = run(Script.asUser(probe));
    return switch (outcome.out().strip()) {
      case "root" -> Root.AS_LOGIN;
      case "free" -> new Root("sudo -n ", "");
      case "none" ->
          throw new HostException(
              Reason.AUTHENTICATION,
              target.user() + " is not root, and there is no sudo",
              "log in as root, or install sudo");
      default -> sudoWithPassword(outcome);
    };
  }

  /// Returns sudo's last line of output, ignoring its notice that the incident was reported.
  private static String sudoMessage(Outcome outcome) {
    var err = outcome.err().replaceAll("This incident .*", "");
    return new Outcome(outcome.exit(), outcome.out(), err).complaint();
  }

  /// @param probe the result of sudo without a password
  private Root sudoWithPassword(Outcome probe) throws HostException {
    var user = target.user();
    var why = sudoMessage(probe);
    for (int attempt = 0; attempt < SUDO_ATTEMPTS && !SUDO_DENIES.matcher(why).find(); attempt++) {
      var secret =
          secrets.sudo(user, attempt == 0 ? "" : target.display()).map(String::new).orElse("");
      if (secret.isEmpty()) {
        break;
      }
      var become = new Root("sudo -S -k -p '' ", secret + "\n");
      try (var check = exec(become.command() + "true")) {
        send(check.out(), become.password());
        var outcome = within(CHECK_LIMIT, check, () -> outcome(check));
        if (outcome.isOk()) {
          return become;
        }
        why = sudoMessage(outcome);
      }
    }
    throw new HostException(
        Reason.AUTHENTICATION,
        "sudo refused " + user + ": " + why,
        "give the password on a terminal or with --password-stdin, see whether `sudo -v` works on the host, or log in as root");
  }

  /// Uses `cat`, because not every server has SFTP.
  @Override
  public void upload(Path file, String path, LongConsumer progress) throws HostException {
    try (var command = started(Root.AS_LOGIN, "exec cat >" + Script.quoted(path))) {
      var failure = within(UPLOAD_LIMIT, command, () -> copy(file, command, progress));
      if (failure.isPresent()) {
        throw new HostException(
            Reason.FAILED, "upload to " + path + " failed: " + failure.get(), "is there space?");
      }
    }
  }

  /// @return why it failed; the host's reason is preferred to a broken pipe
  private static Optional<String> copy(Path file, Transport.Command command, LongConsumer progress)
      throws IOException, InterruptedException {
    var failure = Optional.<String>empty();
    try (var out = command.out();
        var in = Files.newInputStream(file)) {
      var buffer = new byte[UPLOAD_BUFFER];
      long sent = 0;
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
        sent += count;
        progress.accept(sent);
      }
    } catch (IOException e) {
      failure = Optional.of(Failures.message(e));
    }
    var outcome = outcome(command);
    return outcome.isOk() ? failure : Optional.of(outcome.complaint());
  }

  /// Falls back to a relay where the login may not open the socket, or the server forbids
  /// forwarding. That path succeeds even without a daemon; see {@link #requireDaemon}.
  @Override
  public Stream dial(String socket) throws HostException {
    try {
      boolean isRelayed = relays.getOrDefault(socket, Optional.empty()).isPresent();
      var forwarded = isRelayed ? Optional.<Stream>empty() : transport.forward(socket);
      if (forwarded.isPresent()) {
        hasForwarded = true;
        return forwarded.get();
      }
      if (hasForwarded) {
        throw noDaemon(socket);
      }
      var multiplexer = multiplexer(socket);
      if (multiplexer.isPresent()) {
        var connection = multiplexer.get().dial();
        return new Relayed(connection.in(), connection.out(), connection);
      }
    } catch (IOException e) {
      throw broken(e);
    }
    var address = Script.quoted("SKEP_HOST=unix://" + socket);
    return started(root(), "exec env " + address + " /usr/local/bin/skep dial-stdio");
  }

  private record Relayed(InputStream in, OutputStream out, Closeable connection) implements Stream {
    @Override
    public void close() throws IOException {
      connection.close();
    }
  }

  /// A connection to `skep __relay`, which carries all connections to the daemon over one channel.
  /// It runs as root unless the login may open the socket itself.
  ///
  /// @return empty if the host cannot run it, as with an earlier version of skep
  public Optional<Multiplexer> multiplexer(String socket) throws HostException {
    synchronized (relays) {
      var known = relays.get(socket);
      if (known == null || known.filter(it -> !it.isOpen()).isPresent()) {
        known =
            startRelay(socket)
                .map(it -> Multiplexer.client(new StreamConnection(it.in(), it.out(), it)));
        relays.put(socket, known);
      }
      return known;
    }
  }

  private Optional<Stream> startRelay(String socket) throws HostException {
    var find = "skep=/usr/local/bin/skep; [ -x $skep ] || skep=$(command -v skep) || exit; ";
    var relay = "\"$skep\" __relay " + Script.quoted(socket);
    // With -k, a password that the user has typed elsewhere on the host does not count.
    var script =
        """
        if [ -w %s ] || [ "$(id -u)" = 0 ]; then exec %s; \
        elif sudo -n -k true 2>/dev/null; then exec sudo -n %2$s; else echo %s; fi\
        """
            .formatted(Script.quoted(socket), relay, NEEDS_PASSWORD);
    var command =
        exec(
            target.user().equals(RELAY_ACCOUNT)
                ? "skep __relay"
                : "sh -c " + Script.quoted(find + script));
    var greeting = greeting(command);
    if (greeting.equals(Optional.of(NEEDS_PASSWORD))) {
      command = started(root(), find + "exec " + relay);
      greeting = greeting(command);
    }
    return greeting.equals(Optional.of(RelayProcess.GREETING))
        ? Optional.of(command)
        : Optional.empty();
  }

  /// Closes the command unless the relay runs.
  private Optional<String> greeting(Transport.Command command) throws HostException {
    Optional<String> greeting = Optional.empty();
    try {
      greeting =
          within(
              CHECK_LIMIT,
              command,
              () -> readUntil(command, new StringBuilder(), RelayProcess.GREETING, NEEDS_PASSWORD));
      return greeting;
    } finally {
      if (!greeting.equals(Optional.of(RelayProcess.GREETING))) {
        command.close();
      }
    }
  }

  /// Reads up to the end of a line that ends with one of the marks.
  ///
  /// @param text receives all that was read
  /// @return that mark; empty if the output ends first, or is too long
  private static Optional<String> readUntil(Stream command, StringBuilder text, String... marks)
      throws IOException {
    while (text.length() <= PREAMBLE_MAX) {
      int next = command.in().read();
      if (next < 0) {
        break;
      }
      for (var mark : marks) {
        if (next == '\n' && text.indexOf(mark, text.length() - mark.length()) >= 0) {
          return Optional.of(mark);
        }
      }
      text.append((char) next);
    }
    return Optional.empty();
  }

  /// Connects to the daemon as {@link #RELAY_ACCOUNT}, which has no shell and no forwarding.
  public Stream relay() throws HostException {
    return exec("skep dial-stdio");
  }

  /// @throws HostException unless a daemon listens on the socket
  public void requireDaemon(String socket) throws HostException {
    try (var stream = dial(socket)) {
      if (!hasForwarded && !DaemonPing.responds(stream)) {
        throw noDaemon(socket);
      }
    } catch (IOException e) {
      throw broken(e);
    }
  }

  private static HostException noDaemon(String socket) {
    return new HostException(
        Reason.FAILED, "no answer at " + socket, "is the daemon running there?");
  }

  private static String marked(Root become, String line) {
    return become.command() + "sh -c " + Script.quoted("echo " + READY + "; " + line);
  }

  private Transport.Command started(Root become, String line) throws HostException {
    var command = exec(marked(become, line));
    try {
      return within(
          CHECK_LIMIT,
          command,
          () -> {
            awaitReady(command, become);
            return command;
          });
    } catch (HostException e) {
      command.close();
      throw e;
    }
  }

  private void awaitReady(Transport.Command command, Root become)
      throws IOException, InterruptedException, HostException {
    if (!become.password().isEmpty()) {
      command.out().write(become.password().getBytes(UTF_8));
      command.out().flush();
    }
    var preamble = new StringBuilder();
    if (readUntil(command, preamble, READY).isEmpty()) {
      int exit = preamble.length() > PREAMBLE_MAX ? -1 : command.awaitExit();
      throw new HostException(
          Reason.FAILED,
          "the login cannot run commands: "
              + new Outcome(exit, preamble.toString(), command.errors()).complaint(),
          "try: " + target.testCommand());
    }
  }

  private static Outcome outcome(Transport.Command command)
      throws IOException, InterruptedException {
    var text = new String(command.in().readAllBytes(), UTF_8);
    return new Outcome(command.awaitExit(), text, command.errors());
  }

  private interface Exchange<T> {
    T run() throws IOException, InterruptedException, HostException;
  }

  private <T> T within(Duration limit, Transport.Command command, Exchange<T> exchange)
      throws HostException {
    var deadline = new Deadline(command, limit);
    try (deadline) {
      var result = exchange.run();
      if (!deadline.hasPassed()) {
        return result;
      }
    } catch (IOException | HostException e) {
      if (!deadline.hasPassed()) {
        throw e instanceof HostException failure ? failure : broken(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw broken(e);
    }
    throw new HostException(Reason.TIMED_OUT, "no end within " + limit.toSeconds() + " s", "");
  }

  /// A command that ends without reading all of its input reports that by its exit status.
  private static void send(OutputStream out, String input) {
    try (out) {
      out.write(input.getBytes(UTF_8));
      out.flush();
    } catch (IOException _) {
      // The command's result says more.
    }
  }

  private Transport.Command exec(String line) throws HostException {
    try {
      return transport.exec(line);
    } catch (IOException e) {
      throw broken(e);
    }
  }

  private HostException broken(Exception e) {
    if (Thread.currentThread().isInterrupted()) {
      return new HostException(Reason.FAILED, "interrupted", "");
    }
    return new HostException(
        Reason.UNREACHABLE,
        transport.isConnected() ? Failures.message(e) : "the connection broke",
        "run it again");
  }

  @Override
  public void close() {
    transport.close();
  }
}
