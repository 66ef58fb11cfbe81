package skep.cluster.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.delivery.PulledImages.PulledImage;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;
import skep.cluster.node.ReleaseData;

/// The list of images that a worker of each release has pulled, and that skep may therefore remove.
final class ReleasedPullsTest {
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#withProjects")
  void a_pulled_image_remains_removable(ReleaseData release, @TempDir Path directory)
      throws IOException {
    var file = release.copyWorker(directory).path().resolve("images/pulled");
    var words = List.of(Files.readAllLines(file).getFirst().split(" "));
    var image = new EngineImage(words.get(1), words.subList(2, words.size()), List.of());

    var current = new PulledImages(engineWith(image), file).current();

    assertThat(image.id()).matches("sha256:\\p{XDigit}{64}");
    assertThat(current)
        .extracting(PulledImage::removable)
        .singleElement()
        .asString()
        .contains("test/nginx");
  }

  /// Returns an engine that implements only `find`, and finds this image under every name.
  private static EngineImages engineWith(EngineImage image) {
    var type = EngineImages.class;
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> Optional.of(image)));
  }
}
