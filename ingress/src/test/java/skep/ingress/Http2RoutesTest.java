package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteLabels;
import skep.spec.RoutePage;

/// HTTP/2 over real sockets, seen by the JDK's client and by hostile ones.
class Http2RoutesTest extends DataPathFixture {
  private static final int MEGABYTE = 1024 * 1024;
  private static final String PAGE = "x".repeat(RoutePage.BYTES_MAX);
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));
  private final CountDownLatch reached = new CountDownLatch(2);
  private final CountDownLatch isReading = new CountDownLatch(1);
  private final Semaphore answered = new Semaphore(0);
  private int proxyPort;
  private HttpClient client;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates),
        32 * MEGABYTE,
        new ListeningSockets());
  }

  /// The client finds `a.test` by a proxy, as no DNS knows it.
  @BeforeEach
  void serve() throws Exception {
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate("a.test")));
    int tlsPort = Client.freePort();
    var routes = new ArrayList<HttpRoute>();
    var task = web();
    for (var label :
        List.of(
            "a.test=80",
            "plain.test=80/http",
            "a.test/old=redirect=b.test",
            "a.test/in=80,auth=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=")) {
      var parts = label.split("=", 2);
      routes.add(
          SampleRoutes.of(RouteLabels.route(parts[0], parts[1]), "s1", "web", List.of(task)));
    }
    routes.add(
        SampleRoutes.of(RouteLabels.route("a.test/slow", "80"), "s2", "slow", List.of(slow())));
    routes.add(
        SampleRoutes.withPages(
            SampleRoutes.of(RouteLabels.route("a.test/down", "80"), "s3", "down", List.of()),
            Optional.empty(),
            new TreeMap<>(Map.of("503", "v1"))));
    var pages =
        new TreeMap<>(Map.of("v1", Base64.getEncoder().encodeToString(PAGE.getBytes(UTF_8))));
    var table = new IngressTable(7, List.of(), new HttpPorts(port, tlsPort), routes, pages);
    assertThat(path.apply(table).problems()).isEmpty();
    var proxy = started(new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1")));
    Thread.ofVirtual().start(() -> forward(proxy, tlsPort));
    proxyPort = proxy.getLocalPort();
    client = newClient();
  }

  /// With a connection of its own.
  private HttpClient newClient() throws Exception {
    var made =
        HttpClient.newBuilder()
            .version(Version.HTTP_2)
            .sslContext(HttpsRoutesTest.trusting())
            .proxy(
                ProxySelector.of(
                    new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), proxyPort)))
            .build();
    started((AutoCloseable) made::shutdownNow);
    return made;
  }

  private static void forward(ServerSocket proxy, int tlsPort) {
    try {
      while (true) {
        var from = proxy.accept();
        var to = Client.connect(tlsPort);
        to.setSoTimeout(0);
        var asked = new StringBuilder();
        while (!asked.toString().endsWith("\r\n\r\n")) {
          asked.append((char) from.getInputStream().read());
        }
        from.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
        Thread.ofVirtual().start(() -> copy(from, to));
        Thread.ofVirtual().start(() -> copy(to, from));
      }
    } catch (IOException _) {
      // The test is over.
    }
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // One side has closed its connection, which closes the other.
    }
  }

  /// Answers what it was asked, sends back what it gets, or 5 MB.
  private Backend web() throws IOException {
    HttpHandler handler =
        exchange -> {
          var target = exchange.getRequestURI().toString();
          var body = exchange.getRequestBody().readAllBytes();
          var headers = exchange.getRequestHeaders();
          if (target.equals("/wait")) {
            reached.countDown();
            answered.acquireUninterruptibly();
          }
          byte[] response =
              switch (target) {
                case "/echo" -> body;
                case "/large", "/chunks" -> new byte[5 * MEGABYTE];
                default ->
                    (exchange.getRequestMethod()
                            + " "
                            + target
                            + " "
                            + headers.getFirst("Host")
                            + " "
                            + headers.getFirst("X-Forwarded-Proto"))
                        .getBytes(UTF_8);
              };
          exchange.sendResponseHeaders(200, target.equals("/chunks") ? 0 : response.length);
          exchange.getResponseBody().write(response);
          exchange.close();
        };
    return TcpTask.backend("t1", started(new LoopbackWeb(handler)).port());
  }

  private static HttpRequest.Builder to(String target) {
    return HttpRequest.newBuilder(URI.create("https://a.test" + target))
        .timeout(Duration.ofSeconds(60));
  }

  private HttpResponse<String> get(String target) throws Exception {
    return client.send(to(target).build(), BodyHandlers.ofString());
  }

  private long active() {
    return path.routes().stream().mapToLong(RouteCounters::active).sum();
  }

  /// curl does not retry a request that a new connection has refused.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_replaced_proxy_serves_the_first_request_of_a_connection(boolean hasBegun)
      throws IOException {
    var old = (LinuxDataPath) path;
    try (var socket = Client.connect(port)) {
      var peer = new Http2Peer(socket, Http2Session.client(new HeadEncoder()));
      if (hasBegun) {
        peer.flush();
      }
      await("it is accepted", () -> old.drain(Duration.ZERO) == 1);

      old.stopAccepting();
      assertThat(old.drain(Duration.ZERO)).isOne();
      var stream = peer.session().open();
      peer.write(stream, "GET /a HTTP/1.1\r\nHost: plain.test\r\n\r\n");

      assertThat(peer.readTo(stream, "GET /a plain.test http")).startsWith("HTTP/1.1 200");
      assertThat(peer.session().isLeaving()).isTrue();
      assertThat(old.drain(Await.LIMIT)).isZero();
    }
  }

  @Test
  void requests_have_the_same_routes_and_rules_as_those_of_http_1() throws Exception {
    var response = get("/x?y=1");
    assertThat(response.version()).isEqualTo(Version.HTTP_2);
    assertThat(response.body()).isEqualTo("GET /x?y=1 a.test https");
    assertThat(get("/old/x").headers().firstValue("location").orElse("")).contains("://b.test");
    assertThat(get("/in").statusCode()).isEqualTo(401);
    assertThat(get("/x/..%2fin").statusCode()).isEqualTo(400);
    var browser = to("/down").header("Accept", "text/html").build();
    assertThat(client.send(browser, BodyHandlers.ofString()).body()).isEqualTo(PAGE);
    var head = client.send(to("/x").HEAD().build(), BodyHandlers.ofString());
    assertThat(head.statusCode()).isEqualTo(200);
  }

  @Test
  void many_requests_share_a_connection() throws Exception {
    get("/first");
    var responses = new ArrayList<CompletableFuture<HttpResponse<String>>>();
    for (int i = 0; i < 90; i++) {
      responses.add(client.sendAsync(to("/" + i).build(), BodyHandlers.ofString()));
    }

    for (int i = 0; i < responses.size(); i++) {
      assertThat(responses.get(i).get().body()).isEqualTo("GET /" + i + " a.test https");
    }
    await("all are over", () -> active() == 0);
  }

  @Test
  void all_announced_streams_are_served_with_large_cookies() throws Exception {
    var peer = new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));
    var request = "GET /wait HTTP/1.1\r\nHost: plain.test\r\nCookie: a=" + "x".repeat(32_000);
    var streams = Stream.generate(peer.session()::open).limit(Http2Session.STREAMS_MAX).toList();
    try {
      for (var stream : streams) {
        peer.write(stream, request + "\r\n\r\n");
      }
      await("all are with the task", () -> active() == streams.size());
    } finally {
      answered.release(streams.size());
    }

    for (var stream : streams) {
      assertThat(peer.readTo(stream, "plain.test http")).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void large_bodies_pass_beside_each_other() throws Exception {
    var data = new byte[4 * MEGABYTE];
    new Random(1).nextBytes(data);
    var upload = to("/echo").POST(BodyPublishers.ofByteArray(data)).build();
    var unknownLength =
        to("/echo")
            .POST(BodyPublishers.ofInputStream(() -> new java.io.ByteArrayInputStream(data)))
            .build();
    var uploads =
        List.of(
            client.sendAsync(upload, BodyHandlers.ofByteArray()),
            client.sendAsync(unknownLength, BodyHandlers.ofByteArray()));
    var downloads =
        List.of(
            client.sendAsync(to("/large").build(), BodyHandlers.ofByteArray()),
            client.sendAsync(to("/chunks").build(), BodyHandlers.ofByteArray()));

    for (var each : uploads) {
      assertThat(Arrays.equals(each.get().body(), data)).isTrue();
    }
    for (var each : downloads) {
      assertThat(each.get().body()).hasSize(5 * MEGABYTE);
    }
  }

  @Test
  void a_slow_reader_does_not_hold_up_others() throws Exception {
    var slow = new ArrayList<InputStream>();
    for (int i = 0; i < 3; i++) {
      slow.add(client.send(to("/large").build(), BodyHandlers.ofInputStream()).body());
    }
    for (int i = 0; i < 20; i++) {
      assertThat(get("/" + i).body()).startsWith("GET /" + i);
    }
    for (var body : slow) {
      try (body) {
        assertThat(body.readAllBytes()).hasSize(5 * MEGABYTE);
      }
    }
  }

  @Test
  void a_client_may_cancel_requests() throws Exception {
    for (int i = 0; i < 4; i++) {
      client.send(to("/large").build(), BodyHandlers.ofInputStream()).body().close();
    }
    assertThat(get("/next").statusCode()).isEqualTo(200);
    await("nothing is left", () -> active() == 0);
  }

  /// More uploads than a node keeps in its memory: their clients have to wait, others do not.
  @Test
  void uploads_wait_for_a_task_that_does_not_read() throws Exception {
    var body = BodyPublishers.ofByteArray(new byte[500_000]);
    var uploads = new ArrayList<CompletableFuture<HttpResponse<String>>>();
    for (int i = 0; i < 2; i++) {
      var uploader = newClient();
      uploader.send(to("/connected").build(), BodyHandlers.discarding());
      for (int upload = 0; upload < 40; upload++) {
        uploads.add(
            uploader.sendAsync(
                to("/slow").POST(body).timeout(Duration.ofSeconds(60)).build(),
                BodyHandlers.ofString()));
      }
    }
    await("most have begun", () -> active() > uploads.size() / 2);
    assertThat(get("/other").statusCode()).isEqualTo(200);

    isReading.countDown();
    for (var upload : uploads) {
      assertThat(upload.get().body()).isEqualTo("500000");
    }
  }

  /// A task that reads only when it is told to.
  private Backend slow() throws IOException {
    var server = started(new ServerSocket());
    server.setReceiveBufferSize(100_000);
    server.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 1000);
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (true) {
              var client = server.accept();
              Thread.ofVirtual().start(() -> answerLater(client));
            }
          } catch (IOException _) {
            // The test is over.
          }
        });
    return TcpTask.backend("slow", server.getLocalPort());
  }

  private void answerLater(Socket client) {
    try (client) {
      isReading.await();
      var in = client.getInputStream();
      var head = new StringBuilder();
      while (!head.toString().endsWith("\r\n\r\n")) {
        head.append((char) in.read());
      }
      int length = in.readNBytes(500_000).length;
      var response = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n" + length;
      client.getOutputStream().write(response.getBytes(UTF_8));
    } catch (IOException | InterruptedException _) {
      // The upload was given up.
    }
  }

  /// Without TLS a client may speak HTTP/2 at once, too.
  private Socket connectRaw(String hex) throws IOException {
    var socket = Client.connect(port);
    socket.getOutputStream().write(PREFACE.getBytes(ISO_8859_1));
    socket.getOutputStream().write(HexFormat.of().parseHex("000000040000000000" + hex));
    return socket;
  }

  @Test
  void a_flood_ends_its_connection_with_a_reason() throws Exception {
    try (var socket = connectRaw("")) {
      var settings = HexFormat.of().parseHex("000000040000000000".repeat(1000));
      socket.getOutputStream().write(settings);
      assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
          .endsWith("too many settings");
    }
    assertThat(get("/next").statusCode()).isEqualTo(200);
  }

  @Test
  void a_node_that_stops_says_so() throws Exception {
    try (var socket = connectRaw("")) {
      var in = socket.getInputStream();
      in.readNBytes(9 + 12 + 13 + 9);
      path.close();
      assertThat(HexFormat.of().formatHex(in.readAllBytes()))
          .isEqualTo("000008070000000000" + "0000000000000000");
    }
  }

  @Test
  void a_node_that_stops_answers_what_its_tasks_have_begun() throws Exception {
    var threads = started(Executors.newVirtualThreadPerTaskExecutor());
    var asked = client.sendAsync(to("/wait").build(), BodyHandlers.ofString());
    var plain =
        CompletableFuture.supplyAsync(
            () -> {
              try (var socket = Client.connect(port)) {
                socket.setSoTimeout((int) Await.LIMIT.toMillis());
                var request = "GET /wait HTTP/1.1\r\nHost: plain.test\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(UTF_8));
                return new String(socket.getInputStream().readAllBytes(), UTF_8);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            threads);
    reached.await();
    var closing = CompletableFuture.runAsync(path::close, threads);
    await("nobody listens any more", () -> !isListening());
    answered.release(2);

    assertThat(asked.get().statusCode()).isEqualTo(200);
    assertThat(plain.get()).startsWith("HTTP/1.1 200 ").contains("Connection: close");
    closing.get();
  }

  private boolean isListening() {
    try (var socket = Client.connect(port)) {
      return socket.isConnected();
    } catch (IOException _) {
      return false;
    }
  }

  @Test
  void garbage_harms_nobody() throws Exception {
    var random = new Random(3);
    for (int i = 0; i < 100; i++) {
      var frames = new byte[200];
      random.nextBytes(frames);
      for (int at = 0; at + 40 < frames.length; at += 40) {
        // A frame of 31 bytes with a known type.
        frames[at] = 0;
        frames[at + 1] = 0;
        frames[at + 2] = 31;
        frames[at + 3] = (byte) random.nextInt(10);
        frames[at + 5] = 0;
        frames[at + 6] = 0;
        frames[at + 7] = 0;
      }
      try (var socket = connectRaw(HexFormat.of().formatHex(frames))) {
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (IOException _) {
        // A reset is a response, too.
      }
    }
    assertThat(get("/next").statusCode()).isEqualTo(200);
    await("nothing is left", () -> active() == 0);
  }
}
