package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.github.dockerjava.core.DockerClientImpl;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.engine.RegistryLimits;
import skep.core.images.RegistryLogins;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.RegistryLogin;
import skep.model.TaskSpec;
import skep.spec.ContainerOption;
import skep.text.JsonText;
import skep.text.Value;

/// Pulls from an Engine whose responses the test writes, with a clock that the test moves.
class DockerImagesTest {
  private static final Executor THREADS = Thread::startVirtualThread;
  private static final Duration LIMIT = Await.LIMIT;

  private final AtomicLong clock = new AtomicLong();

  @Test
  void a_pull_without_a_response_waits_while_another_gets_data() throws Exception {
    var requests = new LinkedBlockingQueue<HttpExchange>();
    try (var engine = MockEngine.of(Map.of())) {
      engine.server().createContext("/images/create", requests::add);
      var images = images(engine);
      var ofLarge = new LinkedBlockingQueue<String>();
      var ofQueued = new LinkedBlockingQueue<String>();
      var large = pull(images, "r.test/large:1", ofLarge::add);
      var response = next(requests);
      response.sendResponseHeaders(200, 0);
      var queued = pull(images, "r.test/queued:1", ofQueued::add);
      var _ = next(requests);

      for (int megabytes = 100; megabytes <= 200; megabytes += 100) {
        clock.addAndGet(SECONDS.toNanos(35));
        var line =
            "{'id':'a','status':'Downloading','progressDetail':{'current':%d000000,'total':800000000}}\n"
                .formatted(megabytes);
        response.getResponseBody().write(line.replace('\'', '"').getBytes(UTF_8));
        response.getResponseBody().flush();
        while (!next(ofLarge).startsWith("downloading " + megabytes + " MB of 800 MB")) {
          // The rate needs some time since the last text.
          clock.addAndGet(SECONDS.toNanos(1));
        }
      }
      while (!next(ofQueued).startsWith("downloading: queued behind other images for")) {
        assertThat(queued).isNotDone();
      }
      response.close();
      assertThat(large).succeedsWithin(LIMIT);
      assertThat(queued).isNotDone();

      clock.addAndGet(SECONDS.toNanos(60));
      assertThat(queued)
          .failsWithin(LIMIT)
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("pulling r.test/queued:1: nothing arrived for");
    }
  }

  /// Each pull fails, as with a registry that is down or a login that has expired.
  @ParameterizedTest
  @CsvSource({
    "r.test/app:1@sha256:01, always, true, 0, runs",
    "r.test/app:1@sha256:01, '', true, 0, runs",
    "r.test/app:1, always, true, 1, runs",
    "r.test/app:1, '', true, 1, runs",
    "r.test/app:1, missing, true, 0, runs",
    "r.test/app:1@sha256:01, always, false, 1, rejected",
    "r.test/app:1, never, false, 0, rejected"
  })
  void a_task_whose_image_is_on_the_node_needs_no_registry(
      String image, String policy, boolean isCached, int pulls, String outcome) throws Exception {
    var requests = new AtomicInteger();
    try (var engine = MockEngine.of(Map.of("/_ping", "OK"))) {
      engine.server().createContext("/images/r.test", it -> respond(it, isCached ? 200 : 404));
      engine
          .server()
          .createContext(
              "/images/create",
              exchange -> {
                requests.incrementAndGet();
                respond(exchange, 500);
              });
      var spec =
          ContainerSpec.ofImage(image)
              .withOptions(
                  policy.isEmpty()
                      ? Value.nothing()
                      : Value.nothing().with(ContainerOption.PULL_POLICY, policy));

      var failure = catchThrowable(() -> images(engine).pull(spec, false, _ -> {}));

      assertThat(failure == null ? "runs" : "rejected").isEqualTo(outcome);
      assertThat(requests).hasValue(pulls);
    }
  }

  @Test
  @Tag("lab")
  void the_replacement_of_a_failed_task_waits_only_briefly_for_a_silent_registry()
      throws Exception {
    try (var engine = MockEngine.of(Map.of())) {
      engine.server().createContext("/images/r.test", exchange -> respond(exchange, 200));
      engine.server().createContext("/images/create", _ -> {});
      var images = images(engine);
      var spec = ContainerSpec.ofImage("r.test/app:1");

      assertThat(CompletableFuture.runAsync(() -> images.pull(spec, true, _ -> {}), THREADS))
          .succeedsWithin(RegistryLimits.TIMEOUT.minusSeconds(5));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          401 | authentication required                                           | true
          500 | Head "https://r.test/v2/app/manifests/1": unauthorized            | true
          500 | unexpected status from HEAD request to r.test: 403 Forbidden      | true
          404 | pull access denied for r.test/app, repository does not exist      | true
          200 | denied: Your authorization token has expired                      | true
          403 | error from registry: denied                                       | true
          401 | error from registry: HTTP Basic: Access denied.                   | true
          500 | words that no Engine has used yet                                 | true
          404 | manifest unknown                                                  | true
          500 | dial tcp 192.0.2.1:443: i/o timeout                               | false
          500 | Get "https://r.test/v2/": context deadline exceeded               | false
          """)
  void a_pull_takes_the_next_login_unless_it_has_timed_out(
      int status, String error, boolean isNextTried) throws Exception {
    var users = new CopyOnWriteArrayList<String>();
    try (var engine = MockEngine.of(Map.of("/_ping", "OK"))) {
      engine.server().createContext("/images/r.test", it -> respond(it, 404));
      engine
          .server()
          .createContext(
              "/images/create",
              exchange -> {
                var auth = exchange.getRequestHeaders().getFirst("X-Registry-Auth");
                users.add(DockerResponses.auth(auth).getUsername());
                var message = Value.noFields().with("message", error);
                var failure =
                    status == 200 ? Value.noFields().with("errorDetail", message) : message;
                boolean isOwn = users.getLast().equals("own");
                exchange.sendResponseHeaders(isOwn ? status : 200, 0);
                var body = isOwn ? JsonText.write(failure) : "{\"status\": \"done\"}";
                exchange.getResponseBody().write(body.getBytes(UTF_8));
                exchange.close();
              });
      var spec = TaskSpec.of(ContainerSpec.ofImage("r.test/app:1"));
      for (var user : List.of("own", "stored")) {
        var login = new RegistryLogin("r.test", Version.NONE, Instant.EPOCH, user, "hush");
        spec = RegistryLogins.withLogin(spec, login.registryAuth());
      }
      var container = spec.containerSpec();

      var failure = catchThrowable(() -> images(engine).pull(container, false, _ -> {}));

      assertThat(users).isEqualTo(isNextTried ? List.of("own", "stored") : List.of("own"));
      assertThat(failure == null).isEqualTo(isNextTried);
    }
  }

  private static void respond(HttpExchange exchange, int status) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write("{\"Id\": \"sha256:02\"}".getBytes(UTF_8));
    exchange.close();
  }

  private DockerImages images(MockEngine engine) {
    var config = new EngineConfig(engine.config());
    var client = DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.empty()));
    return new DockerImages(client, config, THREADS, Optional::empty, clock::get);
  }

  private static CompletableFuture<Void> pull(
      DockerImages images, String image, Consumer<String> progress) {
    var spec = ModelJson.read(ContainerSpec.class, "{\"Image\": \"%s\"}".formatted(image));
    return CompletableFuture.runAsync(() -> images.pull(spec, false, progress), THREADS);
  }

  private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    return Optional.ofNullable(queue.poll(LIMIT.toSeconds(), SECONDS)).orElseThrow();
  }
}
