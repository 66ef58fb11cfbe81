package skep.bootstrap.ssh;

import com.jcraft.jsch.JSch;
import com.jcraft.jsch.JSchAlgoNegoFailException;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.JSchHostKeyException;
import com.jcraft.jsch.JSchSessionDisconnectException;
import com.jcraft.jsch.Logger;
import com.jcraft.jsch.Proxy;
import com.jcraft.jsch.Session;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.KnownHosts.Sight;
import skep.text.Failures;

/// One connection and login by the built-in client.
final class JschLogin {
  static final Duration ALIVE_INTERVAL = Duration.ofSeconds(5);
  static final int ALIVE_COUNT = 3;
  private static final List<String> METHODS =
      List.of("publickey", "keyboard-interactive", "password");
  private static final String SIGNATURES = "PubkeyAcceptedAlgorithms";

  /// JSch's text for a server that closes before its greeting, and the JDK's for a reset.
  private static final String CLOSED =
      "connection is closed by foreign host|Connection reset.*|Broken pipe.*";

  private final SshTarget target;
  private final Runnable greeted;
  private final Secrets secrets;
  private final KeyConfirmations confirmations;
  private final KnownHosts keys;
  private final LoginDialogue dialogue;
  private volatile boolean hasGreeted;
  private boolean isConclusive;
  private boolean lacksKeyType;

  /// A session with the checked host key.
  record Opened(Session session, SshTarget target, KnownHosts keys) {}

  /// @param greeted called when sshd has sent its version
  JschLogin(
      SshTarget target,
      Secrets secrets,
      KeyConfirmations confirmations,
      LoginBanner banner,
      Runnable greeted)
      throws IOException {
    this.greeted = greeted;
    this.target = target;
    this.secrets = secrets;
    this.confirmations = confirmations;
    this.keys = new KnownHosts(target);
    this.dialogue = new LoginDialogue(target, keys, secrets, confirmations, banner);
  }

  /// @param route a [DirectSocket] or a [JumpProxy]
  /// @param kinds the types of host keys to request; empty: any
  Opened open(Proxy route, String kinds) throws HostException {
    var greeting = new Deadline(() -> closeIfSilent(route), target.client().greetingTimeout());
    var login = new Deadline(route::close, target.client().loginTimeout());
    try (greeting;
        login) {
      var session = session(kinds);
      session.setProxy(route);
      session.connect(0); // The deadlines take the place of JSch's one timeout.
      var late = keys.newKey().filter(confirmations::isLate);
      if (late.isPresent()) {
        session.disconnect();
        isConclusive = true;
        throw KeyErrors.unconfirmed("its key is new: " + target.keyName() + " " + late.get());
      }
      return new Opened(session, target, keys);
    } catch (JSchException e) {
      isConclusive = e instanceof JSchHostKeyException || dialogue.hasSentPassword() || !hasGreeted;
      lacksKeyType =
          e instanceof JSchAlgoNegoFailException mismatch
              && mismatch.getAlgorithmName().equals("server_host_key");
      if (login.hasPassed()) {
        throw timedOut("no login", target.client().loginTimeout());
      }
      if (greeting.hasPassed() && !hasGreeted) {
        throw timedOut("no greeting from sshd", target.client().greetingTimeout());
      }
      throw hasGreeted ? refusal(e) : unanswered(e);
    } finally {
      keys.newKey().ifPresent(confirmations::show);
    }
  }

  /// Whether the failure was a refused host key, a wrong password or a host that did not answer.
  /// Another client would fail in the same way.
  boolean isConclusive() {
    return isConclusive;
  }

  boolean lacksKeyType() {
    return lacksKeyType;
  }

  boolean wasPasswordWanted() {
    return dialogue.wasPasswordWanted();
  }

  /// The key that `host` has shown, if this was a login to that host.
  Optional<Sight> sightOf(SshTarget host) {
    return host.equals(target) ? keys.sight() : Optional.empty();
  }

