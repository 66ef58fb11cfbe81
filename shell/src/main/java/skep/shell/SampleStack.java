package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;

/// The demo's stack, and the clients that send HTTP requests to its published ports.
final class SampleStack implements AutoCloseable {
  static final String NAME = "shop";

  /// Above the ports of the demo's nodes and below those of outgoing connections. The usual ports
  /// stay free for the user's own services.
  private static final int FIRST_PORT = 28_000;

  private static final int LAST_PORT = 30_000;
  private static final int TIMEOUT_MS = 2000;
  private static final String HOST = "127.0.0.1";

  /// Browsers and curl take every name below `localhost` for this machine.
  private static final String ROUTE = "shop.localhost";

  private static final List<String> PATHS =
      List.of("/", "/products", "/products/7", "/cart", "/orders");

  private final int webPort;
  private final int apiPort;
  private final OptionalInt routePort;
  private final List<Thread> clients = new ArrayList<>();

  SampleStack() throws IOException {
    webPort = freePorts();
    apiPort = webPort + 1;
    // The proxy's data path needs Linux.
    routePort =
        System.getProperty("os.name").equals("Linux")
            ? OptionalInt.of(webPort + 2)
            : OptionalInt.empty();
  }

  OptionalInt routePort() {
    return routePort;
  }

  Optional<InetSocketAddress> routeAddress() {
    return routePort.stream()
        .mapToObj(port -> new InetSocketAddress(InetAddress.ofLiteral(HOST), port))
        .findFirst();
  }

  /// The first of three free ports in a row.
  private static int freePorts() throws IOException {
    var address = InetAddress.ofLiteral(HOST);
    for (int attempt = 0; attempt < 100; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
      try (var _ = new ServerSocket(port, 1, address);
          var _ = new ServerSocket(port + 1, 1, address);
          var _ = new ServerSocket(port + 2, 1, address)) {
        return port;
      } catch (BindException _) {
        // taken: try another one
      }
    }
    throw new IOException("no free ports on loopback");
  }

  /// Writes the Compose file and the files that it names, and returns the first.
  Path writeTo(Path directory) throws IOException {
    Files.writeString(directory.resolve("db_password"), "not a real password\n");
    Files.writeString(directory.resolve("site.conf"), "server { listen 80; }\n");
    return Files.writeString(directory.resolve("compose.yaml"), compose());
  }

  private String compose() {
    return """
    services:
      web:
        image: shop/web:1.4
        ports: ["127.0.0.1:%d:80"]
        configs: [{source: site, target: /etc/nginx/conf.d/site.conf}]
        healthcheck: {test: [CMD, curl, -f, localhost]}
        deploy:
          replicas: 5
          labels: {%s}
          update_config: {order: start-first, failure_action: rollback}
      api:
        image: shop/api:2.1
        ports: ["127.0.0.1:%d:8080"]
        secrets: [db_password]
        deploy: {replicas: 3, resources: {limits: {memory: 64M}}}
      cache:
        image: redis:7
      db:
        image: postgres:17
        secrets: [db_password]
        volumes: ["data:/var/lib/postgresql/data"]
        deploy: {placement: {constraints: [node.role == worker]}}
      report:
        image: hello-world:1
        labels: {skep.schedule: "*/2 * * * *"}
    volumes:
      data:
    secrets:
      db_password: {file: ./db_password}
    configs:
      site: {file: ./site.conf}
    """
        .formatted(
            webPort, routePort.isPresent() ? "skep.route." + ROUTE + ": 80/http" : "", apiPort);
  }

  String url() {
    return "http://" + (routePort.isPresent() ? ROUTE : HOST) + ":" + routePort.orElse(webPort);
  }

  void startTraffic() {
    clients.add(
        Thread.ofVirtual().name("demo-traffic").start(() -> browse(routePort.orElse(webPort), 70)));
    clients.add(Thread.ofVirtual().name("demo-traffic").start(() -> browse(apiPort, 160)));
  }

  /// Sends requests at a rate that rises and falls, so that the plots have a shape.
  private static void browse(int port, int meanPauseMs) {
    try {
      while (true) {
        request(port, PATHS.get(ThreadLocalRandom.current().nextInt(PATHS.size())));
        double wave = Math.sin(System.nanoTime() / 5e9 + port);
        Thread.sleep(Math.round(meanPauseMs * (1 + 0.6 * wave)));
      }
    } catch (InterruptedException _) {
      // the demo has ended
    }
  }

  private static void request(int port, String path) {
    try (var socket = new Socket(java.net.Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(HOST), port), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      socket
          .getOutputStream()
          .write(
              "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"
                  .formatted(path, ROUTE)
                  .getBytes(UTF_8));
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // No task runs. The dashboard shows that, and the next request tries again.
    }
  }

  @Override
  public void close() {
    clients.forEach(Thread::interrupt);
  }
}
