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
import java.util.concurrent.Executors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.engine.EngineImages;
import skep.cluster.transfer.Connections;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.TransferStream;
import skep.protocol.oci.ImageConfig;
import skep.protocol.oci.LayerExchange;

/// A node with the containerd store adopts an image that it has built as a pushed image.
class AdoptionTest {
  private static final String BUILD = "skep.invalid/node-build:1";
  private static final String LAYER = "sha256:" + "1".repeat(64);
  private static final ImageVariant VARIANT =
      new ImageVariant(new Platform("amd64", "linux"), "config", List.of(LAYER), 1, List.of());

  @TempDir Path directory;
  private final OneImageEngine engine = new OneImageEngine();
  private ImageStore store;

  @BeforeEach
  void create() {
    store =
        new ImageStore(
            engine,
            new LayerCache(directory.resolve("cache"), InstantSource.system()),
            new LayerSizes(directory.resolve("sizes")),
            directory.resolve("loading"),
            new ImageRepair(engine, new PulledImages(engine, directory.resolve("pulled"))));
  }

  @Test
  void the_image_gets_its_name_once_it_is_on_disk_and_is_not_read() throws IOException {
    store.adopt(BUILD, VARIANT, false);
    store.adopt(BUILD, VARIANT, false);

    assertThat(engine.calls).containsExactly("sync", "tag");
    assertThat(store.held()).hasSize(1);
  }

  @Test
  void layers_that_were_damaged_are_checked_until_they_are_intact() throws IOException {
    engine.damage = Optional.of("a file is empty");
    for (boolean isSuspect : List.of(true, false)) {
      assertThatThrownBy(() -> store.adopt(BUILD, VARIANT, isSuspect))
          .hasMessageContaining("docker builder prune");
      assertThat(engine.tags).isEmpty();
      engine.tags.add(BUILD);
    }

    engine.damage = Optional.empty();
    store.adopt(BUILD, VARIANT, false);

    assertThat(store.held()).hasSize(1);
  }

  /// The containerd store keeps a built layer under its compressed digest, but an image archive
  /// names the uncompressed one. So the sender has to send the layer.
  @Test
  void a_later_load_does_not_count_on_the_layers_of_a_build() throws Exception {
    new LayerSizes(directory.resolve("sizes")).put(LAYER, 1);
    store.adopt(BUILD, VARIANT, false);
    var json = "{'architecture':'amd64','os':'linux','rootfs':{'diff_ids':['" + LAYER + "']}}";
    var config = ImageConfig.parse(json.replace('\'', '"').getBytes(UTF_8));
    var reference = "app@sha256:" + "a".repeat(48) + "736b65702d696d67";
    var pair = Connections.pair();

    // Closing the executor last waits for the receiver, before JUnit deletes the directory.
    try (var executor = Executors.newVirtualThreadPerTaskExecutor();
        var sender = TransferStream.over(pair.near(), "receiver");
        var receiver = TransferStream.over(pair.far(), "sender")) {
      var _ =
          executor.submit(() -> {
            store.receive(reference, Optional.empty(), new LayerExchange(receiver), (_, _) -> {});
            return true;
          });

      assertThat(new LayerExchange(sender).offer(config, List.of())).containsExactly(LAYER);
    }
  }

  private static final class OneImageEngine implements EngineImages {
    final List<String> tags = new ArrayList<>(List.of(BUILD));
    final List<String> calls = new ArrayList<>();
    Optional<String> damage = Optional.empty();

    @Override
    public LocalTags localTags() {
      return new LocalTags("swarm");
    }

    @Override
    public void supplyWith(ImageSupply supply) {}

    @Override
    public boolean isContainerdStore() {
      return true;
    }

    @Override
    public List<EngineImage> list() {
      return tags.isEmpty()
          ? List.of()
          : List.of(new EngineImage("id", List.copyOf(tags), List.of()));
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
      return list().stream().findFirst();
    }

    @Override
    public List<String> layers(String id) {
      return List.of(LAYER);
    }

    @Override
    public void load(ArchiveSource archive) {}

    @Override
    public void sync() {
      calls.add("sync");
    }

    @Override
    public Optional<String> damage(String name) {
      calls.add("read");
      return damage;
    }

    @Override
    public void removeStoppedContainers(String imageId) {}

    @Override
    public void save(String name, OutputStream to) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void tag(String name, String newTag) {
      calls.add("tag");
      tags.add(newTag);
    }

    @Override
    public boolean remove(String name) {
      tags.remove(name);
      return true;
    }
  }
}
