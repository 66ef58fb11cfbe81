package skep.ingress;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.internal.tcnative.Buffer;
import io.netty.internal.tcnative.CertificateVerifier;
import io.netty.internal.tcnative.SSL;
import io.netty.internal.tcnative.SSLContext;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteLabels;

/// The groups of TLS over real sockets. The client is BoringSSL, since JDK 25 has no hybrid group.
@EnabledOnOs(OS.LINUX)
class KeyExchangeTest extends DataPathFixture {
  /// Less than a ClientHello with a hybrid key share.
  private static final int PACKET_BYTES = 536;

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(32 * 1024);

  @Override
  DataPath open(DataPathSettings settings) {
    return super.open(SampleSettings.withCertificates(settings, certificates));
  }

  /// In the third row, the proxy knows none of the key shares and asks for a second ClientHello.
  @ParameterizedTest
  @CsvSource({
    "X25519MLKEM768, X25519MLKEM768",
    "X25519MLKEM768:X25519:P-256, X25519MLKEM768",
    "P-521:MLKEM1024:X25519MLKEM768, X25519MLKEM768",
    "X25519, X25519",
    "P-256, P-256",
    "P-384, P-384"
  })
  void a_client_gets_its_group(String offered, String chosen) throws Exception {
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate("a.test")));
    var route = SampleRoutes.of(RouteLabels.route("a.test", "80"), "s1", "web", List.of());
    var table =
        new IngressTable(
            1, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
    long context = SSLContext.make(SSL.SSL_PROTOCOL_TLSV1_3, SSL.SSL_MODE_CLIENT);
    assertThat(SSLContext.setCurvesList(context, offered.split(":", -1))).isTrue();
    SSLContext.setCertVerifyCallback(
        context,
        new CertificateVerifier() {
          @Override
          public int verify(long ssl, byte[][] chain, String algorithm) {
            return X509_V_OK;
          }
        });
    long ssl = SSL.newSSL(context, false);
    try (var socket = Client.connect(port + 1)) {
      socket.setTcpNoDelay(true);
      long bio = SSL.bioNewByteBuffer(ssl, buffer.capacity());
      SSL.setTlsExtHostName(ssl, "a.test");
      for (int result = SSL.doHandshake(ssl); result != 1; result = SSL.doHandshake(ssl)) {
        assertThat(SSL.getError(ssl, result))
            .as(SSL.getLastError())
            .isEqualTo(SSL.SSL_ERROR_WANT_READ);
        exchange(socket, bio);
      }
      var request = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(US_ASCII);
      var plain = ByteBuffer.allocateDirect(request.length).put(0, request);
      send(socket, bio);
      SSL.bioSetByteBuffer(bio, Buffer.address(buffer), buffer.capacity(), true);
      SSL.writeToSSL(ssl, Buffer.address(plain), request.length);
      sendBuffer(socket, bio);
      while (SSL.readFromSSL(ssl, Buffer.address(plain), request.length) <= 0) {
        exchange(socket, bio);
      }

      assertThat(US_ASCII.decode(plain).toString()).startsWith("HTTP/1.1 503 ");
      assertThat(SSL.getGroupName(ssl)).isEqualTo(chosen);
    } finally {
      SSL.freeSSL(ssl);
      SSLContext.free(context);
    }
  }

  private void exchange(Socket socket, long bio) throws IOException {
    send(socket, bio);
    var received = new byte[buffer.capacity()];
    int bytes = socket.getInputStream().read(received);
    assertThat(bytes).as("bytes from the proxy").isPositive();
    SSL.bioSetByteBuffer(bio, Buffer.address(buffer.put(0, received)), bytes, false);
  }

  /// Sends the client's handshake messages.
  private void send(Socket socket, long bio) throws IOException {
    SSL.bioSetByteBuffer(bio, Buffer.address(buffer), buffer.capacity(), true);
    SSL.bioFlushByteBuffer(bio);
    sendBuffer(socket, bio);
  }

  private void sendBuffer(Socket socket, long bio) throws IOException {
    var bytes = new byte[buffer.capacity() - SSL.bioLengthByteBuffer(bio)];
    buffer.get(0, bytes);
    SSL.bioClearByteBuffer(bio);
    for (int at = 0; at < bytes.length; at += PACKET_BYTES) {
      socket.getOutputStream().write(bytes, at, Math.min(PACKET_BYTES, bytes.length - at));
    }
  }
}
