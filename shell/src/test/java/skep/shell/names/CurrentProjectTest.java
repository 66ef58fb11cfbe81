package skep.shell.names;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CurrentProjectTest {
  private static Optional<String> in(Path directory) {
    return CurrentProject.name(Map.of("PWD", directory.toString()));
  }

  @Test
  void has_the_name_that_compose_gives_it(@TempDir Path root) throws IOException {
    var shop = Files.createDirectories(root.resolve("Shop.v2/src")).resolve("..").normalize();
    assertThat(in(shop)).isEmpty();

    Files.writeString(shop.resolve("compose.yaml"), "services: {web: {image: '${TAG:?}'}}");
    assertThat(in(shop)).contains("shopv2");
    assertThat(in(shop.resolve("src"))).contains("shopv2");
    assertThat(in(Files.createSymbolicLink(root.resolve("current"), shop))).contains("current");

    Files.writeString(shop.resolve("compose.override.yaml"), "name: store");
    assertThat(in(shop)).contains("store");

    Files.writeString(shop.resolve(".env"), "COMPOSE_PROJECT_NAME=market");
    assertThat(in(shop)).contains("market");
    assertThat(CurrentProject.name(Map.of("PWD", "/", "COMPOSE_PROJECT_NAME", "blog")))
        .contains("blog");
  }

  @Test
  void has_no_name_if_the_files_cannot_be_read(@TempDir Path root) throws IOException {
    Files.writeString(root.resolve("compose.yaml"), "name: shop\nservices: [");

    assertThat(in(root)).isEmpty();
    assertThat(CurrentProject.name(Map.of("PWD", root.toString(), "COMPOSE_FILE", "-"))).isEmpty();
  }
}
