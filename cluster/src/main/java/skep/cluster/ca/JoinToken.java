package skep.cluster.ca;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;
import skep.cluster.ca.RandomIds.Base36;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.Node.NodeRole;

/// Join token: a pin of the swarm's root CA and a shared secret that determines the role. Its text
/// is `SKEPTKN-1-<root digest>-<secret>`. The layout is Swarm's; the prefix is not, because the
/// digest covers something else and neither product could use the other's token.
///
/// `toString` hides the secret; {@link #text} returns the whole token.
///
/// @param rootDigest 50 base-36 digits, see {@link RootCa#digest()}
public record JoinToken(String rootDigest, Secret secret) {
  /// Message for text that is not a join token.
  public static final String INVALID = "invalid join token";

  /// Message for a token whose secret is not, or no longer, valid in this swarm.
  public static final String REFUSED = "A valid join token is necessary to join this cluster";

  private static final String PREFIX = "SKEPTKN-1-";
  private static final String FOREIGN_PREFIX = "SWMTKN-";
  private static final Pattern TOKEN =
      Pattern.compile(PREFIX + "(?<digest>[0-9a-z]{50})-(?<secret>[0-9a-z]{25})");
  private static final int DIGEST_BITS = 256;

  /// The secret part. Compared in constant time.
  ///
  /// @param text 25 base-36 digits, 128 random bits
  public record Secret(String text) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Secret that && isSame(text, that.text);
    }

    @Override
    public int hashCode() {
      return text.hashCode();
    }

    @Override
    public String toString() {
      return "***";
    }
  }

  public JoinToken {
    if (!TOKEN.matcher(PREFIX + rootDigest + "-" + secret.text()).matches()
        || Base36.decode(rootDigest).bitLength() > DIGEST_BITS) {
      throw new IllegalArgumentException(INVALID);
    }
  }

  /// A token with a new secret, for a new swarm or to replace a leaked one.
  public static JoinToken random(String rootDigest, SecureRandom random) {
    return new JoinToken(rootDigest, new Secret(new RandomIds(random).get()));
  }

  /// @throws CaException with {@link #INVALID}, or with advice for a token of Docker Swarm; never
  ///   quotes the text
  public static JoinToken parse(String text) throws CaException {
    var matcher = TOKEN.matcher(text);
    if (matcher.matches()) {
      try {
        return new JoinToken(matcher.group("digest"), new Secret(matcher.group("secret")));
      } catch (IllegalArgumentException _) {
        throw new CaException(INVALID);
      }
    }
    if (text.startsWith(FOREIGN_PREFIX)) {
      throw new CaException(
          "this is a Docker Swarm token, not a skep token;"
              + " run `skep swarm join-token` on a manager");
    }
    throw new CaException(INVALID);
  }

  /// The whole token, with its secret.
  public String text() {
    return PREFIX + rootDigest + "-" + secret.text();
  }

  /// The certificate in `rootsPem` that this token pins; during a rotation there are two.
  /// `rootsPem` is untrusted input: only a certificate with the right digest is returned.
  ///
  /// @throws CaException when no certificate matches
  public X509Certificate verifiedRoot(String rootsPem) throws CaException {
    for (var root : Pem.certificates(rootsPem)) {
      if (RootCa.digest(root).equals(rootDigest)) {
        return root;
      }
    }
    throw new CaException("remote CA does not match fingerprint. Expected: " + hexDigest());
  }

  /// The role that this token gives in a swarm with these two tokens. Both are always compared in
  /// full, so the time taken reveals nothing.
  ///
  /// @throws CaException with {@link #REFUSED} when neither matches
  public NodeRole roleAmong(JoinToken worker, JoinToken manager) throws CaException {
    boolean isWorker = isSame(text(), worker.text());
    boolean isManager = isSame(text(), manager.text());
    if (!isWorker && !isManager) {
      throw new CaException(REFUSED);
    }
    return isManager ? NodeRole.MANAGER : NodeRole.WORKER;
  }

  @Override
  public String toString() {
    return PREFIX + rootDigest + "-" + secret;
  }

  private String hexDigest() {
    var digits = Base36.decode(rootDigest).toString(16);
    return "0".repeat(DIGEST_BITS / 4 - digits.length()) + digits;
  }

  private static boolean isSame(String one, String other) {
    return MessageDigest.isEqual(one.getBytes(US_ASCII), other.getBytes(US_ASCII));
  }
}
