package skep.cluster.node.agent;

import java.io.EOFException;
import java.lang.System.Logger.Level;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import skep.cluster.api.Admission.Standing;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.ClockDifference;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Dials managers, and finds out why when one does not want this node's certificate or shows one
/// that this node does not believe: the node was removed, its certificate has expired, or a clock
/// is wrong. The handshake itself only fails.
///
/// Only a manager with a valid certificate is believed when it says that this node was removed.
/// From other peers only the clock is used, for a message.
final class RefusedNode implements SessionConnector {
  private static final System.Logger LOG = System.getLogger(RefusedNode.class.getName());
  private static final Duration BETWEEN_QUESTIONS = Duration.ofSeconds(5);
  private static final int RESPONSE_SECONDS = 4;

  private final SessionConnector connector;
  private final SwarmTls tls;
  private final InstantSource clock;
  private final Consumer<Epoch> onRemoved;
  private final AtomicLong askedNanos =
      new AtomicLong(System.nanoTime() - BETWEEN_QUESTIONS.toNanos());
  private volatile String reason = "";

  /// @param onRemoved receives the epoch of the manager that says so, at least once and on any
  ///   thread
  RefusedNode(
      SessionConnector connector, SwarmTls tls, InstantSource clock, Consumer<Epoch> onRemoved) {
    this.connector = connector;
    this.tls = tls;
    this.clock = clock;
    this.onRemoved = onRemoved;
  }

  /// Why this node has no session, for its operator; empty: nothing is known to be wrong.
  String reason() {
    return reason;
  }

  @Override
  public CompletableFuture<SessionLink> connect(String address, SessionHandler handler) {
    return connector
        .connect(address, handler)
        .whenComplete((_, failure) -> check(address, Optional.ofNullable(failure)));
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private void check(String address, Optional<Throwable> failure) {
    if (failure.isEmpty()) {
      reason = "";
      return;
    }
    long now = System.nanoTime();
    long before = askedNanos.get();
    if (isAboutCertificates(failure.get())
        && now - before >= BETWEEN_QUESTIONS.toNanos()
        && askedNanos.compareAndSet(before, now)) {
      Thread.startVirtualThread(() -> ask(address));
    }
  }

  private static boolean isAboutCertificates(Throwable failure) {
    var cause = Failures.unwrap(failure);
    // The other end may close before its reason arrives.
    return cause instanceof SSLException
        || cause.getCause() instanceof SSLException
        || cause instanceof EOFException
        || cause instanceof ClosedChannelException;
  }

  private void ask(String address) {
    var identity = tls.identity();
    var believed = standing(tls.withoutCertificate(), address);
    if (believed.filter(Standing::removed).isPresent()) {
      reason = "this node was removed from the swarm";
      believed.flatMap(Standing::epoch).ifPresent(onRemoved);
      return;
    }
    var difference =
        believed
            .or(() -> standing(SwarmTls.fetchingRoot(), address))
            .map(standing -> ClockDifference.of(clock.instant(), standing.time()))
            .filter(ClockDifference::isNoteworthy);
    boolean wasUnknown = reason.isEmpty();
    if (difference.isPresent()) {
      reason = difference.get().text(address);
    } else if (identity.hasExpired(clock)) {
      reason = SwarmTexts.EXPIRED_ANYWHERE;
    }
    if (wasUnknown && !reason.isEmpty()) {
      LOG.log(Level.WARNING, "no session: " + reason);
    }
  }

  private Optional<Standing> standing(SSLContext context, String address) {
    try (var client = new JoinClient(context)) {
      return Optional.of(
          client
              .standing(address, tls.identity().nodeId())
              .get(RESPONSE_SECONDS, TimeUnit.SECONDS));
    } catch (ExecutionException | TimeoutException _) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}
