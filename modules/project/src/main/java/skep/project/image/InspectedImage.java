package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.UserError;
import skep.text.JsonText;
import skep.text.Sha256;
import skep.text.Value;

/// What `docker image inspect` tells about an image of the builder's Engine.
///
/// @param id in the classic store, the digest of the config
/// @param layers diff ids, base first
/// @param root the image's index or manifest, which the containerd store tells since Docker 28
/// @param driver the name of the storage driver, if the Engine tells it
/// @param fingerprint identifies all of the config that containers can tell
/// @param builtFor the value of [#BUILT_FOR]; empty if another tool or an older skep has built it
record InspectedImage(
    String id,
    List<String> layers,
    long bytes,
    Optional<StoredBlob> root,
    String driver,
    Optional<String> fingerprint,
    String builtFor) {

  /// The label with the project for which skep has built an image.
  static final String BUILT_FOR = "skep.built-for";

  /// A file in the containerd store.
  record StoredBlob(String digest, long size) {
    static StoredBlob of(Value descriptor) {
      return new StoredBlob(descriptor.get("digest").text(), descriptor.get("size").number());
    }
  }

  /// All fields are empty if `docker` is another program that only resembles Docker's client.
  ///
  /// @throws UserError if the Engine has no such image
  static InspectedImage read(DockerCli docker, String name) throws IOException {
    var result = docker.runWithin(DockerCli.CALL_TIMEOUT, "image", "inspect", name);
    if (!result.isOk()) {
      throw new UserError(
          Exit.FAILED,
          "docker cannot read %s on this machine: %s".formatted(name, result.why()),
          "build or pull it first");
    }
    return of(result.stdout());
  }

  /// Whether `stack` may run the image, because it is no other project's build.
  boolean suits(String stack) {
    return builtFor.isEmpty() || builtFor.equals(stack);
  }

  /// @param json the output of `docker image inspect`
  static InspectedImage of(String json) {
    try {
      var images = JsonText.read(json).items();
      return parsed(images.isEmpty() ? Value.nothing() : images.getFirst());
    } catch (IllegalArgumentException _) {
      return parsed(Value.nothing());
    }
  }

  private static InspectedImage parsed(Value image) {
    var layers = image.at("RootFS.Layers").texts();
    var content =
        Value.list(List.of("RootFS", "Config", "Created", "Os", "Architecture"), image::get);
    return new InspectedImage(
        image.get("Id").text(),
        layers,
        image.get("Size").number(),
        Optional.of(image.get("Descriptor")).filter(Value::isPresent).map(StoredBlob::of),
        image.at("GraphDriver.Name").text(),
        layers.isEmpty()
            ? Optional.empty()
            : Optional.of(Sha256.hex(JsonText.write(content).getBytes(UTF_8))),
        image.at("Config.Labels").get(BUILT_FOR).text());
  }
}
