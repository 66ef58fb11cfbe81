package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.Await.await;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import skep.ingress.http.BadMessage;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.http2.Http2Stream;
import skep.ingress.http2.Http2Violation;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.RouteLabels;

/// Routes to tasks that speak HTTP/2, as servers of gRPC do, over real sockets.
class GrpcRoutesTest extends DataPathFixture {
  private final AtomicInteger connections = new AtomicInteger();

  private void serve(String label) throws IOException {
    var task = started(new TcpTask("t1", this::echo));
    var route =
        new HttpRoute(RouteLabels.route("a.test", label), "s1", "web", List.of(task.backend()));
    var table = new IngressTable(7, List.of(), new HttpPorts(port, port + 1), List.of(route));
    assertThat(path.apply(table).problems()).isEmpty();
  }

  /// A server that sends each message back at once, and a status at the end.
  private void echo(Socket client) throws IOException {
    connections.incrementAndGet();
    var peer = new Peer(client, Http2Session.server(new HeadEncoder()));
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

  /// One side of a connection.
  private record Peer(Socket socket, Http2Session session) {
    /// A stream that has changed; null at the end of the connection.
    @Nullable Http2Stream next() throws IOException {
      var buffer = new byte[100_000];
      int kept = 0;
      while (true) {
        var next = session.next();
        if (next.isPresent()) {
          return next.get();
        }
        flush();
        int bytes = socket.getInputStream().read(buffer, kept, buffer.length - kept);
        if (bytes < 0) {
          return null;
        }
        kept += bytes;
        try {
          int used = session.receive(buffer, 0, kept, 0);
          System.arraycopy(buffer, used, buffer, 0, kept - used);
          kept -= used;
        } catch (Http2Violation violation) {
          throw new IOException(violation);
        }
      }
    }

    void flush() throws IOException {
      socket.getOutputStream().write(session.unsent(), 0, session.unsentLength());
      session.sent();
    }

    String read(Http2Stream stream) {
      var text = new StringBuilder();
      var buffer = new byte[1000];
      int bytes;
      while ((bytes = stream.read(buffer, buffer.length)) > 0) {
        text.append(new String(buffer, 0, bytes, ISO_8859_1));
      }
      return text.toString();
    }

    /// Reads until the text ends so.
    String readTo(Http2Stream stream, String end) throws IOException {
      var text = new StringBuilder(read(stream));
      while (!text.toString().endsWith(end)) {
        if (next() == null) {
          throw new IOException("the connection ended after " + text);
        }
        text.append(read(stream));
      }
      return text.toString();
    }

    void write(Http2Stream stream, String text) throws IOException {
      var bytes = text.getBytes(ISO_8859_1);
      try {
        stream.write(bytes, 0, bytes.length);
      } catch (BadMessage bad) {
        throw new IOException(bad);
      }
      flush();
    }
  }

  private static final String CALL =
      "POST /s/m HTTP/1.1\r\nHost: a.test\r\nContent-Type: application/grpc\r\nTransfer-Encoding: chunked\r\n\r\n";

  @Test
  void messages_pass_both_ways_before_the_call_ends() throws Exception {
    serve("80/http,to=h2c");
    try (var socket = Client.connect(port)) {
      var client = new Peer(socket, Http2Session.client(new HeadEncoder()));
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
        new HttpRoute(
            RouteLabels.route("a.test", "80/http,to=h2c"), "s1", "web", List.of(task.backend()));
    var table = new IngressTable(7, List.of(), new HttpPorts(port, port + 1), List.of(route));
    path.apply(table);

    assertThat(Client.ask(port, "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n"))
        .startsWith("HTTP/1.1 502 ");
  }

  private long active() {
    return path.routes().stream().mapToLong(RouteCounters::active).sum();
  }
}
