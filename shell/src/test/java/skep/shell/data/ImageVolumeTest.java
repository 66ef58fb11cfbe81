package skep.shell.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.model.Volume;
import skep.shell.user.SampleKeys;
import skep.spec.DataMounts;

/// The commands of a service whose image declares a `VOLUME`, outside `skep up`.
final class ImageVolumeTest {
  private static final String CREATE = "service create --name %s %s registry.test/db";

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm("worker", "manager");

  ImageVolumeTest() throws IOException {
    IntStream.rangeClosed(1, 3).forEach(node -> swarm.engine(node).declareVolumes("/data"));
  }

  private static String volumeOf(String service) {
    return DataMounts.anonymousVolume(service, "/data").replace("{{.Task.Slot}}", "1");
  }

  private String home() {
    var volume = swarm.state().object(Volume.KIND, volumeOf("db")).orElseThrow();
    return volume.homes().getFirst().nodeId();
  }

  @Test
  void the_volume_outlasts_updates_and_its_service_until_it_is_removed() {
    swarm.skep(CREATE.formatted("db", "--constraint node.hostname==node2")).exits(0);
    var home = home();
    assertThat(swarm.state().tasks()).hasSize(1);
    assertThat(swarm.skep("volume ls").exits(0).out()).contains(volumeOf("db"));

    swarm.skep("service update --env-add A=1 --constraint-rm node.hostname==node2 db").exits(0);
    swarm.skep("service scale db=3").exits(0);
    assertThat(swarm.running("db")).hasSize(3);
    swarm.skep("service rm db").exits(0);
    swarm.await("the tasks are gone", () -> swarm.state().tasks().isEmpty());

    swarm.skep(CREATE.formatted("db", "")).exits(0);

    assertThat(swarm.container("db").volumes()).containsExactly(volumeOf("db"));
    assertThat(swarm.state().tasks().values())
        .filteredOn(task -> task.isLive())
        .singleElement()
        .matches(task -> task.nodeId().orElseThrow().equals(home));
    swarm.skep("service rm db").exits(0);
    swarm.await("the tasks are gone", () -> swarm.state().tasks().isEmpty());
    swarm.skep("volume rm --yes " + volumeOf("db")).exits(0);
    assertThat(swarm.skep("volume ls").exits(0).out()).doesNotContain(volumeOf("db"));
  }

  @Test
  void a_deployer_does_not_get_the_data_of_an_administrators_removed_service(
      @TempDir Path directory) throws IOException {
    swarm.skep(CREATE.formatted("shop_db", "")).exits(0);
    swarm.skep("service rm shop_db").exits(0);

    var created =
        swarm.skep(
            deployer(directory),
            CREATE.formatted("shop_db", "--label com.docker.stack.namespace=shop"));

    assertThat(created.err()).contains(volumeOf("shop_db") + ", which belongs to no stack");
  }

  private ApiClient deployer(Path directory) throws IOException {
    var key = Files.writeString(directory.resolve("ci.pub"), SampleKeys.line(1));
    swarm
        .skep("user add ci --role deploy --image registry.test/ --stack shop --key " + key)
        .exits(0);
    return swarm.userClient(1, 1);
  }

  @Test
  void the_volume_moves_to_another_node() {
    swarm.skep(CREATE.formatted("db", "")).exits(0);
    var home = swarm.state().node(home()).orElseThrow().name();

    var target = home.equals("node2") ? "node3" : "node2";
    swarm.skep("volume mv --yes %s %s".formatted(volumeOf("db"), target)).exits(0);

    assertThat(swarm.state().node(home()).orElseThrow().name()).isEqualTo(target);
  }

  @Test
  void a_deployer_can_still_change_the_service(@TempDir Path directory) throws IOException {
    var ci = deployer(directory);

    swarm.skep(ci, CREATE.formatted("shop_db", "--label com.docker.stack.namespace=shop")).exits(0);
    swarm.skep(ci, "service update --env-add A=1 shop_db").exits(0);

    assertThat(swarm.container("shop_db").volumes()).containsExactly(volumeOf("shop_db"));
    swarm.skep(ci, "service rm shop_db").exits(0);
    var volume = swarm.state().object(Volume.KIND, volumeOf("shop_db")).orElseThrow();
    assertThat(volume.labels()).containsEntry(Volume.OWNER_LABEL, "shop");
    swarm.skep(ci, CREATE.formatted("shop_db", "--label com.docker.stack.namespace=shop")).exits(0);
  }
}
