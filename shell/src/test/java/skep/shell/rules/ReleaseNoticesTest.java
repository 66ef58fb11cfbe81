package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.Webhook.Notice;

/// Which events of a release a chat gets, and which a program gets.
final class ReleaseNoticesTest {
  private static final String CHAT = "/services/T01/B02/token";

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm();
  private final HttpServer receiver =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
  private final List<String> events = new CopyOnWriteArrayList<>();
  @TempDir Path directory;

  ReleaseNoticesTest() throws IOException {}

  @AfterEach
  void stopReceiver() {
    receiver.stop(0);
  }

  private void deployWithWebhook(String path) throws IOException {
    receiver.createContext(
        "/",
        exchange -> {
          events.add(
              ModelJson.read(Notice.class, exchange.getRequestBody().readAllBytes()).event());
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    receiver.start();
    swarm
        .skep("swarm update --webhook http://127.0.0.1:" + receiver.getAddress().getPort() + path)
        .exits(0);
    assertThat(eventsOf(up("environment: [V=1]", "pause"), 0))
        .containsExactly("deployment-succeeded");
  }

  /// The update of `api` ends well before the release does.
  private String up(String setting, String onFailure) throws IOException {
    var file =
        """
        services:
          api: {<<: *base, environment: {WEB: '%1$s'}}
          web: {<<: *base, %1$s, deploy: {update_config: {monitor: 8s, failure_action: %2$s}}}
        """
            .formatted(setting, onFailure);
    return ComposeDirectory.create(directory, "shop").compose(file).line("up");
  }

  private List<String> eventsOf(String line, int exit) {
    events.clear();
    swarm.skep(line).exits(exit);
    swarm.pass(Duration.ofSeconds(15));
    return List.copyOf(events);
  }

  @Test
  void a_chat_gets_one_message_for_each_release() throws IOException {
    deployWithWebhook(CHAT);

    assertThat(eventsOf(up("environment: [V=2]", "pause"), 0))
        .containsExactly("deployment-succeeded");
    assertThat(eventsOf("stack rollback shop", 0)).containsExactly("deployment-succeeded");
    assertThat(eventsOf(up("command: exit 3", "rollback"), 1))
        .containsExactly("deployment-rolled-back");
    assertThat(eventsOf(up("command: exit 4", "pause"), 1)).containsExactly("deployment-failed");
  }

  @Test
  void a_change_by_command_has_the_notice_of_a_release() throws IOException {
    deployWithWebhook(CHAT);

    assertThat(eventsOf("service update --env-add V=2 shop_web", 0))
        .containsExactly("deployment-succeeded");
    assertThat(eventsOf("service rollback shop_web", 0)).containsExactly("deployment-succeeded");
    assertThat(eventsOf("service update --args 'exit 3' shop_api", 1))
        .containsExactly("deployment-rolled-back");
    assertThat(eventsOf("service update --label-add team=red shop_web", 0)).isEmpty();
    assertThat(eventsOf("restart shop_web", 0)).containsExactly("updated");
  }

  @Test
  void a_program_gets_every_event() throws IOException {
    deployWithWebhook("/hook");

    assertThat(eventsOf(up("environment: [V=2]", "pause"), 0))
        .containsExactly("updated", "updated", "deployment-succeeded");
  }
}
