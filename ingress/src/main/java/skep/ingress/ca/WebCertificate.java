package skep.ingress.ca;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;

/// A certificate of a web server with its key, as it was read from PEM text.
///
/// @param hosts that the certificate is for, sorted; `*.example.com` is for all names below
/// @param chainPem the certificate, then those of its issuers
/// @param keyPem PKCS #8; a secret
/// @param issuer for people
/// @param renewalId by which a CA knows the certificate (RFC 9773); empty if it has none
public record WebCertificate(
    List<String> hosts,
    String chainPem,
    String keyPem,
    String issuer,
    Instant notBefore,
    Instant notAfter,
    String renewalId) {
  private static final int DNS_NAME = 2;
  private static final byte[] PROBE = {'s', 'k', 'e', 'p'};

  /// Reads what a user or a CA gave.
  ///
  /// @param chainPem may hold other things, too, such as the key
  /// @throws CaException naming what is wrong with them
  public static WebCertificate read(String chainPem, String keyPem) throws CaException {
    var chain = Pem.certificates(chainPem);
    var leaf = chain.getFirst();
    var key = key(keyPem);
    if (!isPair(key, leaf)) {
      throw new CaException(
          "the key does not belong to the first certificate, which is for "
              + String.join(", ", hosts(leaf)));
    }
    for (int i = 1; i < chain.size(); i++) {
      if (!chain
          .get(i - 1)
          .getIssuerX500Principal()
          .equals(chain.get(i).getSubjectX500Principal())) {
        throw new CaException(
            "certificate %d of the chain did not issue the one before it".formatted(i + 1));
      }
    }
    var hosts = hosts(leaf);
    if (hosts.isEmpty()) {
      throw new CaException("the certificate names no host (no subject alternative name)");
    }
    return new WebCertificate(
        hosts,
        Pem.write(chain),
        Pem.write(key),
        issuer(leaf),
        leaf.getNotBefore().toInstant(),
        leaf.getNotAfter().toInstant(),
        renewalId(leaf));
  }

  /// The key as files have it: PKCS #8, or the older forms of OpenSSL.
  private static PrivateKey key(String pem) throws CaException {
    try (var parser = new PEMParser(new StringReader(pem))) {
      var converter = new JcaPEMKeyConverter();
      for (var part = parser.readObject(); part != null; part = parser.readObject()) {
        switch (part) {
          case PrivateKeyInfo info -> {
            return converter.getPrivateKey(info);
          }
          case PEMKeyPair pair -> {
            return converter.getPrivateKey(pair.getPrivateKeyInfo());
          }
          case PKCS8EncryptedPrivateKeyInfo _, PEMEncryptedKeyPair _ ->
              throw new CaException(
                  "the key is encrypted; decrypt it first: openssl pkey -in KEY | skep certificate"
                      + " add NAME CHAIN -");
          default -> {} // parameters of a curve, certificates
        }
      }
    } catch (CaException e) {
      throw e;
    } catch (IOException | IllegalArgumentException _) {
      // The cause is dropped: it may quote the key.
      throw new CaException("the key cannot be read");
    }
    throw new CaException("there is no private key in PEM");
  }

  private static boolean isPair(PrivateKey key, X509Certificate certificate) {
    var algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC", "ECDSA" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      var signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(PROBE);
      var signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      return false; // keys of different kinds
    }
  }

  private static List<String> hosts(X509Certificate leaf) throws CaException {
    try {
      Collection<List<?>> names =
          Optional.ofNullable(leaf.getSubjectAlternativeNames()).orElse(List.of());
      var hosts = new TreeSet<String>();
      for (var name : names) {
        if (name.getFirst().equals(DNS_NAME)) {
          hosts.add(String.valueOf(name.get(1)).toLowerCase(Locale.ROOT));
        }
      }
      return new ArrayList<>(hosts);
    } catch (GeneralSecurityException e) {
      throw new CaException("the certificate's names cannot be read", e);
    }
  }

  /// The organisation or the name of the issuer.
  private static String issuer(X509Certificate leaf) {
    var name = leaf.getIssuerX500Principal().getName();
    for (var key : List.of("O=", "CN=")) {
      for (var part : name.split("(?<!\\\\),")) {
        if (part.startsWith(key)) {
          return part.substring(key.length()).replace("\\", "");
        }
      }
    }
    return name;
  }

  private static String renewalId(X509Certificate leaf) {
    try {
      var issuer =
          Optional.ofNullable(
                  new JcaX509CertificateHolder(leaf).getExtension(Extension.authorityKeyIdentifier))
              .map(extension -> AuthorityKeyIdentifier.getInstance(extension.getParsedValue()))
              .map(AuthorityKeyIdentifier::getKeyIdentifierOctets);
      var encoder = Base64.getUrlEncoder().withoutPadding();
      return issuer
          .map(id ->
              encoder.encodeToString(id)
                  + "."
                  + encoder.encodeToString(leaf.getSerialNumber().toByteArray()))
          .orElse("");
    } catch (GeneralSecurityException e) {
      throw new UncheckedIOException(new IOException("a parsed certificate has an encoding", e));
    }
  }

  @Override
  public String toString() {
    return "WebCertificate[hosts=" + hosts + ", keyPem=***]";
  }
}
