package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.host.Script.Outcome;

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

  private final SshTarget target;
  private final Transport transport;
  private final Secrets secrets;
  private final long connectMillis;
  private final Object becoming = new Object();
  private Optional<Root> root = Optional.empty();
  private volatile boolean hasForwarded;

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
            + " echo none; elif sudo -n true 2>/dev/null; then echo free; else echo password; fi";
    return switch (run(Script.asUser(probe)).out().strip()) {
      case "root" -> Root.AS_LOGIN;
      case "free" -> new Root("sudo -n ", "");
      case "none" ->
          throw new HostException(
              Reason.AUTHENTICATION,
              target.user() + " is not root, and there is no sudo",
              "log in as root, or install sudo");
      default -> sudoWithPassword();
    };
  }

  private Root sudoWithPassword() throws HostException {
    var user = target.user();
    for (int attempt = 0; attempt < SUDO_ATTEMPTS; attempt++) {
      var secret =
          secrets.sudo(user, attempt == 0 ? "" : target.display()).map(String::new).orElse("");
      if (secret.isEmpty()) {
        break;
      }
      var become = new Root("sudo -S -k -p '' ", secret + "\n");
      try (var check = exec(become.command() + "true")) {
        send(check.out(), become.password());
        if (within(CHECK_LIMIT, check, () -> outcome(check)).isOk()) {
          return become;
        }
      }
    }
    throw new HostException(
        Reason.AUTHENTICATION,
        "sudo refused " + user + ": a right password is needed",
        "see whether `sudo -v` works on the host, or log in as root");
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
      failure = Optional.of(e.toString());
    }
    var outcome = outcome(command);
    return outcome.isOk() ? failure : Optional.of(outcome.complaint());
  }

  /// Falls back to `skep dial-stdio` as root where the login may not open the socket, or the server
  /// forbids forwarding. That path succeeds even without a daemon; see {@link #requireDaemon}.
  @Override
  public Stream dial(String socket) throws HostException {
    try {
      var forwarded = transport.forward(socket);
      if (forwarded.isPresent()) {
        hasForwarded = true;
        return forwarded.get();
      }
    } catch (IOException e) {
      throw broken(e);
    }
    if (hasForwarded) {
      throw noDaemon(socket);
    }
    var address = Script.quoted("SKEP_HOST=unix://" + socket);
    return started(root(), "exec env " + address + " /usr/local/bin/skep dial-stdio");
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
    var mark = READY + "\n";
    var preamble = new StringBuilder();
    while (preamble.indexOf(mark, preamble.length() - mark.length()) < 0) {
      int next = command.in().read();
      if (next < 0 || preamble.length() > PREAMBLE_MAX) {
        int exit = next < 0 ? command.awaitExit() : -1;
        throw new HostException(
            Reason.FAILED,
            "the login cannot run commands: "
                + new Outcome(exit, preamble.toString(), command.errors()).complaint(),
            "try: " + target.testCommand());
      }
      preamble.append((char) next);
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
        transport.isConnected() ? String.valueOf(e.getMessage()) : "the connection broke",
        "run it again");
  }

  @Override
  public void close() {
    transport.close();
  }
}
