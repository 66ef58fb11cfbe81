package skep.ingress.tls;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.ingress.boring.BoringTls;

class BoringTlsTest extends TlsContract {
  @TempDir private static Path directory;

  private static TlsLibrary library;

  @BeforeAll
  static void load() throws IOException {
    library = BoringTls.load(directory);
  }

  @Override
  TlsLibrary library() {
    return library;
  }

  @Tag("slow")
  @Test
  void survives_2_000_cut_connections() throws Exception {
    cutConnections(2_000);
  }
}
