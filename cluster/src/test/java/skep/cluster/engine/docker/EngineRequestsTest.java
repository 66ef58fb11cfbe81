package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskNetworks.NetworkAddress;
import skep.model.ContainerSpec;

/// The requests that the Engine gets for the start of a task in an overlay network.
class EngineRequestsTest {
  private static final TaskNetworks NETWORKS =
      new TaskNetworks(
          List.of(new NetworkAddress("net", List.of("10.0.1.2"), false, List.of())),
          List.of("10.0.1.254"));

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final CompletableFuture<HttpExchange> events = new CompletableFuture<>();
  private MockEngine mock;
  private DockerEngine engine;

  @BeforeEach
  void start(@TempDir Path root) throws IOException {
    var container =
        """
        {"Id": "c1", "State": {"Status": "created"}, "Config": {"Labels": {"%s": "10.0.1.254"}},
         "NetworkSettings": {"Networks": {"net": {}}}}
        """
            .formatted(Labels.RESOLVER);
    mock = MockEngine.of(Map.of());
    respond("/_ping", "OK");
    respond("/info", "{\"DockerRootDir\": \"%s\"}".formatted(root));
    respond("/images", "{\"Id\": \"sha256:1\"}");
    respond("/containers", container);
    mock.server().createContext("/events", events::complete);
    engine = DockerEngines.at(mock.config().getDockerHost(), "swarm");
  }

  @AfterEach
  void stop() {
    engine.close();
    mock.close();
  }

  @Test
  void a_task_with_a_cached_image_takes_five_requests() throws Exception {
    startTask();
    requests.clear();

    startTask();

    assertThat(requests)
        .containsExactly(
            "GET /images/app@sha256:1/json",
            "POST /containers/create",
            "GET /containers/c1/json",
            "POST /containers/c1/start",
            "GET /containers/c1/json");
  }

  @Test
  void network_events_of_tasks_cause_no_search_for_other_containers() throws Exception {
    var changes = new Semaphore(0);
    startTask();
    try (var _ = engine.watchNetworks(changes::release)) {
      var stream = events.get(Await.LIMIT_SECONDS, SECONDS);
      stream.sendResponseHeaders(200, 0);
      send(stream, "connect", "{\"container\": \"c1\"}");
      send(stream, "disconnect", "{\"container\": \"c1\"}");
      send(stream, "connect", "{\"container\": \"other\"}");
      send(stream, "destroy", "{}");
      var next = new CompletableFuture<HttpExchange>();
      mock.server().removeContext("/events");
      mock.server().createContext("/events", next::complete);
      stream.close();

      // It connects again after the last event, and is not back before that has a response.
      var _ = next.get(Await.LIMIT_SECONDS, SECONDS);
      assertThat(changes.availablePermits()).isEqualTo(2);
    }
  }

  /// As the agent does.
  private void startTask() throws Exception {
    var task = EngineContract.task("t1", ContainerSpec.ofImage("app@sha256:1"));
    EngineContract.get(engine.pull(task, _ -> {}));
    var id = EngineContract.get(engine.create(task, NETWORKS)).containerId();
    EngineContract.get(engine.start(id));
    EngineContract.get(engine.inspect(id));
  }

  private static void send(HttpExchange stream, String action, String attributes)
      throws IOException {
    var event =
        "{\"Action\": \"%s\", \"Actor\": {\"Attributes\": %s}}\n".formatted(action, attributes);
    stream.getResponseBody().write(event.getBytes(UTF_8));
  }

  private void respond(String prefix, String json) {
    mock.server()
        .createContext(
            prefix,
            exchange -> {
              requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath());
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(json.getBytes(UTF_8));
              exchange.close();
            });
  }
}
