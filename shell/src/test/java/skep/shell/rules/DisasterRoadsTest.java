package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.cluster.Programs;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Tests `up --restore` and `volume restore` with lost hosts, nodes that are too small, and backups
/// of other swarms. The last node takes the commands.
final class DisasterRoadsTest {
  @TempDir Path directory;
  private ComposeDirectory shop;

  @BeforeEach
  void create() throws IOException {
    InProcessCopier.requirePrograms();
    shop =
        ComposeDirectory.create(directory, "shop")
            .write("pw", "hush")
            .write("id", "id")
            .write("key", "key-of-id");
  }

  private void compose(String service, String settings) throws IOException {
    shop.compose(
        """
        services:
          db: {<<: *base, volumes: ["data:/data"], %s}
        volumes: {data: {}}
        secrets: {pw: {file: ./pw}, id: {file: ./id}, key: {file: ./key}}
        x-skep-backup:
          repo: s3:s3.test%s/${COMPOSE_PROJECT_NAME}
          password-secret: pw
          s3-key-id-secret: id
          s3-key-secret: key
          schedule: "0 0 29 2 *"
          %s
        """
            .formatted(service, directory.resolve("bucket"), settings));
  }

  private Run skep(VirtualSwarm swarm, String line) {
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", shop.path().toString()), line);
  }

  private void deployAndBackUp(VirtualSwarm swarm) throws IOException {
    skep(swarm, "up --empty-volume shop_data").exits(0);
    Files.writeString(swarm.container("shop_db").file("/data/rows"), "5000");
    skep(swarm, "backup").exits(0);
  }

  private void reserveSecondNode(VirtualSwarm swarm, String settings) throws IOException {
    skep(swarm, "node update --label-add away=1 node1").exits(0);
    skep(swarm, "node update --label-add away=1 node3").exits(0);
    compose("deploy: {placement: {constraints: [node.labels.away!=1]}}", settings);
  }

  /// Expects `up --restore` to be refused, and runs the first command that the error names.
  private void obeyRefusal(VirtualSwarm swarm, String expected, String flags) {
    var refusal = skep(swarm, "up --restore").exits(4).err();
    assertThat(refusal).contains(expected);
    skep(swarm, refusal.replaceFirst("(?s).*?`skep ([^`]*)`.*", "$1") + flags).exits(0);
  }

  @Test
  void the_volume_of_a_lost_host_is_restored_once_that_host_is_given_up() throws IOException {
    try (var swarm = new VirtualSwarm("worker", "manager")) {
      reserveSecondNode(swarm, "");
      deployAndBackUp(swarm);
      var old = swarm.container("shop_db");
      swarm.killHost(2);
      skep(swarm, "node update --label-rm away node1").exits(0);

      obeyRefusal(swarm, "its data is on node2, which is down", "");
      assertThat(skep(swarm, "up --restore").exits(0).out()).contains("restored shop_data");

      assertThat(swarm.awaitContainer("shop_db", List.of(old)).file("/data/rows"))
          .hasContent("5000");
    }
  }

  @Test
  void a_deployed_constraint_on_the_lost_host_is_named_before_anything_is_restored()
      throws IOException {
    try (var swarm = new VirtualSwarm("worker", "manager")) {
      compose("deploy: {placement: {constraints: [node.hostname==node2]}}", "");
      deployAndBackUp(swarm);
      var old = swarm.container("shop_db");
      swarm.killHost(2);
      obeyRefusal(swarm, "its data is on node2, which is down", "");
      compose("", "");

      obeyRefusal(swarm, "the deployed shop_db excludes node1", "");
      skep(swarm, "up --restore").exits(0);

      assertThat(swarm.awaitContainer("shop_db", List.of(old)).file("/data/rows"))
          .hasContent("5000");
    }
  }

