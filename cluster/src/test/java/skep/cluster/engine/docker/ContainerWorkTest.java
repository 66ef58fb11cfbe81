package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.engine.TaskContainer;

/// What the Engine says about the commands and the files of a container.
class ContainerWorkTest {
  private static final TaskContainer CONTAINER = TaskContainer.created("c1", "t1");

  private static EngineHttp http(MockEngine engine) {
    return new EngineHttp(engine.config(), Optional.of(Await.LIMIT));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "CMD-SHELL","test -e /ok" | true  | /bin/sh | "-c","test -e /ok" | false
          "CMD","pg_isready"        | true  | pg_isready |                 | false
          "CMD","pg_isready"        | true  | psql    | "shop"             | true
          "CMD","pg_isready"        | false | psql    | "shop"             | false
          "NONE"                    | true  | sh      |                    | true
          """)
  void a_running_command_is_a_use_unless_it_is_the_health_check(
      String test, boolean isRunning, String program, @Nullable String arguments, boolean isUse)
      throws IOException {
    var responses =
        Map.of(
            "/containers/c1/json",
            """
            {"ExecIDs": ["e1"], "Config": {"Healthcheck": {"Test": [%s], "Interval": 5000000000}}}
            """
                .formatted(test),
            "/exec/e1/json",
            """
            {"Running": %s, "ProcessConfig": {"entrypoint": "%s", "arguments": [%s]}}
            """
                .formatted(isRunning, program, arguments == null ? "" : arguments));
    try (var engine = MockEngine.of(responses)) {
      var use = new DockerUses().of(http(engine), CONTAINER);

      assertThat(use.idle()).isEqualTo(isUse ? Optional.of(Duration.ZERO) : Optional.empty());
      assertThat(use.check().orElseThrow().interval()).contains(Duration.ofSeconds(5));
    }
  }

  @Test
  void copies_count_until_the_last_one_has_ended() throws IOException {
    var uses = new DockerUses();
    var idle = "{\"ExecIDs\": null, \"Config\": {}}";
    try (var engine = MockEngine.of(Map.of("/containers/c1/json", idle))) {
      try (var _ = uses.begin("t1")) {
        uses.begin("t1").close();
        assertThat(uses.of(http(engine), CONTAINER).idle()).contains(Duration.ZERO);
      }
      assertThat(uses.of(http(engine), CONTAINER).idle().orElseThrow()).isPositive();
    }
  }

  @Test
  void only_files_that_a_user_would_miss_are_unsaved() throws IOException {
    var diff =
        """
        C /app, A /app/plugins, A /app/plugins/a.jar, A /app/plugins.txt, C /app/settings.ini
        A /app/__pycache__, A /app/__pycache__/m.pyc, A /app/server.pid, D /app/old
        A /data, A /database.sql, A /srv, A /srv/www, C /etc, A /etc/app.conf, C /home
        C /tmp, A /tmp/x, A /tmpl, C /var, C /var/log, A /var/log/app.log, C /run, A /run/secrets
        C /usr, C /usr/sbin, A /usr/sbin/docker-init, C /root, A /root/.bash_history
        """;
    var json =
        Stream.of(diff.strip().split(", |\n", -1))
            .map(line ->
                "{\"Path\": \"%s\", \"Kind\": %d}"
                    .formatted(line.substring(2), "CAD".indexOf(line.charAt(0))))
            .toList();
    var mounts = List.of("/data", "/srv/www/html", "/etc/app.conf");

    assertThat(LayerChanges.unsaved(LayerChanges.parse(json.toString()), mounts, "/home"::equals))
        .containsExactly(
            "/app/plugins.txt",
            "/app/plugins/a.jar",
            "/app/settings.ini",
            "/database.sql",
            "/tmpl");
    assertThat(LayerChanges.parse("null\n")).isEmpty();
  }
}
