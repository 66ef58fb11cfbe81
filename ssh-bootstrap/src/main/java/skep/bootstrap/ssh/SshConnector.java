package skep.bootstrap.ssh;

import com.jcraft.jsch.JSch;
import com.jcraft.jsch.JSchAlgoNegoFailException;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.JSchHostKeyException;
import com.jcraft.jsch.Session;
import com.jcraft.jsch.UIKeyboardInteractive;
import com.jcraft.jsch.UserInfo;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import skep.base.Failures;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.KnownHosts.Sight;

/// Logs in to hosts, with JSch where it can and else with the system's `ssh`. Connections to jump
/// hosts are shared. Thread-safe.
public final class SshConnector implements AutoCloseable {
  private static final Duration ALIVE_INTERVAL = Duration.ofSeconds(5);
  private static final int ALIVE_COUNT = 3;
  private static final String NO_ALGORITHM = "no common algorithm";
  private static final String REFUSED = "connection refused";

  /// JSch's text for a server that closes before its greeting, and the JDK's for a reset.
  private static final String CLOSED =
      "connection is closed by foreign host|Connection reset.*|Broken pipe.*";

  /// Types of host keys, tried in order for a host with a pinned key.
  static final List<String> KINDS =
      List.of(
          "ssh-ed25519",
          "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521",
          "rsa-sha2-512,rsa-sha2-256");

  private final SshConfig config;
  private final Secrets secrets;
  private final Map<String, Opened> jumps = new TreeMap<>();
  private final boolean isOpenSshForced;
  private final Duration jumpAliveInterval;
  private final KeyConfirmations confirmations = new KeyConfirmations();

  /// A security key signs for one login at a time.
  private final Object securityKey = new Object();

  /// A session with the checked host key.
  record Opened(Session session, SshTarget target, KnownHosts keys) {}

  /// @param environment with `SKEP_OPENSSH=1`, the system's `ssh` is used for every host
  public SshConnector(SshConfig config, Secrets secrets, Map<String, String> environment) {
    this(config, secrets, environment, ALIVE_INTERVAL);
  }

  /// @param jumpAliveInterval between the keep-alive messages to a host behind a jump host
  SshConnector(
      SshConfig config,
      Secrets secrets,
      Map<String, String> environment,
      Duration jumpAliveInterval) {
    this.jumpAliveInterval = jumpAliveInterval;
    this.config = config;
    this.secrets = secrets;
    this.isOpenSshForced = environment.getOrDefault("SKEP_OPENSSH", "").equals("1");
  }

  /// Allows sending secrets to hosts with new keys, after the operator has confirmed the keys.
  public void trustNew() {
    confirmations.confirmShown();
  }

  /// @param word the host as the operator wrote it
  /// @throws HostException with advice
  public SshHost connect(String word, Login login, SshTarget.Trust trust) throws HostException {
    try {
      var target = config.resolve(word, login, trust);
      var hops = config.jumps(target);
      long start = System.nanoTime();
      var transport =
          needsOpenSsh(target, hops) ? openSsh(target, List.of()) : jschOrFallback(target, hops);
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
      return new SshHost(target, transport, secrets, millis);
    } catch (IOException e) {
      throw new HostException(Reason.UNREACHABLE, Failures.message(e), "");
    }
  }

  /// The host's jump hosts, outermost first, and then the host, as ssh's configuration has them.
  public List<SshTarget> route(String word, Login login) throws IOException {
    var target = config.resolve(word, login, new SshTarget.Trust(HostKeyPolicy.STRICT, ""));
    var route = new ArrayList<>(config.jumps(target));
    route.add(target);
    return route;
  }

  /// Whether no `known_hosts` file has a key of the host, and a new one may be accepted.
  public boolean acceptsNewKey(String word, Login login, HostKeyPolicy policy) throws IOException {
    var target = config.resolve(word, login, new SshTarget.Trust(policy, ""));
    return target.trust().policy() == HostKeyPolicy.ACCEPT_NEW && !new KnownHosts(target).hasKey();
  }

  private boolean needsOpenSsh(SshTarget target, List<SshTarget> hops) throws IOException {
    if (isOpenSshForced || !config.hasClient()) {
      return isOpenSshForced;
    }
    for (var hop : hops) {
      if (!hop.jumps().isEmpty() || ClientChoice.needsOpenSsh(hop)) {
        return true;
      }
    }
    return ClientChoice.needsOpenSsh(target);
  }

  private Transport openSsh(SshTarget target, List<String> options)
      throws HostException, IOException {
    var login = new OpenSshLogin(target, config, secrets, confirmations);
    if (!ClientChoice.hasSecurityKey(target)) {
      return login.open(options);
    }
    synchronized (securityKey) {
      return login.open(options);
    }
  }

