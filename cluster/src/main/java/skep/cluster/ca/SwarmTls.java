package skep.cluster.ca;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;

/// TLS 1.3 between the nodes of a swarm: for members ({@link #mutual}, {@link #welcoming}), and for
/// hosts that are about to join (the static factories).
///
/// Each handshake reads the current identity, so {@link #update} replaces certificate, key and
/// roots at run time. Open connections keep what they negotiated, so clients that reuse connections
/// follow {@link #forManagers}, and managers close outdated ones. Sessions are never resumed,
/// because resumption would skip all checks. Thread-safe.
public final class SwarmTls {
  /// The JDK neither issues nor keeps session tickets that would live longer than the 7 days
  /// allowed by RFC 8446 (4.6.1). There is no other way to disable tickets for one context.
  private static final int NO_TICKETS_SECONDS = 7 * 24 * 3600 + 1;

  private static final String CHACHA = "TLS_CHACHA20_POLY1305_SHA256";
  private static final List<String> AES =
      List.of("TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256");

  private final Predicate<String> removedNodes;
  private final InstantSource clock;
  private volatile RotatingKey.Generations generations;
  private @Nullable SSLContext forManagers;

  /// @param removedNodes whether a node was removed from the swarm although its certificate is
  ///   still valid. Called in each handshake, on its thread, so it must not block
  public SwarmTls(NodeIdentity identity, Predicate<String> removedNodes, InstantSource clock) {
    this.generations = new RotatingKey.Generations(identity, identity);
    this.removedNodes = removedNodes;
    this.clock = clock;
  }

  /// Uses `identity` for all new handshakes: its certificate, key and roots.
  public synchronized void update(NodeIdentity identity) {
    generations = new RotatingKey.Generations(identity, generations.current());
    forManagers = null;
  }

  /// For clients that keep connections to managers. Returns the same context until the next {@link
  /// #update}; a connection that was opened with an earlier one must not be reused.
  public synchronized SSLContext forManagers() {
    if (forManagers == null) {
      forManagers = mutual(Set.of(NodeRole.MANAGER));
    }
    return forManagers;
  }

