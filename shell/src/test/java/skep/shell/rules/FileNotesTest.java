package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// `up` names the edits that a development file needs, once, and obeying a note ends it.
final class FileNotesTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "build --help") echo --load ;;
        "image inspect") echo sha256:unknown ;;
        save*) cat "${0%/*}/build.tar" ;;
      esac
      """;
  private static final String WEB = "web: {build: ., command: http 3000 200 v1, %s}";
  private static final String ROUTE = "deploy: {labels: ['skep.route.app.test=3000,tls=local']}";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(directory.resolve("build.tar"), "base", "code");
  }

  private Run skep(String line, String services) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"), "{name: shop, services: {%s}}".formatted(services));
    var path = directory + ":/usr/bin:/bin";
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", directory.toString(), "PATH", path), line);
  }

  private List<String> notes(String services) throws IOException {
    var lines = skep("up --no-wait", services).exits(0).err().lines();
    return lines.filter(line -> line.startsWith("note: ")).toList();
  }

  @Test
  void a_web_port_leads_to_a_route_and_then_to_its_removal() throws IOException {
    var port = "ports: ['3000:3000']";

    assertThat(notes(WEB.formatted(port)))
        .containsExactly(
            "note: to serve shop_web under a DNS name with HTTPS, replace its port by skep.route.NAME=3000 in deploy.labels");
    assertThat(notes(WEB.formatted(port))).isEmpty();
    assertThat(notes(WEB.formatted(port + ", " + ROUTE)))
        .containsExactly(
            "note: shop_web also publishes port 3000, which bypasses its route and has no HTTPS; remove it from ports");
    assertThat(notes(WEB.formatted(ROUTE))).isEmpty();
  }

  @Test
  void other_ports_and_other_peoples_images_get_no_note() throws IOException {
    var others =
        "own: {build: ., ports: ['25:25', '443:443', '127.0.0.1:80:80']}, app: {image: registry.test/app, ports: ['8080:80']}";

    assertThat(notes(others)).isEmpty();
  }

  @Test
  void no_note_is_false_for_a_server_with_tls_or_a_limited_number_of_retries() throws IOException {
    var services =
        "migrate: {build: ., command: exit 0, deploy: {restart_policy: {condition: any, max_attempts: 3}}},"
            + " web: {build: ., ports: ['8443:8443'], deploy: {labels: ['skep.route.app.test=8443,tls=local']},"
            + " depends_on: {migrate: {condition: service_completed_successfully}}}";

    assertThat(notes(services)).isEmpty();
  }

  @Test
  void a_migration_with_the_servers_policy_is_noted_and_fails_at_once_without_it()
      throws IOException {
    var services =
        "migrate: {build: ., command: exit 1, restart: %s}, "
            + WEB.formatted("depends_on: {migrate: {condition: service_completed_successfully}}");

    assertThat(skep("up", services.formatted("unless-stopped")).exits(5).err())
        .contains("note: if shop_migrate fails, its restart policy runs it again");
    assertThat(skep("up", services.formatted("'no'")).exits(1).err())
        .doesNotContain("restart policy");
  }

  @Test
  void a_migration_that_nothing_waits_for_gets_a_hint_that_works() throws IOException {
    var migrate = "migrate: {build: ., command: exit 0, restart: %s}, ";
    var waiting =
        WEB.formatted("depends_on: {migrate: {condition: service_completed_successfully}}");

    assertThat(skep("up", migrate.formatted("always") + WEB.formatted("")).err())
        .contains("shop_migrate.1 exited with 0")
        .containsOnlyOnce("hint:  its restart policy starts it again");
    assertThat(skep("up", migrate.formatted("'no'") + waiting).exits(0).err())
        .doesNotContain("hint:", "exited");
  }

  @Test
  void a_program_without_a_policy_may_end_without_a_hint() throws IOException {
    assertThat(skep("up", "seed: {build: ., command: exit 0}, " + WEB.formatted("")).exits(0).err())
        .doesNotContain("hint:", "exited");
  }
}
