package skep.cluster.ca;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.cluster.seal.SealKey.SealException;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription.TlsInfo;
import skep.text.Failures;

/// Identity of a node: its certificate, the private key, and the roots it trusts. Key, certificate
/// and roots always match, but the certificate may have expired: the daemon must be able to report
/// that. `toString` hides the key.
///
/// Stored in a directory (0700) as `ca.crt`, `node.crt` and `node.key`, each 0600; the key is
/// sealed with the node's data key. Immutable.
public final class NodeIdentity {
  static final String ROOTS_FILE = "ca.crt";
  static final String CHAIN_FILE = "node.crt";
  static final String KEY_FILE = "node.key";

  /// Key of the next certificate. It exists from before `node.crt` is replaced until after.
  static final String NEXT_KEY_FILE = "node.key.next";

  private static final String SEALED_KEY = "SKEP SEALED KEY";
  private static final byte[] KEY_CONTEXT = "skep node key".getBytes(US_ASCII);
  private static final double EARLIEST_RENEWAL = 0.5;
  private static final double LATEST_RENEWAL = 0.8;
  private static final String HINT =
      "; restore it from a backup, or delete the node's state directory and join again";

  private final NodeKey key;
  private final NodeCertificate certificate;
  private final PeerIdentity self;

  private NodeIdentity(NodeKey key, NodeCertificate certificate, PeerIdentity self) {
    this.key = key;
    this.certificate = certificate;
    this.self = self;
  }

  /// Combines a key with the CA's response, which is untrusted input.
  ///
  /// @throws CaException when the certificate is for another key, or leads to none of its roots
  public static NodeIdentity of(NodeKey key, NodeCertificate certificate) throws CaException {
    if (!certificate.leaf().getPublicKey().equals(key.publicKey())) {
      throw new CaException("the certificate is for another key");
    }
    try {
      TrustPath.check(certificate.chain(), certificate.roots(), certificate.issuedAt());
    } catch (CertificateException e) {
      throw new CaException("certificate is not trusted in this swarm", e);
    }
    return new NodeIdentity(key, certificate, PeerIdentity.of(certificate.leaf()));
  }

  /// Whether `dir` contains an identity, valid or damaged, so whether this host has ever joined.
  public static boolean isSavedIn(Path dir) {
    return Files.exists(dir.resolve(CHAIN_FILE));
  }

  /// Reads what {@link #save} wrote, even if the save was interrupted.
  ///
  /// @throws CaException naming the missing, unreadable or damaged file, and what to do
  public static NodeIdentity load(Path dir, DataKeys dataKeys) throws CaException {
    var rootsFile = dir.resolve(ROOTS_FILE);
    var chainFile = dir.resolve(CHAIN_FILE);
    var roots = certificates(rootsFile);
    var certificate = new NodeCertificate(certificates(chainFile), roots);
    var key = keyOf(certificate.leaf(), dir, dataKeys);
    try {
      return of(key, certificate);
    } catch (CaException e) {
      throw damaged(chainFile, e);
    }
  }

  /// Writes the three files. After a crash at any point, either the old or the new identity can be
  /// loaded; for that, the roots must verify both, as they do in each step of a rotation. Only one
  /// writer at a time.
  ///
  /// @throws IOException naming the directory or file that cannot be written
  public void save(Path dir, DataKeys dataKeys) throws IOException {
    Directories.createPrivate(dir);
    AtomicFile.at(dir.resolve(ROOTS_FILE)).write(certificate.rootsPem());
    // Two renames are not atomic together. The key is first written under another name, so either
    // certificate finds its key after a crash.
    dataKeys.write(current -> {
      AtomicFile.at(dir.resolve(NEXT_KEY_FILE)).write(sealed(key, current));
      AtomicFile.at(dir.resolve(CHAIN_FILE)).write(certificate.chainPem());
      AtomicFile.rename(dir.resolve(NEXT_KEY_FILE), dir.resolve(KEY_FILE));
    });
  }

  /// Seals the saved key with the current data key, also that of an interrupted save.
  public static void reseal(Path dir, DataKeys dataKeys) throws IOException {
    dataKeys.write(_ -> {
      for (var file : List.of(dir.resolve(KEY_FILE), dir.resolve(NEXT_KEY_FILE))) {
        if (Files.exists(file)) {
          resealKey(file, dataKeys);
        }
      }
    });
  }

