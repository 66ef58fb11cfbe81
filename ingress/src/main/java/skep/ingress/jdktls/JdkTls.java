package skep.ingress.jdktls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;
import skep.ingress.tls.TlsLibrary;
import skep.text.Failures;

/// The JDK's TLS.
public final class JdkTls implements TlsLibrary {
  private static final char[] NO_PASSWORD = {};

  @Override
  public String version() {
    return "JDK " + Runtime.version();
  }

  @Override
  public TlsCertificate load(String chainPem, String keyPem) throws TlsException {
    try {
      var chain =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(
                  new ByteArrayInputStream(chainPem.getBytes(StandardCharsets.US_ASCII)));
      if (chain.isEmpty()) {
        throw new TlsException("there is no certificate");
      }
      var publicKey = chain.iterator().next().getPublicKey();
      var text = keyPem.replaceAll("-----[^-]+-----", "");
      var key =
          KeyFactory.getInstance(publicKey.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(text)));
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, NO_PASSWORD);
      store.setKeyEntry("web", key, NO_PASSWORD, chain.toArray(Certificate[]::new));
      var keys = KeyManagerFactory.getInstance("PKIX");
      keys.init(store, NO_PASSWORD);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), null, null);
      return new Loaded(context);
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new TlsException("the certificate cannot be used: " + Failures.message(e), e);
    }
  }

  @Override
  public TlsConnection accept(
      TlsCertificate certificate, List<String> protocols, boolean isVersion13) {
    if (!(certificate instanceof Loaded(var context))) {
      throw new IllegalArgumentException("a certificate of another library");
    }
    var engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
    // Suites of TLS 1.3 name no key exchange.
    engine.setEnabledCipherSuites(
        Stream.of(engine.getEnabledCipherSuites())
            .filter(suite -> !suite.contains("_WITH_") || CIPHERS_12.contains(suite))
            .toArray(String[]::new));
    // By a function, since a client that speaks none of them would be refused otherwise.
    engine.setHandshakeApplicationProtocolSelector(
        (_, offered) -> protocols.stream().filter(offered::contains).findFirst().orElse(""));
    return new JdkConnection(engine);
  }

  private record Loaded(SSLContext context) implements TlsCertificate {}
}
