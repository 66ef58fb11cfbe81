package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Obeys;
import skep.client.ApiPath;
import skep.cluster.engine.scripted.ScriptedLogins;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.protocol.RegistryRequests.CheckedLogins;
import skep.protocol.RegistryRequests.RegistryResponse;
import skep.shell.ClientApi;
import skep.shell.Run;

/// A registry begins to refuse the login of a service that runs.
final class ExpiredLoginsTest {
  private static final String FIX = "skep registry login registry.test";
  private static final String CAUSE = "registry.test refuses the login";

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm("worker");
  private final ScriptedLogins registry = swarm.engine(1).logins();

  private final HttpServer receiver =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);

  @TempDir Path directory;

  ExpiredLoginsTest() throws IOException {}

  /// The worker takes the commands.
  @BeforeEach
  void allowWorker() {
    swarm.skep(swarm.client(1), "swarm update --worker-access full").exits(0);
  }

  @AfterEach
  void stopReceiver() {
    receiver.stop(0);
  }

  private Run logIn(String password) {
    return swarm.skep(FIX.substring("skep ".length()), "me", password).exits(0);
  }

  private void deploy(String flags) throws IOException {
    var project =
        ComposeDirectory.create(directory, "shop").compose("services: {web: {<<: *base}}");
    var auths = "{\"auths\": {\"registry.test\": {\"username\": \"ci\", \"password\": \"token\"}}}";
    var environment = Map.of("HOME", "/nowhere", "DOCKER_AUTH_CONFIG", auths);
    swarm.skep(environment, project.line("up " + flags)).exits(0);
  }

  private String status() {
    return swarm.skep("status -p shop").out();
  }

  @Obeys("login-refused")
  @Test
  void every_command_names_a_refused_login_until_its_advice_is_obeyed() throws IOException {
    registry.accept("token");
    deploy("--with-registry-auth");
    assertThat(swarm.skep("doctor").out()).doesNotContain(CAUSE);
    registry.accept("fresh");

    assertThat(swarm.skep("doctor").exits(1).out()).contains(CAUSE, FIX).doesNotContain("token");
    assertThat(status()).containsPattern("GAP +" + CAUSE).contains("$ " + FIX, "1/1 tasks run");
    assertThat(swarm.skep("why shop_web").out()).contains(CAUSE, FIX);
    var node = swarm.skep("service ps --format {{.Node}} shop_web").out().strip();
    assertThat(swarm.skep("rehearse --drain " + node).out().replaceAll("\\s+", " "))
        .contains(CAUSE, FIX);

    logIn("fresh");

    assertThat(status()).doesNotContain(CAUSE);
    assertThat(swarm.skep("doctor").out()).doesNotContain(CAUSE);
    assertThat(swarm.skep("rehearse --drain " + node).out()).doesNotContain("login");
    assertThat(registry.asked()).containsOnly("registry.test/app:skep-login-check");
  }

  @Test
  void only_a_response_about_the_login_changes_the_result() throws IOException {
    registry.accept("old");
    logIn("old");
    deploy("");
    var faults =
        Map.of(500, "connection refused", 429, "toomanyrequests: denied: rate limit exceeded");
    faults.forEach((status, text) -> {
      registry.fail(status, text);
      assertThat(swarm.skep("doctor").out())
          .contains("login for registry.test could not be checked")
          .doesNotContain(CAUSE);
    });

    registry.accept();
    assertThat(swarm.skep("doctor").out()).contains(CAUSE);
    registry.fail(500, "connection refused");
    assertThat(swarm.skep("doctor").out()).contains(CAUSE);
    registry.accept("old");
    assertThat(swarm.skep("doctor").out()).doesNotContain(CAUSE);
  }

  @Test
  void the_leader_finds_a_refusal_by_itself_and_forgets_it_with_the_service() throws IOException {
    var notices = new CopyOnWriteArrayList<String>();
    receiver.createContext(
        "/",
        exchange -> {
          notices.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    swarm
        .skep("swarm update --webhook http://127.0.0.1:" + receiver.getAddress().getPort())
        .exits(0);
    registry.accept("old");
    logIn("old");
    for (var name : new String[] {"one", "two"}) {
      swarm
          .skep(
              "service create --no-resolve-image --name %s registry.test/app:%1$s".formatted(name))
          .exits(0);
    }
    registry.accept();

    swarm.pass(Duration.ofMinutes(3));

    assertThat(swarm.skep("why one").out()).contains(CAUSE + " for the images of one, two", FIX);
    assertThat(registry.asked()).hasSize(1);
    swarm.await(
        "a notice", () -> notices.stream().anyMatch(it -> it.contains(CAUSE) && it.contains(FIX)));
    swarm.skep("service scale two=0").exits(0);
    assertThat(swarm.skep("why two").out()).doesNotContain(CAUSE);
    assertThat(swarm.skep("why one").out()).contains(CAUSE);
  }

  /// The first row is Harbor's. In the others, the service's own login fails in other words.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          500 | unknown: artifact app:skep-login-check not found | unauthorized                | true
          404 | manifest unknown                                 | unknown: token is too old   | true
          500 | 404 page not found                               | unauthorized                | false
          404 | manifest unknown                                 | toomanyrequests             | false
          404 | manifest unknown                                 | TLS handshake timeout       | false
          """)
  void the_check_confirms_the_stored_login_only_if_a_pull_would_reach_it(
      int status, String ifMissing, String ifRefused, boolean isConfirmed) throws IOException {
    registry.accept("token", "lasting");
    logIn("lasting");
    deploy("--with-registry-auth");
    registry.accept("lasting");
    registry.respond(new RegistryResponse(status, ifMissing), new RegistryResponse(500, ifRefused));

    var response = new ClientApi(swarm.client()).post(ApiPath.of("skep", "registry-check"), "");

    assertThat(ModelJson.read(CheckedLogins.class, response).unchecked().isEmpty())
        .isEqualTo(isConfirmed);
    assertThat(status()).doesNotContain(CAUSE);
  }
}
