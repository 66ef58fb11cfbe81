package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.http2.Http2Stream;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.ComparedRoute;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.VersionTasks;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.RouteLabels;

/// While two versions run, the proxy requests a file that one version lacks from the other version.
/// The test plays both tasks: `first` serves the route, and `other` runs another version.
class MissingFilesTest extends ScriptedRouteFixture {
  private static final String GET = "GET /app.js HTTP/1.1";
  private static final String NOT_FOUND = "HTTP/1.1 404 Not Found|Content-Length: 4||none";
  private static final String FOUND = "HTTP/1.1 200 OK|Content-Length: 4||file";

  private RequestLog log = new RequestLog();
  private ServerSocket first;
  private ServerSocket other;

  @Override
  DataPath open(DataPathSettings settings) {
    log = settings.requests();
    return super.open(settings);
  }

  @BeforeEach
  void serve() throws IOException {
    first = server();
    other = server();
    serve("80/http", backend("other", other));
  }

  private ServerSocket server() throws IOException {
    var server = started(new ServerSocket(0, 200, InetAddress.ofLiteral("127.0.0.1")));
    server.setSoTimeout((int) Await.LIMIT.toMillis());
    return server;
  }

  private static Backend backend(String name, ServerSocket server) {
    return TcpTask.backend(name, server.getLocalPort());
  }

  private void serve(String label, Backend second) {
    serve(label, backend("first", first), second);
  }

  private void serve(String label, Backend serving, Backend second) {
    serve(label, List.of(serving), Optional.empty(), Optional.empty(), serving, second);
  }

  private void serve(
      String label,
      List<Backend> serving,
      Optional<CanaryRoute> canary,
      Optional<ComparedRoute> compared,
      Backend one,
      Backend second) {
    var versions = List.of(new VersionTasks(List.of(one)), new VersionTasks(List.of(second)));
    var spec = RouteLabels.route("*", label);
    serveRoutes(
        new HttpRoute(
            spec,
            "s1",
            "web",
            serving,
            List.of(),
            0,
            canary,
            Optional.empty(),
            new TreeMap<>(),
            compared,
            versions));
  }

  private Socket respond(ServerSocket server, String response) throws IOException {
    var task = accept(server);
    send(task, response);
    return task;
  }

  private static String read(Socket from, int bytes) throws IOException {
    return new String(from.getInputStream().readNBytes(bytes), ISO_8859_1);
  }

  private static void assertResponse(Socket client, int status, String body) throws IOException {
    assertThat(head(client).getFirst()).startsWith("http/1.1 " + status);
    assertThat(read(client, body.length())).isEqualTo(body);
  }

  /// Three versions run if a release begins while the tasks that the last release replaced linger.
  @Test
  void of_three_versions_one_that_serves_is_asked_and_else_the_oldest() throws IOException {
    var lingering = backend("lingering", other);
    var serving = backend("first", first);
    var next = backend("next", server());
    var versions =
        Stream.of(lingering, serving, next).map(it -> new VersionTasks(List.of(it))).toList();
    var targets = Stream.of(lingering, serving, next).map(it -> new Target(it, "")).toList();

    for (var backends : List.of(List.of(serving), List.of(serving, next))) {
      var route =
          new HttpRoute(
              RouteLabels.route("*", "80/http"),
              "s1",
              "web",
              backends,
              List.of(),
              0,
              Optional.empty(),
              Optional.empty(),
              new TreeMap<>(),
              Optional.empty(),
              versions);

      assertThat(new ServedVersions(route, targets).otherThan(targets.get(1)))
          .contains(backends.size() == 1 ? targets.getFirst() : targets.getLast());
    }
  }

  private RouteCounters counters() {
    await("the request has ended", () -> path.routes().getFirst().active() == 0);
    return path.routes().getFirst();
  }

  private Backend web(String name, int status, String body, String... headers) throws IOException {
    var web = new LoopbackWeb(exchange -> LoopbackWeb.respond(exchange, status, body, headers));
    return TcpTask.backend(name, started(web).port());
  }

