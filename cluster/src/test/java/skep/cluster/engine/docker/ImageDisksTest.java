package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageDisksTest {
  @TempDir Path host;

  private String command(boolean isLocal, boolean isContainerdStore) {
    var words = new ImageDisks(host, isLocal).command("/docker", isContainerdStore);
    return String.join(" ", words).replace(host.toString(), "");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          docker,                    true,  false, sync -f /docker
          docker/overlay2,           true,  false, sync -f /docker /docker/overlay2
          docker var/lib/containerd, true,  true,  sync -f /docker /var/lib/containerd
          docker/containerd,         true,  true,  sync -f /docker /docker/containerd
          docker,                    true,  true,  sync
          other,                     true,  false, sync
          docker,                    false, false, sync -f /docker
          other,                     false, false, ''
          """)
  void every_directory_with_layers_is_synced(
      String visible, boolean isLocal, boolean isContainerdStore, String command)
      throws IOException {
    for (var directory : visible.split(" ", -1)) {
      Files.createDirectories(host.resolve(directory));
    }

    assertThat(command(isLocal, isContainerdStore)).isEqualTo(command);
  }

  @Test
  void containerd_may_have_another_root() throws IOException {
    for (var directory : new String[] {"docker", "var/lib/containerd", "big", "etc/containerd"}) {
      Files.createDirectories(host.resolve(directory));
    }
    Files.writeString(
        host.resolve("etc/containerd/config.toml"),
        "#root = \"/var/lib/containerd\"\nroot = '/big'\n");

    assertThat(command(true, true)).isEqualTo("sync -f /docker /big");
  }
}