  private static void resealKey(Path file, DataKeys dataKeys) throws IOException {
    try {
      var sealed = dataKeys.resealed(Pem.single(SEALED_KEY, read(file)), KEY_CONTEXT);
      if (sealed.isPresent()) {
        AtomicFile.at(file).write(Pem.block(SEALED_KEY, sealed.get()));
      }
    } catch (CaException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  /// This node's identity as its peers see it.
  public PeerIdentity self() {
    return self;
  }

  public NodeKey key() {
    return key;
  }

  public NodeCertificate certificate() {
    return certificate;
  }

  public String nodeId() {
    return self.nodeId();
  }

  public NodeRole role() {
    return self.role();
  }

  public String clusterId() {
    return self.clusterId();
  }

  /// Leaf first.
  public List<X509Certificate> chain() {
    return certificate.chain();
  }

  public List<X509Certificate> roots() {
    return certificate.roots();
  }

  /// Issuer of this node's certificate, and the roots it trusts.
  public TlsInfo tlsInfo() {
    return RootCa.tlsInfo(issuer(), roots());
  }

  private X509Certificate issuer() {
    return Stream.concat(roots().stream(), chain().stream().skip(1))
        .filter(this::isIssuer)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("an identity leads to one of its roots"));
  }

  private boolean isIssuer(X509Certificate candidate) {
    try {
      certificate.leaf().verify(candidate.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  /// The same identity with other trusted roots, for the first and last step of a root rotation.
  ///
  /// @throws CaException when this certificate leads to none of them
  public NodeIdentity withRoots(List<X509Certificate> roots) throws CaException {
    return of(key, new NodeCertificate(certificate.chain(), roots));
  }

  /// When peers begin to refuse this certificate.
  public Instant expiry() {
    return certificate.leaf().getNotAfter().toInstant();
  }

  public boolean hasExpired(InstantSource clock) {
    return expiry().isBefore(clock.instant());
  }

  /// Time of its creation. Its validity begins earlier.
  public Instant issuedAt() {
    return certificate.issuedAt();
  }

  /// When to request the next certificate: a random time between 50 and 80 % of its lifetime, so
  /// that nodes that joined together do not renew together. May be in the past.
  public Instant renewAfter(RandomGenerator random) {
    // Counted from creation: for a one-hour certificate, the backdating alone is half of the
    // lifetime.
    var validity = Duration.between(certificate.issuedAt(), expiry());
    double fraction = random.nextDouble(EARLIEST_RENEWAL, LATEST_RENEWAL);
    return certificate.issuedAt().plusMillis((long) (validity.toMillis() * fraction));
  }

  @Override
  public String toString() {
    return "NodeIdentity[" + self + ", expires " + expiry() + "]";
  }

  private static List<X509Certificate> certificates(Path file) throws CaException {
    var pem = read(file);
    try {
      return Pem.certificates(pem);
    } catch (CaException e) {
      throw damaged(file, e);
    }
  }

  private static String sealed(NodeKey key, SealKey dataKey) {
    return Pem.block(SEALED_KEY, dataKey.seal(key.toPem().getBytes(US_ASCII), KEY_CONTEXT));
  }

  private static NodeKey keyOf(X509Certificate leaf, Path dir, DataKeys dataKeys)
      throws CaException {
    var next = dir.resolve(NEXT_KEY_FILE);
    if (Files.exists(next)) {
      try {
        return opened(read(next), leaf, dataKeys);
      } catch (CaException _) {
        // The save was interrupted before it replaced the certificate, so the old key is valid.
      }
    }
    var file = dir.resolve(KEY_FILE);
    var pem = read(file);
    try {
      return opened(pem, leaf, dataKeys);
    } catch (CaException e) {
      throw damaged(file, e);
    }
  }

  private static NodeKey opened(String pem, X509Certificate leaf, DataKeys dataKeys)
      throws CaException {
    try {
      var opened = dataKeys.openWithAny(Pem.single(SEALED_KEY, pem), KEY_CONTEXT);
      return NodeKey.fromPem(new String(opened, US_ASCII), leaf);
    } catch (SealException e) {
      throw new CaException(String.valueOf(e.getMessage()), e);
    }
  }

  private static String read(Path file) throws CaException {
    try {
      if (Files.size(file) > Pem.MAX_CHARS) {
        throw new CaException(file + " is damaged: too long" + HINT);
      }
      // A byte that is not ASCII makes the PEM invalid, which is reported as such.
      return new String(Files.readAllBytes(file), US_ASCII);
    } catch (NoSuchFileException e) {
      throw new CaException(file + " is missing" + HINT, e);
    } catch (IOException e) {
      throw new CaException("cannot read " + file + ": " + Failures.message(e), e);
    }
  }

  private static CaException damaged(Path file, CaException cause) {
    return new CaException(file + " is damaged: " + cause.getMessage() + HINT, cause);
  }
}