  /// Whether the peer of an open connection was verified with a root that is no longer trusted.
  public boolean hasUntrustedRoot(SSLSession session) {
    try {
      var chain = Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast);
      var opened = Instant.ofEpochMilli(session.getCreationTime());
      TrustPath.check(chain.toList(), identity().roots(), opened);
      return false;
    } catch (SSLPeerUnverifiedException _) {
      return false; // a host that joins, or an unfinished handshake
    } catch (CertificateException _) {
      return true;
    }
  }

  public NodeIdentity identity() {
    return generations.current();
  }

  /// For both ends of a connection between members. The peer must have one of `peerRoles`. A server
  /// must require the client's certificate; without that request, all handshakes fail.
  public SSLContext mutual(Set<NodeRole> peerRoles) {
    var roles = EnumSet.copyOf(peerRoles);
    return context(new RotatingKey(() -> generations, true), peersOf(roles));
  }

  /// For a client that shows no certificate, because the manager may refuse it.
  public SSLContext withoutCertificate() {
    return context(null, peersOf(Set.of(NodeRole.MANAGER)));
  }

  /// For the port where hosts join. A client may omit its certificate, but an invalid one is
  /// refused. The server must check {@link PeerIdentity#of(SSLSession)} before it serves a member.
  public SSLContext welcoming(Set<NodeRole> peerRoles) {
    var roles = EnumSet.copyOf(peerRoles);
    return context(new RotatingKey(() -> generations, false), peersOf(roles));
  }

  /// For the client's end of all contexts.
  public static SSLParameters clientParameters() {
    var parameters = new SSLParameters();
    parameters.setProtocols(new String[] {Protocol.TLS13});
    parameters.setCipherSuites(cipherSuites());
    return parameters;
  }

  /// Cipher suites of a server, best first. A JVM with C1 only, such as the demo's, does not use
  /// the CPU's AES instructions: there, ChaCha20 takes a quarter of the time.
  public static String[] cipherSuites() {
    return cipherSuites(System.getProperty("java.vm.info", ""));
  }

  static String[] cipherSuites(String jvm) {
    boolean isSecondCompilerOff = jvm.contains("emulated-client");
    var suites = new ArrayList<>(AES);
    suites.add(isSecondCompilerOff ? 0 : suites.size(), CHACHA);
    return suites.toArray(String[]::new);
  }

  /// Step one of joining: a client that accepts any server, only for fetching the root certificate,
  /// which is public and is then verified with {@link JoinToken#verifiedRoot}. Never send a secret
  /// over it, and never trust anything else it returns.
  public static SSLContext fetchingRoot() {
    return context(null, new UncheckedPeer());
  }

  /// Step two of joining: a client without a certificate that accepts only managers under `root`.
  /// The join token can be sent over it.
  ///
  /// @param root from {@link JoinToken#verifiedRoot}
  public static SSLContext trusting(X509Certificate root, InstantSource clock) {
    return trusting(List.of(root), clock);
  }

  /// The same for a member whose own certificate is refused.
  public static SSLContext trusting(List<X509Certificate> roots, InstantSource clock) {
    return context(
        null,
        new PeerTrust(() -> roots, peer -> requireRole(peer, Set.of(NodeRole.MANAGER)), clock));
  }

  private PeerTrust peersOf(Set<NodeRole> roles) {
    return new PeerTrust(() -> identity().roots(), peer -> requireMember(peer, roles), clock);
  }

  private void requireMember(PeerIdentity peer, Set<NodeRole> roles) throws CertificateException {
    if (!peer.clusterId().equals(identity().clusterId())) {
      throw new CertificateException("node " + peer.nodeId() + " belongs to another swarm");
    }
    requireRole(peer, roles);
    if (removedNodes.test(peer.nodeId())) {
      throw new CertificateException("node " + peer.nodeId() + " was removed from the swarm");
    }
  }

  private static void requireRole(PeerIdentity peer, Set<NodeRole> roles)
      throws CertificateException {
    if (!roles.contains(peer.role())) {
      throw new CertificateException(
          "node " + peer.nodeId() + " may not do this as " + peer.unit());
    }
  }

  private static SSLContext context(@Nullable KeyManager key, TrustManager trust) {
    try {
      var context = SSLContext.getInstance(Protocol.TLS13);
      var keys = key == null ? new KeyManager[0] : new KeyManager[] {key};
      context.init(keys, new TrustManager[] {trust}, new SecureRandom());
      for (var cache :
          List.of(context.getServerSessionContext(), context.getClientSessionContext())) {
        cache.setSessionTimeout(NO_TICKETS_SECONDS);
        // Otherwise the JDK keeps up to 20,480 sessions for that long. A size of 0 means no limit.
        cache.setSessionCacheSize(1);
      }
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + Protocol.TLS13, e);
    }
  }

  /// Accepts any server and no client. Safe only for fetching the root certificate, which the join
  /// token's digest then verifies.
  static final class UncheckedPeer extends X509ExtendedTrustManager {
    @Override
    public void checkServerTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable Socket socket) {}

    @Override
    public void checkServerTrusted(
        X509Certificate @Nullable [] chain,
        @Nullable String authType,
        @Nullable SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate @Nullable [] chain, @Nullable String authType) {}

    @Override
    public void checkClientTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable Socket socket) {
      throw noServer();
    }

    @Override
    public void checkClientTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable SSLEngine engine) {
      throw noServer();
    }

    @Override
    public void checkClientTrusted(X509Certificate @Nullable [] chain, @Nullable String authType) {
      throw noServer();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }

    private static IllegalStateException noServer() {
      return new IllegalStateException("the context for fetching the root is not for servers");
    }
  }

  /// Verifies the peer of each handshake: its chain, validity, purpose, and then its identity.
  ///
  /// It does not compare the peer with the dialled address, on purpose. Nodes have several
  /// addresses, change them, and sit behind NAT, so certificates contain no address. The peer must
  /// be a member of this swarm with the right role, which CN, OU and O prove. Because this is an
  /// *extended* trust manager, the JDK adds no check of host names, whatever endpoint
  /// identification a caller sets.
  static final class PeerTrust extends X509ExtendedTrustManager {
    private static final String SERVER_PURPOSE = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_PURPOSE = "1.3.6.1.5.5.7.3.2";

    /// Additional checks for a peer with a valid certificate.
    @FunctionalInterface
    interface Policy {
      void check(PeerIdentity peer) throws CertificateException;
    }

    private final Supplier<List<X509Certificate>> roots;
    private final Policy policy;
    private final InstantSource clock;

    PeerTrust(Supplier<List<X509Certificate>> roots, Policy policy, InstantSource clock) {
      this.roots = roots;
      this.policy = policy;
      this.clock = clock;
    }

    @Override
    public void checkClientTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable Socket socket)
        throws CertificateException {
      check(chain, CLIENT_PURPOSE, Protocol.isTls13(socket));
    }

    @Override
    public void checkServerTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable Socket socket)
        throws CertificateException {
      check(chain, SERVER_PURPOSE, Protocol.isTls13(socket));
    }

    @Override
    public void checkClientTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable SSLEngine engine)
        throws CertificateException {
      check(chain, CLIENT_PURPOSE, Protocol.isTls13(engine));
    }

    @Override
    public void checkServerTrusted(
        X509Certificate @Nullable [] chain, @Nullable String authType, @Nullable SSLEngine engine)
        throws CertificateException {
      check(chain, SERVER_PURPOSE, Protocol.isTls13(engine));
    }

    /// Without the connection, the protocol is unknown, so the peer is refused. The JDK never calls
    /// this.
    @Override
    public void checkClientTrusted(X509Certificate @Nullable [] chain, @Nullable String authType)
        throws CertificateException {
      check(chain, CLIENT_PURPOSE, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate @Nullable [] chain, @Nullable String authType)
        throws CertificateException {
      check(chain, SERVER_PURPOSE, false);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return roots.get().toArray(X509Certificate[]::new);
    }

    private void check(X509Certificate @Nullable [] chain, String purpose, boolean isTls13)
        throws CertificateException {
      if (!isTls13) {
        throw new CertificateException("only TLS 1.3 is spoken in a swarm");
      }
      if (chain == null || chain.length == 0) {
        throw new CertificateException("the peer showed no certificate");
      }
      TrustPath.check(List.of(chain), roots.get(), clock.instant());
      var purposes = chain[0].getExtendedKeyUsage();
      if (purposes == null || !purposes.contains(purpose)) {
        throw new CertificateException("certificate is not for this end of a connection");
      }
      try {
        policy.check(PeerIdentity.of(chain[0]));
      } catch (CaException e) {
        throw new CertificateException(e.getMessage(), e);
      }
    }
  }

  /// Supplies the node's current certificate in each new handshake.
  ///
  /// The JDK first asks for an alias, and then for its chain and its key in two further calls. So
  /// an alias names one generation, and the previous generation stays available: a rotation in
  /// between cannot combine a chain with the wrong key.
  static final class RotatingKey extends X509ExtendedKeyManager {
    private static final String KEY_TYPE = "EC";

    private final Supplier<Generations> identity;
    private final boolean isPeerRequired;

    /// @param previous equal to `current` until the first rotation
    record Generations(NodeIdentity current, NodeIdentity previous) {}

    /// @param isPeerRequired whether a server must have requested the client's certificate
    RotatingKey(Supplier<Generations> identity, boolean isPeerRequired) {
      this.identity = identity;
      this.isPeerRequired = isPeerRequired;
    }

    @Override
    public @Nullable String chooseClientAlias(
        String @Nullable [] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return keyTypes == null ? null : alias(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String @Nullable [] keyTypes, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return keyTypes == null ? null : alias(keyTypes);
    }

    /// Fails closed: a server that does not request a certificate, or does not insist on TLS 1.3,
    /// gets no certificate, and so no connection.
    @Override
    public @Nullable String chooseServerAlias(
        @Nullable String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
      if (keyType == null || !Protocol.isTls13(socket)) {
        return null;
      }
      boolean isDemanded = socket instanceof SSLSocket tls && tls.getNeedClientAuth();
      return isPeerRequired && !isDemanded ? null : alias(keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        @Nullable String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      if (keyType == null || engine == null || !Protocol.isTls13(engine)) {
        return null;
      }
      return isPeerRequired && !engine.getNeedClientAuth() ? null : alias(keyType);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(@Nullable String alias) {
      var found = find(alias);
      return found == null ? null : found.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(@Nullable String alias) {
      var found = find(alias);
      return found == null ? null : found.key().privateKey();
    }

    @Override
    public String @Nullable [] getClientAliases(
        @Nullable String keyType, Principal @Nullable [] issuers) {
      return null; // only asked by tools that list keys
    }

    @Override
    public String @Nullable [] getServerAliases(
        @Nullable String keyType, Principal @Nullable [] issuers) {
      return null;
    }

    private @Nullable String alias(String... keyTypes) {
      return Arrays.asList(keyTypes).contains(KEY_TYPE) ? aliasOf(identity.get().current()) : null;
    }

    private @Nullable NodeIdentity find(@Nullable String alias) {
      var known = identity.get();
      if (aliasOf(known.current()).equals(alias)) {
        return known.current();
      }
      return aliasOf(known.previous()).equals(alias) ? known.previous() : null;
    }

    private static String aliasOf(NodeIdentity identity) {
      return identity.certificate().leaf().getSerialNumber().toString(Character.MAX_RADIX);
    }
  }
}
