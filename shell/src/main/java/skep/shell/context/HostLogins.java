package skep.shell.context;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.ssh.Secrets;
import skep.client.DaemonDialer;
import skep.shell.context.Contexts.Way;
import skep.shell.context.DaemonChannel.Probed;
import skep.text.Failures;

/// Opens channels to the daemons of a context's hosts. Thread-safe.
final class HostLogins {
  /// `ufw limit` blocks an address from its sixth connection in 30 s.
  private static final Duration PAUSE = Duration.ofSeconds(12);

  /// A refused login costs two connections, one of the built-in client and one of `ssh`, and sshd
  /// adds penalties of its own.
  private static final Duration PAUSE_AFTER_REFUSAL = Duration.ofMinutes(1);

  private final Map<String, String> environment;
  private final BooleanSupplier hasChoice;
  private final Map<Way, KeptConnection> kept = new ConcurrentHashMap<>();
  private final Map<Way, FailedLogin> failures = new ConcurrentHashMap<>();
  private volatile boolean usesOnlyKept;

  private record FailedLogin(String why, long untilNanos) {}

  /// @param hasChoice whether the context has more than one host
  HostLogins(String context, Map<String, String> environment, BooleanSupplier hasChoice) {
    this.environment = new HashMap<>(environment);
    this.environment.put("SKEP_CONTEXT", context);
    this.hasChoice = hasChoice;
  }

  void useOnlyKept() {
    usesOnlyKept = true;
  }

  /// The kept login of a host, if its keeper seems to run.
  Optional<KeptConnection> running(Way way) {
    return way.url().startsWith(DaemonEndpoint.UNIX)
        ? Optional.empty()
        : Optional.of(kept(way)).filter(KeptConnection::exists);
  }

  private KeptConnection kept(Way way) {
    return kept.computeIfAbsent(way, _ -> new KeptConnection(way, environment, hasChoice));
  }

  /// Records that a login has led to no manager, and returns `failure`.
  HostException failed(Way way, HostException failure) {
    var pause = failure.reason() == Reason.AUTHENTICATION ? PAUSE_AFTER_REFUSAL : PAUSE;
    failures.put(way, new FailedLogin(failure.text(), System.nanoTime() + pause.toNanos()));
    return failure;
  }

  /// A dashboard reconnects every few seconds, and a firewall would block it for that many logins.
  void requireNoRecentFailure(Way way) throws HostException {
    var failure = failures.get(way);
    if (failure != null && System.nanoTime() - failure.untilNanos() < 0 && running(way).isEmpty()) {
      throw new HostException(Reason.FAILED, failure.why(), "");
    }
  }

  /// @param keeps whether the login is shared with other commands
  Probed open(Way way, boolean keeps, Secrets secrets) throws HostException {
    if (way.url().startsWith(DaemonEndpoint.UNIX)) {
      return unix(way, secrets);
    }
    try {
      var probed = ssh(way, keeps, secrets);
      failures.remove(way);
      return probed;
    } catch (HostException e) {
      throw Thread.currentThread().isInterrupted() ? e : failed(way, e);
    }
  }

  private Probed ssh(Way way, boolean keeps, Secrets secrets) throws HostException {
    if (keeps) {
      var probed = kept(way).join(secrets);
      if (probed.isEmpty()) {
        requireLoginWanted();
        probed = kept(way).start(secrets);
      }
      if (probed.isPresent()) {
        return probed.get();
      }
    }
    requireLoginWanted();
    var login = SshLogin.connect(way, environment, secrets);
    try {
      return login.open(secrets).closing(login).probe(hasChoice.getAsBoolean()).result();
    } catch (HostException e) {
      login.close();
      throw e;
    }
  }

  private void requireLoginWanted() throws HostException {
    if (Thread.currentThread().isInterrupted()) {
      throw new HostException(Reason.FAILED, "interrupted", "");
    }
    if (usesOnlyKept) {
      throw new HostException(Reason.UNREACHABLE, "no login is kept", "");
    }
  }

  private Probed unix(Way way, Secrets secrets) throws HostException {
    var dialer = DaemonDialer.unix(Path.of(way.url().substring(DaemonEndpoint.UNIX.length())));
    var channel = new DaemonChannel(dialer, false, false, () -> {});
    try (var _ = dialer.dial()) {
      secrets.hostAnswered();
      return hasChoice.getAsBoolean() ? channel.probe(true).result() : channel.unexamined();
    } catch (IOException e) {
      throw new HostException(Reason.UNREACHABLE, Failures.message(e), "");
    }
  }
}
