package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import skep.base.testing.Await;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.RouteLabels;

/// Routes whose task is the test itself, which decides when each byte is sent.
abstract class ScriptedRouteFixture extends DataPathFixture {
  private long tables;

  void serveRoutes(HttpRoute... routes) {
    var table =
        new IngressTable(
            ++tables, List.of(), new HttpPorts(port, port + 1), List.of(routes), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  static HttpRoute httpRoute(String place, String label, String service, Backend... tasks) {
    return SampleRoutes.of(RouteLabels.route(place, label), service, service, List.of(tasks));
  }

  /// Serves every host name with this label.
  ServerSocket listen(String label) throws IOException {
    var server = started(new ServerSocket(0, 200, InetAddress.ofLiteral("127.0.0.1")));
    server.setSoTimeout((int) Await.LIMIT.toMillis());
    serveRoutes(httpRoute("*", label, "web", TcpTask.backend("t1", server.getLocalPort())));
    return server;
  }

  /// The task's side of the next request, after its head.
  Socket accept(ServerSocket server) throws IOException {
    var task = started(server.accept());
    head(task);
    return task;
  }

  /// @param lines of a head without `Host`, separated by `|`
  Socket request(String lines) throws IOException {
    var client = started(Client.connect(port));
    send(client, lines + "|Host: a||");
    return client;
  }

  /// Sends `|` as the end of a line.
  static void send(Socket to, String text) throws IOException {
    to.getOutputStream().write(text.replace("|", "\r\n").getBytes(ISO_8859_1));
  }

  /// The lines of the next head, in lower case.
  static List<String> head(Socket from) throws IOException {
    var text = new StringBuilder();
    while (text.indexOf("\r\n\r\n") < 0) {
      int next = from.getInputStream().read();
      assertThat(next).as(text.toString()).isNotNegative();
      text.append((char) next);
    }
    return text.toString().toLowerCase(Locale.ROOT).strip().lines().toList();
  }
}
