package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.node.ScriptedSwarm.freePort;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.node.ScriptedSwarm;

/// What `skep up` waits for, and when it prints a URL.
final class UpChecksTest {
  @AutoClose private static ScriptedSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new ScriptedSwarm();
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
    var requests = new RequestSpy(swarm.socket(1));
    var refused = requests.seen("task.connect", 2);

    var up = requests.inBackground(project.line("up"));
    refused.join();
    swarm.container("slow_web").run("http 80 200 ready");

    assertThat(up.join().exits(0).out())
        .contains("waiting for slow_web to answer", ":" + mail + "/tcp")
        .endsWith(":" + web + "\n");
    assertThat(swarm.skep(project.line("up mail")).exits(0).out()).endsWith("slow is up\n");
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

  /// The timeout applies only once the service runs, so that it can be short.
  private String failure(String name, String web) throws IOException {
    var project = project(name, web);
    swarm.skep(project.line("up --no-wait")).exits(0);
    swarm.skep("service wait " + name + "_web").exits(0);
    return swarm.skep(project.line("up --timeout 100ms")).exits(1).err();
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
