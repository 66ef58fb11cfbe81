package skep.ingress.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.ca.WebKey;
import skep.model.WebAuthority;

/// What every TLS library must do, seen by the JDK's client. Bytes go from one to the other in
/// memory.
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = ThreadMode.SEPARATE_THREAD)
abstract class TlsContract {
  private static final String HOST = "app.example.com";
  private static final MemorySegment PLAIN = Arena.global().allocate(4_000);
  private static final WebKey KEYS = new WebKey(new SecureRandom());
  private static final WebAuthority CA =
      KEYS.createCa("swarm1", Instant.parse("2026-01-01T00:00:00Z"));

  abstract TlsLibrary library();

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
  void client_and_server_exchange_data(String version) throws Exception {
    try (var link = new Link(version, Integer.MAX_VALUE, "http/1.1")) {
      link.client.write(ByteBuffer.wrap("GET /".getBytes(US_ASCII)));

      assertThat(link.serverReads(5)).isEqualTo("GET /".getBytes(US_ASCII));
      assertThat(link.server.isReady()).isTrue();
      assertThat(link.client.engine.getApplicationProtocol()).isEqualTo("http/1.1");
      link.serverWrites("200 OK".getBytes(US_ASCII));
      assertThat(link.client.read(6)).isEqualTo("200 OK".getBytes(US_ASCII));
    }
  }

  /// Browsers' first messages are longer than a packet, and large bodies come in pieces of any
  /// size.
  @ParameterizedTest
  @ValueSource(ints = {1, 100, 1400, 20_000})
  void pieces_may_have_any_size(int piece) throws Exception {
    try (var link = new Link("TLSv1.3", piece)) {
      var data = new byte[piece == 1 ? 20_000 : 1_000_000];
      new Random(1).nextBytes(data);
      link.client.write(ByteBuffer.wrap(data));

      assertThat(link.serverReads(data.length)).isEqualTo(data);
      link.serverWrites(data);
      assertThat(link.client.read(data.length)).isEqualTo(data);
    }
  }

  @Test
  void a_client_without_a_known_protocol_is_served() throws Exception {
    try (var link = new Link("TLSv1.3", Integer.MAX_VALUE, "spdy/1")) {
      link.client.write(ByteBuffer.wrap(new byte[] {1}));

      assertThat(link.serverReads(1)).containsExactly(1);
      assertThat(link.client.engine.getApplicationProtocol()).isEmpty();
    }
  }

  @Test
  void both_sides_can_end_the_data() throws Exception {
    try (var link = new Link("TLSv1.3", Integer.MAX_VALUE)) {
      link.client.write(ByteBuffer.wrap(new byte[] {1}));
      link.serverReads(1);
      link.server.end();
      link.serverSendsWhatItOwes();
      assertThat(link.client.isAtEnd()).isTrue();
      link.client.engine.closeOutbound();
      link.client.flush();

      assertThat(link.read()).isEqualTo(TlsConnection.END);
    }
  }

  /// A write that neither takes data nor fails would look like a paused download.
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
  void a_write_after_the_end_of_the_clients_data_does_not_stall(String version) throws Exception {
    try (var link = new Link(version, Integer.MAX_VALUE)) {
      link.client.engine.closeOutbound();
      link.client.flush();
      assertThat(link.read()).isEqualTo(TlsConnection.END);

      try {
        assertThat(link.server.write(PLAIN.address(), 1, link.toSend.clear())).isOne();
      } catch (TlsException _) {
        assertThat(version).as("a version without half-close").isEqualTo("TLSv1.2");
      }
    }
  }

