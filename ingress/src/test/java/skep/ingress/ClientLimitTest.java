package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;

/// One client address with more connections to HTTP routes than it may have.
class ClientLimitTest extends DataPathFixture {
  private static final int MAX = 3;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withConnectionsPerClient(settings, MAX), new ListeningSockets());
  }

  /// A connection that is answered; empty when the node closes it.
  private Optional<Socket> answered() throws IOException {
    Socket client;
    try {
      client = Client.connect(port);
    } catch (IOException reset) {
      return Optional.empty();
    }
    try {
      client
          .getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      if (client.getInputStream().read() == 'H') {
        return Optional.of(client);
      }
    } catch (IOException reset) {
      // as when nothing can be read
    }
    client.close();
    return Optional.empty();
  }

  @Test
  void further_connections_are_closed_until_others_have_ended() throws Exception {
    var route = SampleRoutes.of(RouteLabels.route("a.test", "80/http"), "s1", "web", List.of());
    path.apply(
        new IngressTable(
            1, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>()));

    for (int round = 0; round < 3; round++) {
      var clients = new ArrayList<Socket>();
      for (int i = 0; i < MAX; i++) {
        clients.add(awaited());
      }
      assertThat(answered()).isEmpty();
      for (var client : clients) {
        client.close();
      }
    }
  }

  /// One that is answered, once the node has seen that earlier ones were closed.
  private Socket awaited() throws IOException {
    long deadline = System.nanoTime() + Await.LIMIT.toNanos();
    var client = answered();
    while (client.isEmpty()) {
      assertThat(System.nanoTime()).isLessThan(deadline);
      client = answered();
    }
    return client.get();
  }
}
