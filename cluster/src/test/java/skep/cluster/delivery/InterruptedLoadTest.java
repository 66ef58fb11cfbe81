package skep.cluster.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.ArchiveSource;
import skep.cluster.engine.EngineImages.LocalTags;
import skep.protocol.oci.ImageConfig;

/// The engine lists an image before it is on disk.
class InterruptedLoadTest {
  private static final String IMAGE = "app@sha256:" + "a".repeat(48) + "736b65702d696d67";
  private static final LocalTags TAGS = new LocalTags("swarm");
  private static final String TAG = TAGS.of(IMAGE);

  @TempDir Path directory;
  private final EarlyEngine engine = new EarlyEngine();

  private ImageStore newStore() {
    return new ImageStore(
        engine,
        new LayerCache(directory.resolve("cache"), InstantSource.system()),
        new LayerSizes(directory.resolve("sizes")),
        directory.resolve("loading"),
        new ImageRepair(engine, new PulledImages(engine, directory.resolve("pulled"))));
  }

  private void load(ArchiveSource archive) throws IOException {
    var json =
        """
        {"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":[]}}
        """;
    new ImageLoader(engine, directory.resolve("loading"), new ReentrantLock())
        .load(TAG, ImageConfig.parse(json.getBytes(UTF_8)), archive);
  }

  @Test
  void an_image_is_reported_only_after_its_load() throws IOException {
    load(_ -> assertThat(newStore().held()).isEmpty());

    assertThat(newStore().held()).containsValue(List.of(TAG));
    assertThat(newStore().has(IMAGE)).isTrue();
  }

  @Test
  void after_a_crash_the_image_is_removed() throws IOException {
    assertThatThrownBy(() ->
            load(_ -> {
              throw new IllegalStateException("power cut");
            }))
        .hasMessage("power cut");
    assertThat(engine.tags).containsExactly(TAG);

    assertThat(newStore().held()).isEmpty();
    assertThat(newStore().has(IMAGE)).isFalse();
    assertThat(engine.tags).isEmpty();
  }

  @Test
  void layers_that_have_lost_their_image_are_removed_from_the_classic_store() throws IOException {
    engine.isContainerd = false;
    assertThatThrownBy(() ->
            load(_ -> {
              throw new IllegalStateException("power cut");
            }))
        .hasMessage("power cut");
    engine.tags.clear();

    assertThat(newStore().has(IMAGE)).isFalse();

    assertThat(engine.hasLayers).isFalse();
    assertThat(engine.tags).isEmpty();
  }

  @Test
  void an_image_that_cannot_be_synced_is_removed() {
    assertThatThrownBy(() ->
            load(_ -> {
              throw new IOException("I/O error");
            }))
        .hasMessage("I/O error");

    assertThat(engine.tags).isEmpty();
  }

  /// Tags the image at the start of a load.
  private static final class EarlyEngine implements EngineImages {
    final List<String> tags = new ArrayList<>();
    boolean isContainerd = true;

    /// They go only with an image that has them.
    boolean hasLayers;

    @Override
    public LocalTags localTags() {
      return TAGS;
    }

    @Override
    public void supplyWith(ImageSupply supply) {}

    @Override
    public boolean isContainerdStore() {
      return isContainerd;
    }

    @Override
    public List<EngineImage> list() {
      return tags.stream().map(tag -> new EngineImage("id", List.of(tag), List.of())).toList();
    }

    @Override
    public Map<String, ImageUsage> usage() {
      return Map.of();
    }

    @Override
    public List<Path> directories() {
      return List.of();
    }

    @Override
    public Optional<EngineImage> find(String name) {
      return list().stream().filter(image -> image.tags().contains(name)).findFirst();
    }

    @Override
    public List<String> layers(String id) {
      return List.of();
    }

    @Override
    public void load(ArchiveSource archive) throws IOException {
      tags.add(TAG);
      hasLayers = true;
      archive.writeTo(OutputStream.nullOutputStream());
    }

    @Override
    public void sync() {}

    @Override
    public Optional<String> damage(String name) {
      return Optional.empty();
    }

    @Override
    public void removeStoppedContainers(String imageId) {}

    @Override
    public void save(String name, OutputStream to) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void tag(String name, String newTag) {
      tags.add(newTag);
    }

    @Override
    public boolean remove(String name) {
      hasLayers &= !tags.remove(name);
      return true;
    }
  }
}
