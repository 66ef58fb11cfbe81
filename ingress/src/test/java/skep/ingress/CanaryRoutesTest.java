package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.RouteLabels;

/// A canary over real sockets: which requests it gets, and what is counted.
class CanaryRoutesTest extends DataPathFixture {
  private long tables = 100;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(settings);
  }

  private Backend web(String name, int status) throws IOException {
    var web =
        new LoopbackWeb(
            exchange -> {
              exchange.sendResponseHeaders(status, -1);
              exchange.close();
            });
    return TcpTask.backend(name, started(web).port());
  }

  private void serve(String label, Backend old, Optional<CanaryRoute> canary) {
    var spec = RouteLabels.route("a.test", label);
    var route =
        new HttpRoute(
            spec,
            "s1",
            "web",
            List.of(old),
            List.of(),
            0,
            canary,
            Optional.empty(),
            new TreeMap<>());
    var table =
        new IngressTable(++tables, List.of(), new HttpPorts(port, port + 1), List.of(route));
    assertThat(path.apply(table).problems()).isEmpty();
  }

  private static Optional<CanaryRoute> canary(long version, int percent, Backend task) {
    return Optional.of(new CanaryRoute(new Version(version), percent, List.of(task)));
  }

  /// The statuses of so many POST requests.
  private List<String> post(int count, String cookie) throws IOException {
    var request =
        "POST / HTTP/1.1\r\nHost: a.test\r\nCookie: %s\r\nConnection: close\r\n\r\n"
            .formatted(cookie);
    var statuses = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      try (var socket = Client.connect(port)) {
        socket.getOutputStream().write(request.getBytes(ISO_8859_1));
        statuses.add(
            new String(socket.getInputStream().readAllBytes(), ISO_8859_1).split(" ", 3)[1]);
      }
    }
    return statuses;
  }

  private CanaryCounts counts() {
    return path.canaries().getFirst().counts();
  }

  @Test
  void it_gets_its_share_and_both_sides_are_counted_for_one_version() throws IOException {
    var old = web("old", 404);
    var bad = web("new", 500);
    serve("80/http", old, canary(7, 20, bad));

    int failed = Collections.frequency(post(200, "a=b"), "500");
    assertThat(failed).isBetween(10, 80);
    assertThat(counts()).isEqualTo(new CanaryCounts(failed, failed, 200 - failed, 0));

    serve("80/http", old, Optional.empty());
    assertThat(post(20, "a=b")).containsOnly("404");
    assertThat(path.canaries()).isEmpty();
    serve("80/http", old, canary(7, 20, bad));
    assertThat(counts().total()).isEqualTo(200);
    serve("80/http", old, canary(8, 20, bad));
    assertThat(counts()).isEqualTo(CanaryCounts.NONE);
  }

  @Test
  void a_refused_connection_counts_against_it_and_an_old_task_responds() throws IOException {
    var gone = TcpTask.naming("new");
    var old = web("old", 204);
    gone.close();
    serve("80/http", old, canary(7, 100, gone.backend()));

    assertThat(post(5, "a=b")).containsOnly("204");
    assertThat(counts()).isEqualTo(new CanaryCounts(5, 5, 0, 0));
  }

  @Test
  void a_request_without_a_response_counts_against_it() throws IOException {
    serve(
        "80/http", web("old", 204), canary(7, 100, started(TcpTask.dyingOnceAsked("t")).backend()));

    assertThat(post(3, "a=b")).containsOnly("502");
    assertThat(counts()).isEqualTo(new CanaryCounts(3, 3, 0, 0));
  }

  @Test
  void a_client_that_sticks_to_a_task_stays_there_and_is_not_counted() throws IOException {
    var label = "80/http,sticky";
    var cookie = RouteLabels.route("a.test", label).cookie();
    serve(label, web("old", 204), canary(7, 50, web("new", 500)));

    assertThat(post(10, cookie + "=old")).containsOnly("204");
    assertThat(post(10, cookie + "=new")).containsOnly("500");
    assertThat(counts()).isEqualTo(CanaryCounts.NONE);
  }
}
