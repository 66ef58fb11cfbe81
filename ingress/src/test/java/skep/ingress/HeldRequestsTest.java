package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.RouteLabels;

/// Requests and TCP connections wait while the table has a hold time and no task accepts them.
class HeldRequestsTest extends DataPathFixture {
  private static final int LONG = 60_000;
  private static final String POST =
      "POST / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nContent-Length: 5\r\n\r\nhello";

  private final List<String> taken = new CopyOnWriteArrayList<>();
  private String label = "80/http";
  private Optional<MaintenanceSpec> maintenance = Optional.empty();
  private String serviceId = "s1";
  private int tcpPort;
  private int taskPort;

  @BeforeEach
  void choosePorts() throws IOException {
    tcpPort = Client.freePort();
    taskPort = Client.freePort();
  }

  /// One route and one published port of the same service.
  private void table(int holdMillis, Backend... tasks) {
    var route =
        SampleRoutes.withPages(
            SampleRoutes.of(
                RouteLabels.route("a.test", label),
                serviceId,
                "web",
                List.of(tasks),
                List.of(),
                holdMillis),
            maintenance,
            new TreeMap<>());
    var published =
        new PortRoute(
            PublishedPort.tcp(tcpPort),
            serviceId,
            "web",
            80,
            RouteOptions.NONE,
            List.of(tasks),
            holdMillis);
    var table =
        new IngressTable(
            1, List.of(published), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  private Backend task() {
    return TcpTask.backend("t2", taskPort);
  }

  private void listen() throws IOException {
    started(new TcpTask("t2", taskPort, this::respond));
  }

  private void respond(Socket client) throws IOException {
    var request = new StringBuilder();
    while (!request.toString().endsWith("hello")) {
      int next = client.getInputStream().read();
      if (next < 0) {
        return;
      }
      request.append((char) next);
    }
    taken.add(request.toString());
    client
        .getOutputStream()
        .write(
            "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok".getBytes(UTF_8));
  }

  private Socket post(String kind) throws IOException {
    var socket = started(Client.connect(kind.equals("tcp") ? tcpPort : port));
    socket.getOutputStream().write(POST.getBytes(UTF_8));
    return socket;
  }

  private Socket held(String kind) throws IOException {
    var socket = post(kind);
    await("it waits", () -> active() == 1);
    return socket;
  }

  private long active() {
    return traffic().active() + path.routes().getFirst().active();
  }

  private static String response(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  private void assertFails(String kind, Socket socket) throws IOException {
    if (kind.equals("tcp")) {
      assertThatThrownBy(() -> response(socket)).isInstanceOf(SocketException.class);
    } else {
      assertThat(new String(socket.getInputStream().readNBytes(13), UTF_8))
          .isEqualTo("HTTP/1.1 503 ");
    }
    await("its place is free", () -> active() == 0);
    assertThat(taken).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "tcp"})
  void a_request_reaches_the_next_task_once(String kind) throws IOException {
    table(LONG);
    var client = held(kind);

    listen();
    table(0, task());

    assertThat(response(client)).startsWith("HTTP/1.1 200 ").endsWith("ok");
    assertThat(taken).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"http, 0", "tcp, 0", "http, 60000", "tcp, 60000"})
  void a_request_waits_for_a_new_task_to_listen(String kind, int holdWithTask) throws IOException {
    table(LONG);
    table(holdWithTask, task());
    var client = held(kind);
    client.setSoTimeout(200); // longer than a round of attempts
    assertThatThrownBy(() -> response(client)).isInstanceOf(SocketTimeoutException.class);
    client.setSoTimeout((int) Await.LIMIT.toMillis());
    assertThat(Client.ask(port, "GET /.well-known/skep/health HTTP/1.1\r\nHost: a\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ");

    listen();

    assertThat(response(client)).startsWith("HTTP/1.1 200 ");
    assertThat(taken).hasSize(1);
  }

  @Test
  void a_request_that_a_task_has_taken_is_not_held_again() throws IOException {
    table(LONG);
    var client = held("http");

    table(LONG, started(TcpTask.dyingOnceAsked("t1")).backend());

    assertThat(response(client)).startsWith("HTTP/1.1 502 ");
  }

  @ParameterizedTest
  @CsvSource({"http, 0", "http, 300", "tcp, 300"})
  void it_fails_after_the_hold_time(String kind, int holdMillis) throws IOException {
    table(holdMillis);

    assertFails(kind, post(kind));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "tcp"})
  void it_fails_when_the_new_task_has_failed(String kind) throws IOException {
    table(LONG);
    var client = held(kind);

    table(0);

    assertFails(kind, client);
  }

  @ParameterizedTest
  @CsvSource({"http, s2, 80/http", "tcp, s2, 80/http", "http, s1, '80/http,auth=ann:{SHA}x'"})
  void it_reaches_neither_another_service_nor_one_with_new_guards(
      String kind, String service, String options) throws IOException {
    table(LONG);
    var client = held(kind);

    listen();
    serviceId = service;
    label = options;
    table(0, task());

    assertFails(kind, client);
  }

  @Test
  void it_does_not_reach_the_task_once_maintenance_has_begun() throws IOException {
    table(LONG);
    var client = held("http");

    listen();
    maintenance = Optional.of(new MaintenanceSpec("", List.of(), Duration.ofMinutes(1)));
    table(0, task());

    assertFails("http", client);
  }

  @ParameterizedTest
  @CsvSource({"http, true", "http, false", "tcp, true", "tcp, false"})
  void a_client_that_leaves_frees_its_place(String kind, boolean isReset) throws IOException {
    table(LONG);
    var client = held(kind);

    client.setSoLinger(isReset, 0);
    client.close();

    await("its place is free", () -> active() == 0);
    assertThat(path.routes().getFirst().unanswered()).isZero();
  }

  @Test
  void streams_of_http_2_wait_and_can_be_cancelled() throws IOException {
    table(LONG);
    var client =
        new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));
    var kept = client.session().open();
    client.write(kept, POST);
    var cancelled = client.session().open();
    client.write(cancelled, POST);
    await("both wait", () -> active() == 2);

    cancelled.close();
    client.flush();
    await("one waits", () -> active() == 1);
    listen();
    table(0, task());

    assertThat(client.readTo(kept, "ok")).startsWith("HTTP/1.1 200 ");
    assertThat(taken).hasSize(1);
  }

  @Test
  void requests_beyond_the_limit_of_a_route_fail_at_once() throws IOException {
    table(LONG);
    for (int connection = 0; connection < 11; connection++) {
      var client =
          new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));
      for (int stream = 0; stream < Http2Session.STREAMS_MAX; stream++) {
        client.write(client.session().open(), POST);
      }
    }

    await("all were seen", () -> active() + path.routes().getFirst().unanswered() == 1100);
    assertThat(active()).isBetween(1L, 1024L);
    long ofRoute = active();
    post("tcp");
    await("another port has room", () -> active() == ofRoute + 1);
  }
}
