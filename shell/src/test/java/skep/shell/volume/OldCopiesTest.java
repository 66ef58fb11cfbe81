package skep.shell.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;

/// Types the commands that `volume old-copies` prints. The service `db` begins on node2.
@Timeout(120)
final class OldCopiesTest {
  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;

  @BeforeEach
  void deploy() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("worker", "manager");
    swarm.skep("volume create --node node2 orders").exits(0);
    swarm
        .skep("service create --no-resolve-image --name db --mount src=orders,dst=/data db")
        .exits(0);
    Files.writeString(rows(), "first");
  }

  @Test
  void a_move_leaves_no_writes_behind_but_the_choice_of_a_home_does() throws IOException {
    assertThat(list("{{.Copy}}")).isEmpty();

    swarm.skep("volume mv orders node1").exits(0);
    awaitList("node2 set-aside false");
    assertThat(swarm.skep("volume old-copies").exits(0).out())
        .contains("has no writes that its home lacks");
    Files.writeString(rows(), "second");

    type("Use", " --confirm orders");
    awaitList("node1 set-aside true");
    awaitRows("first");
    assertThat(saved()).contains("second");
    type("Delete", " --yes");
    awaitList("");
  }

  @Test
  void leaving_a_home_with_data_needs_the_name_and_the_advised_move_loses_nothing()
      throws IOException {
    swarm.skep("volume mv orders node1").exits(0);
    Files.writeString(rows(), "second");

    for (var flags : List.of("", " --yes", " --confirm other")) {
      swarm.skep("volume home orders node2" + flags).exits(9);
    }
    swarm.skep("volume home orders node2", "y").exits(9);
    assertThat(swarm.skep("volume home --empty --yes orders node3").exits(9).err())
        .contains("--confirm orders");
    assertThat(swarm.skep("volume home orders node2").err())
        .contains(
            "LOST: the writes", "node1: home", "`skep volume mv orders node2`", "--confirm orders");
    swarm.skep("volume home orders node1").exits(0);

    swarm.skep("volume mv orders node2").exits(0);
    awaitRows("second");
  }

  @Test
  void without_a_name_only_redundant_copies_are_pruned() throws IOException {
    swarm.skep("volume mv orders node1").exits(0);
    Files.writeString(rows(), "second");
    swarm.skep("volume mv orders node3").exits(0);
    awaitList("node1 set-aside false\nnode2 set-aside false");
    assertThat(swarm.skep("volume prune -f").exits(0).out()).contains("on node1", "on node2");

    var archive = directory.resolve("orders.tar");
    swarm.skep("volume backup orders " + archive).exits(0);
    swarm.skep("volume restore --yes orders " + archive).exits(9);
    swarm.skep("volume restore --confirm orders orders " + archive).exits(0);
    swarm.skep("volume home --empty --confirm orders orders node1").exits(0);
    awaitList("node3 set-aside true\nnode3 set-aside true");
    var pruned = swarm.skep("volume prune -f").exits(0).prints("nothing to delete\n");

    assertThat(pruned.err().lines()).hasSize(2).allMatch(line -> line.startsWith("kept, because"));
    pruned
        .err()
        .lines()
        .forEach(line -> swarm.skep(line.replaceAll(".*`skep (.*)`.*", "$1 --yes")).exits(0));
    awaitList("");
  }

  @Test
  void the_newer_data_is_not_redundant_while_the_chosen_home_has_its_old_record()
      throws IOException {
    swarm.skep("volume mv orders node1").exits(0);
    Files.writeString(rows(), "second");
    swarm.killHost(2);

    swarm.skep("volume home --confirm orders orders node2").exits(0);

    assertThat(list("{{.Node}} {{.MayHoldOnlyWrites}}")).isEqualTo("node1 true");
  }

  @Test
  void the_data_that_a_restore_replaces_is_saved_used_and_deleted() throws IOException {
    var archive = directory.resolve("orders.tar");
    swarm.skep("volume backup orders " + archive).exits(0);
    Files.writeString(rows(), "second");
    swarm.skep("volume restore --confirm orders orders " + archive).exits(0);

    assertThat(list("{{.Node}} {{.Kind}} {{.MayHoldOnlyWrites}}"))
        .isEqualTo("node2 set-aside true");
    assertThat(saved()).contains("second");
    type("Use", " --confirm orders");
    awaitRows("second");
    type("Delete", " --yes");
    awaitList("");
  }

  @Test
  void a_diverged_copy_is_listed_while_its_node_is_down() throws IOException {
    swarm.skep("volume update --standby 1h orders").exits(0);
    swarm.await(
        "a standby copy",
        () -> swarm.skep("volume inspect --pretty orders").out().contains(" old;"));
    Files.writeString(rows(), "second");
    swarm.killHost(2);
    swarm.await("node2 is down", () -> swarm.skep("node ls").out().contains("Down"));
    swarm.skep("volume promote --yes orders").exits(9);
    swarm.skep("volume promote --confirm orders orders").exits(0);

    awaitList("node2 diverged true");
    assertThat(swarm.skep("volume old-copies orders").out()).contains("when that node is back");
    swarm.startDaemon(2);
    swarm.await("node2 is back", () -> list("{{.Reachable}}").equals("true"));
    assertThat(saved()).contains("second");
    type("Delete", " --yes");
    awaitList("");
  }

  @Test
  void the_printed_deletion_spares_the_other_copies() throws IOException {
    var archive = directory.resolve("orders.tar");
    swarm.skep("volume backup orders " + archive).exits(0);
    swarm.skep("volume restore --confirm orders orders " + archive).exits(0);
    swarm.skep("volume mv orders node1").exits(0);
    awaitList("node2 set-aside false\nnode2 set-aside true");

    swarm.skep("volume prune --yes --copy node2").exits(2);
    swarm.skep("volume prune --yes orders --copy node1").exits(3);
    swarm.skep(command("Delete").lines().findFirst().orElseThrow() + " --yes").exits(0);

    awaitList("node2 set-aside true");
  }

  @Test
  void removing_the_last_standby_copy_of_lost_data_warns() throws IOException {
    try (var hosts = new VirtualSwarm("worker", "worker", "manager")) {

      hosts.skep("volume create --node node2 orders").exits(0);
      hosts
          .skep(
              "service create --no-resolve-image --name db --constraint node.role==worker --mount src=orders,dst=/data db")
          .exits(0);
      hosts.skep("volume update --standby 1h orders").exits(0);
      hosts.await(
          "a standby copy", () -> hosts.skep("volume ls").out().matches("(?s).*node3, \\w+ old.*"));
      hosts.killHost(2);
      hosts.killHost(3);
      hosts.await(
          "both are down", () -> !hosts.skep("node ls").out().matches("(?s).*node[23] +Ready.*"));
      hosts.await("the data is lost", () -> hosts.skep("volume ls").out().contains("UNAVAILABLE"));

      assertThat(hosts.skep("node rm --force node3").exits(0).err())
          .contains("volume orders loses its standby copy on node3");
    }
  }

  @Test
  void a_leftover_copy_is_deleted_alone() throws IOException {
    swarm.engine(1).data().orElseThrow().create("orders", new TreeMap<>());
    awaitList("node1 leftover true");

    type("Delete", " --yes");

    awaitList("");
    assertThat(rows()).hasContent("first");
    swarm.skep("volume old-copies missing").exits(3);
  }

  private Path rows() {
    return swarm.container("db").file("/data/rows");
  }

  private void awaitRows(String text) {
    swarm.await(
        "db has " + text,
        () ->
            swarm.running("db").stream().anyMatch(it -> read(it.file("/data/rows")).equals(text)));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return "";
    }
  }

  private String list(String template) {
    return swarm.skep("volume old-copies --format '%s'".formatted(template)).exits(0).out().strip();
  }

  private void awaitList(String expected) {
    var template = "{{.Node}} {{.Kind}} {{.MayHoldOnlyWrites}}";
    swarm.await(
        () -> expected + " in place of " + list(template), () -> list(template).equals(expected));
  }

  private void type(String field, String flags) {
    swarm.skep(command(field) + flags).exits(0);
  }

  /// Saves the copy into the test's directory, and returns the archive.
  private String saved() {
    var file = directory.resolve("saved.tar");
    swarm.skep(command("Save").replaceFirst("\\S+\\.tar$", file.toString())).exits(0);
    return read(file);
  }

  private String command(String field) {
    return list("{{.%s}}".formatted(field)).substring("skep ".length());
  }
}
