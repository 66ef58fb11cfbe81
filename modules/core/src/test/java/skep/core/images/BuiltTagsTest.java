package skep.core.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;

class BuiltTagsTest {
  private static final Instant NOW = Instant.EPOCH;
  private static final Instant LATER = NOW.plus(Duration.ofDays(1));
  private static final NamedImages UNUSED = new NamedImages(new TreeSet<>(), new TreeSet<>());
  private static final PushedImage IMAGE =
      PushedImage.of(
          "app:1",
          List.of(
              new ImageVariant(
                  new Platform("amd64", "linux"),
                  "sha256:" + "1".repeat(64),
                  List.of(),
                  0,
                  List.of())));

  private static PushedImage built(Optional<PushedImage> before) {
    return BuiltTags.pushed(IMAGE, before, true, false, NOW);
  }

  @Test
  void a_built_name_lasts_through_its_deploy_and_while_it_is_used() {
    var image = built(Optional.empty());
    var used = new NamedImages(new TreeSet<>(), new TreeSet<>(List.of(image.id())));

    assertThat(BuiltTags.expired(image, UNUSED, NOW.plusSeconds(600)).tags())
        .containsExactly("app:1");
    assertThat(BuiltTags.expired(image, used, LATER).tags()).containsExactly("app:1");
    assertThat(BuiltTags.expired(image, UNUSED, LATER).tags()).isEmpty();
  }

  @Test
  void a_name_of_image_push_stays_in_either_order() {
    var pushedFirst = built(Optional.of(IMAGE));
    var pushedLast =
        BuiltTags.pushed(IMAGE, Optional.of(built(Optional.empty())), false, false, NOW);

    assertThat(List.of(pushedFirst, pushedLast))
        .allSatisfy(image ->
            assertThat(BuiltTags.expired(image, UNUSED, LATER).tags()).containsExactly("app:1"));
  }

  @Test
  void only_the_built_name_of_an_image_with_two_goes() {
    var before = IMAGE.withTags(List.of("keep:1"));
    var image =
        BuiltTags.pushed(
            IMAGE.withTags(List.of("app:1", "keep:1")), Optional.of(before), true, false, NOW);

    assertThat(BuiltTags.expired(image, UNUSED, LATER).tags()).containsExactly("keep:1");
  }

  @Test
  void a_name_of_an_earlier_release_stays() {
    var stored = ModelJson.read(PushedImage.class, "{\"ID\":\"a\",\"Tags\":[\"app:1\"]}");

    assertThat(BuiltTags.expired(stored, UNUSED, LATER).tags()).containsExactly("app:1");
  }
}
