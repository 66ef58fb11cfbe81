package skep.cluster.node.join;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import skep.base.ProgressWait;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.Admission.JoinResponse;
import skep.cluster.api.Admission.Standing;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.JoinToken;
import skep.cluster.ca.NodeCertificate;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.ClockDifference;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.state.SavedNode;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.ingress.pem.CaException;
import skep.model.Feature;
import skep.model.Node.NodeRole;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// A host's way into a swarm: the manager's root is fetched and held to the token before anything
/// secret is sent; then the token and a certificate request go over a connection that trusts that
/// root alone.
///
/// @param saved the new member's own notes
/// @param epoch of the swarm that was joined
public record Joining(NodeIdentity identity, SavedNode saved, Epoch epoch) {
  /// Includes the connection and its TLS handshake.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration RETRY = Duration.ofMillis(500);

  /// Tries the managers in order.
  ///
  /// @param hostId lets the swarm recognize an earlier join of this host that was interrupted
  /// @throws ControlException when the swarm refuses or an address is invalid
  /// @throws IOException when no manager can be reached
  public static Joining join(
      JoinRequest request, Addresses addresses, String hostId, boolean canEncrypt)
      throws IOException {
    if (request.remoteAddrs().isEmpty()) {
      throw new ControlException(Kind.INVALID, "at least 1 RemoteAddr is required to join");
    }
    var token = parsed(request.joinToken());
    var listen = addresses.listen(request.listenAddr());
    var dataPath = addresses.dataPath(request.dataPathAddr());
    IOException lastFailure = new IOException("no manager was tried");
    for (var remote : request.remoteAddrs()) {
      try {
        var manager = HostPort.parse(remote, Addresses.SWARM_PORT);
        var advertise =
            request.advertiseAddr().isEmpty() && listen.isAny()
                ? new HostPort(Addresses.towards(manager), listen.port())
                : addresses.advertise(request.advertiseAddr(), listen);
        var key = NodeKey.generate(new SecureRandom());
        var ask =
            new JoinAsk(
                token.text(),
                key.csrPem(new SecureRandom()),
                request.availability(),
                advertise.toString(),
                Feature.LEVEL,
                Optional.of(hostId),
                Optional.of(canEncrypt));
        var response = ask(manager.toString(), token, ask);
        var joined = member(key, response, listen, advertise);
        return new Joining(
            joined.identity(), joined.saved().withDataPath(dataPath), joined.epoch());
      } catch (IOException e) {
        lastFailure =
            new IOException("cannot join through %s: %s".formatted(remote, Failures.message(e)), e);
      } catch (IllegalArgumentException e) {
        throw new ControlException(Kind.INVALID, remote + ": " + e.getMessage());
      }
    }
    throw lastFailure;
  }

  private static JoinToken parsed(String text) {
    try {
      return JoinToken.parse(text);
    } catch (CaException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private static JoinResponse ask(String address, JoinToken token, JoinAsk ask) throws IOException {
    try (var unauthenticated = new JoinClient(SwarmTls.fetchingRoot(), ProgressWait.LONGEST)) {
      var root = token.verifiedRoot(await(unauthenticated.rootPem(address)));
      refuseWrongClock(address, await(unauthenticated.standing(address, "")));
      try (var trusting =
          new JoinClient(SwarmTls.trusting(root, InstantSource.system()), ProgressWait.LONGEST)) {
        return admitted(() -> trusting.join(address, ask));
      }
    } catch (CaException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  /// Repeats the request during an election, which slow managers often hold after an earlier join.
  static <T> T admitted(Supplier<CompletableFuture<T>> request) throws IOException {
    var wait = new ProgressWait(RESPONSE_TIMEOUT);
    while (true) {
      try {
        return await(request.get());
      } catch (ControlException e) {
        if (e.kind() != Kind.NO_LEADER || !wait.observe(e.kind()).hasTimeLeft()) {
          throw e;
        }
        LockSupport.parkNanos(RETRY.toNanos());
      }
    }
  }

  private static void refuseWrongClock(String address, Standing manager) {
    var now = InstantSource.system().instant();
    ClockDifference.of(now, manager.time())
        .refusal(address)
        .ifPresent(text -> {
          throw new ControlException(Kind.INVALID, text);
        });
  }

  private static <T> T await(CompletableFuture<T> response) throws IOException {
    try {
      return new ProgressWait(RESPONSE_TIMEOUT).get(response);
    } catch (ExecutionException | TimeoutException e) {
      if (e.getCause() instanceof ControlException refusal) {
        throw refusal;
      }
      throw new IOException(
          reason(e)
              + "; check the address, that the manager runs, and that firewalls allow its port",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while joining", e);
    }
  }

  /// The innermost cause. The JDK's HTTP client gives most connection errors no message.
  private static String reason(Exception failure) {
    var reason =
        failure instanceof TimeoutException ? "no response in time" : "the connection failed";
    for (var cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvedAddressException) {
        reason = "unknown host";
      } else if (cause.getMessage() != null) {
        reason = Failures.message(cause);
      } else if (cause instanceof ConnectException) {
        reason = "connection refused or host unreachable";
      }
    }
    return reason;
  }

  private static Joining member(
      NodeKey key, JoinResponse response, HostPort listen, HostPort advertise) throws IOException {
    try {
      var certificate = NodeCertificate.fromPem(response.chainPem(), response.rootsPem());
      var saved =
          new SavedNode(
              listen.toString(),
              advertise.toString(),
              response.managers(),
              response.raftId(),
              response.role() == NodeRole.MANAGER ? response.founders() : List.of(),
              response.raftPeers());
      return new Joining(NodeIdentity.of(key, certificate), saved, response.epoch());
    } catch (CaException e) {
      throw new IOException("the manager's answer cannot be used: " + e.getMessage(), e);
    }
  }
}
