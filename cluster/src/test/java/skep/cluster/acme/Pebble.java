package skep.cluster.acme;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.ingress.ca.WebKey;
import skep.model.ClusterSpec.AcmeConfig;

/// Let's Encrypt's CA for tests, with its DNS server, which leads all names to this host.
///
/// @param httpPort on which it expects the responses to HTTP-01
/// @param tlsPort on which it expects the responses to TLS-ALPN-01
record Pebble(Process dns, Process server, Path log, AcmeConfig config, int httpPort, int tlsPort)
    implements AutoCloseable {
  static final Path PROGRAM = Path.of("/usr/bin/pebble");

  /// The HMAC key of the external accounts `first` and `second`.
  static final String HMAC_KEY = "-_" + "a".repeat(62);

  /// @param directory for its files
  static Pebble start(Path directory) throws Exception {
    return start(directory, false);
  }

  static Pebble start(Path directory, boolean requiresBinding) throws Exception {
    var ports = freePorts(6);
    var keys = new WebKey(new SecureRandom());
    var root = keys.createCa("pebble", Instant.now());
    var own = keys.issue(root, "localhost", Instant.now());
    Files.writeString(directory.resolve("pebble.pem"), own.chainPem());
    Files.writeString(directory.resolve("pebble.key"), own.keyPem());
    var config =
        """
        {"pebble": {"listenAddress": "127.0.0.1:%d", "managementListenAddress": "127.0.0.1:%d",
          "certificate": "%s", "privateKey": "%s", "httpPort": %d, "tlsPort": %d,
          "ocspResponderURL": "", "externalAccountBindingRequired": %b,
          "externalAccountMACKeys": {"first": "%s", "second": "%s"}}}
        """
            .formatted(
                ports.get(0),
                ports.get(1),
                directory.resolve("pebble.pem"),
                directory.resolve("pebble.key"),
                ports.get(2),
                ports.get(3),
                requiresBinding,
                HMAC_KEY,
                HMAC_KEY);
    Files.writeString(directory.resolve("pebble.json"), config);
    var log = directory.resolve("pebble.log");
    var dns =
        new ProcessBuilder(
                "pebble-challtestsrv",
                "-defaultIPv4",
                "127.0.0.1",
                "-defaultIPv6",
                "",
                "-dns01",
                "127.0.0.1:" + ports.get(4),
                "-management",
                "127.0.0.1:" + ports.get(5),
                "-http01",
                "",
                "-https01",
                "",
                "-tlsalpn01",
                "")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("dns.log").toFile())
            .start();
    var builder =
        new ProcessBuilder(
                PROGRAM.toString(),
                "-config",
                directory.resolve("pebble.json").toString(),
                "-dnsserver",
                "127.0.0.1:" + ports.get(4))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    // Its other habits stay: it refuses some nonces, and forgets authorizations.
    builder.environment().put("PEBBLE_VA_NOSLEEP", "1");
    builder.environment().put("PEBBLE_WFE_NONCEREJECT", "30");
    var pebble =
        new Pebble(
            dns,
            builder.start(),
            log,
            new AcmeConfig(
                "admin@example.com",
                "https://localhost:" + ports.get(0) + "/dir",
                root.certificatePem(),
                Optional.empty(),
                false),
            ports.get(2),
            ports.get(3));
    for (int i = 0; !pebble.text().contains("Listening on"); i++) {
      if (i == 200) {
        pebble.close();
        throw new IOException("pebble does not start: " + pebble.text());
      }
      Thread.sleep(50); // until it has written a line
    }
    return pebble;
  }

  String text() throws IOException {
    return Files.exists(log) ? Files.readString(log, UTF_8) : "";
  }

  /// Orders that it has ever got.
  long orders() throws IOException {
    return text().lines().filter(line -> line.contains("Added order")).count();
  }

  private static List<Integer> freePorts(int count) throws IOException {
    var sockets = new ArrayList<ServerSocket>();
    var ports = new ArrayList<Integer>();
    for (int i = 0; i < count; i++) {
      var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      sockets.add(socket);
      ports.add(socket.getLocalPort());
    }
    for (var socket : sockets) {
      socket.close();
    }
    return ports;
  }

  @Override
  public void close() {
    server.destroyForcibly();
    dns.destroyForcibly();
  }
}
