package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.NodeDescription.Platform;

/// The images that the removed services of a project ran. The next `skep up` deploys them again, so
/// that `down` and `up` are no upgrade.
///
/// @param id the stack's name
/// @param images one for each service, that of the latest removal first
@Json
public record KeptImages(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Images") List<KeptImage> images)
    implements ClusterObject {
  public static final ObjectKind<KeptImages> KIND =
      new ObjectKind<>("KeptImages", "KEPT_IMAGES", KeptImages.class, Access.HIDDEN);

  public KeptImages {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    images = Fields.list(images);
  }

  /// The image of one service.
  ///
  /// @param image with its tag and digest
  /// @param replaces the service's label [ComposeLabels#REPLACES_IMAGE]
  @Json
  public record KeptImage(
      @Json.Property("Service") String service,
      @Json.Property("Image") String image,
      @Json.Property("Platforms") List<Platform> platforms,
      @Json.Property("Replaces") Optional<String> replaces) {
    public KeptImage {
      service = Fields.need(service, "Service");
      image = Fields.need(image, "Image");
      platforms = Fields.list(platforms);
      replaces = Fields.option(replaces);
    }
  }

  @Override
  public ObjectKind<KeptImages> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public KeptImages withVersion(Version version) {
    return new KeptImages(id, version, updatedAt, images);
  }
}
