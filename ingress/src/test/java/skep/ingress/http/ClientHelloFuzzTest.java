package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Fuzzing;
import skep.ingress.http.ClientHello.Reading;

/// Any bytes get a reading, and later bytes do not change one that is complete.
@Tag("slow")
@Tag("long")
public class ClientHelloFuzzTest {
  @Test
  void first_messages(@TempDir Path directory) throws Exception {
    var client = SSLContext.getDefault().createSSLEngine();
    var parameters = client.getSSLParameters();
    parameters.setServerNames(List.of(new SNIHostName("app.example.com")));
    parameters.setApplicationProtocols(new String[] {"h2", ClientHello.ACME});
    client.setSSLParameters(parameters);
    client.setUseClientMode(true);
    var hello = ByteBuffer.allocate(32 * 1024);
    client.wrap(ByteBuffer.allocate(0), hello);

    Fuzzing.run(
        getClass(), directory, List.of(new String(hello.array(), 0, hello.position(), ISO_8859_1)));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    var whole = ClientHello.read(input, input.length);
    int half = input.length / 2;
    var part = ClientHello.read(input, half);
    assertEquals(ClientHello.read(Arrays.copyOf(input, half), half), part);
    if (part instanceof Reading.Complete) {
      assertEquals(part, whole);
    }
    if (whole instanceof Reading.Complete(var hello)) {
      assertEquals(hello.host().toLowerCase(Locale.ROOT), hello.host());
      assertTrue(hello.host().chars().allMatch(c -> c > ' ' && c < 0x7f), hello.host());
    }
  }
}
