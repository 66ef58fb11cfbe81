package skep.bootstrap.ssh;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.JschLogin.Opened;
import skep.text.Failures;

/// Logs in to hosts, with JSch unless [ClientChoice] selects the system's `ssh`. If JSch fails,
/// `ssh` is tried once. Connections to jump hosts are shared. Thread-safe.
public final class SshConnector implements AutoCloseable {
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

  /// @param environment with `SKEP_OPENSSH=1`, the system's `ssh` is used for every host
  public SshConnector(SshConfig config, Secrets secrets, Map<String, String> environment) {
    this(config, secrets, environment, JschLogin.ALIVE_INTERVAL);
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
    try (var banner = new LoginBanner(word, secrets)) {
      var target = config.resolve(word, login, trust);
      long start = System.nanoTime();
      var transport = new HostLogin(target, banner).open();
      secrets.hostAnswered();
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

  /// One login to a host, which may need several connection attempts.
  private final class HostLogin {
    private final SshTarget target;
    private final LoginBanner banner;
    private Optional<JschLogin> lastAttempt = Optional.empty();

    HostLogin(SshTarget target, LoginBanner banner) {
      this.target = target;
      this.banner = banner;
    }

    Transport open() throws HostException, IOException {
      try {
        var hops = config.jumps(target);
        return isOpenSshForced || ClientChoice.needsOpenSsh(config, target, hops)
            ? openSsh()
            : jschThenOpenSsh(hops);
      } catch (HostException e) {
        if (e.reason() == Reason.AUTHENTICATION) {
          banner.show();
        }
        throw e;
      }
    }

    private Transport jschThenOpenSsh(List<SshTarget> hops) throws HostException, IOException {
      HostException first;
      try {
        return jsch(hops);
      } catch (HostException e) {
        first = e;
      } catch (RuntimeException e) {
        // JSch's parsers throw these for keys and packets that they do not expect.
        first = new HostException(Reason.UNREACHABLE, Failures.message(e), "");
      }
      if (!config.hasClient()
          || first.reason() == Reason.KEY_CHANGED
          || lastAttempt.filter(JschLogin::isConclusive).isPresent()
          || Thread.currentThread().isInterrupted()) {
        throw first;
      }
      try {
        var transport = openSsh();
        ClientChoice.rememberOpenSsh(config, target);
        return transport;
      } catch (HostException second) {
        throw ConnectErrors.ofBothClients(first, second);
      }
    }

    private Transport openSsh() throws HostException, IOException {
      var login = new OpenSshLogin(target, config, secrets, confirmations, banner);
      // A password that the operator has not given to JSch is not asked for again.
      var options =
          lastAttempt.filter(JschLogin::wasPasswordWanted).isPresent()
              ? List.of("PasswordAuthentication=no", "KbdInteractiveAuthentication=no")
              : List.<String>of();
      var sight = lastAttempt.flatMap(attempt -> attempt.sightOf(target));
      synchronized (ClientChoice.hasSecurityKey(target) ? securityKey : this) {
        return login.open(options, sight);
      }
    }

    private Transport jsch(List<SshTarget> hops) throws IOException, HostException {
      var sessions = new ArrayList<Opened>();
      var path = "";
      for (var hop : hops) {
        path += ">" + hop.display();
        synchronized (SshConnector.this) {
          var shared = jumps.get(path);
          sessions.add(
              shared != null && shared.session().isConnected() ? shared : session(hop, sessions));
          jumps.put(path, sessions.getLast());
        }
      }
      sessions.add(session(target, sessions));
      return new JschTransport(sessions);
    }

    private Opened session(SshTarget host, List<Opened> through) throws IOException, HostException {
      Optional<HostException> failure = Optional.empty();
      // The greeting of a jump host says nothing about the host behind it.
      Runnable greeted = host.equals(target) ? secrets::hostAnswered : () -> {};
      for (var kinds : host.trust().pin().isEmpty() ? List.of("") : KINDS) {
        var attempt = new JschLogin(host, secrets, confirmations, banner, greeted);
        lastAttempt = Optional.of(attempt);
        try {
          var timeout = host.client().connectTimeout();
          if (through.isEmpty()) {
            return attempt.open(new DirectSocket(timeout), kinds);
          }
          var proxy = new JumpProxy(through.getLast().session(), timeout);
          var opened = attempt.open(proxy, kinds);
          proxy.keepAlive(opened.session(), jumpAliveInterval, JschLogin.ALIVE_COUNT);
          return opened;
        } catch (HostException e) {
          if (e.reason() != Reason.KEY_CHANGED && !attempt.lacksKeyType()) {
            throw e;
          }
          failure = Optional.of(failure.filter(f -> f.reason() == Reason.KEY_CHANGED).orElse(e));
        }
      }
      throw failure.orElseThrow();
    }
  }

  @Override
  public synchronized void close() {
    jumps.values().forEach(jump -> jump.session().disconnect());
  }
}
