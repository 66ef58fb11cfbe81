package skep.shell.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.Work;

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
            json =
                "[{\"ID\":\"t1\",\"Spec\":{\"ContainerSpec\":{}},\"NodeID\":\"n2\",\"Status\":{\"State\":\"running\"}}]";
          } else if (path.endsWith("/nodes")) {
            var state = polls.incrementAndGet() < 3 ? "ready" : "down";
            json = "[{\"ID\":\"n2\",\"Spec\":{},\"Status\":{\"State\":\"%s\"}}]".formatted(state);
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

  @Test
  void labels_are_added_to_a_node_that_changes_meanwhile() throws IOException, HostException {
    var reads = new AtomicInteger();
    var stored = new AtomicReference<String>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          int status = 200;
          var json = "{}";
          if (exchange.getRequestMethod().equals("GET")) {
            json =
                "{\"Version\":{\"Index\":%d},\"Spec\":{\"Labels\":{\"seen\":\"%<d\"}}}"
                    .formatted(reads.incrementAndGet());
          } else if (exchange.getRequestURI().getQuery().equals("version=4")) {
            stored.set(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          } else {
            status = 409;
            json = "{\"message\":\"update out of sequence\",\"kind\":\"OUT_OF_SEQUENCE\"}";
          }
          try (exchange) {
            exchange.sendResponseHeaders(status, json.length());
            exchange.getResponseBody().write(json.getBytes(UTF_8));
          }
        });
    server.start();
    try {
      var work = new Work.Label(new TreeMap<>(Map.of("skep.name", "web-1")));
      new SwarmOverSsh().label(new ApiOnlyHost(server.getAddress()), "n1", work);
    } finally {
      server.stop(0);
    }

    assertThat(stored).hasValue("{\"Labels\":{\"seen\":\"4\",\"skep.name\":\"web-1\"}}");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void only_a_worker_judges_the_health_by_its_own_node(boolean isManager)
      throws IOException, HostException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var json =
        """
        {"Swarm":{"NodeID":"n1","ControlAvailable":%b},
         "ID":"n1","Spec":{},"Status":{"State":"ready"},"message":"no"}
        """
            .formatted(isManager);
    server.createContext(
        "/",
        exchange -> {
          boolean isList = exchange.getRequestURI().getPath().endsWith("/nodes");
          try (exchange) {
            exchange.sendResponseHeaders(isList ? 500 : 200, json.length());
            exchange.getResponseBody().write(json.getBytes(UTF_8));
          }
        });
    server.start();
    try {
      var host = new ApiOnlyHost(server.getAddress());
      if (isManager) {
        assertThatThrownBy(() -> new SwarmOverSsh().health(host)).isInstanceOf(HostException.class);
      } else {
        assertThat(new SwarmOverSsh().health(host).ready()).isEqualTo(1);
      }
    } finally {
      server.stop(0);
    }
  }

  @Test
  void a_daemon_without_an_address_pool_is_not_given_the_default_one()
      throws IOException, HostException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var json = "{\"Swarm\":{\"Cluster\":{\"ID\":\"c1\"}}}";
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, json.length());
            exchange.getResponseBody().write(json.getBytes(UTF_8));
          }
        });
    server.start();
    try {
      var membership = new SwarmOverSsh().membership(new ApiOnlyHost(server.getAddress()));

      assertThat(membership.swarm()).isEqualTo("c1");
      assertThat(membership.pool()).isEqualTo(PoolSettings.DEFAULT);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void a_join_that_goes_on_in_the_background_is_followed_through_failed_polls()
      throws IOException, HostException {
    var polls = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var json =
              switch (exchange.getRequestURI().getPath()) {
                case "/swarm" -> "{'ID':'c1','Spec':{}}";
                case "/swarm/join" -> "{'message':'It goes on in the background'}";
                case "/info" -> "{'Swarm':{'NodeID':'n2','LocalNodeState':'active'}}";
                case "/version" -> "{'Version':'0.8.0'}";
                case "/nodes/n2" ->
                    polls.incrementAndGet() < 3
                        ? "{'message':'no leader'}"
                        : "{'ID':'n2','Spec':{},'Status':{'State':'ready'}}";
                default -> "{'message':'unavailable'}";
              };
          try (exchange) {
            exchange.sendResponseHeaders(json.contains("message") ? 503 : 200, json.length());
            exchange.getResponseBody().write(json.replace('\'', '"').getBytes(UTF_8));
          }
        });
    server.start();
    try {
      var host = new ApiOnlyHost(server.getAddress());
      new SwarmOverSsh()
          .join(host, new Work.Join(Role.WORKER, "192.0.2.2", 2377), host, "192.0.2.1:2377");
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

  record ApiOnlyHost(SocketAddress api) implements RemoteHost {
    @Override
    public Stream dial(String path) {
      try {
        var socket = SocketChannel.open(api);
        return new LoopbackStream(
            Channels.newInputStream(socket), Channels.newOutputStream(socket));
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
