package skep.cluster.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.text.Sha256;

class LayerCacheTest {
  @Test
  void a_damaged_layer_is_removed_and_asked_for_again(@TempDir Path directory) throws IOException {
    var cache = new LayerCache(directory, InstantSource.system());
    var layer = "layer".getBytes(UTF_8);
    var file = cache.putLayer(Sha256.digest(layer), new ByteArrayInputStream(layer));
    assertThat(cache.findLayer(Sha256.digest(layer))).contains(file);

    Files.writeString(file, "");

    assertThat(cache.findLayer(Sha256.digest(layer))).isEmpty();
    assertThat(file).doesNotExist();
  }
}
