package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.http2.Http2Stream;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;

/// Routes to tasks that speak HTTP/2, as servers of gRPC do, over real sockets.
class GrpcRoutesTest extends DataPathFixture {
  private final AtomicInteger connections = new AtomicInteger();

  private void serve(String label) throws IOException {
    serve(label, this::echo);
  }

  private void serve(String label, TcpTask.Talk talk) throws IOException {
    var task = started(new TcpTask("t1", talk));
    var route =
        SampleRoutes.of(RouteLabels.route("a.test", label), "s1", "web", List.of(task.backend()));
    var table =
        new IngressTable(
            7, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  /// A server that sends each message back at once, and a status at the end.
  private void echo(Socket client) throws IOException {
    connections.incrementAndGet();
    var peer = new Http2Peer(client, Http2Session.server(new HeadEncoder()));
    var known = new ArrayList<Http2Stream>();
    @Nullable Http2Stream next;
    while ((next = peer.next()) != null) {
      var text = peer.read(next);
      if (!known.contains(next)) {
        known.add(next);
        assertThat(text).startsWith("POST /s/m HTTP/1.1\r\n").contains("te: trailers\r\n");
        text = text.substring(text.indexOf("\r\n\r\n") + 4);
        peer.write(
            next,
            "HTTP/1.1 200 OK\r\nContent-Type: application/grpc\r\nTransfer-Encoding: chunked\r\n\r\n");
      }
      peer.write(next, text.replace("0\r\n\r\n", "0\r\ngrpc-status: 0\r\n\r\n"));
    }
  }

  private static final String CALL =
      "POST /s/m HTTP/1.1\r\nHost: a.test\r\nContent-Type: application/grpc\r\nTransfer-Encoding: chunked\r\n\r\n";

  @Test
  void messages_pass_both_ways_before_the_call_ends() throws Exception {
    serve("80/http,to=h2c");
    try (var socket = Client.connect(port)) {
      var client = new Http2Peer(socket, Http2Session.client(new HeadEncoder()));
      var calls = new ArrayList<Http2Stream>();
      for (int i = 0; i < 10; i++) {
        var call = client.session().open();
        calls.add(call);
        client.write(call, CALL + "3\r\none\r\n");
        assertThat(client.readTo(call, "one\r\n")).contains("content-type: application/grpc\r\n");
      }
      for (var call : calls) {
        client.write(call, "3\r\ntwo\r\n");
        assertThat(client.readTo(call, "two\r\n")).isEqualTo("3\r\ntwo\r\n");
        client.write(call, "0\r\n\r\n");
        assertThat(client.readTo(call, "\r\n\r\n")).isEqualTo("0\r\ngrpc-status: 0\r\n\r\n");
        call.close();
      }
    }
    assertThat(connections).hasValue(1);
    await("all are over", () -> active() == 0);
  }

  @Test
  void clients_of_http_1_reach_such_tasks_too() throws Exception {
    serve("80/http,to=h2c");

    assertThat(Client.ask(port, CALL + "3\r\none\r\n0\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ")
        .endsWith("3\r\none\r\n0\r\ngrpc-status: 0\r\n\r\n");
  }

  @Test
  void a_task_that_speaks_something_else_is_an_error() throws Exception {
    var task = started(TcpTask.naming("no HTTP/2"));
    var route =
        SampleRoutes.of(
            RouteLabels.route("a.test", "80/http,to=h2c"), "s1", "web", List.of(task.backend()));
    var table =
        new IngressTable(
            7, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>());
    path.apply(table);

    assertThat(Client.ask(port, "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n"))
        .startsWith("HTTP/1.1 502 ");
  }

  /// Reads a whole call on each of the first connections and sends `frame`, then echoes.
  private void serveAfterRefusals(int refusals, String frame, boolean isReset) throws IOException {
    var left = new AtomicInteger(refusals);
    serve(
        "80/http,to=h2c",
        socket -> {
          if (left.getAndDecrement() <= 0) {
            echo(socket);
            return;
          }
          socket.setTcpNoDelay(true); // The reset would discard a frame that waits to be sent.
          var peer = new Http2Peer(socket, Http2Session.server(new HeadEncoder()));
          peer.readTo(Objects.requireNonNull(peer.next()), "\r\n0\r\n\r\n");
          peer.writeFrames(frame);
          socket.setSoLinger(isReset, 0);
        });
  }

  private String call(int bytes) throws IOException {
    return Client.ask(port, CALL + "%x\r\n%s\r\n0\r\n\r\n".formatted(bytes, "z".repeat(bytes)));
  }

  @ParameterizedTest
  @CsvSource({
    "GOAWAY below it, 000008 07 00 00000000 00000000 00000000, false, 2, 900, 200",
    "the same and a reset, 000008 07 00 00000000 00000000 00000000, true, 2, 900, 200",
    "REFUSED_STREAM, 000004 03 00 00000001 00000007, false, 2, 900, 200",
    "endless refusals, 000004 03 00 00000001 00000007, false, 99, 900, 502",
    "a body that was not kept, 000004 03 00 00000001 00000007, false, 1, 70000, 502",
    "GOAWAY that includes it, 000008 07 00 00000000 00000001 00000000, false, 1, 900, 502",
    "INTERNAL_ERROR, 000004 03 00 00000001 00000002, false, 1, 900, 502"
  })
  void a_call_is_repeated_only_if_the_task_has_not_processed_it(
      String name, String frame, boolean isReset, int refusals, int bytes, int status)
      throws Exception {
    serveAfterRefusals(refusals, frame, isReset);

    var response = call(bytes);

    assertThat(response).as(name).startsWith("HTTP/1.1 " + status);
    assertThat(response.chars().filter(c -> c == 'z')).hasSize(status == 200 ? bytes : 0);
    assertThat(connections).hasValue(status == 200 ? 1 : 0);
  }

  private static String frame(int type, int flags, String payload) {
    return "%06x %02x %02x 00000001 %s".formatted(payload.length() / 2, type, flags, payload);
  }

  private static String literal(String text) {
    return "%02x%s".formatted(text.length(), HexFormat.of().formatHex(text.getBytes(ISO_8859_1)));
  }

  /// The task responds with status 200, `headers` and the frames that `steps` names.
  private void serveFrames(String headers, String steps) throws IOException {
    var head = new StringBuilder("88");
    for (var header : headers.split(" ", -1)) {
      var parts = header.split("=", 2);
      head.append("00").append(literal(parts[0])).append(literal(parts[1]));
    }
    var frames = new StringBuilder(frame(1, 4, head.toString()));
    for (var step : steps.split(" ", -1)) {
      frames.append(
          switch (step) {
            case "ok" -> frame(0, 0, "6f6b");
            case "end" -> frame(0, 1, "");
            case "trailers" -> frame(1, 5, "00" + literal("grpc-status") + literal("0"));
            case "reset" -> frame(3, 0, "00000000");
            default -> throw new IllegalArgumentException(step);
          });
    }
    serve(
        "80/http,to=h2c",
        socket -> {
          var peer = new Http2Peer(socket, Http2Session.server(new HeadEncoder()));
          peer.readTo(Objects.requireNonNull(peer.next()), "\r\n\r\n");
          peer.writeFrames(frames.toString());
          socket.getInputStream().readAllBytes();
        });
  }

  @ParameterizedTest
  @CsvSource({
    "POST, 2, ok trailers, 200, ||2|ok|0|grpc-status: 0||",
    "POST, 2, ok trailers reset, 200, ||2|ok|0|grpc-status: 0||",
    "POST, 0, trailers, 200, ||0|grpc-status: 0||",
    "GET, 2, ok end, 200, ||2|ok|0||",
    "HEAD, 2, end, 200, close||",
    "POST, 3, ok trailers, 502, |0||",
    "POST, 1, ok trailers, 502, |0||",
    "POST, 2, ok reset, 502, |0||"
  })
  void a_client_of_http_2_gets_both_the_length_and_the_trailers(
      String method, int length, String steps, int status, String end) throws Exception {
    serveFrames("content-length=" + length, steps);
    var client =
        new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));
    var call = client.session().open();
    call.wantTrailers();
    client.write(call, method + " / HTTP/1.1\r\nHost: a.test\r\n\r\n");

    var response = client.readTo(call, end.replace("|", "\r\n"));

    assertThat(response).startsWith("HTTP/1.1 " + status);
    assertThat(response.contains("content-length: " + length + "\r\n")).isEqualTo(status == 200);
  }

  @ParameterizedTest
  @CsvSource({
    "1.1, content-length=2, content-length: 2||ok",
    "1.1, content-length=2 trailer=grpc-status, trailer: grpc-status|Transfer-Encoding: chunked||2|ok|0|grpc-status: 0||",
    "1.1, content-length=2 content-type=application/grpc, content-type: application/grpc|Transfer-Encoding: chunked||2|ok|0|grpc-status: 0||",
    "1.0, content-length=2 trailer=grpc-status, trailer: grpc-status|content-length: 2|Connection: close||ok",
    "1.0, a=b, a: b|Connection: close||ok"
  })
  void a_client_of_http_1_gets_the_length_unless_trailers_are_announced(
      String version, String headers, String expected) throws Exception {
    serveFrames(headers, "ok trailers");

    var response = Client.ask(port, "GET / HTTP/" + version + "\r\nHost: a.test\r\n\r\n");

    assertThat(response.replace("\r\n", "|")).isEqualTo("HTTP/1.1 200 |" + expected);
  }

  private long active() {
    return path.routes().stream().mapToLong(RouteCounters::active).sum();
  }
}