  /// ssh may have an algorithm or a credential (Kerberos, a keychain) that JSch lacks. It is not
  /// tried after JSch has refused a host key.
  private Transport jschOrFallback(SshTarget target, List<SshTarget> hops)
      throws HostException, IOException {
    try {
      var sessions = new ArrayList<>(through(hops));
      sessions.add(open(target, List.copyOf(sessions)));
      return new JschTransport(sessions);
    } catch (HostException e) {
      if (config.hasClient() && e.text().endsWith(NO_ALGORITHM)) {
        return openSsh(target, List.of());
      }
      throw e;
    } catch (RefusedLogin refused) {
      try {
        return openSsh(target, refused.options);
      } catch (HostException | IOException _) {
        throw refused.failure;
      }
    }
  }

  /// A login of JSch was refused, and ssh may do better with `options`.
  private static final class RefusedLogin extends IOException {
    private static final long serialVersionUID = 1L;

    private final HostException failure;
    private final transient List<String> options;

    RefusedLogin(HostException failure, List<String> options) {
      super(failure.text());
      this.failure = failure;
      this.options = options;
    }
  }

  /// Connections to the jump hosts.
  private List<Opened> through(List<SshTarget> hops) throws IOException, HostException {
    var way = new ArrayList<Opened>();
    var path = new StringBuilder();
    for (var hop : hops) {
      path.append('>').append(hop.display());
      way.add(jump(path.toString(), hop, List.copyOf(way)));
    }
    return way;
  }

  private synchronized Opened jump(String path, SshTarget hop, List<Opened> through)
      throws IOException, HostException {
    var known = Optional.ofNullable(jumps.get(path)).filter(one -> one.session().isConnected());
    if (known.isPresent()) {
      return known.get();
    }
    var opened = open(hop, through);
    jumps.put(path, opened);
    return opened;
  }

  private Opened open(SshTarget target, List<Opened> through) throws IOException, HostException {
    if (target.trust().pin().isEmpty()) {
      return open(target, through, "");
    }
    Optional<HostException> failure = Optional.empty();
    for (var kind : KINDS) {
      try {
        return open(target, through, kind);
      } catch (HostException e) {
        if (e.reason() != Reason.KEY_CHANGED && !e.text().endsWith(NO_ALGORITHM)) {
          throw e;
        }
        failure = Optional.of(failure.filter(f -> f.reason() == Reason.KEY_CHANGED).orElse(e));
      }
    }
    throw failure.orElseThrow();
  }

  private Opened open(SshTarget target, List<Opened> through, String kinds)
      throws IOException, HostException {
    var keys = new KnownHosts(target);
    var dialogue = new LoginDialogue(target, keys, secrets, confirmations);
    var identities = Identities.of(target, secrets);
    var jsch = new JSch();
    try {
      var session = jsch.getSession(target.user(), target.address(), target.port());
      session.setHostKeyRepository(keys);
      if (target.client().isSet("hostkeyalias")) {
        session.setHostKeyAlias(target.keyName());
      }
      session.setIdentityRepository(identities);
      session.setUserInfo(dialogue);
      session.setConfig("StrictHostKeyChecking", "yes");
      session.setConfig("PreferredAuthentications", "publickey,keyboard-interactive,password");
      if (!kinds.isEmpty()) {
        session.setConfig("server_host_key", kinds);
      }
      session.setDaemonThread(true);
      session.setServerAliveInterval((int) ALIVE_INTERVAL.toMillis());
      session.setServerAliveCountMax(ALIVE_COUNT);
      var proxy =
          through.isEmpty()
              ? Optional.<JumpProxy>empty()
              : Optional.of(new JumpProxy(through.getLast().session()));
      proxy.ifPresent(session::setProxy);
      session.connect((int) target.client().connectTimeout().toMillis());
      proxy.ifPresent(jump -> jump.keepAlive(session, jumpAliveInterval, ALIVE_COUNT));
      var late = newKey(keys).filter(confirmations::isLate);
      if (late.isPresent()) {
        session.disconnect();
        throw KeyErrors.unconfirmed("its key is new: " + target.keyName() + " " + late.get());
      }
      return new Opened(session, target, keys);
    } catch (JSchException e) {
      var failure = failure(e, target, keys, dialogue);
      if (config.hasClient() && failure.reason() == Reason.AUTHENTICATION) {
        var options = ClientChoice.secondTry(target, identities, Failures.message(e));
        if (options.isPresent()) {
          throw new RefusedLogin(failure, options.get());
        }
      }
      throw failure;
    } finally {
      newKey(keys).ifPresent(confirmations::show);
    }
  }

