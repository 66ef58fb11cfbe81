package skep.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import skep.delivery.ImageSweeper.NodeImageList;
import skep.delivery.PulledImages.PulledImage;
import skep.engine.embedded.EmbeddedEngine;
import skep.model.ImageSync.ImageOrders;

class ImageSweeperTest {
  @AutoClose private final EmbeddedEngine engine = new EmbeddedEngine("node", "test");
  private Instant now = Instant.EPOCH;
  private final ImageSweeper sweeper = new ImageSweeper(engine.images().orElseThrow(), () -> now);

  private static ImageOrders unnamed(String... names) {
    return new ImageOrders(List.of(), List.of(), List.of(), List.of(names));
  }

  @Test
  void an_image_that_is_still_being_pushed_stays_for_an_hour() {
    var images = new NodeImageList(new TreeMap<>(Map.of("id", List.of("tag"))), List.of());
    var unknown = new ImageOrders(List.of(), List.of("id"), List.of("id"), List.of());
    sweeper.received("id");

    assertThat(sweeper.unneeded(images, unknown, true)).isEmpty();
    now = now.plus(Duration.ofMinutes(61));
    assertThat(sweeper.unneeded(images, unknown, false)).containsExactly("tag");
  }

  @Test
  void a_pulled_image_goes_an_hour_after_its_last_name_was_used() {
    var pull = new PulledImages.Pull("app:1", "id", List.of("app:1"));
    var image = new PulledImage(pull, List.of("app:1", "app@digest"), "app:1");
    var images = new NodeImageList(new TreeMap<>(), List.of(image));
    var unused = unnamed("app:1", "app@digest");

    assertThat(sweeper.unneeded(images, unused, false)).isEmpty();
    now = now.plus(Duration.ofMinutes(50));
    assertThat(sweeper.unneeded(images, unnamed("app:1"), true)).isEmpty();
    now = now.plus(Duration.ofMinutes(50));
    assertThat(sweeper.unneeded(images, unused, false)).isEmpty();
    now = now.plus(Duration.ofHours(1));
    assertThat(sweeper.unneeded(images, unused, false)).containsExactly("app:1");
  }
}
