package skep.ingress.tls;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.ingress.jdktls.JdkTls;

class JdkTlsTest extends TlsContract {
  private final TlsLibrary library = new JdkTls();

  @Override
  TlsLibrary library() {
    return library;
  }

  @Tag("slow")
  @Test
  void survives_300_cut_connections() throws Exception {
    cutConnections(300);
  }
}
