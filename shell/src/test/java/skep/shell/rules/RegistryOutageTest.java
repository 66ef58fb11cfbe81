package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.image.SampleImages;

/// Which commands need a registry that is down.

final class RegistryOutageTest {
  private static final String PINNED = "registry.test/app:latest@sha256:" + "1".repeat(64);

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  @BeforeEach
  void startRegistry() {
    swarm.registry().setDown(false);
  }

  private ComposeDirectory project(String name, String services) throws IOException {
    return ComposeDirectory.create(directory, name).compose("services:\n" + services.indent(2));
  }

  private static String image(String service) {
    return swarm.container(service).task().spec().containerSpec().image();
  }

  @Test
  void a_deployment_that_must_pull_fails_before_it_changes_anything() throws IOException {
    swarm.skep(project("strict", "web: {<<: *base}").line("up")).exits(0);
    var before = swarm.container("strict_web");
    swarm.registry().setDown(true);

    var byFlag = project("strict", "web: {<<: *base, environment: [A=1]}");
    assertThat(swarm.skep(byFlag.line("up --pull always")).exits(1).err())
        .contains("cannot pull registry.test/app:latest: connection refused", "--pull missing");
    var byPolicy = project("strict", "web: {<<: *base, pull_policy: always}");
    assertThat(swarm.skep(byPolicy.line("up")).exits(1).err()).contains("nothing was changed");
    assertThat(swarm.running("strict_web")).containsExactly(before);

    swarm.skep(byPolicy.line("up --pull missing")).exits(0);
    assertThat(image("strict_web")).isEqualTo(PINNED);
  }

  @Test
  void a_pushed_image_excuses_a_failed_pull_only_while_the_service_runs_it() throws IOException {
    var archive = directory.resolve("image.tar");
    SampleImages.write(archive, "pushed");
    swarm.skep("image push --input %s registry.test/both".formatted(archive)).exits(0);
    var project = project("both", "web: {<<: *base, image: registry.test/both}");
    swarm.registry().setDown(true);
    assertThat(swarm.skep(project.line("up --pull always")).exits(0).err())
        .contains("stays the pushed image");
    swarm.registry().setDown(false);
    swarm.skep(project.line("up --pull always")).exits(0);
    var before = swarm.container("both_web");
    swarm.registry().setDown(true);

    assertThat(swarm.skep(project.line("up --pull always")).exits(1).err())
        .contains("cannot pull registry.test/both:latest: connection refused", "--pull missing");

    swarm.skep(project.line("up --pull missing")).exits(0);
    assertThat(swarm.running("both_web")).containsExactly(before);
  }

  @Test
  void changes_of_a_running_project_ask_no_registry() throws IOException {
    var project =
        project("calm", "web: {<<: *base, pull_policy: always, environment: ['A=${A:-1}']}");
    swarm.skep(project.line("up")).exits(0);
    swarm.registry().setDown(true);
    int requests = swarm.registry().requests();

    for (var line :
        List.of(
            project.line("env set A=2"),
            project.line("rollback"),
            "service rollback calm_web",
            project.line("compose restart"),
            project.line("compose stop"),
            project.line("compose start"),
            "service scale calm_web=2",
            project.line("compose run -d --name calm_job") + " web healthy")) {
      swarm.skep(line).exits(0);
      assertThat(swarm.registry().requests()).as(line).isEqualTo(requests);
    }

    assertThat(swarm.skep("service inspect calm_job").exits(0).out()).contains(PINNED);
  }

  /// Nodes have pulled the digest, so they do not know the tag.
  @Test
  void another_service_of_a_running_tag_gets_its_digest() throws IOException {
    swarm.skep(project("grown", "web: {<<: *base}").line("up")).exits(0);
    swarm.registry().setDown(true);

    var project = project("grown", "web: {<<: *base}\nworker: {<<: *base}");
    swarm.skep(project.line("up")).exits(0);

    assertThat(image("grown_worker")).isEqualTo(PINNED);
    assertThat(swarm.skep(project.line("up")).exits(0).out()).contains("is up to date");
  }
}
