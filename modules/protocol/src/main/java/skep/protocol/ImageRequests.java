package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;
import skep.model.NodeDescription.Platform;

/// Questions to the registries of images, asked by the Docker Engine of the node that gets the
/// request.
public final class ImageRequests {
  private ImageRequests() {}

  /// Body of `POST /skep/images/resolve`.
  @Json
  public record ResolveImages(@Json.Property("Images") List<TaggedImage> images) {
    public ResolveImages {
      images = Fields.list(images);
    }
  }

  /// An image whose tag is to be resolved.
  ///
  /// @param registryAuth Docker's `X-Registry-Auth` document in base64; empty: none. A secret
  @Json
  public record TaggedImage(
      @Json.Property("Image") String image, @Json.Property("RegistryAuth") String registryAuth) {
    public TaggedImage {
      image = Fields.text(image);
      registryAuth = Fields.text(registryAuth);
    }

    /// Hides the credentials, because requests are logged.
    @Override
    public String toString() {
      return "TaggedImage[image=" + image + "]";
    }
  }

  /// A registry's response for one image.
  ///
  /// @param digest `sha256:...`; empty if the registry did not tell it
  /// @param platforms that the image is for
  /// @param isMissing whether the registry says that there is no such image
  /// @param error why there is no digest; also empty on a node without a Docker Engine
  @Json
  public record ResolvedImage(
      @Json.Property("Image") String image,
      @Json.Property("Digest") String digest,
      @Json.Property("Platforms") List<Platform> platforms,
      @Json.Property("Missing") boolean isMissing,
      @Json.Property("Error") String error) {
    public ResolvedImage {
      image = Fields.text(image);
      digest = Fields.text(digest);
      platforms = Fields.list(platforms);
      error = Fields.text(error);
    }

    /// The warning for a service that keeps its digest because of the error.
    ///
    /// @param pinned the service's image
    public String keeps(String pinned) {
      return "tasks keep running %s, which may be older than the registry's: %s"
          .formatted(pinned, error);
    }
  }
}
