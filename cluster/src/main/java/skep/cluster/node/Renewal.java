package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.api.Admission.JoinResponse;
import skep.cluster.api.Admission.RenewAsk;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeCertificate;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.SwarmTls;
import skep.cluster.loop.EventLoop;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.node.state.SavedNode;
import skep.cluster.seal.DataKeys;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Gets the node its next certificate before the one it has expires. When no manager gives one it
/// asks again, more often as the end comes near.
final class Renewal implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Renewal.class.getName());
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int RESPONSE_SECONDS = 20;

  /// More than all managers together may take to answer.
  private static final Duration LONGEST_ASK = Duration.ofMinutes(10);

  private static final Duration MAX_RETRY = Duration.ofHours(1);
  private static final Duration MIN_RETRY = Duration.ofSeconds(1);
  private static final Duration EXPIRED_RETRY = Duration.ofMinutes(1);

  /// While the swarm's root is being changed, everybody waits for the last node.
  private static final Duration ROTATION_RETRY = Duration.ofSeconds(2);

  /// After a failed renewal, the next try follows in 1/RETRIES of the remaining validity.
  private static final int RETRIES = 10;

  /// Waits for responses; nothing else runs on it.
  private final ThreadLoop loop;

  private final SwarmTls tls;
  private final Path directory;
  private final DataKeys dataKeys;
  private final Signer signer;
  private final Listener listener;
  private EventLoop.Timer timer = () -> {};
  private String wantedIssuer = "";

  /// Signer of certificates.
  interface Signer {
    /// @throws IOException when no manager signs
    JoinResponse renew(String csrPem) throws IOException, InterruptedException;
  }

  /// Called on the renewal thread, or on the thread that calls {@link #keep}.
  interface Listener {
    /// This identity is used from now on.
    ///
    /// @param hasNewKey whether peers see another certificate, not only other roots
    void certified(NodeIdentity identity, boolean hasNewKey);

    /// Receives the node's role from the leader that signed its certificate.
    void answered(JoinResponse response);
  }

  /// A new identity, not in use yet.
  ///
  /// @param response the leader's response that carried it
  record Issued(NodeIdentity identity, JoinResponse response) {}

  /// @param directory where the identity is kept, its key sealed with `dataKeys`
  /// @param onFailure called when a bug has stopped this; then call `close`
  Renewal(
      SwarmTls tls,
      Path directory,
      DataKeys dataKeys,
      Signer signer,
      Listener listener,
      Consumer<Throwable> onFailure) {
    this.loop = new ThreadLoop("skep-certificate", LONGEST_ASK, onFailure);
    this.tls = tls;
    this.directory = directory;
    this.dataKeys = dataKeys;
    this.signer = signer;
    this.listener = listener;
    loop.execute(() -> planned(tls.identity().renewAfter(RANDOM)));
  }

  boolean hasFailed() {
    return loop.hasFailed();
  }

  /// Asks the managers in turn: only the one that leads signs.
  ///
  /// @param saved what the node knows of the managers and of itself
  /// @param lostRaftId under which this node must not vote again; empty: none
  /// @param epoch the one that this node follows
  static Signer managers(
      SwarmTls tls, Supplier<SavedNode> saved, Supplier<String> lostRaftId, Supplier<Epoch> epoch) {
    return csrPem -> {
      var failures = new ArrayList<String>();
      var ask = new RenewAsk(csrPem, saved.get().advertise(), lostRaftId.get());
      var self = saved.get();
      for (var listed : self.managersForAgent()) {
        var address =
            self.isManager() && listed.equals(self.advertise()) ? self.selfAddress() : listed;
        try (var client = new JoinClient(tls.mutual(Set.of(NodeRole.MANAGER)))) {
          var response = client.renew(address, ask).get(RESPONSE_SECONDS, TimeUnit.SECONDS);
          if (response.epoch().equals(epoch.get())) {
            return response;
          }
          failures.add(address + ": it is of epoch " + response.epoch());
        } catch (ExecutionException e) {
          failures.add(address + ": " + Failures.message(e));
        } catch (TimeoutException _) {
          failures.add(address + ": no answer within " + RESPONSE_SECONDS + " s");
        }
      }
      throw new IOException(
          failures.isEmpty() ? "no manager is known" : String.join("; ", failures));
    };
  }

  /// Makes the node trust `rootsPem` with a certificate of `issuer`: at once when it has one, else
  /// as soon as a manager signs.
  ///
  /// @param issuer base64 of the public key of the root that signs
  void adopt(String rootsPem, String issuer) {
    loop.execute(() -> adoptNow(rootsPem, issuer));
  }

  /// Now, whatever the age of the certificate. Only on the loop and in tests.
  ///
  /// @throws IOException when no manager gives a certificate that can be used
  void renew() throws IOException, InterruptedException {
    var issued = issue();
    keepInSameRole(issued.identity());
    listener.answered(issued.response());
  }

  /// Another role is more than another certificate: see {@link NodePlan}.
  private synchronized void keepInSameRole(NodeIdentity next) throws IOException {
    if (next.role() == tls.identity().role()) {
      keep(next);
    }
  }

  /// Asks for a certificate, in whatever role the leader gives.
  ///
  /// @throws IOException when no manager gives one that can be used
  Issued issue() throws IOException, InterruptedException {
    var key = NodeKey.generate(RANDOM);
    var response = signer.renew(key.csrPem(RANDOM));
    try {
      var next =
          NodeIdentity.of(key, NodeCertificate.fromPem(response.chainPem(), response.rootsPem()));
      var self = tls.identity();
      boolean isOurs =
          next.nodeId().equals(self.nodeId())
              && next.clusterId().equals(self.clusterId())
              && next.role() == response.role();
      if (!isOurs) {
        throw new IOException("the new certificate is for " + next.self());
      }
      return new Issued(next, response);
    } catch (CaException e) {
      throw new IOException("the new certificate cannot be used: " + e.getMessage(), e);
    }
  }

  /// Uses `next` from now on.
  void keep(NodeIdentity next) throws IOException {
    use(next);
    LOG.log(Level.INFO, () -> "certificate renewed, valid until " + next.expiry());
  }

  private synchronized void use(NodeIdentity next) throws IOException {
    // Kept before it is used: a daemon that starts again has what its peers have seen.
    next.save(directory, dataKeys);
    boolean hasNewKey = !next.key().equals(tls.identity().key());
    tls.update(next);
    listener.certified(next, hasNewKey);
  }

  private void adoptNow(String rootsPem, String issuer) {
    var identity = tls.identity();
    wantedIssuer = issuer;
    if (!identity.tlsInfo().certIssuerPublicKey().equals(issuer)) {
      tryNow();
    } else if (!identity.tlsInfo().trustRoot().equals(rootsPem)) {
      try {
        trust(rootsPem);
        LOG.log(Level.INFO, "other root certificates are trusted now");
      } catch (IOException | CaException e) {
        LOG.log(Level.WARNING, "the swarm's root certificates could not be saved", e);
      }
    }
  }

  private synchronized void trust(String rootsPem) throws IOException, CaException {
    use(tls.identity().withRoots(Pem.certificates(rootsPem)));
  }

  @Override
  public void close() {
    loop.close();
  }

  private void planned(Instant at) {
    timer.cancel();
    timer = loop.schedule(Duration.between(loop.now(), at), this::tryNow);
  }

  private void tryNow() {
    try {
      renew();
      planned(tls.identity().renewAfter(RANDOM));
    } catch (IOException e) {
      var left = Duration.between(loop.now(), tls.identity().expiry());
      LOG.log(
          Level.WARNING,
          left.isNegative()
              ? "the certificate of this node has expired and was not renewed (%s): remove the node from the swarm and join it again"
                  .formatted(Failures.message(e))
              : "certificate not renewed, it expires in %d min: %s"
                  .formatted(left.toMinutes(), Failures.message(e)));
      planned(loop.now().plus(isIssuerWanted() ? retry(left) : ROTATION_RETRY));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Whether nobody waits for this node to have a certificate of the next root.
  private boolean isIssuerWanted() {
    return wantedIssuer.isEmpty()
        || tls.identity().tlsInfo().certIssuerPublicKey().equals(wantedIssuer);
  }

  static Duration retry(Duration left) {
    var share = left.dividedBy(RETRIES);
    if (share.compareTo(MIN_RETRY) < 0) {
      return left.isNegative() ? EXPIRED_RETRY : MIN_RETRY;
    }
    return share.compareTo(MAX_RETRY) > 0 ? MAX_RETRY : share;
  }
}
