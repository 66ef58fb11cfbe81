package skep.ingress.tls;

/// Certificates for tests of a data path.
public final class SampleCertificates {
  private SampleCertificates() {}

  /// For a node that serves no HTTPS.
  public static HostCertificates none() {
    return new HostCertificates(
        () -> {
          throw new IllegalStateException("this node serves no HTTPS");
        },
        false);
  }
}
