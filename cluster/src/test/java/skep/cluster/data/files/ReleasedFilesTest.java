package skep.cluster.data.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.ReleaseData;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.SyncReport;

/// The project files that a worker of each release has received: the sealed trees, and the record
/// of what `up` has sent to a volume.
final class ReleasedFilesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void the_sealed_trees_open(ReleaseData release) throws IOException {
    var node = release.copyWorker(directory);
    var root = node.path().resolve("files");
    var store = new TreeStore(root, node.keys(), InstantSource.system());

    var contents = new ArrayList<String>();
    for (var id : treeIds(root)) {
      var tree = store.find(id).orElseThrow();
      assertThat(tree.id()).isEqualTo(id);
      for (var blob : tree.blobs().entrySet()) {
        var content = new ByteArrayOutputStream();
        store.copy(blob.getKey(), blob.getValue(), content);
        contents.add(content.toString(UTF_8));
      }
    }

    assertThat(contents).contains("site\n");
  }

  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void a_volume_knows_the_files_that_it_has_received(ReleaseData release) throws IOException {
    var volume = release.copy("worker/docker/volumes/shop__dir--uploads", directory.resolve("v"));
    var onlyRoot = new TreeMap<>(Map.of("", FileTree.TreeEntry.NEW_DIRECTORY));

    var report = new VolumeSync(volume.resolve("_data")).compare(new FileTree(onlyRoot));

    assertThat(report.version()).isPositive();
    assertThat(report.seeded()).contains(SyncReport.fingerprint("first", "6"));
  }

  private static List<String> treeIds(Path root) throws IOException {
    try (var files = Files.walk(root)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith("tree-"))
          .toList();
    }
  }
}
