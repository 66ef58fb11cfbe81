package skep.project.image;

import java.io.IOException;
import java.nio.file.Files;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import skep.text.JsonText;

/// Hands an image of the local Engine to a builder that runs outside it.
final class OciLayout {
  private OciLayout() {}

  /// Unpacks `docker save`, and returns the value for `--build-context`.
  static String of(DockerCli docker, String image) throws IOException {
    var archive = docker.save(image, docker.newFile());
    var directory = Files.createDirectory(archive.resolveSibling(archive.getFileName() + ".oci"));
    Files.createDirectories(directory.resolve("blobs/sha256"));
    try (var tar = new TarArchiveInputStream(Files.newInputStream(archive))) {
      for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (entry.getName().matches("index\\.json|oci-layout|blobs/sha256/[0-9a-f]{64}")) {
          Files.copy(tar, directory.resolve(entry.getName()));
        }
      }
    }
    Files.delete(archive);
    var index = directory.resolve("index.json");
    var manifests =
        JsonText.read(Files.exists(index) ? Files.readString(index) : "{}")
            .get("manifests")
            .items();
    if (manifests.isEmpty()) {
      throw new IOException(
          "this builder needs Docker Engine 25 or later to build on %s; set BUILDX_BUILDER to the name of your Docker context"
              .formatted(image));
    }
    return "oci-layout://%s@%s".formatted(directory, manifests.getFirst().get("digest").text());
  }
}
