package skep.ingress.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.http.ClientHello.Reading;

class ClientHelloTest {
  private static final long SEED = Long.getLong("skep.seed", 20261224);

  @Test
  void names_the_host_and_the_protocols() throws Exception {
    var bytes = hello("App.Example.com", "h2", "http/1.1");

    assertThat(ClientHello.read(bytes, bytes.length))
        .isEqualTo(
            new Reading.Complete(
                new ClientHello("app.example.com", List.of("h2", "http/1.1"), true)));
  }

  @Test
  void a_client_may_name_nothing() throws Exception {
    var bytes = hello("");

    assertThat(ClientHello.read(bytes, bytes.length))
        .isEqualTo(new Reading.Complete(new ClientHello("", List.of(), true)));
  }

  @Test
  void recognizes_an_acme_challenge() throws Exception {
    var bytes = hello("app.example.com", "acme-tls/1");

    assertThat(ClientHello.read(bytes, bytes.length))
        .isInstanceOfSatisfying(
            Reading.Complete.class, read -> assertThat(read.hello().isAcme()).isTrue());
  }

  @Test
  void waits_for_every_missing_byte() throws Exception {
    var bytes = hello("app.example.com", "h2");

    for (int length = 0; length < bytes.length; length++) {
      assertThat(ClientHello.read(bytes, length))
          .as("%d bytes", length)
          .isInstanceOf(Reading.Incomplete.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"1", "7", "100", "200"})
  void joins_a_message_of_several_records(int size) throws Exception {
    var whole = hello("app.example.com", "h2");
    var split = new ByteArrayOutputStream();
    for (int at = 5; at < whole.length; at += size) {
      int part = Math.min(size, whole.length - at);
      split.writeBytes(new byte[] {22, 3, 1, (byte) (part >> 8), (byte) part});
      split.write(whole, at, part);
    }

    assertThat(ClientHello.read(split.toByteArray(), split.size()))
        .isEqualTo(ClientHello.read(whole, whole.length));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GET / HTTP/1.1       | no TLS handshake
          \\x16\\x02\\x00       | unknown version of TLS
          \\x16\\x03\\x01\\x00\\x00 | a TLS record of 0 bytes
          \\x16\\x03\\x01\\xff\\xff | a TLS record of 65535 bytes
          \\x16\\x03\\x01\\x00\\x04\\x02\\x00\\x00\\x00 | the first message is not a ClientHello
          \\x16\\x03\\x01\\x00\\x04\\x01\\x00\\x00\\x00 | a ClientHello that ends too early
          \\x16\\x03\\x01\\x00\\x04\\x01\\xff\\xff\\xff | a ClientHello of 16777219 bytes
          """)
  void refuses_what_is_none(String text, String reason) {
    var bytes = bytes(text);

    assertThat(ClientHello.read(bytes, bytes.length)).isEqualTo(new Reading.Refused(reason));
  }

  @Test
  void survives_damage() throws Exception {
    var random = new Random(SEED);
    var good = hello("app.example.com", "h2", "http/1.1");
    for (int round = 0; round < 20_000; round++) {
      var bytes = Arrays.copyOf(good, good.length - random.nextInt(3));
      for (int changes = random.nextInt(1, 6); changes > 0; changes--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      int length = random.nextInt(bytes.length + 1);

      assertThat(ClientHello.read(bytes, length)).as("seed %d, round %d", SEED, round).isNotNull();
    }
  }

  /// As the JDK's client writes it.
  private static byte[] hello(String host, String... protocols) throws Exception {
    var engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    var parameters = engine.getSSLParameters();
    if (!host.isEmpty()) {
      parameters.setServerNames(List.of(new SNIHostName(host)));
    }
    parameters.setApplicationProtocols(protocols);
    engine.setSSLParameters(parameters);
    var written = ByteBuffer.allocate(32 * 1024);
    engine.wrap(ByteBuffer.allocate(0), written);
    return Arrays.copyOf(written.array(), written.position());
  }

  private static byte[] bytes(String text) {
    var bytes = new ArrayList<Byte>();
    for (int i = 0; i < text.length(); i++) {
      if (text.startsWith("\\x", i)) {
        bytes.add((byte) Integer.parseInt(text.substring(i + 2, i + 4), 16));
        i += 3;
      } else {
        bytes.add((byte) text.charAt(i));
      }
    }
    var array = new byte[bytes.size()];
    for (int i = 0; i < array.length; i++) {
      array[i] = bytes.get(i);
    }
    return array;
  }
}
