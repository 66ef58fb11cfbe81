package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.Optional;
import skep.model.Fields;

/// An element of `GET /skep/disks`: a node's disks, and what its Engine keeps there.
///
/// @param node its name
/// @param error why figures are missing; empty if none are, or the node has no Docker Engine
/// @param isMeasuring whether `usage` is still being added up; ask again
@Json
public record NodeDisks(
    @Json.Property("Node") String node,
    @Json.Property("Error") String error,
    @Json.Property("Docker") Optional<DiskSpace> docker,
    @Json.Property("State") Optional<DiskSpace> state,
    @Json.Property("Usage") Optional<EngineUsage> usage,
    @Json.Property("Measuring") boolean isMeasuring) {
  public static final String PATH = "/skep/disks";

  /// Where the leader asks a node.
  public static final String LOCAL_PATH = "/local/disks";

  public NodeDisks {
    node = Fields.text(node);
    error = Fields.text(error);
    docker = Fields.option(docker);
    state = Fields.option(state);
    usage = Fields.option(usage);
  }

  public static NodeDisks missing(String error) {
    return new NodeDisks("", error, Optional.empty(), Optional.empty(), Optional.empty(), false);
  }

  public NodeDisks named(String name) {
    return new NodeDisks(name, error, docker, state, usage, isMeasuring);
  }

  /// The file system that holds a directory, in bytes.
  ///
  /// @param free without what is reserved for root
  /// @param inodes their number; 0 if it is not fixed
  @Json
  public record DiskSpace(
      @Json.Property("Directory") String directory,
      @Json.Property("Size") long size,
      @Json.Property("Free") long free,
      @Json.Property("Inodes") long inodes,
      @Json.Property("FreeInodes") long freeInodes) {

    /// Less than 10 % and less than 10 GiB are free. A disk that was nearly full needs half as much
    /// again, so that one near the threshold is not reported over and over.
    public boolean isNearlyFull(boolean wasNearlyFull) {
      long threshold = Math.min(size / 10, 10L << 30);
      return free < (wasNearlyFull ? threshold + threshold / 2 : threshold);
    }
  }

  /// In bytes, also of what is not the swarm's.
  ///
  /// @param containers their writable layers
  /// @param logs absent if the daemon cannot read Docker's directory
  @Json
  public record EngineUsage(
      @Json.Property("Images") long images,
      @Json.Property("Volumes") long volumes,
      @Json.Property("Containers") long containers,
      @Json.Property("BuildCache") long buildCache,
      @Json.Property("Logs") Optional<Long> logs) {
    public EngineUsage {
      logs = Fields.option(logs);
    }
  }
}
