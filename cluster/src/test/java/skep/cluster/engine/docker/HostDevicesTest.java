package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.spec.DevicePaths;

class HostDevicesTest {
  @TempDir Path dev;

  @Test
  void directories_and_links_are_listed_and_what_every_host_has_in_numbers_is_not()
      throws IOException {
    for (var name : List.of("dri/card0", "pts/0", "tty12", "ttyUSB0", "loop3", ".hidden")) {
      Files.createDirectories(dev.resolve(name).resolve("..").normalize());
      Files.createFile(dev.resolve(name));
    }
    Files.createSymbolicLink(dev.resolve("zigbee"), Path.of("ttyUSB0"));

    assertThat(HostDevices.list(dev))
        .containsExactly("/dev/dri", "/dev/dri/card0", "/dev/ttyUSB0", "/dev/zigbee");
  }

  @Test
  void an_incomplete_list_is_not_reported() throws IOException {
    for (int i = 0; i <= DevicePaths.COUNT_MAX; i++) {
      Files.createFile(dev.resolve("sd" + i));
    }

    assertThat(HostDevices.list(dev)).isEmpty();
  }
}
