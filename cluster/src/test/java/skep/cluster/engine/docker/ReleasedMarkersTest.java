package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.ReleaseData;

/// The markers that each release has written beside a worker's volumes. A marker that this build
/// could not read would count as none, and the volume's tasks would not start.
final class ReleasedMarkersTest {
  @TempDir Path root;

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void the_markers_lose_nothing(ReleaseData release) throws IOException {
    var volumes = release.copy("worker/docker", root.resolve("docker")).resolve("volumes");
    var markers = new MarkerFiles(root);

    var copied = markers.read(volume("shop_data")).orElseThrow();
    var filled = markers.read(volume("shop__dir--uploads")).orElseThrow();

    ReleaseData.assertWhole(volumes.resolve("shop_data/skep.json"), copied);
    ReleaseData.assertWhole(volumes.resolve("shop__dir--uploads/skep.json"), filled);
    if (release.level() >= 44) {
      var id = Files.readString(volumes.resolve(".skep-id")).strip();
      assertThat(markers.idOfDataRoot("/docker")).contains(id);
    }
  }

  private static DockerVolume volume(String name) {
    var mountpoint = "/docker/volumes/" + name + "/_data";
    return new DockerVolume(
        name, "local", "local", mountpoint, "", Map.of(), Map.of(), Optional.empty());
  }
}
