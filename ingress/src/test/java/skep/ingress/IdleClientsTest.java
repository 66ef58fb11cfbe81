package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.SampleCertificates;
import skep.model.RouteLabels;

/// Clients that leave, half-close or stop reading. The proxy's clock moves only when a test moves
/// it, so a busy machine cannot make a timeout end early.
@EnabledOnOs(OS.LINUX)
class IdleClientsTest extends DataPathFixture {
  private static final Duration SHORT = Duration.ofMillis(100);
  private static final Duration PAUSE = SHORT.multipliedBy(4);

  /// The proxy checks its timeouts ten times within the shortest one.
  private static final Duration CHECK = SHORT.dividedBy(10);

  /// More of a download than the proxy and the kernel hold for a client that does not read.
  private static final int BLOCKING_BYTES = 400_000;

  private static final String EVENT =
      "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nevent\r\n";

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));
  private final Semaphore requests = new Semaphore(0);
  private final Semaphore ends = new Semaphore(0);
  private final Semaphore resumes = new Semaphore(0);
  private final long begun = System.nanoTime();
  private final AtomicLong clock = new AtomicLong(begun);
  private DataPathSettings settings =
      DataPathSettings.of("here", _ -> {}, SampleCertificates.none());
  private long memoryBytes = 64 << 20;
  private Socket tcp = new Socket();

  @Override
  DataPath open(DataPathSettings given) {
    settings = SampleSettings.withCertificates(given, certificates);
    return super.open(settings);
  }

  private void serve(Duration pausedReader, Duration halfClosedStream, Duration halfClosedWait)
      throws Exception {
    var timeouts = new HttpTimeouts(PAUSE, SHORT, pausedReader, halfClosedStream, halfClosedWait);
    path =
        new LinuxDataPath(
            SampleSettings.withHttpTimeouts(settings, timeouts, clock::get),
            memoryBytes,
            new ListeningSockets());
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate("tls.test")));
    var http1 = List.of(started(new TcpTask("http1", this::respond)).backend());
    var h2c = List.of(started(new TcpTask("h2c", this::respondOverHttp2)).backend());
    var routes =
        List.of(
            SampleRoutes.of(RouteLabels.route("plain.test", "80/http"), "s1", "web", http1),
            SampleRoutes.of(RouteLabels.route("tls.test", "80"), "s1", "web", http1),
            SampleRoutes.of(RouteLabels.route("h2c.test", "80/http,to=h2c"), "s2", "rpc", h2c));
    var table =
        new IngressTable(1, List.of(), new HttpPorts(port, port + 1), routes, new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  private void respond(Socket proxy) throws IOException {
    var target = readTo(proxy, "\r\n\r\n").split(" ", 3)[1];
    if (!target.matches("/\\d+")) {
      requests.release();
    }
    try {
      switch (target) {
        case "/poll" -> {}
        case "/head" -> write(proxy, "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n");
        case "/events" -> write(proxy, EVENT);
        case "/upgrade" ->
            write(proxy, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: ws\r\n\r\nevent");
        case "/drip" -> {
          write(proxy, EVENT);
          for (int i = 0; i < 3; i++) {
            resumes.acquireUninterruptibly();
            write(proxy, "1\r\n.\r\n");
          }
          resumes.acquireUninterruptibly();
          write(proxy, "0\r\n\r\n");
        }
        case "/slow" -> {
          resumes.acquireUninterruptibly();
          write(proxy, download(0));
        }
        default -> {
          var response = download(Integer.parseInt(target.substring(1)));
          int first = Math.min(response.length(), BLOCKING_BYTES);
          write(proxy, response.substring(0, first));
          requests.release();
          write(proxy, response.substring(first));
        }
      }
      proxy.getInputStream().readAllBytes();
    } finally {
      ends.release();
    }
    if (target.equals("/upgrade")) {
      LockSupport.parkNanos(NEVER.toNanos()); // It ignores the end of its input.
    }
  }

  private static String download(int bytes) {
    return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%send"
        .formatted(bytes + 3, "x".repeat(bytes));
  }

  private void respondOverHttp2(Socket proxy) throws IOException {
    var peer = new Http2Peer(proxy, Http2Session.server(new HeadEncoder()));
    for (var stream = peer.next(); stream != null; stream = peer.next()) {
      if (stream.isBroken()) {
        ends.release();
      } else {
        requests.release();
        if (peer.read(stream).startsWith("GET /events")) {
          peer.write(stream, EVENT);
        }
      }
    }
  }

  private Socket connect(String host) throws Exception {
    boolean isTls = host.equals("tls");
    tcp =
        new Socket() {
          // TLS sends its `close_notify` without a FIN.
          @Override
          public void shutdownOutput() throws IOException {
            if (!isTls) {
              super.shutdownOutput();
            }
          }
        };
    started(tcp).setReceiveBufferSize(32 * 1024);
    tcp.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), isTls ? port + 1 : port));
    tcp.setSoTimeout((int) Await.LIMIT.toMillis());
    if (!isTls) {
      return tcp;
    }
    var tls = HttpsRoutesTest.trusting().getSocketFactory().createSocket(tcp, "tls.test", 1, true);
    ((SSLSocket) tls).startHandshake();
    return tls;
  }

  private static String get(String host, String target) {
    var upgrade = target.equals("/upgrade") ? "Connection: Upgrade\r\nUpgrade: ws\r\n" : "";
    return "GET %s HTTP/1.1\r\nHost: %s.test\r\n%s\r\n".formatted(target, host, upgrade);
  }

  private Socket request(String host, String target) throws Exception {
    var client = connect(host);
    write(client, get(host, target));
    awaitRequest();
    return client;
  }

  /// The task of a download has then sent all of it, or enough to block the proxy.
  private void awaitRequest() {
    await("the task has the request", requests::tryAcquire);
  }

  /// Moves the clock in steps, after each of which the proxy can check its timeouts.
  private void pass(Duration time) throws InterruptedException {
    for (int step = 0; step < 4; step++) {
      clock.addAndGet(time.toNanos() / 4);
      Thread.sleep(CHECK.multipliedBy(2));
    }
  }

  private void passUntil(String what, BooleanSupplier condition) {
    await(
        what,
        () -> {
          clock.addAndGet(CHECK.toNanos());
          return condition.getAsBoolean();
        });
  }

  private <T> T passWhile(Callable<T> reading) throws Exception {
    var result = new FutureTask<>(reading);
    Thread.startVirtualThread(result);
    passUntil("the client has read", result::isDone);
    return result.get();
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  private static String readTo(Socket socket, String end) throws IOException {
    var text = new StringBuilder();
    var buffer = new byte[64 * 1024];
    while (text.indexOf(end, Math.max(0, text.length() - buffer.length - end.length())) < 0) {
      int bytes = socket.getInputStream().read(buffer);
      if (bytes < 0) {
        throw new IOException("the connection ended after " + text.length() + " bytes");
      }
      text.append(new String(buffer, 0, bytes, ISO_8859_1));
    }
    return text.toString();
  }

  private void assertEndsWithoutFailure() {
    passUntil("the task is told", ends::tryAcquire);
    passUntil("it is over", () -> path.routes().stream().allMatch(route -> route.active() == 0));
    assertThat(path.routes()).allMatch(route -> route.unanswered() + route.answers().get(4) == 0);
  }

  @ParameterizedTest
  @CsvSource({
    "plain, /events, FIN", "tls, /events, FIN", "tls, /events, half-close", "h2c, /events, FIN",
    "plain, /poll, FIN", "tls, /poll, half-close", "h2c, /poll, FIN", "plain, /upgrade, FIN",
    "plain, /events, RST", "plain, /poll, RST", "tls, /poll, RST", "h2c, /poll, RST"
  })
  void the_task_learns_that_its_client_has_left(String host, String target, String how)
      throws Exception {
    boolean isStream = target.equals("/events");
    boolean isReset = how.equals("RST");
    serve(NEVER, isStream && !isReset ? SHORT : NEVER, isStream || isReset ? NEVER : SHORT);
    var client = request(host, target);
    if (!target.equals("/poll")) {
      readTo(client, isStream ? "event\r\n" : "event");
    }

    if (how.equals("half-close")) {
      client.shutdownOutput();
    } else {
      tcp.setSoLinger(isReset, 0);
      tcp.close();
    }

    assertEndsWithoutFailure();
  }

  @Test
  void a_silent_stream_is_kept_while_its_client_stays() throws Exception {
    serve(SHORT, SHORT, SHORT);
    var client = request("tls", "/events");
    write(client, get("tls", "/0"));

    pass(PAUSE);

    assertThat(ends.availablePermits()).isZero();
    client.shutdownOutput();
    assertEndsWithoutFailure();
  }

  @Test
  void progress_keeps_a_half_closed_client() throws Exception {
    serve(NEVER, PAUSE, NEVER);
    var client = request("plain", "/drip");
    readTo(client, "event\r\n");
    client.shutdownOutput();

    for (int i = 0; i < 3; i++) {
      pass(PAUSE.dividedBy(2));
      resumes.release();
      readTo(client, ".\r\n");
    }
    resumes.release();

    assertThat(readTo(client, "\r\n\r\n")).isEqualTo("0\r\n\r\n");
  }

  @Test
  void a_head_that_does_not_end_is_refused_after_ten_seconds() throws Exception {
    serve(NEVER, NEVER, NEVER);
    var client = connect("plain");
    write(client, "GET / HTTP/1.1\r\nHo");
    assertThat(readTo(request("plain", "/0"), "end")).as("another client").contains(" 200 ");

    pass(Duration.ofMillis(9_900));
    assertThat(client.getInputStream().available()).isZero();
    assertThat(passWhile(() -> readTo(client, "\r\n\r\n"))).startsWith("HTTP/1.1 408 ");
    assertThat(Duration.ofNanos(clock.get() - begun)).isLessThan(Duration.ofSeconds(30));
  }

  /// Over TLS the proxy reads ahead, and the padding is more than it reads.
  @ParameterizedTest
  @CsvSource({"plain, 0", "tls, 0", "tls, 30000"})
  void a_half_closed_client_gets_a_slow_response_and_the_pipelined_one(String host, int padding)
      throws Exception {
    serve(NEVER, SHORT, NEVER);
    var client = request(host, "/slow");

    write(client, get(host, "/1").replace("Host", "X: x" + "x".repeat(padding) + "\r\nHost"));
    client.shutdownOutput();
    pass(PAUSE);
    resumes.release();

    assertThat(readTo(client, "xend")).contains("\r\n\r\nendHTTP/1.1 200 ");
  }

  @ParameterizedTest
  @CsvSource({"plain, false", "tls, true"})
  void a_paused_download_outlasts_the_other_timeouts(String host, boolean isHalfClosed)
      throws Exception {
    serve(NEVER, SHORT, NEVER);
    var client = request(host, "/4000000");
    if (isHalfClosed) {
      client.shutdownOutput();
    }

    pass(PAUSE.multipliedBy(2));

    assertThat(readTo(client, "xend")).hasSizeGreaterThan(4_000_000);
  }

  /// The kernel would drop the rest some minutes after the proxy has closed its socket.
  @ParameterizedTest
  @CsvSource({"plain, keep-alive", "tls, close"})
  void a_download_may_pause_when_only_the_kernel_has_its_rest(String host, String connection)
      throws Exception {
    serve(NEVER, SHORT, SHORT);
    var client = connect(host);
    write(client, get(host, "/120000").replace("Host", "Connection: " + connection + "\r\nHost"));
    await("the task has sent all", ends::tryAcquire);

    pass(PAUSE.multipliedBy(2));
    assertThat(((LinuxDataPath) path).drain(Duration.ZERO)).isOne();

    assertThat(readTo(client, "xend")).hasSizeGreaterThan(120_000);
    assertThat(passWhile(() -> client.getInputStream().read())).isEqualTo(-1);
  }

  /// The proxy responds by itself, so no check of the timeouts ever sees an open stream.
  @Test
  void a_connection_of_http2_is_idle_only_since_its_last_request() throws Exception {
    serve(NEVER, SHORT, SHORT);
    var client = new Http2Peer(connect("plain"), Http2Session.client(new HeadEncoder()));

    for (int i = 0; i < 6; i++) {
      var stream = client.session().open();
      client.write(stream, "HEAD / HTTP/1.1\r\nHost: unknown.test\r\n\r\n");
      assertThat(client.readTo(stream, "\r\n\r\n")).startsWith("HTTP/1.1 404");
      stream.close();
      pass(PAUSE.dividedBy(2));
    }

    assertThat(passWhile(() -> client.next() == null)).isTrue();
  }

  /// The window ends in the middle of the response, or within the proxy's last read of it.
  @ParameterizedTest
  @ValueSource(ints = {1_000_000, 65_600})
  void a_download_over_http2_may_pause(int bytes) throws Exception {
    serve(NEVER, SHORT, SHORT);
    var client = new Http2Peer(connect("plain"), Http2Session.client(new HeadEncoder()));
    var stream = client.session().open();
    client.write(stream, get("plain", "/" + bytes));

    awaitRequest();
    pass(PAUSE);

    assertThat(client.readTo(stream, "xend")).hasSizeGreaterThan(bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_pause_has_a_limit(boolean isHttp2) throws Exception {
    serve(SHORT, SHORT, NEVER);
    var client = new Http2Peer(connect("plain"), Http2Session.client(new HeadEncoder()));

    if (isHttp2) {
      client.write(client.session().open(), get("plain", "/4000000"));
    } else {
      write(client.socket(), get("plain", "/4000000"));
    }
    awaitRequest();

    assertEndsWithoutFailure();
  }

  @Test
  void a_paused_download_makes_room_at_the_limit_of_its_address() throws Exception {
    settings = SampleSettings.withConnectionsPerClient(settings, 1);
    serve(NEVER, SHORT, NEVER);

    var paused = request("plain", "/4000000");

    assertEndsWithoutFailure();
    assertThatThrownBy(() -> readTo(paused, "xend")).hasMessageContaining("reset");
  }

  /// A stream without a window has nothing unsent, and still holds memory and a task's connection.
  @Test
  void paused_streams_of_http2_are_evicted_before_an_older_request() throws Exception {
    memoryBytes = Math.min(Runtime.getRuntime().availableProcessors(), 8) * 64L * 1024;
    serve(NEVER, NEVER, NEVER);
    var client = new Http2Peer(connect("plain"), Http2Session.client(new HeadEncoder()));
    client.flush();
    var settingsWithoutWindow = HexFormat.of().parseHex("000006040000000000000400000000");
    client.socket().getOutputStream().write(settingsWithoutWindow);
    var poll = client.session().open();
    client.write(poll, get("plain", "/poll"));

    for (int i = 1; ends.availablePermits() == 0; i++) {
      client.write(client.session().open(), get("plain", "/head"));
      long sent = i;
      passUntil(
          "it is paused", () -> path.routes().stream().anyMatch(route -> begun(route) == sent));
    }

    var next = client.next();
    while (next != null && !next.isBroken()) {
      next = client.next();
    }
    assertThat(next).isNotNull().isNotSameAs(poll);
  }

  @Test
  void a_silent_sender_has_the_short_timeout() throws Exception {
    serve(NEVER, NEVER, NEVER);

    write(connect("plain"), "POST /poll HTTP/1.1\r\nHost: plain.test\r\nContent-Length: 9\r\n\r\n");
    awaitRequest();

    assertEndsWithoutFailure();
  }
}
