package skep.cluster.delivery;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import skep.cluster.delivery.ImageSweeper.NodeImageList;
import skep.cluster.delivery.PulledImages.Pull;
import skep.cluster.delivery.PulledImages.PulledImage;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.protocol.model.ImageSync.ImageOrders;

class ImageSweeperTest {
  @AutoClose
  private final EmbeddedEngine engine =
      new EmbeddedEngine("node", "test", new ConcurrentHashMap<>());

  private Instant now = Instant.EPOCH;
  private final ImageSweeper sweeper =
      new ImageSweeper(
          engine.images().orElseThrow(),
          new EndedContainers(() -> completedFuture(List.of()), _ -> completedFuture(null)),
          () -> now);

  private static NodeImageList pulled(String... names) {
    var images =
        Stream.of(names)
            .map(name -> new PulledImage(new Pull(name, name, List.of()), List.of(name), name));
    return new NodeImageList(new TreeMap<>(), images.toList());
  }

  private static ImageOrders unnamed(String... names) {
    return new ImageOrders(List.of(), List.of(), List.of(), List.of(names), List.of());
  }

  @Test
  void an_image_that_is_still_being_pushed_stays_for_an_hour() throws IOException {
    var images = new NodeImageList(new TreeMap<>(Map.of("id", List.of("tag"))), List.of());
    var unknown = new ImageOrders(List.of(), List.of("id"), List.of("id"), List.of(), List.of());
    sweeper.received("id");

    assertThat(sweeper.unneeded(images, unknown, true, 0)).isEmpty();
    now = now.plus(Duration.ofMinutes(61));
    assertThat(sweeper.unneeded(images, unknown, false, 0)).containsExactly("tag");
  }

  @Test
  void a_pulled_image_goes_an_hour_after_its_last_name_was_used() throws IOException {
    var pull = new Pull("app:1", "id", List.of("app:1"));
    var image = new PulledImage(pull, List.of("app:1", "app@digest"), "app:1");
    var images = new NodeImageList(new TreeMap<>(), List.of(image));
    var unused = unnamed("app:1", "app@digest");

    assertThat(sweeper.unneeded(images, unused, false, 0)).isEmpty();
    now = now.plus(Duration.ofMinutes(50));
    assertThat(sweeper.unneeded(images, unnamed("app:1"), true, 0)).isEmpty();
    now = now.plus(Duration.ofMinutes(50));
    assertThat(sweeper.unneeded(images, unused, false, 0)).isEmpty();
    now = now.plus(Duration.ofHours(1));
    assertThat(sweeper.unneeded(images, unused, false, 0)).containsExactly("app:1");
  }

  @Test
  void a_retained_image_goes_only_for_space_or_on_request() throws IOException {
    var images = pulled("required", "retained", "unnamed");
    var orders =
        new ImageOrders(List.of(), List.of(), List.of(), List.of("unnamed"), List.of("retained"));

    assertThat(sweeper.unneeded(images, orders, true, 0)).containsExactly("retained", "unnamed");
    assertThat(sweeper.unneeded(images, orders, false, 1)).containsExactly("retained");
    now = now.plus(Duration.ofMinutes(11));
    assertThat(sweeper.unneeded(images, orders, false, 0)).isEmpty();
    assertThat(sweeper.unneeded(images, orders, false, 1)).containsExactly("retained", "unnamed");
    now = now.plus(Duration.ofDays(30));
    assertThat(sweeper.unneeded(images, orders, false, 0)).containsExactly("unnamed");
  }
}
