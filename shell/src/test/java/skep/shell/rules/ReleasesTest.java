package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Obeys;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// A bad version does not become the release, and `rollback` returns to a good one.
final class ReleasesTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;
  private String name = "";

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  /// @param statuses with which `web` responds in turn
  /// @param migration the exit code of this version's migration; negative for none
  /// @param keys further keys of `web`
  private ComposeDirectory project(int version, String statuses, int migration, String keys)
      throws IOException {
    var migrate =
        "migrate: {<<: *base, command: exit %d, restart: 'no', environment: {V: '%d'}}"
            .formatted(migration, version);
    var dependency = "depends_on: {migrate: {condition: service_completed_successfully}}";
    return ComposeDirectory.create(directory, name)
        .compose(
            """
            services:
              %s
              web:
                <<: *base
                command: http 80 %s v%d
                labels: {skep.route.%s.test: 80/http}
                environment: {LEVEL: '${LEVEL:-info}'}
                %s
                %s
            volumes: {data: {}}
            """
                .formatted(
                    migration < 0 ? "" : migrate,
                    statuses,
                    version,
                    name,
                    migration < 0 ? "" : dependency,
                    keys));
  }

  private Run up(int version, String statuses, int migration) throws IOException {
    return swarm.skep(project(version, statuses, migration, "").line("up --timeout 20s"));
  }

  private Run up(int version, String statuses) throws IOException {
    return up(version, statuses, -1);
  }

  private Run skep(String line, String... typed) {
    return swarm.skep(line + " -p " + name, typed);
  }

  private void assertServes(String... versions) {
    swarm.await(
        () -> "%s serve, not %s".formatted(List.of(versions), serving()),
        () -> serving().equals(List.of(versions)));
  }

  private List<String> serving() {
    return swarm.running(name + "_web").stream()
        .map(container -> container.task().spec().containerSpec().args().getLast())
        .toList();
  }

  private String verdicts() {
    return skep("releases --format {{.Verdict}}").exits(0).out().strip().replace('\n', ' ');
  }

  @Test
  void programs_get_typed_fields_and_people_get_the_word_release() throws IOException {
    name = "typed";
    up(1, "200").exits(0);

    assertThat(skep("releases --format json").out())
        .contains(
            "\"Release\":1,", "\"Revision\":\"1\"", "\"IsCurrent\":true", "\"CreatedAt\":\"2");
    assertThat(swarm.skep("service revisions typed_web --format json").out())
        .contains("\"Number\":1,");
    assertThat(skep("releases").out()).startsWith("REVISION");
    for (var line : List.of("stack revisions typed --format wide", "stack wait typed")) {
      var screen = new ByteArrayOutputStream();
      swarm.onTerminal(Map.of(), line, screen).exits(0);
      assertThat(screen.toString(StandardCharsets.UTF_8))
          .containsIgnoringCase("release")
          .doesNotContainIgnoringCase("revision");
    }
    assertThat(swarm.skep("stack wait --revision 9 typed").exits(3).err())
        .contains("see `skep releases -p typed`");
  }

  @Test
  void rollback_skips_a_failed_release_and_a_second_one_undoes_the_first() throws IOException {
    name = "skips";
    up(1, "200", 0).exits(0);
    up(2, "200", 7).exits(1);
    up(3, "200", 0).exits(0);

    var first = skep("rollback").exits(0);

    assertThat(first.out()).contains("to release 1");
    assertThat(first.err()).contains("warning", "skips_migrate has run");
    assertServes("v1");

    assertThat(skep("rollback").exits(0).out()).contains("to release 3");
    assertServes("v3");
  }

  @Test
  void a_failed_release_needs_consent_on_a_terminal_and_warns_a_script() throws IOException {
    name = "asks";
    up(1, "200").exits(0);
    swarm.skep(project(2, "200,500", -1, "").line("compose up -d")).exits(0);
    swarm.skep("stack wait asks").exits(1);
    up(3, "200").exits(0);
    var warning = "release 2 of asks has not succeeded";

    assertThat(skep("rollback --to 2", "n").exits(9).err()).contains(warning);
    assertServes("v3");

    skep("rollback --to 2").exits(9);
    var script = skep("rollback --yes --to 2").exits(1);

    assertThat(script.err()).contains(warning, "status 500").doesNotContain("skep rollback");
    swarm.pass(Duration.ofMinutes(1));
    assertThat(serving()).as("a rollback is never taken back").containsExactly("v2");
    skep("rollback").exits(0);
    assertServes("v3");
  }

  @Test
  void a_version_that_fails_half_of_its_requests_is_taken_back_with_its_replicas_kept()
      throws IOException {
    name = "half";
    up(1, "200").exits(0);
    swarm.skep("scale half_web=2").exits(0);
    var old = swarm.running("half_web");

    var failed = swarm.skep(project(2, "200,500", -1, "scale: 3").line("up")).exits(1);

    assertThat(failed.out() + failed.err()).contains("works with the old tasks");
    assertServes("v1", "v1", "v1");
    assertThat(swarm.running("half_web")).containsAll(old);
    assertThat(verdicts()).as("the scaling has no verdict").startsWith("succeeded  rolled-back");
    assertThat(skep("status").out()).containsPattern("release .*half_web runs 2");
    assertThat(skep("rollback").err() + serving()).doesNotContain("v2");

    up(1, "200").exits(0);
    assertThat(skep("status").out()).containsPattern("release +ok");
  }

  @Test
  void a_url_that_was_down_before_takes_no_other_service_back() throws IOException {
    name = "beside";
    var file =
        """
        services:
          admin: {<<: *base, command: http 80 200 ok, labels: {skep.route.admin.test: 80/http}}
          web: {<<: *base, command: http 80 200 %s, labels: {skep.route.beside.test: 80/http}}
        """;
    var project = ComposeDirectory.create(directory, name);
    swarm.skep(project.compose(file.formatted("v1")).line("up")).exits(0);
    swarm.container("beside_admin").run("http 80 500 down");

    var up = swarm.skep(project.compose(file.formatted("v2")).line("up --timeout 20s"));

    assertThat(up.exits(0).err()).contains("warning: http://admin.test does not work");
    assertServes("v2");
  }

  @Obeys("port-failing")
  @Test
  void a_published_port_that_a_release_has_broken_is_a_problem_until_the_rollback()
      throws IOException {
    name = "ported";
    var file =
        "services:\n  web: {<<: *base, command: http 80 %s, ports: ['8089:80'], volumes: ['data:/data']}\nvolumes: {data: {}}\n";
    var project = ComposeDirectory.create(directory, name);
    swarm.skep(project.compose(file.formatted("200 v1")).line("up")).exits(0);

    var up = swarm.skep(project.compose(file.formatted("500 v2")).line("up --timeout 20s"));

    assertThat(up.exits(1).err()).contains("port 8089 does not work", "`skep rollback -p ported`");
    assertThat(skep("status").exits(1).out()).contains("8089/tcp: skep's own last request failed");
    skep("rollback").exits(0);
    assertThat(skep("status").out()).doesNotContain("FAILING");
  }

  @Test
  void a_service_with_data_is_not_taken_back_and_the_error_names_the_command() throws IOException {
    name = "stays";
    var volume = "volumes: ['data:/data']";
    swarm.skep(project(1, "200", -1, volume).line("up")).exits(0);

    var failed = swarm.skep(project(2, "200,500", -1, volume).line("up")).exits(1);

    assertThat(failed.err()).contains("requests failed", "`skep rollback -p stays`");
    swarm.pass(Duration.ofMinutes(1));
    assertThat(serving()).containsExactly("v2");
    assertThat(verdicts()).isEqualTo("succeeded failed");
    // Without visitors, nothing shows that it still fails.
    assertThat(skep("status").exits(1).out()).contains("FAILING", "skep releases");
  }

  @Test
  void compose_up_keeps_its_exit_code_but_its_verdict_fails() throws IOException {
    name = "plain";
    var project = project(1, "500", -1, "");

    swarm.skep(project.line("compose up -d")).exits(0);

    assertThat(swarm.skep("stack wait plain").exits(1).err()).contains("status 500");
    assertThat(verdicts()).isEqualTo("failed");
    name = "live";
    assertThat(swarm.skep(project(1, "200", -1, "").line("up --images-from plain --dry-run")).err())
        .contains("release 1 of plain has not succeeded");
  }

  @ParameterizedTest
  @CsvSource({"compare, failed", "check-url, succeeded"})
  void a_label_turns_a_check_off(String label, String verdict) throws IOException {
    name = label;
    up(1, "200").exits(0);
    var off = "deploy: {<<: *deploy, labels: {skep.compose.%s: 'false'}}".formatted(label);

    swarm.skep(project(2, "200,500", -1, off).line("up"));

    assertThat(verdicts()).isEqualTo("succeeded " + verdict);
    assertServes("v2");
  }

  @Test
  void a_release_that_only_removes_a_service_gets_its_verdict() throws IOException {
    name = "fewer";
    up(1, "200").exits(0);
    swarm.skep(project(1, "200", -1, "\n  extra: {<<: *base}").line("up")).exits(0);

    var up = swarm.skep(project(1, "200", -1, "").line("up --remove-orphans")).exits(0);

    assertThat(up.out()).contains("fewer: its URL answered");
  }

  @Test
  void env_set_checks_the_url() throws IOException {
    name = "vars";
    swarm.skep(project(1, "${STATUS:-200}", -1, "").line("up")).exits(0);

    skep("env set STATUS=200,500").exits(1);

    assertThat(verdicts()).doesNotEndWith("succeeded");
  }

  @Test
  void a_restart_that_sends_an_edited_file_does_not_release_a_held_version() throws IOException {
    name = "edited";
    var mount = "volumes: ['./site.conf:/site.conf:ro']";
    swarm.skep(project(1, "200", 0, mount).write("site.conf", "one").line("up")).exits(0);
    var second = project(2, "200", 7, mount);
    swarm.skep(second.line("up")).exits(1);

    swarm.skep(second.write("site.conf", "two").line("compose restart web"));

    swarm.pass(Duration.ofMinutes(1));
    assertThat(serving()).containsExactly("v1");
  }

  @Test
  void a_scale_is_no_release() throws IOException {
    name = "scaled";
    up(1, "200").exits(0);
    up(2, "200").exits(0);
    for (int replicas = 2; replicas <= 13; replicas++) {
      swarm.skep("scale -d scaled_web=" + (2 + replicas % 2)).exits(0);
    }
    assertThat(verdicts()).isEqualTo("succeeded succeeded");

    skep("rollback").exits(0);

    assertServes("v1", "v1", "v1");
  }

  @Test
  void no_limit_evicts_the_last_good_release() throws IOException {
    name = "kept";
    up(1, "200", 0).exits(0);
    for (int version = 2; version <= 13; version++) {
      up(version, "200", 7).exits(1);
    }

    assertThat(skep("status").out()).contains("kept_web runs 1");
    assertThat(skep("rollback").exits(0).out()).contains("to release 1");
    assertServes("v1");
  }

  @Test
  void a_deployment_that_waits_shows_its_deadline_and_becomes_a_problem() throws IOException {
    name = "waits";
    up(1, "200").exits(0);
    var never = project(2, "200", -1, "healthcheck: {test: [CMD, never]}");

    var old = swarm.running("waits_web");
    var up = swarm.inBackground(never.line("up"));
    swarm.awaitContainer("waits_web", old).run("unhealthy");
    swarm.pass(Duration.ofSeconds(30));
    assertThat(skep("status").out()).contains("its deadline is in").doesNotContain("no progress");
    swarm.pass(Duration.ofMinutes(3));

    assertThat(skep("status").exits(1).out()).contains("no progress", "skep rollback -p waits");
    skep("rollback").exits(0);
    assertThat(up.join().exits(1).out()).contains("(until ");
    assertServes("v1");
  }

  @Test
  void a_timeout_holds_while_the_longer_check_of_another_command_runs() throws IOException {
    name = "joins";
    var broken = project(1, "500", -1, "");
    swarm.skep(broken.line("up --no-wait")).exits(0);

    for (var line : List.of(broken.line("up --timeout 20s"), "stack wait --timeout 20s joins")) {
      assertThat(swarm.skep(line).exits(5).err()).contains("within 20s", "status 500");
    }

    swarm.skep(broken.line("up")).exits(1);
  }

  @Test
  void stack_wait_does_not_succeed_for_a_removed_stack() throws IOException {
    name = "gone";
    up(1, "200").exits(0);
    swarm.skep(project(1, "200", -1, "").line("down")).exits(0);

    assertThat(swarm.skep("stack wait gone").exits(3).err()).contains("gone");
  }

  @Test
  void a_restore_from_before_a_migration_names_the_command_that_repeats_it() throws IOException {
    name = "older";
    var project =
        ComposeDirectory.create(directory, name)
            .compose(
                """
                services:
                  db: {<<: *base, volumes: ['data:/data']}
                  migrate: {<<: *base, command: exit 0, restart: 'no', depends_on: [db]}
                  web: {<<: *base, depends_on: {migrate: {condition: service_completed_successfully}}}
                volumes: {data: {}}
                """);
    swarm.skep(project.line("up")).exits(0);
    swarm.pass(Duration.ofSeconds(10));
    var archive = directory.resolve("data.tar");
    swarm.skep("volume backup older_data " + archive).exits(0);
    swarm.skep("restart older_migrate").exits(0);

    assertThat(swarm.skep("volume restore older_data " + archive).exits(9).err())
        .contains("skep restart older_migrate")
        .doesNotContain("skep restart older_web");
  }
}
