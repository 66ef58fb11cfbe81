package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;
import skep.model.PushedImage;

/// Paths, kinds of transfers and documents of pushed images.
public final class PushedImages {
  /// `GET` lists {@link ImageUse}s; `POST` stores a {@link PushedImage}; `DELETE ?name=` untags.
  public static final String PATH = "/skep/images";

  /// A node posts its report here, and gets its orders: {@link skep.protocol.model.ImageSync}.
  public static final String REPORT_PATH = "/skep/image-reports";

  /// Followed by `/ID`: {@link ImageSources}.
  public static final String SOURCES_PATH = "/skep/image-sources";

  /// The leader asks a node here, in its session, to report now.
  public static final String SYNC_PATH = "/local/images";

  /// The target takes the image of the parameter {@link #IMAGE}.
  public static final String RECEIVE = "image.receive";

  /// The target gives the image of the parameter {@link #IMAGE}.
  public static final String SEND = "image.send";

  /// The target checks its copy of {@link #IMAGE}, and responds with the name of a {@link
  /// CopyState}.
  public static final String CHECK = "image.check";

  /// Parameter of {@link #CHECK}: not empty to read a copy that the target already trusts.
  public static final String FORCE = "force";

  /// The target removes what nothing needs, and responds with {@link PrunedImages}.
  public static final String PRUNE = "image.prune";

  /// A connection to the API of the target's Docker Engine.
  public static final String ENGINE = "image.engine";

  /// This transfer stays open while a client builds through {@link #ENGINE}. The target sends the
  /// prefix of the temporary tags that the builds may use, and removes these tags when the transfer
  /// ends. For each tag that the client sends, the target adopts the image as a pushed one, and
  /// responds with its {@link PushedImage.ImageVariant}. An empty text is a health check: the
  /// target echoes it, or fails the transfer if its Engine is unreachable or its disk is nearly
  /// full.
  public static final String BUILD = "image.build";

  /// Parameter: a pinned reference.
  public static final String IMAGE = "image";

  /// Parameter of {@link #RECEIVE}: the digest of the config that is sent. The target takes no
  /// other.
  public static final String CONFIG = "config";

  /// Parameter of {@link #RECEIVE}: those of all the image's variants, separated by commas.
  public static final String CONFIGS = "configs";

  /// Parameter of {@link #RECEIVE}: not empty to get the progress of the load. Nodes before 0.7.0
  /// ignore it.
  public static final String PROGRESS = "progress";

  /// Parameter of {@link #PRUNE}: not empty to remove nothing.
  public static final String DRY_RUN = "dryRun";

  private PushedImages() {}

  /// The result of {@link #CHECK}.
  public enum CopyState {
    INTACT,
    MISSING,
    /// It was damaged, and is removed.
    DISCARDED,
    /// It is damaged, and something on the node uses its layers.
    DAMAGED
  }

  /// @param services names of the services that run the image
  /// @param isNamed whether a service, a task or a kept revision names it
  @Json
  public record ImageUse(
      @Json.Property("Image") PushedImage image,
      @Json.Property("Services") List<String> services,
      @Json.Property("Named") boolean isNamed) {
    public ImageUse {
      services = Fields.list(services);
    }
  }

  /// Where the node that asks can get an image.
  ///
  /// @param config digest of the config for its platform
  /// @param nodes ids of other nodes that have it and are Ready
  @Json
  public record ImageSources(
      @Json.Property("Config") String config, @Json.Property("Nodes") List<String> nodes) {
    public ImageSources {
      config = Fields.text(config);
      nodes = Fields.list(nodes);
    }
  }

  /// @param removed names in the node's Engine
  /// @param failures why others were not removed
  @Json
  public record PrunedImages(
      @Json.Property("Removed") List<String> removed,
      @Json.Property("Failures") List<String> failures) {
    public PrunedImages {
      removed = Fields.list(removed);
      failures = Fields.list(failures);
    }
  }
}
