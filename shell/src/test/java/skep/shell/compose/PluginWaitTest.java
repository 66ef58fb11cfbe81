package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.client.UnreachableException;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.DaemonStarter;

/// What `docker compose` waits for, and for how long.
final class PluginWaitTest {
  private static final String INFO = "GET /info";
  private static final String LEADER = "GET /skep/routes/unconfirmed";
  private static final String MEMBER = "{\"ID\":\"n1\",\"Swarm\":{\"LocalNodeState\":\"active\"}}";
  private static final String NODE =
      """
      {"ID":"n1","Version":{"Index":1},"CreatedAt":"2026-01-01T00:00:00Z",
       "UpdatedAt":"2026-01-01T00:00:00Z","Spec":{"Role":"manager"},"Status":{"State":"%s"}}
      """;

  @TempDir Path directory;
  private final FakeApi api = new FakeApi().local();

  private String absent() {
    return ApiClient.unix(directory.resolve("none.sock")).get("/info").body();
  }

  private Run docker(String line) {
    return Run.in(Map.of(CommandContext.PLUGIN_VARIABLE, "unix:///run/docker.sock"), api, line);
  }

  private CommandContext withService() {
    var plain = Run.context(Map.of());
    var service =
        new DaemonStarter() {
          @Override
          public void ensureRunning() {
            throw new AssertionError("the plugin starts no daemon");
          }

          @Override
          public boolean isService() {
            return true;
          }
        };
    return new CommandContext(
        plain.console(), api, plain.pacer(), service, plain.nodeEntry(), plain.release());
  }

  @Test
  void it_waits_for_the_daemon_the_leader_and_its_node() {
    api.on(INFO, this::absent).refuse(INFO, 503, "stopping", "NOT_IN_SWARM").on(INFO, MEMBER);
    api.refuse(LEADER, 503, "no leader", "NO_LEADER").on(LEADER, "{}");
    api.on("GET /nodes/n1", NODE.formatted("down")).on("GET /nodes/n1", NODE.formatted("ready"));

    new PluginWait(withService()).await(true);

    assertThat(api.calls).filteredOn(INFO::equals).hasSize(5);
  }

  @Test
  void an_absent_daemon_is_awaited_for_two_minutes_and_only_as_a_service() {
    api.on(INFO, this::absent).on("GET /tasks", this::absent);
    assertThat(docker("compose ls").exits(7).now()).isEqualTo(Run.START);

    var context = withService();
    assertThatThrownBy(() -> new PluginWait(context).await(false))
        .isInstanceOf(UnreachableException.class);
    assertThat(context.now()).isEqualTo(Run.START.plusSeconds(120));
  }

  @Test
  void without_a_leader_a_change_is_refused_in_the_end_and_a_read_goes_on() {
    api.on(INFO, MEMBER).refuse(LEADER, 503, "no quorum", "NO_QUORUM");

    docker("compose down")
        .exits(6)
        .complains(
            """
            note: waiting up to 2 minutes for the swarm's leader
            error: gave up waiting for the swarm's leader after 2 minutes
            hint:  see `skep swarm status`; nothing was changed
            """);
    assertThat(docker("compose ls").err()).doesNotContain("gave up");
  }

  @Test
  void a_host_outside_a_swarm_does_not_wait() {
    api.on(INFO, "{\"Swarm\":{\"LocalNodeState\":\"inactive\"}}");

    assertThat(docker("compose ls").now()).isEqualTo(Run.START);
  }
}
