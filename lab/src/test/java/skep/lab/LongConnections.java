package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Open connections from this machine to a service `echo`: to a TCP port, to one with
/// `client-address=keep`, a WebSocket through an HTTP route, and a keep-alive one to that route.
final class LongConnections implements AutoCloseable {
  /// Responds to `/ws` with 101 and then echoes; to all else with 200.
  private static final String SERVER =
      """
      while read -r _ path _; do
        while read -r line && [ ${#line} -gt 1 ]; do :; done
        if [ "$path" = /ws ]; then
          printf 'HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\n\\r\\n'
          exec cat
        fi
        printf 'HTTP/1.1 200 OK\\r\\nContent-Length: 3\\r\\n\\r\\nok\\n'
      done
      """;

  /// A script for the host that asks the port and the HTTPS route on new connections.
  static final String NEW_REQUESTS =
      "curl -sSf -m 9 http://127.0.0.1:7000/"
          + " && curl -sSfk -m 9 --resolve safe.lan:443:127.0.0.1 https://safe.lan/";

  private final List<Connection> echoing = new ArrayList<>();
  private final Connection keepAlive;

  private record Connection(Socket socket, BufferedReader in) {
    static Connection to(Host host, int port) throws IOException {
      var socket = new Socket();
      socket.connect(new InetSocketAddress(host.address(), port), 10_000);
      socket.setSoTimeout(10_000);
      return new Connection(
          socket, new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)));
    }

    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    /// The status line of the response.
    String get(String path, String headers) throws IOException {
      send("GET %s HTTP/1.1\r\nHost: echo.lan\r\n%s\r\n".formatted(path, headers));
      var status = in.readLine();
      var line = status;
      while (line != null && !line.isEmpty()) {
        line = in.readLine();
      }
      return String.valueOf(status);
    }
  }

  LongConnections(Host host) throws IOException {
    for (int port : List.of(7000, 7001, 80)) {
      var connection = Connection.to(host, port);
      echoing.add(connection);
      assertThat(connection.get("/ws", "Connection: Upgrade\r\nUpgrade: websocket\r\n"))
          .startsWith("HTTP/1.1 101");
    }
    keepAlive = Connection.to(host, 80);
  }

  static void createService(Host host, String image) {
    var command =
        new ArrayList<>(
            List.of(
                ("skep service create --name echo --stop-grace-period 0s -p 7000:90"
                        + " -p published=7001,target=90,client-address=keep"
                        + " -l skep.route.echo.lan=90/http -l skep.route.safe.lan=90,tls=local "
                        + image
                        + " nc -ll -p 90 -e sh -c")
                    .split(" ")));
    command.add(SERVER);
    host.exec(Duration.ofMinutes(2), command.toArray(String[]::new)).ok();
    awaitServed(host);
  }

  static void awaitServed(Host host) {
    Await.within(
        Duration.ofMinutes(2),
        "the port and the HTTPS route are served",
        () -> host.exec("sh", "-c", NEW_REQUESTS).exit() == 0);
  }

  /// Process ids of a host's proxies.
  static List<String> proxies(Host host) {
    return host.exec("pgrep", "-f", "skep.Main __proxy").stdout().lines().toList();
  }

  void assertOpen() throws IOException {
    for (var connection : echoing) {
      connection.send("ping\n");
      assertThat(connection.in().readLine()).as("%s", connection.socket()).isEqualTo("ping");
    }
    assertThat(keepAlive.get("/kept", "")).startsWith("HTTP/1.1 200");
    assertThat(keepAlive.in().readLine()).isEqualTo("ok");
  }

  @Override
  public void close() throws IOException {
    keepAlive.socket().close();
    for (var connection : echoing) {
      connection.socket().close();
    }
  }
}