  private static Optional<String> newKey(KnownHosts keys) {
    return keys.sight()
        .filter(sight -> sight.standing() == KnownHosts.Standing.NEW)
        .map(Sight::fingerprint);
  }

  private static HostException failure(
      JSchException e, SshTarget target, KnownHosts keys, LoginDialogue dialogue) {
    var sight = keys.sight();
    if (e instanceof JSchHostKeyException && sight.isPresent()) {
      return keyFailure(target, sight.get());
    }
    if (dialogue.isWithheld()) {
      return KeyErrors.passwordWithheld(sight.map(Sight::fingerprint).orElse(""));
    }
    if (sight.isPresent() && isAuthentication(e)) {
      return new HostException(
          Reason.AUTHENTICATION,
          "no login was accepted for " + target.display(),
          "try: " + target.testCommand());
    }
    var why = why(e, target);
    if (sight.isEmpty() && why.matches(CLOSED)) {
      return ConnectErrors.closed(target);
    }
    var text = ConnectErrors.cannotConnect(target) + why;
    if (why.equals(REFUSED)) {
      return ConnectErrors.refused(target, text);
    }
    return ConnectErrors.unreachable(
        text, "is it up, and does sshd listen there? try: " + target.testCommand());
  }

  /// After the key was checked and without a broken connection, only the login can have failed.
  private static boolean isAuthentication(JSchException e) {
    return e.getCause() == null;
  }

  private static HostException keyFailure(SshTarget target, Sight sight) {
    var shown = sight.key().getType() + " " + sight.fingerprint();
    return sight.standing() == KnownHosts.Standing.REFUSED
        ? KeyErrors.unknown(shown)
        : KeyErrors.changed(target, shown);
  }

  private static String why(JSchException e, SshTarget target) {
    Throwable cause = e;
    for (var next = cause.getCause(); next != null; next = next.getCause()) {
      cause = next;
    }
    return switch (cause) {
      case JSchAlgoNegoFailException _ -> NO_ALGORITHM;
      case UnknownHostException _ -> "no such host";
      case ConnectException _ -> REFUSED;
      case NoRouteToHostException _ -> "no route to it";
      case SocketTimeoutException _ ->
          "no answer within " + target.client().connectTimeout().toSeconds() + " s";
      default -> Failures.message(cause);
    };
  }

  @Override
  public synchronized void close() {
    jumps.values().forEach(jump -> jump.session().disconnect());
  }

  /// Answers the server's questions during the login, from the operator's secrets. A host with an
  /// unconfirmed key gets none.
  static final class LoginDialogue implements UserInfo, UIKeyboardInteractive {
    private static final int MAX_ATTEMPTS = 3;

    private final SshTarget target;
    private final KnownHosts keys;
    private final Secrets secrets;
    private final KeyConfirmations confirmations;
    private int attempts;
    private boolean isWithheld;
    private String password = "";

    LoginDialogue(
        SshTarget target, KnownHosts keys, Secrets secrets, KeyConfirmations confirmations) {
      this.target = target;
      this.keys = keys;
      this.secrets = secrets;
      this.confirmations = confirmations;
    }

    /// Whether a secret was needed but not sent, because the host's key is new.
    boolean isWithheld() {
      return isWithheld;
    }

    private Optional<String> answer(String question) {
      if (newKey(keys).filter(key -> !confirmations.isConfirmed(key)).isPresent()) {
        isWithheld = true;
        return Optional.empty();
      }
      if (attempts >= MAX_ATTEMPTS) {
        return Optional.empty();
      }
      return secrets.password(target.display(), question, attempts++).map(String::new);
    }

    @Override
    public boolean promptPassword(String message) {
      var answer = answer("password for " + target.display());
      password = answer.orElse("");
      return answer.isPresent();
    }

    @Override
    public String getPassword() {
      return password;
    }

    @Override
    public String @Nullable [] promptKeyboardInteractive(
        String destination, String name, String instruction, String[] prompts, boolean[] echoes) {
      var answers = new String[prompts.length];
      for (int i = 0; i < prompts.length; i++) {
        var answer = answer(target.display() + ": " + prompts[i].strip());
        if (answer.isEmpty()) {
          return null;
        }
        answers[i] = answer.get();
      }
      return answers;
    }

    @Override
    public String getPassphrase() {
      return "";
    }

    @Override
    public boolean promptPassphrase(String message) {
      return false;
    }

    /// Called for changed keys only, because new ones are handled before.
    @Override
    public boolean promptYesNo(String message) {
      return false;
    }

    @Override
    public void showMessage(String message) {
      // Banners are not shown.
    }
  }
}
