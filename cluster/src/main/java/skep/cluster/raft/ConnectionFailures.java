package skep.cluster.raft;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.security.cert.CertificateException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jgroups.stack.IpAddress;
import skep.text.Failures;

/// Logs why connections between managers fail. JGroups tries several times a second, and causes may
/// alternate, so each cause is logged once until a connection works again. Thread-safe.
final class ConnectionFailures {
  private static final System.Logger LOG = System.getLogger(ConnectionFailures.class.getName());

  /// A cause may quote the peer, which must not fill the log.
  private static final int CAUSES_MAX = 10;

  /// The logged causes of each address that this manager has dialled.
  private final Map<IpAddress, Set<String>> logged = new HashMap<>();

  synchronized void connected(IpAddress target, boolean hasSpoken) {
    if (!causes(target).isEmpty() && hasSpoken) {
      causes(target).clear();
    }
  }

  synchronized void dialFailed(IpAddress target, IOException failure) {
    log(causes(target), "cannot connect to " + target.printIpAddress(), failure);
  }

  /// Ignores port checks, and hosts that are not managers.
  synchronized void handshakeFailed(InetAddress from, SSLException failure) {
    if (failure.getCause() instanceof CertificateException) {
      logged.keySet().stream()
          .filter(known -> known.getIpAddress().equals(from))
          .findFirst()
          .ifPresent(known -> log(causes(known), "refused " + from.getHostAddress(), failure));
    }
  }

  private Set<String> causes(IpAddress target) {
    return logged.computeIfAbsent(target, _ -> new HashSet<>());
  }

  private static void log(Set<String> causes, String what, IOException failure) {
    var text =
        "raft port: %s: %s%s"
            .formatted(
                what, failure instanceof SSLException ? "TLS: " : "", Failures.message(failure));
    if (causes.size() < CAUSES_MAX && causes.add(text)) {
      LOG.log(Level.WARNING, text);
    }
  }
}
