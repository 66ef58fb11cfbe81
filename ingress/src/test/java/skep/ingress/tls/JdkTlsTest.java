package skep.ingress.tls;

import skep.ingress.jdktls.JdkTls;

class JdkTlsTest extends TlsContract {
  private final TlsLibrary library = new JdkTls();

  @Override
  TlsLibrary library() {
    return library;
  }
}
