package skep.cluster.overlay.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.ReleaseData;
import skep.core.overlay.table.OverlayTable;
import skep.model.ModelJson;

/// The files from which a worker of each release restores its networks while it has no leader.
/// [LinuxOverlay] needs root, so the test reads the files with that class's names and records.
final class ReleasedOverlayTest {
  static List<ReleaseData> releases() throws IOException {
    return ReleaseData.since(1);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_table_loses_nothing(ReleaseData release) throws IOException {
    var file = release.path("worker/state/" + LinuxOverlay.FILE);

    var table = ModelJson.read(OverlayTable.class, Files.readAllBytes(file));

    assertThat(table.networks()).isNotEmpty();
    ReleaseData.assertWhole(file, table);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_tasks_that_look_up_names_lose_nothing(ReleaseData release) throws IOException {
    var file = release.path("worker/state/" + LinuxOverlay.CLIENTS_FILE);

    var clients = ModelJson.read(NameClients.class, Files.readAllBytes(file));

    assertThat(clients.clients()).isNotEmpty();
    ReleaseData.assertWhole(file, clients);
  }
}
