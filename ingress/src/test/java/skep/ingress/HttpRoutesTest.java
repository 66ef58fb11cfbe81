package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.RouteLabels;

/// HTTP routes over real sockets: which task a request reaches, and what client and task see of
/// each other.
class HttpRoutesTest extends DataPathFixture {
  private static final int MEGABYTE = 1024 * 1024;

  private long tables = 100;

  private RequestLog log = new RequestLog();

  @Override
  DataPath open(DataPathSettings settings) {
    log = settings.requests();
    return new LinuxDataPath(settings, new ListeningSockets());
  }

  /// A web server that answers as `NAME METHOD PATH`, or does what the path says.
  private Backend web(String name) throws IOException {
    HttpHandler handler =
        exchange -> {
          var path = exchange.getRequestURI().toString();
          var text = name + " " + exchange.getRequestMethod() + " " + path;
          byte[] response =
              switch (path) {
                case "/headers" ->
                    exchange.getRequestHeaders().entrySet().toString().getBytes(UTF_8);
                case "/echo" -> exchange.getRequestBody().readAllBytes();
                case "/large", "/chunks" -> new byte[8 * MEGABYTE];
                default -> text.getBytes(UTF_8);
              };
          boolean isChunked = path.equals("/chunks");
          exchange.sendResponseHeaders(200, isChunked ? 0 : response.length);
          exchange.getResponseBody().write(response);
          exchange.close();
        };
    return TcpTask.backend(name, started(new LoopbackWeb(handler)).port());
  }