  private void closeIfSilent(Proxy route) {
    if (!hasGreeted) {
      route.close();
    }
  }

  private Session session(String kinds) throws JSchException {
    var session = new JSch().getSession(target.user(), target.address(), target.port());
    session.setHostKeyRepository(keys);
    if (target.client().isSet("hostkeyalias")) {
      session.setHostKeyAlias(target.keyName());
    }
    session.setIdentityRepository(Identities.of(target, secrets));
    session.setUserInfo(dialogue);
    session.setLogger(new HandshakeLog(session));
    session.setConfig("StrictHostKeyChecking", "yes");
    var preferred = Stream.of(target.client().value("preferredauthentications").split(","));
    var methods = Stream.concat(preferred.filter(METHODS::contains), METHODS.stream()).distinct();
    session.setConfig("PreferredAuthentications", String.join(",", methods.toList()));
    if (!kinds.isEmpty()) {
      session.setConfig("server_host_key", kinds);
    }
    session.setDaemonThread(true);
    session.setServerAliveInterval((int) ALIVE_INTERVAL.toMillis());
    session.setServerAliveCountMax(ALIVE_COUNT);
    return session;
  }

  private HostException refusal(JSchException e) {
    var sight = keys.sight();
    if (sight.isEmpty()) {
      return unreachable(
          e instanceof JSchAlgoNegoFailException ? "no common algorithm" : Failures.message(e));
    }
    if (e instanceof JSchHostKeyException) {
      var shown = sight.get().key().getType() + " " + sight.get().fingerprint();
      return sight.get().standing() == KnownHosts.Standing.REFUSED
          ? KeyErrors.unknown(shown)
          : KeyErrors.changed(target, shown);
    }
    if (dialogue.isWithheld()) {
      return KeyErrors.passwordWithheld(sight.get().fingerprint());
    }
    var why =
        e instanceof JSchSessionDisconnectException server
            ? server.getDescription()
            : Failures.message(e);
    return e.getCause() == null ? ConnectErrors.loginRefused(target, why) : unreachable(why);
  }

  private HostException unanswered(JSchException e) {
    return switch (Objects.requireNonNullElse(e.getCause(), e)) {
      case UnknownHostException _ -> unreachable("no such host");
      case ConnectException _ ->
          ConnectErrors.refused(target, ConnectErrors.cannotConnect(target) + "connection refused");
      case NoRouteToHostException _ -> unreachable("no route to it");
      case SocketTimeoutException _ -> timedOut("no answer", target.client().connectTimeout());
      case Throwable other when Failures.message(other).matches(CLOSED) ->
          ConnectErrors.closed(target);
      case Throwable other -> unreachable(Failures.message(other));
    };
  }

  private HostException timedOut(String what, Duration timeout) {
    return unreachable(what + " within " + timeout.toSeconds() + " s");
  }

  private HostException unreachable(String why) {
    return ConnectErrors.unreachable(
        ConnectErrors.cannotConnect(target) + why,
        "is it up, and does sshd listen there? try: " + target.testCommand());
  }

  /// JSch reports the steps of a handshake only in its log.
  private final class HandshakeLog implements Logger {
    private final Session session;

    HandshakeLog(Session session) {
      this.session = session;
    }

    @Override
    public boolean isEnabled(int level) {
      return level == INFO;
    }

    @Override
    public void log(int level, String message) {
      if (message.startsWith("Remote version string")) {
        hasGreeted = true;
        greeted.run();
      } else if (message.startsWith("server-sig-algs")) {
        // JSch would offer an RSA key once for each hash, and sshd counts each offer as a failure.
        var unused = message.contains("rsa-sha2-512") ? "rsa-sha2-256" : "rsa-sha2-512";
        var others =
            Stream.of(JSch.getConfig(SIGNATURES).split(",")).filter(name -> !name.equals(unused));
        session.setConfig(SIGNATURES, String.join(",", others.toList()));
      }
    }
  }
}
