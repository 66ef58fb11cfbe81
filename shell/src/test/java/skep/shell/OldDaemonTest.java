package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.VersionCheck;
import skep.common.watch.SteppedWatch;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.model.SkepVersion;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DaemonLink;
import skep.shell.prompt.PromptText;

/// What skep's own clients do with the daemon of an earlier release.
final class OldDaemonTest {
  private static final String CURRENT = SkepVersion.CURRENT.toString();
  private static final String UPGRADE =
      "upgrade a single host with `skep bootstrap apply`; upgrade a swarm of several hosts to 0.10.0 first, with `skep bootstrap apply` of skep 0.10.0";

  private final List<String> requests = new ArrayList<>();
  private final List<String> heads = new ArrayList<>();
  private final ApiClient plain = ApiClient.over("daemon", "", Exchange::new);
  private final ApiClient client = VersionCheck.requiringSupported(plain);
  private String version = "0.9.0+1a2b3c4d";

  private Run run(String line) {
    return Run.over(new DaemonApi(client, _ -> {}), line);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"node ls", "network rm app", "swarm update --task-history-limit 3", "events"})
  void a_daemon_before_the_oldest_release_is_refused_before_any_write(String line) {
    assertThat(run(line).exits(1).err())
        .contains(
            "error: the daemon runs skep 0.9.0, and this skep "
                + CURRENT
                + " needs 0.10.0 or newer",
            UPGRADE);
    assertThat(requests).allMatch(request -> request.startsWith("GET "));
  }

  @Test
  void doctor_names_the_upgrade() {
    assertThat(run("doctor").exits(1).out()).contains("runs skep 0.9.0", "skep bootstrap apply");
  }

  @Test
  void a_write_that_comes_first_is_not_sent() {
    assertThatThrownBy(() -> ServicesApi.remove("web").to(client)).hasMessageContaining("0.9.0");
    assertThat(requests).containsExactly("GET /version");
  }

  @Test
  void the_link_of_the_program_has_the_check(@TempDir Path directory) throws IOException {
    var socket = directory.resolve("s");
    var notes = new ConnectionConsole(Run.context(Map.of()).console());
    var link = DaemonLink.of(DaemonEndpoint.local(socket), notes, () -> "");
    try (var daemon = new FakeDaemon(socket)) {
      daemon.setVersion(new SkepVersion(0, 9, 0));

      for (var each : List.of(link, link.pinned())) {
        assertThatThrownBy(() -> NodesApi.list().from(each.client()))
            .hasMessageStartingWith("the daemon runs skep 0.9.0");
      }
    }
  }

  @Test
  void a_release_without_a_number_is_not_called_the_first() {
    version = "0.1.0-SNAPSHOT";

    assertThat(run("node ls").exits(1).err()).contains("runs skep 0.4.0 or older,");
  }

  @ParameterizedTest
  @CsvSource({
    "version,          true",
    "swarm backup,     true",
    "swarm unlock,     true",
    "context use,      true",
    "bootstrap apply,  true",
    "backup,           false",
    "volume backup,    false",
    "swarm restore,    false"
  })
  void the_commands_that_begin_an_upgrade_accept_any_version(String name, boolean isAccepted) {
    var command = Commands.table().find(List.of(name.split(" ", -1))).orElseThrow();

    assertThat(command.acceptsAnyVersion()).isEqualTo(isAccepted);
  }

  @Test
  void the_version_of_a_refused_daemon_is_shown() {
    assertThat(run("version").exits(0).out()).contains(version);
  }

  @Test
  void the_previous_release_is_asked_for_its_version_once() {
    version = "0.10.0+49a7f853";

    run("node ls").exits(0);
    var _ = ManagersApi.leave(true).to(client);

    assertThat(requests).containsOnlyOnce("GET /version").contains("POST /swarm/leave");
  }

  @Test
  void this_release_is_not_asked_for_its_version_after_a_response() {
    version = CURRENT;

    var _ = NodesApi.list().from(client);
    var _ = ServicesApi.remove("web").to(client);

    assertThat(requests).containsExactly("GET /nodes", "DELETE /services/web");
  }

  @Test
  void an_unknown_route_of_an_older_daemon_names_the_upgrade() {
    version = "0.10.0+49a7f853";

    assertThat(run("user ls").exits(1).err())
        .contains(
            "the daemon runs skep 0.10.0, and this skep %s needs a newer one for GET /skep/users"
                .formatted(CURRENT),
            "upgrade the swarm with `skep bootstrap apply`");
    assertThatThrownBy(() -> NodesApi.get("").from(client)).hasMessage("page not found");
  }

  @Test
  void an_unknown_route_of_this_release_is_not_blamed_on_its_age() {
    version = CURRENT;

    assertThatThrownBy(() -> ManagersApi.status().from(client)).hasMessage("page not found");
  }

  @Test
  void an_open_connection_notices_the_upgrade() {
    run("node ls").exits(1);
    version = "0.10.0";

    run("node ls").exits(0);
  }

  @Test
  void the_live_view_names_the_upgrade() {
    try (var watch = new SteppedWatch(client, Instant::now, (_, _) -> () -> {})) {
      var view = watch.beat();

      assertThat(view.connection())
          .isInstanceOfSatisfying(
              DaemonConnection.Lost.class,
              lost -> {
                assertThat(lost.kind()).isEqualTo(LossKind.TOO_OLD);
                assertThat(lost.why()).contains("0.9.0", CURRENT, UPGRADE);
              });
      assertThat(PromptText.of(view, "prod", Instant.now(), true).toString())
          .contains("needs an upgrade");
    }
  }

  @Test
  void the_public_client_sends_its_version_and_refuses_nothing() {
    plain.removeService("web");

    assertThat(requests).containsExactly("DELETE /services/web");
    assertThat(heads.getFirst()).contains("\r\nSkep-Version: " + CURRENT + "\r\n");
  }

  /// One request to a daemon of an empty swarm, which knows none of skep's own routes.
  private final class Exchange implements DaemonDialer.Connection {
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();

    @Override
    public InputStream in() {
      var head = sent.toString(UTF_8);
      var words = head.split("[ ?]", 3);
      heads.add(head);
      requests.add(words[0] + " " + words[1]);
      boolean isUnknown = words[1].startsWith("/skep/") || words[1].endsWith("/");
      var body =
          switch (words[1]) {
            case "/version" -> "{\"Version\":\"%s\"}".formatted(version);
            case "/info", "/swarm" -> "{}";
            default -> isUnknown ? "{\"message\":\"page not found\"}" : "[]";
          };
      var header = version.equals(CURRENT) ? "Skep-Version: " + version + "\r\n" : "";
      var response = "HTTP/1.1 %d X\r\n%s\r\n%s".formatted(isUnknown ? 404 : 200, header, body);
      return new ByteArrayInputStream(response.getBytes(UTF_8));
    }

    @Override
    public OutputStream out() {
      return sent;
    }

    @Override
    public void close() {}
  }
}
