package skep.cluster.delivery;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.delivery.SpareImages.SpareImage;

class SpareImagesTest {
  /// An image is a letter and its size in GiB, with `!` if it is due. The oldest comes first.
  @ParameterizedTest
  @CsvSource({
    "a3 b3 c4, -50, ''",
    "a3 b3 c4, 0, ''",
    "a3 b3 c5, -50, a",
    "a1 b4 c4 d4, -50, a b",
    "a11, -50, a",
    "a2 b2 c2, 1, a",
    "a2 b2 c2, 3, a b",
    "a2 b2 c2, 99, a b c",
    "a4 b4 c4, 5, a b",
    "a1! b1! c0!, -50, a b c",
    "a2 b2 c3!, 3, c",
    "a2 b2 c3!, 4, a c",
    "a5 b5 c5!, -50, c"
  })
  void the_oldest_go_until_the_rest_fits(String images, long missingGib, String removed) {
    var spare =
        Stream.of(images.split(" ", -1))
            .map(text ->
                new SpareImage(
                    text.substring(0, 1),
                    Long.parseLong(text.replaceAll("\\D", "")) << 30,
                    text.endsWith("!")))
            .toList();

    var excess = SpareImages.excess(spare, missingGib << 30);

    assertThat(excess.stream().map(SpareImage::name).collect(joining(" "))).isEqualTo(removed);
  }
}