  @Test
  void a_client_that_speaks_no_tls_is_refused_with_an_alert() throws Exception {
    try (var server = accept()) {
      var received = direct("GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII));

      assertThatThrownBy(() -> server.read(received, PLAIN.address(), 100))
          .isInstanceOf(TlsException.class);
    }
  }

  @Test
  void a_client_with_only_an_outdated_cipher_is_refused() throws Exception {
    var client = new Client("TLSv1.2", List.of(), 40_000);
    client.engine.setEnabledCipherSuites(new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA"});
    client.start();
    var hello = ByteBuffer.allocateDirect(40_000).put(client.toServer.flip()).flip();

    try (var server = accept()) {
      assertThatThrownBy(
              () -> {
                server.read(hello, PLAIN.address(), 100);
                server.take(ByteBuffer.allocateDirect(40_000));
              })
          .isInstanceOf(TlsException.class);
    }
  }

  @Test
  void a_damaged_certificate_is_refused() {
    assertThatThrownBy(() -> library().load("-----BEGIN CERTIFICATE-----\nAAAA\n", "no key"))
        .isInstanceOf(TlsException.class)
        .hasMessageStartingWith("the certificate cannot be used");
  }

  @Test
  void clients_may_leave_at_every_stage_of_the_handshake() throws Exception {
    cutConnections(50);
  }

  /// Ends connections after any number of bytes, in any state. A wrong call of a native library
  /// would end this process.
  final void cutConnections(int count) throws Exception {
    var random = new Random(7);
    var certificate = certificate();
    for (int i = 0; i < count; i++) {
      var server = library().accept(certificate, List.of("http/1.1"), true);
      var client = new Client("TLSv1.3", List.of(), 40_000);
      client.start();
      int left = random.nextInt(4_000);
      var toSend = ByteBuffer.allocateDirect(TlsConnection.RECORD_BYTES);
      try {
        while (left > 0 && client.toServer.position() > 0) {
          client.toServer.flip();
          var part = new byte[Math.min(left, client.toServer.remaining())];
          client.toServer.get(part);
          client.toServer.compact();
          left -= part.length;
          server.read(direct(part), PLAIN.address(), 100);
          while (server.owes()) {
            server.take(toSend.clear());
            client.receive(toSend.flip());
          }
        }
        if (random.nextBoolean()) {
          server.end();
        }
      } finally {
        server.close();
        server.close();
      }
      assertThat(server.owes()).isFalse();
    }
  }

  private TlsLibrary.TlsCertificate certificate() throws Exception {
    var issued = KEYS.issue(CA, HOST, Instant.now());
    return library().load(issued.chainPem(), issued.keyPem());
  }

  private TlsConnection accept() throws Exception {
    return library().accept(certificate(), List.of("http/1.1"), true);
  }

  private static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  /// A client and a server that get each other's bytes in pieces of at most `piece`.
  private final class Link implements AutoCloseable {
    private final int piece;
    private final TlsConnection server;
    private final Client client;
    private final ByteBuffer toSend = ByteBuffer.allocateDirect(40_000);
    private ByteBuffer received = ByteBuffer.allocateDirect(0);

    Link(String version, int piece, String... protocols) throws Exception {
      this.piece = piece;
      this.server = accept();
      this.client = new Client(version, List.of(protocols), 4_000_000);
      client.start();
      for (int turn = 0; !(client.isReady && server.isReady()); turn++) {
        assertThat(turn).as("turns of a handshake").isLessThan(100_000);
        assertThat(read()).isZero();
      }
    }

    /// Reads the next piece of the client's bytes.
    int read() throws Exception {
      if (!received.hasRemaining() && !server.owes()) {
        client.toServer.flip();
        var part = new byte[Math.min(piece, client.toServer.remaining())];
        client.toServer.get(part);
        client.toServer.compact();
        received = direct(part);
      }
      int bytes = server.read(received, PLAIN.address(), (int) PLAIN.byteSize());
      serverSendsWhatItOwes();
      return bytes;
    }

    byte[] serverReads(int count) throws Exception {
      var data = ByteBuffer.allocate(count);
      for (int idle = 0; data.hasRemaining(); idle++) {
        int bytes = read();
        if (bytes > 0) {
          data.put(PLAIN.asSlice(0, bytes).asByteBuffer());
          idle = 0;
        }
        assertThat(idle).as("reads without data").isLessThan(100_000);
      }
      return data.array();
    }

    void serverWrites(byte[] data) throws Exception {
      try (var arena = Arena.ofConfined()) {
        var memory = arena.allocate(data.length);
        MemorySegment.copy(data, 0, memory, ValueLayout.JAVA_BYTE, 0, data.length);
        for (int done = 0; done < data.length; ) {
          int written = server.write(memory.address() + done, data.length - done, toSend.clear());
          assertThat(written).isPositive();
          done += written;
          client.receive(toSend.flip());
        }
      }
    }

    void serverSendsWhatItOwes() throws Exception {
      while (server.owes()) {
        server.take(toSend.clear());
        client.receive(toSend.flip());
      }
    }

    @Override
    public void close() {
      server.close();
    }
  }

  /// The JDK's client, which trusts the CA.
  private static final class Client {
    private final SSLEngine engine;
    private final ByteBuffer toServer;
    private final ByteBuffer fromServer;
    private final ByteBuffer data;
    private boolean isReady;

    /// @param capacity of each buffer
    Client(String version, List<String> protocols, int capacity) throws Exception {
      toServer = ByteBuffer.allocate(capacity);
      fromServer = ByteBuffer.allocate(capacity);
      data = ByteBuffer.allocate(capacity);
      var trusted = KeyStore.getInstance("PKCS12");
      trusted.load(null, null);
      trusted.setCertificateEntry(
          "root",
          CertificateFactory.getInstance("X.509")
              .generateCertificate(
                  new ByteArrayInputStream(CA.certificatePem().getBytes(US_ASCII))));
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      engine = context.createSSLEngine(HOST, 443);
      engine.setUseClientMode(true);
      var parameters = engine.getSSLParameters();
      parameters.setProtocols(new String[] {version});
      parameters.setServerNames(List.of(new SNIHostName(HOST)));
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      parameters.setApplicationProtocols(protocols.toArray(String[]::new));
      engine.setSSLParameters(parameters);
    }

    void start() throws Exception {
      engine.beginHandshake();
      flush();
    }

    void receive(ByteBuffer bytes) throws Exception {
      fromServer.put(bytes);
      while (true) {
        fromServer.flip();
        var result = engine.unwrap(fromServer, data);
        fromServer.compact();
        isReady |= result.getHandshakeStatus() == HandshakeStatus.FINISHED;
        flush();
        if (result.getStatus() != Status.OK || result.bytesConsumed() == 0) {
          return;
        }
      }
    }

    /// Writes what the handshake needs.
    void flush() throws Exception {
      while (true) {
        switch (engine.getHandshakeStatus()) {
          case NEED_TASK -> engine.getDelegatedTask().run();
          case NEED_WRAP -> {
            var result = engine.wrap(ByteBuffer.allocate(0), toServer);
            isReady |= result.getHandshakeStatus() == HandshakeStatus.FINISHED;
            if (result.getStatus() == Status.CLOSED && result.bytesProduced() == 0) {
              return;
            }
          }
          default -> {
            return;
          }
        }
      }
    }

    void write(ByteBuffer plain) throws Exception {
      while (plain.hasRemaining()) {
        engine.wrap(plain, toServer);
      }
    }

    byte[] read(int count) {
      data.flip();
      var bytes = new byte[Math.min(count, data.remaining())];
      data.get(bytes);
      data.compact();
      return bytes;
    }

    boolean isAtEnd() {
      return engine.isInboundDone();
    }
  }
}
