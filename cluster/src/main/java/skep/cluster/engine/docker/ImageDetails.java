package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.Fields;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage.ImageVariant;

/// An inspected image in Docker's API. docker-java's class lacks the descriptor.
///
/// @param descriptor present only with the containerd image store of Docker 28 or later
@Json
record ImageDetails(
    @Json.Property("Id") String id,
    @Json.Property("Os") String os,
    @Json.Property("Architecture") String architecture,
    @Json.Property("Size") long size,
    @Json.Property("RootFS") ImageLayers layers,
    @Json.Property("Descriptor") Optional<ImageDescriptor> descriptor) {

  ImageDetails {
    descriptor = Fields.option(descriptor);
  }

  @Json
  record ImageLayers(@Json.Property("Layers") List<String> diffIds) {}

  @Json
  record ImageDescriptor(SortedMap<String, String> annotations) {
    ImageDescriptor {
      annotations = Fields.map(annotations);
    }
  }

  /// Describes the image, or returns empty if the digest of its config is unknown. In the classic
  /// store, that digest is the image's id. The containerd store reports the digest only if BuildKit
  /// has added it as an annotation.
  Optional<ImageVariant> variant(boolean isContainerdStore) {
    var config =
        isContainerdStore
            ? descriptor.map(it -> it.annotations().get("config.digest"))
            : Optional.of(id);
    var platform = new Platform(architecture, os);
    return config.map(it -> new ImageVariant(platform, it, layers.diffIds(), size, List.of()));
  }
}
