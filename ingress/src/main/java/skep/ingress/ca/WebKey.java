package skep.ingress.ca;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.WebAuthority;

/// Makes keys, requests and certificates for web servers, with ECDSA P-256.
///
/// @param random of the process
public record WebKey(SecureRandom random) {
  private static final String CURVE = "secp256r1";
  private static final String SIGNATURE = "SHA256withECDSA";
  private static final int SERIAL_BITS = 120;

  /// Clients' clocks may be behind.
  private static final Duration BACKDATE = Duration.ofHours(1);

  /// Browsers refuse certificates of local CAs that last longer than 825 days.
  private static final Duration VALIDITY = Duration.ofDays(90);

  private static final Duration ROOT_LIFE = Duration.ofDays(10L * 365);

  /// The proof that TLS-ALPN-01 asks for (RFC 8737).
  private static final ASN1ObjectIdentifier ACME_IDENTIFIER =
      new ASN1ObjectIdentifier("1.3.6.1.5.5.7.1.31");

  public KeyPair generate() {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec(CURVE), random);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + CURVE, e);
    }
  }

  /// A stored key, which has only its private part.
  public KeyPair pair(String pem) throws CaException {
    var privateKey = Pem.privateKey(pem);
    if (!(privateKey instanceof ECPrivateKey secret)) {
      throw new CaException("the key is not of the kind EC");
    }
    var curve = CustomNamedCurves.getByName(CURVE);
    var point = new FixedPointCombMultiplier().multiply(curve.getG(), secret.getS()).normalize();
    var place =
        new ECPoint(point.getAffineXCoord().toBigInteger(), point.getAffineYCoord().toBigInteger());
    try {
      var publicKey =
          KeyFactory.getInstance("EC")
              .generatePublic(new ECPublicKeySpec(place, secret.getParams()));
      return new KeyPair(publicKey, privateKey);
    } catch (GeneralSecurityException e) {
      throw new CaException("the key cannot be used", e);
    }
  }

  /// A request for a certificate of the key, in DER (PKCS #10).
  public byte[] request(KeyPair key, List<String> hosts) {
    try {
      var extensions = new ExtensionsGenerator();
      extensions.addExtension(Extension.subjectAlternativeName, false, names(hosts));
      return new JcaPKCS10CertificationRequestBuilder(new X500Name(new RDN[0]), key.getPublic())
          .addAttribute(PKCSObjectIdentifiers.pkcs_9_at_extensionRequest, extensions.generate())
          .build(new JcaContentSignerBuilder(SIGNATURE).build(key.getPrivate()))
          .getEncoded();
    } catch (IOException | OperatorCreationException e) {
      throw new IllegalStateException("cannot build a certificate request", e);
    }
  }

  /// The certificate that answers a check by TLS-ALPN-01. It is for this one question.
  ///
  /// @param proof SHA-256 of the key authorization
  public WebCertificate challenge(String host, byte[] proof, Instant now) throws CaException {
    var key = generate();
    var subject = subject(host);
    var builder = builder(subject, subject, key, now, Duration.ofDays(7));
    try {
      builder
          .addExtension(Extension.subjectAlternativeName, false, names(List.of(host)))
          .addExtension(ACME_IDENTIFIER, true, new DEROctetString(proof));
    } catch (IOException e) {
      throw new IllegalStateException("cannot build a certificate", e);
    }
    return read(List.of(signed(builder, key.getPrivate())), key.getPrivate());
  }

  /// A new CA for names that are not public.
  public WebAuthority createCa(String swarmId, Instant now) {
    var key = generate();
    var subject =
        new X500NameBuilder()
            .addRDN(BCStyle.O, "skep web CA")
            .addRDN(BCStyle.CN, "skep web CA " + swarmId)
            .build();
    var builder = builder(subject, subject, key, now, ROOT_LIFE);
    try {
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
          .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
          .addExtension(
              Extension.subjectKeyIdentifier,
              false,
              new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key.getPublic()));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot build a certificate", e);
    }
    var root = signed(builder, key.getPrivate());
    return WebAuthority.of(now, Pem.write(List.of(root)), Pem.write(key.getPrivate()));
  }

  /// A certificate of the swarm's own CA.
  public WebCertificate issue(WebAuthority ca, String host, Instant now) throws CaException {
    var root = Pem.certificates(ca.certificatePem()).getFirst();
    var key = generate();
    // By its encoding: clients compare the bytes.
    var ownName = X500Name.getInstance(root.getSubjectX500Principal().getEncoded());
    var builder = builder(ownName, subject(host), key, now, VALIDITY);
    try {
      var ids = new JcaX509ExtensionUtils();
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
          .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
          .addExtension(
              Extension.extendedKeyUsage,
              false,
              new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
          .addExtension(Extension.subjectAlternativeName, false, names(List.of(host)))
          .addExtension(
              Extension.authorityKeyIdentifier,
              false,
              ids.createAuthorityKeyIdentifier(root.getPublicKey()));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot build a certificate", e);
    }
    var leaf = signed(builder, Pem.privateKey(ca.keyPem()));
    return read(List.of(leaf), key.getPrivate());
  }

  private static WebCertificate read(List<X509Certificate> chain, PrivateKey key)
      throws CaException {
    return WebCertificate.read(Pem.write(chain), Pem.write(key));
  }

  private X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, KeyPair key, Instant now, Duration validity) {
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(SERIAL_BITS, random).setBit(SERIAL_BITS),
        Date.from(now.minus(BACKDATE)),
        Date.from(now.plus(validity)),
        subject,
        key.getPublic());
  }

  /// A common name has at most 64 characters; clients read the alternative names only.
  private static X500Name subject(String host) {
    return new X500NameBuilder()
        .addRDN(BCStyle.CN, host.length() > 64 ? host.substring(host.length() - 64) : host)
        .build();
  }

  private static GeneralNames names(List<String> hosts) {
    return new GeneralNames(
        hosts.stream()
            .map(host -> new GeneralName(GeneralName.dNSName, host))
            .toArray(GeneralName[]::new));
  }

  private static X509Certificate signed(X509v3CertificateBuilder builder, PrivateKey key) {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE).build(key)));
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException("cannot sign a certificate", e);
    }
  }
}
