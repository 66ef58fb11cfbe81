package skep.cluster.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.text.Sha256;

class LayerCacheTest {
  @Test
  void small_files_of_held_images_outlive_the_others_up_to_a_limit(@TempDir Path directory)
      throws IOException {
    var cache =
        new LayerCache(directory, InstantSource.offset(InstantSource.system(), Duration.ofDays(1)));
    var useful = new HashSet<String>();
    for (int megabytes : List.of(1, 60, 61, 62, 63, 64, 65)) {
      var file = directory.resolve("held" + megabytes).toFile();
      try (var sparse = new RandomAccessFile(file, "rw")) {
        sparse.setLength((long) megabytes << 20);
      }
      assertThat(file.setLastModified(megabytes * 1000L)).isTrue();
      useful.add(file.getName());
    }
    Files.writeString(directory.resolve("removed"), "layer");

    cache.expire(useful);

    assertThat(directory.toFile().list())
        .containsExactlyInAnyOrder("held1", "held61", "held62", "held63", "held64");
  }

  @Test
  void a_large_image_is_not_exported_into_the_cache_for_a_small_layer() {
    var layers = List.of("base", "edit", "assets");
    var sizes = List.of(1000L << 20, 100L, 10L << 20);

    assertThat(ImageStore.worthExporting(layers, sizes, Set.of("assets"))).isEmpty();
    assertThat(ImageStore.worthExporting(layers, sizes, Set.copyOf(layers)))
        .containsExactlyInAnyOrder("base", "assets");
    assertThat(ImageStore.worthExporting(layers, List.of(), Set.copyOf(layers))).isEmpty();
  }

  @Test
  void a_damaged_layer_is_removed_and_asked_for_again(@TempDir Path directory) throws IOException {
    var cache = new LayerCache(directory, InstantSource.system());
    var layer = "layer".getBytes(UTF_8);
    var file = cache.putLayer(Sha256.digest(layer), new ByteArrayInputStream(layer), (_, _) -> {});
    assertThat(cache.findLayer(Sha256.digest(layer))).contains(file);

    Files.writeString(file, "");

    assertThat(cache.findLayer(Sha256.digest(layer))).isEmpty();
    assertThat(file).doesNotExist();
  }
}