  @Test
  void the_other_version_gets_the_same_request_which_counts_once() throws Exception {
    var client = request(GET + "|Cookie: a=b");
    var one = started(first.accept());
    var sent = head(one);
    send(one, NOT_FOUND);
    var two = started(other.accept());
    assertThat(head(two)).isEqualTo(sent);
    send(two, "HTTP/1.1 103 Early Hints||" + FOUND);

    assertResponse(client, 200, "file");
    assertThat(counters().answers()).containsExactly(0L, 1L, 0L, 0L, 0L);
    assertThat(begun(counters())).isEqualTo(1);
    assertThat(log.from(0, 0).requests())
        .extracting(it -> it.taskId() + " " + it.request().status())
        .containsExactly("other 200");

    send(client, GET + "|Host: a||");
    respond(first, FOUND);
    assertResponse(client, 200, "file");
  }

  @ParameterizedTest
  @CsvSource({
    "GET /logo.png, , 404, text/html, 200, image/png, other",
    "GET /new-page, document, 404, text/html, 200, text/html, other",
    "GET /a.js, , 404, text/html, 206, text/javascript, other",
    "GET /a.js, , 404, text/html, 200, text/html, first",
    "GET /a.js?v=1, , 200, text/html; charset=utf-8, 200, text/javascript, other",
    "GET /a.mjs, , 200, TEXT/HTML, 200, text/javascript, other",
    "GET /a.css, empty, 200, text/html, 200, text/css, other",
    "GET /bundle, script, 200, text/html, 200, text/javascript, other",
    "GET /bundle, style, 200, text/html, 200, text/css, other",
    "GET /bundle, worker, 200, text/html, 200, text/javascript, other",
    "GET /a.js, script, 200, text/html, 200, text/html, first",
    "GET /a.js, script, 200, text/html, 404, text/plain, first",
    "GET /repo/a.js, document, 200, text/html, 200, text/javascript, first",
    "GET /page, , 200, text/html, 200, text/plain, first",
    "GET /a.js, , 403, text/html, 200, text/javascript, first",
    "GET /a.js, , 500, text/html, 200, text/javascript, first",
    "POST /a.js, , 404, text/html, 200, text/javascript, first",
    "DELETE /a, , 404, text/html, 200, text/plain, first",
  })
  void the_request_and_both_responses_decide(
      String line,
      String destination,
      int status,
      String type,
      int otherStatus,
      String otherType,
      String winner)
      throws IOException {
    serve(
        "80/http",
        web("first", status, "first", "Content-Type: " + type),
        web("other", otherStatus, "other", "Content-Type: " + otherType));

    var client =
        request(
            line + " HTTP/1.1" + (destination == null ? "" : "|Sec-Fetch-Dest: " + destination));

    assertResponse(client, winner.equals("first") ? status : otherStatus, winner);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "|Content-Length: 2|Host: a||ab",
        "|Connection: Upgrade|Upgrade: websocket|Host: a||"
      })
  void a_request_with_a_body_or_an_upgrade_is_not_repeated(String rest) throws IOException {
    serve("80/http", web("other", 200, "file"));
    var client = started(Client.connect(port));
    send(client, GET + rest);
    respond(first, NOT_FOUND);

    assertResponse(client, 404, "none");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1 400 Bad Request|Content-Length: 0||",
        "HTTP/1.1 500 Error|Content-Length: 0||",
        "HTTP/1.1 404 Not Found|Content-Length: 4||gone",
        "HTTP/1.1 302 Found|Location: /|Content-Length: 0||",
        "HTTP/1.1 101 Switching Protocols|Upgrade: x||",
        "HTTP/1.1 200 OK|Transfer-Encoding: chunked||no chunk|",
        "HTTP/1.1 200 OK|Content-",
        "no HTTP||",
        ""
      })
  void a_broken_version_leaves_the_first_response_and_its_connections_intact(String response)
      throws IOException {
    var client = request(GET);
    var task = respond(first, NOT_FOUND);
    respond(other, response).close();

    assertResponse(client, 404, "none");
    assertThat(counters().answers()).containsExactly(0L, 0L, 0L, 1L, 0L);
    assertThat(begun(counters())).isEqualTo(1);

    send(client, GET + "|Host: a||");
    head(task);
    send(task, FOUND);
    assertResponse(client, 200, "file");
  }

  @Test
  void a_version_that_refuses_connections_changes_nothing() throws IOException {
    other.close();
    var client = request(GET);
    respond(first, NOT_FOUND).close();

    assertResponse(client, 404, "none");
  }

  @Test
  void a_version_that_hangs_only_delays_the_first_response() throws IOException {
    var client = request(GET);
    respond(first, "HTTP/1.0 404 Not Found||none").close();
    var hanging = accept(other);

    assertResponse(client, 404, "none");
    assertThat(client.getInputStream().read()).isNegative();
    assertThat(hanging.getInputStream().read()).isNegative();
  }

  @Test
  void a_host_that_is_silent_only_delays_the_first_response() throws IOException {
    serve("80/http", TcpTask.backend("other", started(new SilentServer()).port()));
    var client = request(GET);
    respond(first, NOT_FOUND);

    assertResponse(client, 404, "none");
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 404})
  void large_bodies_arrive_whole(int otherStatus) throws IOException {
    var page = "0123456789".repeat(800_000);
    var file = "abcdefghij".repeat(800_000);
    serve("80/http", web("first", 404, page), web("other", otherStatus, file));
    var client = request(GET);

    assertThat(head(client).getFirst()).contains(" " + otherStatus);
    assertThat(read(client, page.length()).equals(otherStatus == 200 ? file : page)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"HEAD, 200", "GET, 304"})
  void a_response_without_a_body_ends_with_its_head(String method, int status) throws IOException {
    var client = request(method + " /app.js HTTP/1.1");
    respond(first, "HTTP/1.1 404 Not Found|Content-Length: 0||");
    respond(other, "HTTP/1.1 " + status + " OK|Content-Length: 900||");
    assertThat(head(client)).contains("http/1.1 " + status + " ok", "content-length: 900");

    send(client, GET + "|Host: a||");
    respond(first, FOUND);
    assertResponse(client, 200, "file");
  }

  @Test
  void a_client_that_leaves_ends_both_requests_and_blames_no_version() throws IOException {
    var clock = new AtomicLong();
    reopen(clock::get);
    serve("80/http", backend("other", other));
    var client = request(GET);
    var one = accept(first);
    clock.addAndGet(Duration.ofSeconds(6).toNanos());
    send(one, NOT_FOUND);
    var two = accept(other);

    client.setSoLinger(true, 0);
    client.close();

    assertThat(one.getInputStream().read()).isNegative();
    assertThat(two.getInputStream().read()).isNegative();
    assertThat(counters().abandoned()).isZero();
    assertThat(counters().answers()).containsExactly(0L, 0L, 0L, 1L, 0L);
    serveRoutes();
    assertThat(path.awaited()).isEmpty();
  }

  @Test
  void a_task_that_leaves_the_table_is_awaited_until_it_has_sent_the_file() throws IOException {
    var client = request(GET);
    respond(first, NOT_FOUND);
    var task = respond(other, "HTTP/1.1 200 OK|Content-Length: 4||fi");
    assertResponse(client, 200, "fi");

    serveRoutes(httpRoute("*", "80/http", "web", backend("first", first)));
    assertThat(path.awaited()).containsExactly("other");
    send(task, "le");

    assertThat(read(client, 2)).isEqualTo("le");
    await("no task is awaited", () -> path.awaited().isEmpty());
    send(client, GET + "|Host: a||");
    respond(first, NOT_FOUND);
    assertResponse(client, 404, "none");
  }

  @Test
  void a_file_that_breaks_off_is_no_failure_of_the_release() throws IOException {
    var client = request(GET);
    respond(first, NOT_FOUND);
    var task = respond(other, "HTTP/1.1 200 OK|Content-Length: 4||fi");
    assertResponse(client, 200, "fi");

    task.close();

    assertThat(counters().stopped()).isEqualTo(1);
  }

  @Test
  void the_sticky_cookie_names_the_first_task() throws IOException {
    serve("80/http,sticky", web("first", 404, "none"), web("other", 200, "file"));

    var cookie = head(request(GET)).stream().filter(line -> line.startsWith("set-cookie")).toList();

    assertThat(cookie).singleElement().asString().contains("=first");
    var sent = cookie.getFirst().substring("set-".length(), cookie.getFirst().indexOf(';'));
    assertThat(head(request(GET + "|" + sent)))
        .contains("http/1.1 200 ok")
        .noneMatch(line -> line.startsWith("set-cookie"));
  }

  @Test
  void a_canarys_file_is_private_and_the_request_counts_for_the_old_version() throws IOException {
    var old = web("old", 404, "none");
    var fresh = web("new", 200, "file", "Cache-Control: public, max-age=60");
    var canary = new CanaryRoute(new Version(7), 50, List.of(fresh));
    serve("80/http", List.of(old), Optional.of(canary), Optional.empty(), old, fresh);

    assertThat(head(request(GET + "|Sec-Fetch-Dest: script")))
        .contains("http/1.1 200 ok", "cache-control: private, max-age=60")
        .noneMatch(line -> line.startsWith("set-cookie"));

    var counts = path.canaries().getFirst().counts().withVisitors(Optional.empty());
    assertThat(counts).isEqualTo(new CanaryCounts(0, 0, 1, 0, Optional.empty()));
  }

  @Test
  void both_versions_of_a_comparison_find_each_others_files() throws IOException {
    var old = web("old", 404, "none");
    var fresh = web("new", 200, "file", "Cache-Control: public");
    var compared = new ComparedRoute(new Version(7), false, List.of("new"));
    serve("80/http", List.of(old, fresh), Optional.empty(), Optional.of(compared), old, fresh);

    for (int i = 0; i < 30; i++) {
      assertThat(head(request(GET))).contains("http/1.1 200 ok", "cache-control: public");
    }
  }

  @Test
  void the_auth_server_is_asked_once_and_its_headers_reach_both_tasks() throws IOException {
    var asked = new AtomicInteger();
    var auth =
        started(
            new LoopbackWeb(exchange ->
                LoopbackWeb.respond(
                    exchange, asked.incrementAndGet() == 1 ? 200 : 403, "", "Remote-User: ann")));
    serve(
        "80/http,auth-header=Remote-User,forward-auth=http://127.0.0.1:" + auth.port(),
        backend("other", other));
    var client = request(GET + "|Remote-User: root");
    respond(first, NOT_FOUND);
    var task = started(other.accept());
    assertThat(head(task)).contains("remote-user: ann").doesNotContain("remote-user: root");
    send(task, FOUND);

    assertResponse(client, 200, "file");
    assertThat(asked).hasValue(1);
    assertResponse(request(GET), 403, "");
  }

  @Test
  void the_file_is_compressed() throws IOException {
    var file = "let a;".repeat(500);
    serve(
        "80/http,compress",
        web("first", 404, "none"),
        web("other", 200, file, "Content-Type: text/javascript"));
    var client = request(GET + "|Accept-Encoding: gzip|Connection: close");

    assertThat(head(client)).contains("content-encoding: gzip");
    var chunks = new String(client.getInputStream().readAllBytes(), ISO_8859_1);
    var body = new ByteArrayOutputStream();
    for (int at = 0; at < chunks.length(); ) {
      int data = chunks.indexOf("\r\n", at) + 2;
      int end = data + Integer.parseInt(chunks, at, data - 2, 16);
      body.writeBytes(chunks.substring(data, end).getBytes(ISO_8859_1));
      at = end + 2;
    }
    try (var plain = new GZIPInputStream(new ByteArrayInputStream(body.toByteArray()))) {
      assertThat(plain.readAllBytes()).asString(ISO_8859_1).isEqualTo(file);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, 200, file", "false, 500, none", "true, 200, file", "true, 500, none"})
  void clients_and_tasks_may_speak_http_2(boolean isH2c, int otherStatus, String body)
      throws IOException {
    if (isH2c) {
      serve("80/http,to=h2c", h2c("first", 404, "none"), h2c("other", otherStatus, "file"));
    } else {
      serve("80/http", web("first", 404, "none"), web("other", otherStatus, "file"));
    }
    var client =
        new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));

    for (int i = 0; i < 3; i++) {
      var stream = client.session().open();
      client.write(stream, GET + "\r\nHost: a\r\n\r\n");
      assertThat(client.readTo(stream, body))
          .startsWith(otherStatus == 200 ? "HTTP/1.1 200" : "HTTP/1.1 404");
    }
    assertResponse(request(GET), otherStatus == 200 ? 200 : 404, body);
  }

  private Backend h2c(String name, int status, String body) throws IOException {
    TcpTask.Talk talk =
        socket -> {
          var peer = new Http2Peer(socket, Http2Session.server(new HeadEncoder()));
          for (Http2Stream next = peer.next(); next != null; next = peer.next()) {
            if (peer.read(next).startsWith("GET")) {
              peer.write(next, "HTTP/1.1 " + status + " X\r\nContent-Length: 4\r\n\r\n" + body);
            }
          }
        };
    return started(new TcpTask(name, talk)).backend();
  }
}
