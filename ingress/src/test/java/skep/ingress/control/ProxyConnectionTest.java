package skep.ingress.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.SampleRoutes;
import skep.ingress.control.ProxyRequest.ServedTable;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.ModelJson;
import skep.model.RouteLabels;

final class ProxyConnectionTest {
  /// Larger than a socket's buffer.
  private static final ProxyRequest LARGE =
      ProxyRequest.of(
          new ServedTable(
              "n1",
              new IngressTable(
                  7,
                  List.of(),
                  HttpPorts.DEFAULT,
                  Collections.nCopies(
                      1000,
                      SampleRoutes.of(
                          RouteLabels.route("a.test", "80"), "s1", "ü".repeat(500), List.of())),
                  new TreeMap<>())));

  private ProxyConnection daemon;
  private SocketChannel proxy;

  @BeforeEach
  void connect(@TempDir Path directory) throws IOException {
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(directory.resolve("s")));
      daemon = ProxyConnection.open(directory.resolve("s"));
      proxy = server.accept();
    }
  }

  @AfterEach
  void close() throws IOException {
    daemon.close();
    proxy.close();
  }

  @Test
  void a_table_and_its_problems_arrive_whole() throws Exception {
    var problem = new PortProblem(PublishedPort.tcp(80), PortProblem.Kind.ADDRESS_IN_USE, "taken");
    var response =
        new ProxyResponse(
            List.of(problem),
            List.of(),
            List.of(),
            List.of(),
            List.of("t1"),
            Optional.of(15),
            Optional.empty());
    try (var thread = Executors.newSingleThreadExecutor()) {
      var called = thread.submit(() -> daemon.call(LARGE, Await.LIMIT));

      assertThat(ControlFrames.read(proxy, ProxyRequest.class, Integer.MAX_VALUE)).isEqualTo(LARGE);
      ControlFrames.write(proxy, response);

      assertThat(called.get()).isEqualTo(response);
    }
  }

  @Test
  void a_proxy_that_reads_nothing_does_not_block_the_daemon() {
    assertThatThrownBy(() -> daemon.call(LARGE, Duration.ofMillis(50)))
        .isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void a_response_above_the_limit_ends_the_connection() throws Exception {
    var ended = new CompletableFuture<Void>();
    daemon.onEnd(() -> ended.complete(null));

    proxy.write(ByteBuffer.allocate(4).putInt(0, ControlFrames.MAX_RESPONSE_BYTES + 1));

    ended.get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThatThrownBy(() -> daemon.call(ProxyRequest.STATUS, Await.LIMIT))
        .isInstanceOf(IOException.class);
  }

  /// Daemons of later releases send it to this one's proxy.
  @Test
  void the_drain_request_keeps_its_form() {
    assertThat(ModelJson.write(ProxyRequest.DRAIN)).isEqualTo("{\"Drain\":true}");
    assertThat(ModelJson.read(ProxyRequest.class, "{\"Drain\":true,\"Later\":{\"A\":[1]}}"))
        .isEqualTo(ProxyRequest.DRAIN);
  }
}
