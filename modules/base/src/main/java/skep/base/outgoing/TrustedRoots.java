package skep.base.outgoing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import skep.text.Failures;

/// The root certificates of outgoing TLS. Independent of `javax.net.ssl.trustStore`.
public final class TrustedRoots {
  /// The first readable one is the host's CA bundle.
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt", // Debian, Ubuntu, Alpine, Arch, NixOS
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora, RHEL, Amazon Linux
          "/etc/pki/tls/certs/ca-bundle.crt", // their older releases
          "/etc/ssl/ca-bundle.pem", // SUSE
          "/etc/ssl/cert.pem"); // macOS, BSD

  private static final Pattern PEM =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

  /// Soft, because parsed roots take megabytes and a daemon needs them a few times a day.
  private static SoftReference<Loaded> cache = new SoftReference<>(null);

  private record Loaded(String bundle, SSLContext context) {}

  private TrustedRoots() {}

  /// Trusts the host's CA bundle as it is now (or `SSL_CERT_FILE`), and the Java runtime's roots.
  public static synchronized SSLContext ofHost(Map<String, String> environment) throws IOException {
    var bundle = bundle(environment.getOrDefault("SSL_CERT_FILE", ""));
    var loaded = cache.get();
    if (loaded == null || !loaded.bundle().equals(bundle)) {
      var roots = new LinkedHashSet<>(parse(bundle));
      roots.addAll(ofRuntime());
      loaded = new Loaded(bundle, context(roots));
      cache = new SoftReference<>(loaded);
    }
    return loaded.context();
  }

  /// Trusts these certificates and no others.
  static SSLContext only(String pem) throws IOException {
    var roots = parse(pem);
    if (roots.isEmpty()) {
      throw new IOException("the configured CA certificate is not valid PEM");
    }
    return context(roots);
  }

  private static String bundle(String override) throws IOException {
    if (override.isEmpty()) {
      var file = BUNDLES.stream().map(Path::of).filter(Files::isReadable).findFirst();
      return file.isEmpty() ? "" : Files.readString(file.get(), ISO_8859_1);
    }
    try {
      return Files.readString(Path.of(override), ISO_8859_1);
    } catch (IOException e) {
      throw new IOException("cannot read SSL_CERT_FILE " + override, e);
    }
  }

  private static List<Certificate> parse(String pem) {
    var roots = new ArrayList<Certificate>();
    var blocks = PEM.matcher(pem);
    while (blocks.find()) {
      try {
        var block = new ByteArrayInputStream(blocks.group().getBytes(ISO_8859_1));
        roots.add(CertificateFactory.getInstance("X.509").generateCertificate(block));
      } catch (CertificateException _) {
        // One malformed root must not disable all the others.
      }
    }
    return roots;
  }

  /// Empty if the runtime has none: a distribution's `cacerts` may be a dangling link.
  static List<Certificate> ofRuntime() {
    var file = Path.of(System.getProperty("java.home", ""), "lib", "security", "cacerts");
    try (var in = Files.newInputStream(file)) {
      var store = KeyStore.getInstance("PKCS12"); // also reads JKS
      store.load(in, null);
      var roots = new ArrayList<Certificate>();
      for (var alias : Collections.list(store.aliases())) {
        if (store.isCertificateEntry(alias)) {
          roots.add(store.getCertificate(alias));
        }
      }
      return List.copyOf(roots);
    } catch (IOException | GeneralSecurityException _) {
      return List.of();
    }
  }

  private static SSLContext context(Collection<Certificate> roots) throws IOException {
    try {
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (var root : roots) {
        store.setCertificateEntry("root" + store.size(), root);
      }
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot load the CA certificates: " + Failures.message(e), e);
    }
  }
}