  @Test
  void a_newer_standby_copy_goes_before_the_backup() throws IOException {
    try (var swarm = new VirtualSwarm("worker", "manager")) {
      reserveSecondNode(swarm, "standby: 10s");
      deployAndBackUp(swarm);
      var old = swarm.container("shop_db");
      Files.writeString(old.file("/data/rows"), "5001");
      skep(swarm, "node update --label-rm away node1").exits(0);
      swarm.pass(Duration.ofSeconds(30));
      swarm.await(
          () -> "a standby copy",
          () -> skep(swarm, "volume inspect shop_data").out().contains("AsOf"));
      swarm.killHost(2);

      obeyRefusal(swarm, "its standby copy is newer", " --confirm shop_data");
      skep(swarm, "up --restore").exits(0);

      assertThat(swarm.awaitContainer("shop_db", List.of(old)).file("/data/rows"))
          .hasContent("5001");
    }
  }

  @Test
  void a_volume_goes_to_a_node_that_has_room_for_its_service() throws IOException {
    compose("", "");
    try (var swarm = new VirtualSwarm()) {
      deployAndBackUp(swarm);
    }
    try (var swarm = new VirtualSwarm("manager")) {
      compose("deploy: {resources: {reservations: {cpus: '1000'}}}", "");
      assertThat(skep(swarm, "up --restore").exits(4).err())
          .contains("node1 cannot take shop_db.1 (insufficient resources");
      var cpus =
          swarm.state().nodes().values().iterator().next().description().resources().nanoCpus()
              / 1e9;
      skep(
              swarm,
              "service create --name big --reserve-cpu %s --constraint node.hostname==node1 registry.test/app"
                  .formatted(cpus))
          .exits(0);
      compose("deploy: {resources: {reservations: {cpus: '0.5'}}}", "");

      assertThat(skep(swarm, "up --restore").exits(0).out())
          .contains("restored shop_data on node2");
    }
  }

  @Test
  void from_reads_the_repository_of_the_source() throws IOException {
    compose("", "");
    try (var swarm = new VirtualSwarm()) {
      deployAndBackUp(swarm);
      skep(swarm, "up -p staging").exits(0);

      skep(swarm, "volume restore --confirm staging_data --from shop_data staging_data").exits(0);
      skep(swarm, "volume restore --from shop_data trial").exits(0);

      swarm.await(() -> "the rows", () -> skep(swarm, "up -p staging").exit() == 0);
      assertThat(swarm.container("staging_db").file("/data/rows")).hasContent("5000");
    }
  }

  @Test
  void the_choice_among_swarms_shows_their_nodes() throws IOException {
    compose("", "");
    for (int i = 0; i < 2; i++) {
      try (var swarm = new VirtualSwarm()) {
        deployAndBackUp(swarm);
      }
    }
    try (var swarm = new VirtualSwarm()) {

      assertThat(skep(swarm, "up --restore").exits(9).err())
          .containsPattern("swarm \\w{8} with node node1");
    }
  }

  @Test
  void a_read_only_mount_that_git_ignores_is_a_gap_until_it_is_excluded() throws IOException {
    compose("", "");
    var file =
        Files.readString(shop.path().resolve("compose.yaml"))
            .replace(
                "\"data:/data\"", "\"data:/data\", \"./master.key:/key:ro\", \"./site:/site:ro\"");
    shop.write("compose.yaml", file).write("master.key", "key").write("site/index.html", "page");
    Programs.output(Subprocess.of("sh", "-ec", "git init -q; git add site").in(shop.path()));
    try (var swarm = new VirtualSwarm()) {
      deployAndBackUp(swarm);
      assertThat(skep(swarm, "status").out())
          .contains("the backups lack ./master.key (git does")
          .doesNotContain("./site");

      shop.write("compose.yaml", file + "  exclude: [./master.key]\n");
      assertThat(skep(swarm, "up").exits(0).err()).doesNotContain("no effect");
      skep(swarm, "backup").exits(0);

      assertThat(skep(swarm, "status").out()).doesNotContain("the backups lack");
    }
  }
}
