package skep.cluster.data.copier;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.ReleaseData;

/// The standby copy of the manager's volume, as a worker of each release has stored it.
final class ReleasedCopiesTest {
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void the_copy_keeps_its_manifest_and_its_files(ReleaseData release, @TempDir Path directory)
      throws IOException {
    var root = CopyStore.rootIn(release.copy("worker/docker", directory.resolve("docker")));
    var store = new CopyStore(root, new StoreDisk());

    var copies = CopyStore.list(root);

    assertThat(copies).hasSize(1);
    var copy = copies.getFirst();
    ReleaseData.assertWhole(store.directory(copy.name()).resolve("whole.json"), copy);
    assertThat(copy.reportedRounds())
        .extracting(round -> round.volume())
        .containsExactly("shop_rows");
    assertThat(CopyStore.tree(store.directory(copy)).resolve("shop_rows/table")).hasContent("row");
  }
}
