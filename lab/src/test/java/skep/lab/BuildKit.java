package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// BuildKit is part of the Engine, but `docker build` uses it only through the plugin `buildx`.
final class BuildKit {
  private BuildKit() {}

  /// It comes from the path, or from where `.ci/install` puts it.
  static Path plugin() {
    var cache =
        System.getenv().getOrDefault("XDG_CACHE_HOME", System.getProperty("user.home") + "/.cache");
    var path = System.getenv("PATH") + ":" + cache + "/skep/tools/docker-buildx/bin";
    return Stream.of(path.split(":", -1))
        .map(directory -> Path.of(directory, "docker-buildx"))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() -> new AssertionError("needs docker-buildx: see lab/README.md"));
  }

  /// Gives the plugin to the operator who has this home.
  static void installFor(Path home) throws IOException {
    Files.writeString(
        Files.createDirectories(home.resolve(".docker")).resolve("config.json"),
        "{\"cliPluginsExtraDirs\": [\"%s\"]}".formatted(plugin().getParent()));
  }

  /// Call this before an image is built again. The containerd store can collect the snapshots of a
  /// replaced image while it unpacks the next one, and the build then fails with "parent snapshot
  /// does not exist". A second name keeps them.
  static void keepImage(Host host, String image) {
    host.exec("docker", "tag", image, "previous-build").ok();
  }

  /// The legacy builder leaves nothing in the build cache.
  static void assertHasBuiltOn(Host host) {
    assertThat(host.exec("docker", "system", "df", "--format", "{{.Type}}={{.TotalCount}}").ok())
        .containsPattern("Build Cache=[1-9]");
  }
}