  private void serve(HttpRoute... routes) {
    var table =
        new IngressTable(
            ++tables, List.of(), new HttpPorts(port, port + 1), List.of(routes), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  private static HttpRoute route(String place, String label, Backend... tasks) {
    return SampleRoutes.of(RouteLabels.route(place, label), "s1", "web", Arrays.asList(tasks));
  }

  private String get(String host, String path) throws IOException {
    return ask("GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(path, host));
  }

  private String ask(String request) throws IOException {
    try (var socket = Client.connect(port)) {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  /// One response of several on a connection: head and body.
  private static String readResponse(InputStream from) throws IOException {
    var head = new StringBuilder();
    while (!head.toString().endsWith("\r\n\r\n")) {
      int next = from.read();
      if (next < 0) {
        throw new IOException("the connection ended after: " + head);
      }
      head.append((char) next);
    }
    var length = head.toString().toLowerCase(java.util.Locale.ROOT).split("content-length: ");
    int bytes = length.length == 1 ? 0 : Integer.parseInt(length[1].split("\r\n")[0]);
    return head + new String(from.readNBytes(bytes), ISO_8859_1);
  }

  @Test
  void a_task_gets_the_address_of_an_ipv6_client_in_its_short_form() throws IOException {
    serve(route("a.test", "80/http", web("t1")));

    assertThat(Client.ask("::1", port, "GET /headers HTTP/1.1\r\nHost: a.test\r\n\r\n"))
        .contains("X-forwarded-for=[::1]", "X-real-ip=[::1]");
  }

  @Test
  void host_name_and_path_choose_the_service() throws IOException {
    serve(
        route("a.test", "80/http", web("a")),
        route("a.test/api", "80/http", web("api")),
        route("b.test", "80/http", web("b")));

    assertThat(get("a.test", "/x?y=1")).startsWith("HTTP/1.1 200 OK\r\n").endsWith("a GET /x?y=1");
    assertThat(get("A.test:8080", "/api/v1")).endsWith("api GET /api/v1");
    assertThat(get("a.test", "/apix")).endsWith("a GET /apix");
    assertThat(get("b.test", "/api")).endsWith("b GET /api");
    assertThat(get("c.test", "/")).startsWith("HTTP/1.1 404 ");
    assertThat(get("a.test", "/x/..%2fapi")).startsWith("HTTP/1.1 400 ");
  }

  @Test
  void each_request_is_written_down_without_its_query() throws Exception {
    serve(route("a.test", "80/http", web("t1")));
    var response = get("a.test", "/x?token=secret");
    get("c.test", "/");
    ask("nonsense\r\n\r\n");
    var cut =
        started(
            new TcpTask(
                "t2",
                client -> {
                  responseHead(client);
                  client
                      .getOutputStream()
                      .write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf".getBytes(UTF_8));
                }));
    serve(route("a.test", "80/http", cut.backend()));
    assertThatThrownBy(() -> get("a.test", "/half")).hasMessage("Connection reset");

    var requests = log.from(0, 0).requests();
    assertThat(requests)
        .extracting(logged -> {
          var request = logged.request();
          return "%s %s %s%s %d %s%s"
              .formatted(
                  request.client(),
                  request.method(),
                  request.host(),
                  request.path(),
                  request.status(),
                  logged.taskId(),
                  request.isCut() ? " cut" : "");
        })
        .containsExactly(
            "127.0.0.1 GET a.test/x 200 t1",
            "127.0.0.1 GET c.test/ 404 ",
            "127.0.0.1   400 ",
            "127.0.0.1 GET a.test/half 200 t2 cut");
    assertThat(requests.getFirst().request().bytes()).isEqualTo(response.length());
  }

  @Test
  void requests_of_one_connection_take_turns() throws IOException {
    serve(route("a.test", "80/http", web("t1"), web("t2")));
    try (var socket = Client.connect(port)) {
      var in = new BufferedInputStream(socket.getInputStream());
      var request = "GET /%d HTTP/1.1\r\nHost: a.test\r\n\r\n";
      socket.getOutputStream().write(request.formatted(1).getBytes(UTF_8));
      assertThat(readResponse(in)).endsWith("t1 GET /1");
      // Two at once: the second waits for the first response.
      var two = request.formatted(2) + request.formatted(3);
      socket.getOutputStream().write(two.getBytes(UTF_8));
      assertThat(readResponse(in)).endsWith("t2 GET /2");
      assertThat(readResponse(in)).endsWith("t1 GET /3");
    }
  }

  /// Short responses of tasks wait for the end of the loop's turn; the node's own ones do not.
  @Test
  void responses_keep_their_order_for_a_client_that_has_sent_everything() throws IOException {
    var whole =
        "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok".getBytes(UTF_8);
    var task =
        started(
            new TcpTask(
                "t1",
                client -> {
                  readResponse(client.getInputStream());
                  client.getOutputStream().write(whole);
                }));
    serve(route("a.test", "80/http", task.backend()));
    try (var socket = Client.connect(port)) {
      var pair = "GET / HTTP/1.1\r\nHost: b.test\r\n\r\nGET / HTTP/1.1\r\nHost: a.test\r\n\r\n";
      socket.getOutputStream().write(pair.repeat(50).getBytes(UTF_8));
      socket.shutdownOutput();

      var in = new BufferedInputStream(socket.getInputStream());
      for (int i = 0; i < 50; i++) {
        assertThat(readResponse(in)).startsWith("HTTP/1.1 404 ");
        assertThat(readResponse(in)).endsWith("ok");
      }
      assertThat(in.read()).isEqualTo(-1);
    }
  }

  @Test
  void tasks_see_the_client_and_no_forged_address() throws IOException {
    serve(route("a.test", "80/http", web("t1")));
    var seen =
        ask(
            ("GET /headers HTTP/1.1|Host: a.test|X-Forwarded-For: 1.2.3.4|X_Real_IP: 1.2.3.4"
                    + "|X-Own: yes|X-Hop: 1|Connection: close, x-hop||")
                .replace("|", "\r\n"));

    assertThat(seen)
        .contains("X-forwarded-for=[127.0.0.1]", "X-forwarded-proto=[http]", "X-own=[yes]")
        .doesNotContain("1.2.3.4", "X-hop");
  }

  @Test
  void bodies_pass_in_both_directions() throws IOException {
    serve(route("a.test", "80/http", web("t1")));
    var body = "0123456789".repeat(500_000);

    assertThat(
            ask(
                "POST /echo HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(body.length(), body)))
        .endsWith("\r\n\r\n" + body);
    assertThat(
            ask(
                "POST /echo HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nTransfer-Encoding: chunked"
                    + "\r\n\r\n3\r\nabc\r\n%x\r\n%s\r\n0\r\n\r\n".formatted(body.length(), body)))
        .endsWith("\r\n\r\nabc" + body);
    assertThat(get("a.test", "/large").length()).isBetween(8 * MEGABYTE, 8 * MEGABYTE + 500);
    assertThat(get("a.test", "/chunks")).hasSizeGreaterThan(8 * MEGABYTE).endsWith("\r\n0\r\n\r\n");
    assertThat(ask("HEAD /large HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK\r\n")
        .endsWith("\r\n\r\n");
  }

  @Test
  void a_get_is_asked_again_when_its_task_dies_and_a_post_is_not() throws IOException {
    var dying = started(TcpTask.dyingOnceAsked("t1"));
    serve(route("a.test", "80/http", dying.backend(), web("t2")));

    for (int i = 0; i < 4; i++) {
      assertThat(get("a.test", "/")).endsWith("t2 GET /");
    }
    serve(route("a.test", "80/http", dying.backend()));
    assertThat(
            ask(
                "POST / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx"))
        .startsWith("HTTP/1.1 502 ");
  }

  @Test
  void a_request_waits_for_a_task_that_is_too_busy_to_accept() throws Exception {
    reopen(CONNECT_TIMEOUT, EJECTION, NEVER);
    try (var busy = new SilentServer();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      serve(route("a.test", "80/http", TcpTask.backend("t1", busy.port())));

      var response = threads.submit(() -> get("a.test", "/"));
      Thread.sleep(CONNECT_TIMEOUT.multipliedBy(4));
      assertThat(response).isNotDone();
      busy.respondToNext("HTTP/1.1 204 No Content\r\n\r\n");

      assertThat(response.get()).startsWith("HTTP/1.1 204 ");
    }
  }

  @Test
  void a_task_may_close_its_connection_after_any_response() throws IOException {
    var asked = new AtomicInteger();
    var closing =
        started(
            new TcpTask(
                "t1",
                client -> {
                  readResponse(client.getInputStream());
                  asked.incrementAndGet();
                  client
                      .getOutputStream()
                      .write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(UTF_8));
                }));
    serve(route("a.test", "80/http", closing.backend()));
    try (var socket = Client.connect(port)) {
      for (int i = 0; i < 200; i++) {
        socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(UTF_8));
        assertThat(readResponse(socket.getInputStream())).endsWith("ok");
      }
    }
    assertThat(asked).hasValue(200);
  }

  @Test
  void after_an_upgrade_bytes_pass_as_they_are() throws IOException {
    var socketServer =
        started(
            new TcpTask(
                "t1",
                client -> {
                  var head = readResponse(client.getInputStream());
                  assertThat(head).contains("Upgrade: websocket", "Connection: Upgrade");
                  client
                      .getOutputStream()
                      .write(
                          "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\nhello "
                              .getBytes(UTF_8));
                  client.getInputStream().transferTo(client.getOutputStream());
                }));
    serve(route("a.test", "80/http", socketServer.backend()));
    try (var socket = Client.connect(port)) {
      socket
          .getOutputStream()
          .write(
              "GET / HTTP/1.1\r\nHost: a.test\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\nGET "
                  .getBytes(UTF_8));
      assertThat(readResponse(socket.getInputStream())).startsWith("HTTP/1.1 101 ");
      assertThat(socket.getInputStream().readNBytes(10)).asString(UTF_8).isEqualTo("hello GET ");
      socket.getOutputStream().write("more".getBytes(UTF_8));
      socket.shutdownOutput();
      assertThat(socket.getInputStream().readAllBytes()).asString(UTF_8).isEqualTo("more");
    }
  }

  @Test
  void a_client_that_asks_first_may_send_its_body_later() throws IOException {
    var task =
        started(
            new TcpTask(
                "t1",
                client -> {
                  var out = client.getOutputStream();
                  assertThat(responseHead(client)).contains("Expect: 100-continue");
                  out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(UTF_8));
                  var body = client.getInputStream().readNBytes(4);
                  out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
                  out.write(body);
                }));
    serve(route("a.test", "80/http", task.backend()));
    try (var socket = Client.connect(port)) {
      var head =
          "PUT / HTTP/1.1\r\nHost: a.test\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n";
      socket.getOutputStream().write(head.getBytes(UTF_8));
      assertThat(readResponse(socket.getInputStream())).startsWith("HTTP/1.1 100 ");
      socket.getOutputStream().write("body".getBytes(UTF_8));
      assertThat(socket.getInputStream().readAllBytes()).asString(UTF_8).endsWith("\r\n\r\nbody");
    }
  }

  /// A task that answers as soon as it has a head, and closes the connection.
  private Backend answering(String text) throws IOException {
    return started(
            new TcpTask(
                "t1",
                client -> {
                  responseHead(client);
                  client.getOutputStream().write(text.getBytes(UTF_8));
                }))
        .backend();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-ERR unknown command\r\n\r\n",
        "SSH-2.0-OpenSSH\r\n",
        "HTTP/1.1 2x0 OK\r\n\r\n",
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n"
      })
  void a_task_that_speaks_another_protocol_is_an_error(String text) throws IOException {
    serve(route("a.test", "80/http", answering(text)));

    assertThat(get("a.test", "/")).startsWith("HTTP/1.1 502 ");
  }

  @Test
  void the_refusal_of_an_upload_reaches_the_client() throws IOException {
    serve(route("a.test", "80/http", answering("HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n")));
    var upload =
        "PUT / HTTP/1.1\r\nHost: a.test\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(8 * MEGABYTE, "x".repeat(8 * MEGABYTE));

    for (int i = 0; i < 10; i++) {
      assertThat(ask(upload)).startsWith("HTTP/1.1 401 ");
    }
  }

  @Test
  void the_limit_of_a_body_holds_for_chunks_too() throws IOException {
    serve(route("a.test", "80/http,max-body=6", web("t1")));
    var head = "POST /echo HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n";
    var chunks = head + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n";

    assertThat(ask(chunks + "3\r\ndef\r\n0\r\n\r\n")).endsWith("abcdef");
    assertThat(ask(chunks + "4\r\ndefg\r\n0\r\n\r\n")).startsWith("HTTP/1.1 413 ");
    assertThat(ask(head + "Content-Length: 7\r\n\r\nabcdefg")).startsWith("HTTP/1.1 413 ");
  }

  private static String responseHead(Socket client) throws IOException {
    var head = new StringBuilder();
    while (!head.toString().endsWith("\r\n\r\n")) {
      head.append((char) client.getInputStream().read());
    }
    return head.toString();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a.test\r\nHost: b.test\r\n\r\n",
        "GET / HTTP/1.1\r\nHost : a.test\r\n\r\n",
        "GET / HTTP/1.1\nHost: a.test\n\n",
        "POST / HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n5\nhello\r\n0\r\n\r\n"
      })
  void what_could_smuggle_a_request_is_refused(String request) throws IOException {
    serve(route("a.test", "80/http", web("t1")));

    assertThat(ask(request)).startsWith("HTTP/1.1 400 ").contains("Connection: close");
  }

  @Test
  void without_tasks_clients_are_told_so_and_without_routes_nobody_listens() throws IOException {
    serve(route("a.test", "80/http"));
    assertThat(get("a.test", "/")).startsWith("HTTP/1.1 503 ").contains("Retry-After: 1");

    serve(new HttpRoute[0]);
    assertThatThrownBy(() -> Client.connect(port)).isInstanceOf(IOException.class);
  }

  @Test
  void a_service_that_publishes_the_port_keeps_it_until_it_is_gone() throws IOException {
    var own = started(TcpTask.naming("own"));
    var table =
        new IngressTable(
            1,
            List.of(route(own)),
            new HttpPorts(port, port + 1),
            List.of(route("a.test", "80/http", web("t1"))),
            new TreeMap<>());

    assertThat(path.apply(table).problems()).isEmpty();
    assertThat(Client.ask(port, "")).isEqualTo("own");
    assertThat(path.traffic().getFirst().port()).isEqualTo(PublishedPort.tcp(port));

    serve(table.httpRoutes().getFirst());
    assertThat(get("a.test", "/")).endsWith("t1 GET /");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "$2b$05$abcdefghijklmnopqrstuuWG29KuyeAicPCJODk1zjyGvyQUU2awu",
        "$apr1$aaaaaaaa$sz.s5BQTSXT25IeHH09Av.",
        "$5$aaaaaaaa$K7AHg8XUH8wlOIlFppceL7F6X7V9ncEzqPupjW7ApM.",
        "$6$aaaaaaaa$8rNtDLZ8RXl80fZr/95gEzOX1gZZSL2k8PeA8QihUS8vNBqdQSuQhNemROpSh/izYGOrflqsXDYtPr5f.f21I.",
        "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="
      })
  void a_route_with_users_asks_for_a_password(String hash) throws IOException {
    serve(route("a.test", "80/http,auth=ann:" + hash, web("t1")));

    assertThat(get("a.test", "/"))
        .startsWith("HTTP/1.1 401 ")
        .contains("WWW-Authenticate: Basic realm=");
    assertThat(withPassword("ann:wrong")).startsWith("HTTP/1.1 401 ");
    assertThat(withPassword("bob:password")).startsWith("HTTP/1.1 401 ");
    assertThat(withPassword("ann:password")).endsWith("t1 GET /");
    assertThat(withPassword("ann:password")).as("remembered").endsWith("t1 GET /");
  }

  @ParameterizedTest
  @ValueSource(strings = {"$2b$05$short", "$2", "$apr1$", "$5$", "$6$", "{SHA}", "password"})
  void a_damaged_hash_admits_nobody(String hash) throws IOException {
    serve(route("a.test", "80/http,auth=ann:" + hash, web("t1")));

    assertThat(withPassword("ann:password")).startsWith("HTTP/1.1 401 ");
    assertThat(withPassword("ann:")).startsWith("HTTP/1.1 401 ");
  }

  private String withPassword(String user) throws IOException {
    return ask(
        "GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nAuthorization: Basic "
            + Base64.getEncoder().encodeToString(user.getBytes(UTF_8))
            + "\r\n\r\n");
  }

  @Test
  void clients_can_be_answered_without_a_task() throws IOException {
    serve(route("a.test", "80", web("t1")), route("www.a.test", "redirect=a.test"));

    assertThat(get("a.test", "/x?y"))
        .contains("Location: https://a.test:" + (port + 1) + "/x?y\r\n");
    assertThat(get("www.a.test", "/")).contains("Location: https://a.test:" + (port + 1) + "/\r\n");
  }
}
