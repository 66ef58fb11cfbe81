package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.node.ScriptedSwarm.freePort;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;

/// What `skep up` waits for, and when it prints a URL.
final class UpChecksTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private ComposeDirectory project(String name, String services) throws IOException {
    return ComposeDirectory.create(directory, name).compose("services:\n" + services.indent(2));
  }

  @Test
  void the_url_is_printed_when_it_responds_and_other_protocols_get_none() throws IOException {
    int web = freePort();
    int mail = freePort();
    var project =
        project(
            "slow",
            """
            web: {<<: *base, ports: ["%d:80"]}
            mail: {<<: *base, command: smtp 2626, ports: ["%d:2626"]}
            """
                .formatted(web, mail));

    var up = swarm.inBackground(project.line("up"));
    var container = swarm.container("slow_web");
    swarm.pass(Duration.ofSeconds(10));
    container.run("http 80 200 ready");

    assertThat(up.join().exits(0).out())
        .contains("waiting for slow_web to answer", ":" + mail + "/tcp")
        .endsWith(":" + web + "\n");
    assertThat(swarm.skep(project.line("up mail")).exits(0).out()).endsWith("slow is up\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --canary soon                  | 2 | "--canary" flag: time: invalid duration
          --canary 1s                    | 2 | a canary runs for 5s to 24h, or 0 for none
          --canary -2m                   | 2 | a canary runs for 5s to 24h, or 0 for none
          --canary 2m --canary-share 51  | 2 | "--canary-share" flag: a canary's share is a whole
          --canary 2m --canary-share 0.5 | 2 | percentage from 1 to 50
          --canary-share 20              | 2 | --canary-share needs --canary
          --canary 2m                    | 4 | trial_web cannot have a canary: it has no route
          --canary 2m --dry-run          | 4 | trial_web cannot have a canary: it has no route
          """)
  void a_canary_that_cannot_run_deploys_nothing(String flags, int exit, String why)
      throws IOException {
    var project = project("trial", "web: *base");

    assertThat(swarm.skep(project.line("up " + flags)).exits(exit).err()).contains(why);
    assertThat(swarm.skep("service ls").out()).doesNotContain("trial_web");
  }

  @Test
  void an_unhealthy_task_outlasts_its_dependency_and_is_replaced_afterwards() throws IOException {
    int port = freePort();
    var project =
        project(
            "lapse",
            """
            broker: *base
            web:
              <<: *base
              command: healthy
              depends_on: [broker]
              ports: ["%d:80"]
              healthcheck: {test: check, interval: 50ms, timeout: 50ms, retries: 1}
            """
                .formatted(port));
    swarm.skep(project.line("compose up -d --wait")).exits(0);
    var web = swarm.container("lapse_web");
    assertThat(swarm.skep(project.line("compose stop broker")).exits(0).err())
        .as("its node knows of no changed file")
        .doesNotContain("warning");

    web.run("unhealthy");
    swarm.await(
        "it is shown as unhealthy",
        () -> swarm.skep(project.line("compose ps")).out().contains("(unhealthy)"));
    assertThat(swarm.skep("service ps lapse_web").out()).contains("(unhealthy)", "check failed");
    assertThat(swarm.skep("service ls").out()).containsPattern("lapse_web .* 0/1");
    assertThat(swarm.skep("service why lapse_web").out()).contains("a dependency is away");
    assertThat(swarm.running("lapse_web")).containsExactly(web);

    swarm.skep(project.line("compose start broker")).exits(0);
    swarm.await(
        "it has failed",
        () -> swarm.skep("service ps --no-trunc lapse_web").out().contains("unhealthy container"));
  }

  @Test
  void a_port_narrows_to_its_family_without_a_restart() throws IOException {
    int port = freePort();
    var project = project("four", "web: {<<: *base, ports: ['%d:25']}".formatted(port));
    var up = project.line("compose up -d --wait");
    swarm.skep(up).exits(0);
    assertThat(swarm.skep("service ls").out()).contains("*:" + port);
    var web = swarm.container("four_web");

    project("four", "web: {<<: *base, ports: ['0.0.0.0:%d:25']}".formatted(port));

    assertThat(swarm.skep(up).exits(0).err()).contains("all -> IPv4 only", "no restart");
    assertThat(swarm.running("four_web")).containsExactly(web);
    assertThat(swarm.skep("service ls").out()).contains("0.0.0.0:" + port);
  }

  @ParameterizedTest
  @CsvSource({"'80', true, true", "'127.0.0.1::80', true, false", "'80', false, false"})
  void a_port_that_opens_an_internal_network_gets_a_warning(
      String port, boolean isInternal, boolean warns) throws IOException {
    var project =
        ComposeDirectory.create(directory, "inner")
            .compose(
                "services: {web: {<<: *base, ports: ['%s']}}\nnetworks: {default: {internal: %s}}"
                    .formatted(port, isInternal));

    var err = swarm.skep(project.line("up --dry-run")).exits(0).err();

    assertThat(err.contains("has only internal networks")).as(err).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({"merged, c, c, unclear which data belongs where", "split, a, c, still mounts it"})
  void data_is_not_kept_for_a_volume_that_would_mix_or_share_it(
      String name, String first, String second, String why) throws IOException {
    var file =
        """
        services:
          one: {<<: *base, volumes: ["%s:/data"]}
          two: {<<: *base, volumes: ["%s:/data"]}
        volumes: {a: {}, b: {}, c: {}}
        """;
    var project = ComposeDirectory.create(directory, name);
    var up = project.line("up -p " + name);
    project.compose(file.formatted("a", name.equals("merged") ? "b" : "a"));
    swarm.skep(up).exits(0);
    swarm.pass(Duration.ofSeconds(10));

    project.compose(file.formatted(first, second));
    assertThat(swarm.skep(up + " --keep-data").exits(9).err()).contains(why, "nothing was changed");
    swarm.skep("volume inspect " + name + "_c").exits(3);
  }

  @Test
  void an_unknown_rule_for_unhealthy_tasks_is_refused() throws IOException {
    var project = project("typo", "web: {<<: *base, labels: {skep.compose.unhealthy: kep}}");

    assertThat(swarm.skep(project.line("up")).err()).contains("use keep or replace");
    assertThat(swarm.running("typo_web")).isEmpty();
  }

  @Test
  void an_image_stays_pinned_through_down() throws IOException {
    assertDigest("kept", "compose down; compose up -d", "1");
  }

  @ParameterizedTest
  @CsvSource({
    "twice, compose down; compose up -d; compose down -v -y; compose up -d, 1",
    "part, compose down db; compose up -d, 1",
    "early, compose pull; compose down; compose up -d, 2",
    "late, compose down; compose pull db; compose up -d, 2",
    "policy, compose down; compose pull --policy missing; compose up -d, 1",
    "always, compose down; compose up -d --pull always; compose down; compose up -d, 2",
    "rmi, compose down --rmi all; compose up -d, 2",
    "purge, compose down --purge -y; compose up -d, 2"
  })
  void only_a_pull_or_a_removal_of_images_ends_the_pin(String name, String steps, String digit)
      throws IOException {
    assertDigest(name, steps, digit);
  }

  /// Moves the tag from a digest of ones to one of twos while the service runs, then takes the
  /// steps.
  private void assertDigest(String name, String steps, String digit) throws IOException {
    var image = "registry.test/%s:latest".formatted(name);
    var project = project(name, "db: {<<: *base, image: '%s'}".formatted(image));
    swarm.skep(project.line("compose up -d")).exits(0);
    swarm.registry().moveTag(image, "sha256:" + "2".repeat(64));

    for (var step : steps.split("; ", -1)) {
      swarm.skep(project.line(step)).exits(0);
    }

    assertThat(swarm.container(name + "_db").task().spec().containerSpec().image())
        .isEqualTo(image + "@sha256:" + digit.repeat(64));
  }

  @Test
  void a_route_that_responds_is_the_url() throws IOException {
    var web = "web: {<<: *base, command: http 80 200 hi, labels: {skep.route.shop.test: 80/http}}";

    assertThat(swarm.skep(project("routed", web).line("up")).exits(0).out())
        .endsWith("http://shop.test\n");
  }

  @Test
  void a_closed_port_fails_up() throws IOException {
    assertThat(failure("closed", "web: {<<: *base, ports: ['%d:80']}".formatted(freePort())))
        .contains("nothing accepts connections on port 80");
  }

  @Test
  void a_server_error_fails_up() throws IOException {
    var web = "web: {<<: *base, command: http 80 500 oops, labels: {skep.route.bad.test: 80/http}}";

    assertThat(failure("broken", web)).contains("it answers with status 500");
  }

  private String failure(String name, String web) throws IOException {
    return swarm.skep(project(name, web).line("up --timeout 20s")).exits(1).err();
  }

  @Test
  void a_dependent_starts_while_its_dependency_is_not_healthy_yet() throws IOException {
    var project =
        project(
            "started",
            """
            db: {<<: *base, healthcheck: {test: [CMD, is-set-up]}}
            setup: {<<: *base, depends_on: [db]}
            """);

    var up = swarm.inBackground(project.line("up"));
    swarm.awaitContainer("started_setup", List.of());
    assertThat(up).isNotDone();
    swarm.container("started_db").run("healthy");

    assertThat(up.join().exits(0).out()).endsWith("started is up\n");
  }

  @Test
  void a_moved_tag_is_pulled_only_for_the_named_service() throws IOException {
    var project =
        project(
            "pulled",
            """
            db: {<<: *base, image: registry.test/moving:1}
            web: {<<: *base, image: registry.test/moving:1, depends_on: [db]}
            """);
    swarm.skep(project.line("up")).exits(0);
    swarm.registry().moveTag("registry.test/moving:1", "sha256:" + "2".repeat(64));

    assertThat(swarm.skep(project.line("up --pull always --dry-run web")).exits(0).out())
        .contains("pulled_web")
        .doesNotContain("pulled_db");
    assertThat(swarm.skep(project.line("up --pull always --dry-run")).exits(0).out())
        .contains("pulled_web", "pulled_db");
  }
}
