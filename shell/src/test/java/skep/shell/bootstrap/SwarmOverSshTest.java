package skep.shell.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;

class SwarmOverSshTest {
  @Test
  void a_drain_waits_for_running_tasks_until_their_node_is_down()
      throws IOException, HostException {
    var polls = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var path = exchange.getRequestURI().getPath();
          var json = "{\"Version\":{\"Index\":1},\"Spec\":{}}";
          if (path.endsWith("/tasks")) {
            json = "[{\"NodeID\":\"n2\",\"Status\":{\"State\":\"running\"}}]";
          } else if (path.endsWith("/nodes")) {
            var state = polls.incrementAndGet() < 3 ? "ready" : "down";
            json = "[{\"ID\":\"n2\",\"Status\":{\"State\":\"%s\"}}]".formatted(state);
          }
          try (exchange) {
            exchange.sendResponseHeaders(200, json.length());
            exchange.getResponseBody().write(json.getBytes(UTF_8));
          }
        });
    server.start();
    try {
      new SwarmOverSsh().drain(new ApiOnlyHost(server.getAddress()), "n2");
    } finally {
      server.stop(0);
    }

    assertThat(polls).hasValue(3);
  }

  private record LoopbackStream(InputStream in, OutputStream out) implements RemoteHost.Stream {
    @Override
    public void close() throws IOException {
      out.close();
    }
  }

  private record ApiOnlyHost(InetSocketAddress api) implements RemoteHost {
    @Override
    public Stream dial(String path) {
      try {
        var socket = new Socket(api.getAddress(), api.getPort());
        return new LoopbackStream(socket.getInputStream(), socket.getOutputStream());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public Script.Outcome run(Script script) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Stream start(Script script) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void upload(Path file, String path, LongConsumer progress) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
