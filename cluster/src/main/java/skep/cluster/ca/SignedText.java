package skep.cluster.ca;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.Fields;

/// A text with its author's signature and certificate. It authenticates a removed node, whose
/// certificate is refused in a TLS handshake.
@Json
public record SignedText(
    @Json.Property("Text") String text,
    @Json.Property("Chain") String chainPem,
    @Json.Property("Signature") String signature) {
  private static final String ALGORITHM = "SHA256withECDSA";

  /// Separates these signatures from all others of the same key.
  private static final String CONTEXT = "skep signed text\n";

  public SignedText {
    text = Fields.text(text);
    chainPem = Fields.text(chainPem);
    signature = Fields.text(signature);
  }

  public static SignedText of(String text, NodeIdentity author) {
    try {
      var signer = Signature.getInstance(ALGORITHM);
      signer.initSign(author.key().privateKey());
      signer.update((CONTEXT + text).getBytes(UTF_8));
      var signature = Base64.getEncoder().encodeToString(signer.sign());
      return new SignedText(text, author.certificate().chainPem(), signature);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + ALGORITHM, e);
    }
  }

  /// Empty unless the author has a valid certificate of the reader's swarm.
  public Optional<PeerIdentity> author(NodeIdentity reader, Instant now) {
    try {
      var chain = Pem.certificates(chainPem);
      TrustPath.check(chain, reader.roots(), now);
      var verifier = Signature.getInstance(ALGORITHM);
      verifier.initVerify(chain.getFirst());
      verifier.update((CONTEXT + text).getBytes(UTF_8));
      var author = PeerIdentity.of(chain.getFirst());
      return verifier.verify(Base64.getDecoder().decode(signature))
              && author.clusterId().equals(reader.clusterId())
          ? Optional.of(author)
          : Optional.empty();
    } catch (GeneralSecurityException | CaException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
