package skep.shell.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.VolumeMove;
import skep.shell.Run;

/// Moves and standby copies as users see them, in a virtual swarm.
@Timeout(120)
final class MoveCommandsTest {
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line, String... typed) {
    return swarm.skep(line, typed);
  }

  private static String inspect(String volume, String template) {
    return skep("volume inspect -f '%s' %s".formatted(template, volume)).exits(0).out().strip();
  }

  private static void await(String volume, String template, String expected) {
    swarm.await(template + " is " + expected, () -> inspect(volume, template).equals(expected));
  }

  /// A service with a volume of the same name, whose node has reported the marker.
  private static void database(String name, String node) {
    skep("volume create --node %s %s".formatted(node, name)).exits(0);
    skep("service create -d --no-resolve-image --name %1$s --mount src=%1$s,dst=/data db"
            .formatted(name))
        .exits(0);
    await(name, "{{(index .Copies 0).Generation}}", "1");
  }

  @Test
  void a_dry_run_names_only_the_labels_that_change() {
    database("tagged", "node2");
    skep("volume update --label-add same=1 --label-add old=1 tagged").exits(0);

    assertThat(
            skep("volume update --dry-run --label-add new=2 --label-rm old tagged").exits(0).out())
        .contains("label new: 2; label old removed")
        .doesNotContain("same");
  }

  @Test
  void a_volume_moves_there_and_back_and_old_data_is_listed_until_it_is_pruned() {
    database("db", "node4");
    assertThat(skep("volume mv --dry-run db node5").exits(0).out())
        .containsPattern("move +volume +db +to node5; the data on node4 is set aside")
        .containsPattern("restart +service +db +on node5");
    assertThat(skep("volume mv db node4").exits(4).err()).contains("is on node4 already");
    skep("volume mv db nowhere").exits(3);
    skep("volume mv --cancel db").exits(4);

    var there = skep("volume mv db node5").exits(0).prints("db is on node5\n");
    assertThat(there.err()).contains("The data on node4 is set aside");
    assertThat(skep("service ps -f desired-state=running db").out())
        .containsPattern("node5 +Running +Running");
    skep("volume mv db node5").exits(0);
    var back =
        ModelJson.read(VolumeMove.class, skep("volume mv --format json db node4").exits(0).out());

    assertThat(back.sourceName()).isEqualTo("node5");
    assertThat(skep("volume ls -f name=db").out()).contains("node5 (set-aside), node4 (replaced)");
    var replaced = inspect("db", "{{(index .Replaced 0).ID}}");
    skep("volume promote --copy %s db".formatted(replaced)).exits(9);
    skep("volume promote --copy %s db".formatted(replaced), "db").exits(0);
    assertThat(skep("volume prune --yes db").exits(0).out())
        .contains("db on node5", "db on node4: set aside");
    assertThat(inspect("db", "{{len .Copies}} {{len .Replaced}}")).isEqualTo("1 0");
  }

  @Test
  void a_drain_moves_the_volumes_first() {
    database("leaving", "node3");
    assertThat(skep("node drain --move-volumes --dry-run node3").exits(0).out())
        .contains("would move volume leaving from node3 to ", "would then drain node3");

    skep("node drain --move-volumes --wait node3").exits(0).prints("node3\n");

    assertThat(inspect("leaving", "{{(index .Copies 0).Node}}")).isNotEqualTo("node3");
    skep("node activate node3").exits(0);
  }

  @Test
  void a_compose_file_asks_for_a_standby_copy(@TempDir Path directory) throws IOException {
    var text =
        """
        services: {db: {image: db, volumes: ['data:/data'], deploy: {placement: {constraints: [node.hostname!=node3]}}}}
        volumes: {data: {labels: {skep.standby: 1h, skep.max-paus: 1s}}}
        """;
    var file = Files.writeString(directory.resolve("stack.yml"), text);
    assertThat(skep("stack deploy -d --resolve-image never -c " + file + " shop").exits(0).err())
        .contains("did you mean skep.max-pause?");
    await("shop_data", "{{if .Standby}}{{if .Standby.AsOf}}whole{{end}}{{end}}", "whole");

    assertThat(skep("volume inspect --pretty shop_data").out())
        .containsPattern("Standby: +node., .* old; every 1h0m0s");
    assertThat(skep("service why shop_db").out()).contains("standby copy: node");
    assertThat(skep("volume promote --confirm shop_data shop_data").exits(4).err())
        .contains("loses nothing");
    assertThat(skep("volume update --standby 1s shop_data").exits(2).err())
        .contains("for --standby");
    skep("volume update --standby off shop_data").exits(0).complains("");
    assertThat(skep("volume inspect --pretty shop_data").out()).doesNotContain("Standby:");
  }
}
