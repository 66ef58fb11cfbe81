package skep.project.image;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.text.JsonText;
import skep.text.Sha256;
import skep.text.Value;

/// What `docker image inspect` tells about an image of the builder's Engine.
///
/// @param id in the classic store, the digest of the config
/// @param layers diff ids, base first
/// @param root the image's index or manifest, which the containerd store tells since Docker 28
/// @param driver the name of the storage driver, if the Engine tells it
record InspectedImage(
    String id, List<String> layers, long bytes, Optional<StoredBlob> root, String driver) {

  /// A file in the containerd store.
  record StoredBlob(String digest, long size) {
    static StoredBlob of(Value descriptor) {
      return new StoredBlob(descriptor.get("digest").text(), descriptor.get("size").number());
    }
  }

  /// Empty if `docker` is another program that only resembles Docker's client.
  static Optional<InspectedImage> read(DockerCli docker, String name) {
    try {
      return JsonText.read(docker.output("image", "inspect", name)).items().stream()
          .map(InspectedImage::parsed)
          .filter(image -> Sha256.isDigest(image.id()))
          .findFirst();
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static InspectedImage parsed(Value image) {
    return new InspectedImage(
        image.get("Id").text(),
        image.at("RootFS.Layers").texts(),
        image.get("Size").number(),
        Optional.of(image.get("Descriptor")).filter(Value::isPresent).map(StoredBlob::of),
        image.at("GraphDriver.Name").text());
  }
}
