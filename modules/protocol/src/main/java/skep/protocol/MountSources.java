package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;

/// Body of `POST /skep/mount-sources`, which asks every node what it has at these host paths, and
/// which `VOLUME`s these images declare. The response is a list of {@link NodeSources}.
@Json
public record MountSources(
    @Json.Property("Paths") List<String> paths, @Json.Property("Images") List<String> images) {

  /// Transfer kind: the node reads a `TaskSpec`, pulls its image and returns {@link
  /// DeclaredVolumes}.
  public static final String PULL = "files.image-volumes";

  /// Parameter of {@link #PULL}, with any value: until the result, which begins with `{`, the node
  /// sends the state of the download every few seconds.
  public static final String WITH_PROGRESS = "progress";

  /// Transfer kind: the node reads an image's name and, on a second line, a user or nothing for the
  /// image's own. It returns `UID:GID`, or nothing if neither names a user that the image has. It
  /// fails if it lacks the image.
  public static final String USER = "files.image-user";

  public MountSources {
    paths = Fields.list(paths);
    images = Fields.list(images);
  }

  /// One node's response.
  ///
  /// @param error why the node did not respond; empty if it did
  /// @param paths empty on a node whose containers have no files, as in the demo
  /// @param images only those that the node has
  @Json
  public record NodeSources(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Error") String error,
      @Json.Property("Paths") List<HostPath> paths,
      @Json.Property("Images") List<DeclaredVolumes> images) {
    public static final String NOT_READY = "it is not ready";

    public NodeSources {
      nodeId = Fields.text(nodeId);
      error = Fields.text(error);
      paths = Fields.list(paths);
      images = Fields.list(images);
    }

    /// Whether the node may respond to a second request.
    public boolean mayRecover() {
      return !List.of("", NOT_READY).contains(error);
    }

    public Optional<HostPath> at(String path) {
      return paths.stream().filter(each -> each.path().equals(path)).findFirst();
    }
  }

  /// What a node has at a path.
  ///
  /// @param isEmpty whether it is a directory that is known to be empty
  /// @param isShared whether the path is, or would be, on a network file system
  @Json
  public record HostPath(
      @Json.Property("Path") String path,
      @Json.Property("Exists") boolean exists,
      @Json.Property("Directory") boolean isDirectory,
      @Json.Property("Empty") boolean isEmpty,
      @Json.Property("Shared") boolean isShared) {
    public HostPath {
      path = Fields.text(path);
    }
  }

  /// The paths that an image declares as `VOLUME`.
  ///
  /// @param ports the TCP ports of its `EXPOSE`, ascending
  @Json
  public record DeclaredVolumes(
      @Json.Property("Image") String image,
      @Json.Property("Paths") List<String> paths,
      @Json.Property("Ports") List<Integer> ports) {
    public DeclaredVolumes {
      image = Fields.text(image);
      paths = Fields.list(paths);
      ports = Fields.list(ports);
    }
  }
}
