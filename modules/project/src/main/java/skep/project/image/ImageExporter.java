package skep.project.image;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.health.SafeText;
import skep.project.image.ImagePusher.LocalVariant;
import skep.text.Failures;
import skep.text.Sha256;

/// Reads an image from the builder's Engine: only the layers that are needed, or else all of it by
/// `docker save`. Ending that early would not help, because the classic store first writes all
/// layers, and both stores send them in the order of their digests.
record ImageExporter(DockerCli docker, PushDisplay display) {
  /// For temporary images. No registry can have this host name.
  static final String REPOSITORY = "skep.invalid/export";

  /// A smaller image is saved in less time than the calls for single layers take.
  private static final long PARTIAL_BYTES_MIN = 16 << 20;

  private static final long SLOW_BYTES_MIN = 100 << 20;

  /// @param name the image's name for the user
  /// @param source its name in the Engine
  /// @param needed chooses from the image's diff ids
  List<LocalVariant> export(
      String name, String source, InspectedImage image, UnaryOperator<List<String>> needed)
      throws IOException {
    var partial = partial(name, image, needed.apply(image.layers()));
    var variants = partial.isPresent() ? List.of(partial.get()) : whole(name, source);
    display.show(name, "exported", "");
    return variants;
  }

  private List<LocalVariant> whole(String name, String source) throws IOException {
    try (var progress = display.begin(name, "exporting", "the whole image")) {
      return ImagePusher.fromArchive(docker.save(source, progress.watch(docker.newFile())), source);
    }
  }

  private Optional<LocalVariant> partial(String name, InspectedImage image, List<String> wanted) {
    if (!Sha256.isDigest(image.id())
        || image.bytes() < PARTIAL_BYTES_MIN
        || wanted.containsAll(image.layers())) {
      return Optional.empty();
    }
    var subject = image.root().isPresent() ? "new layers" : "layers that Docker has not pushed yet";
    try (var progress = display.begin(name, "exporting", subject)) {
      // A node may ask for further layers after another build has taken the image's name.
      var kept = docker.temporaryName(REPOSITORY);
      var _ = docker.output("tag", image.id(), kept);
      var layers = read(image, wanted, progress);
      if (!layers.config().layers().equals(image.layers())
          || !wanted.stream().allMatch(layers::has)) {
        throw new IOException("the Docker Engine did not return the requested layers");
      }
      return Optional.of(
          new LocalVariant(layers.variant(), Optional.of(layers), Optional.of(kept)));
    } catch (IOException | IllegalArgumentException e) {
      if (image.bytes() >= SLOW_BYTES_MIN) {
        display.warn(
            "note: the export of %s is slow, because it must include the unchanged layers: %s"
                .formatted(name, SafeText.quoted(Failures.message(e))));
      }
      return Optional.empty();
    }
  }

  private LocalLayers read(InspectedImage image, List<String> wanted, ImageProgress progress)
      throws IOException {
    if (image.root().isPresent()) {
      return new ContainerdExport(docker, image, progress).read(image.root().get(), wanted);
    } else if (image.driver().equals("overlayfs")) {
      throw new IOException("Docker's client or Engine is older than version 28");
    }
    return new ClassicExport(docker, image, progress).read(wanted);
  }
}
