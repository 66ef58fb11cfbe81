package skep.protocol.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterInfo;
import skep.model.CopyLocation;
import skep.model.Fields;
import skep.model.Node;
import skep.model.RetiredCopy;
import skep.model.VolumeMove;

/// A named volume across all nodes: the response to `GET /skep/volumes/{name}`.
///
/// @param options of the driver, without values that may be secret
/// @param problem why tasks cannot use the volume; empty if they can
/// @param services names of the services that mount it
/// @param copies one for each node that has the volume or is its home, homes first
/// @param move the running move, promotion or restore, or else the last one of the past day
/// @param replaced the old copies in the nodes' copy stores, including those that the log does not
///   list, oldest first
/// @param backup absent without a backup and without a plan
/// @param pausedAt since when its standby copy and scheduled backups are paused, because the volume
///   was replaced
/// @param cluster name of the cluster of which one member has its data in it, see [ClusterInfo]
/// @param newerCopy present if the home went back in time
@Json
@RecordBuilder
public record VolumeInfo(
    @Json.Property("Name") String name,
    @Json.Property("Driver") String driver,
    @Json.Property("Options") SortedMap<String, String> options,
    @Json.Property("Labels") SortedMap<String, String> labels,
    @Json.Property("Type") VolumeType type,
    @Json.Property("State") VolumeState state,
    @Json.Property("Problem") String problem,
    @Json.Property("Services") List<String> services,
    @Json.Property("Copies") List<CopyInfo> copies,
    @Json.Property("Standby") Optional<StandbyInfo> standby,
    @Json.Property("Move") Optional<VolumeMove> move,
    @Json.Property("Replaced") List<RetiredCopy> replaced,
    @Json.Property("Backup") Optional<BackupInfo> backup,
    @Json.Property("PausedAt") Optional<Instant> pausedAt,
    @Json.Property("Cluster") Optional<String> cluster,
    @Json.Property("NewerCopy") Optional<NewerCopy> newerCopy)
    implements VolumeInfoBuilder.With {
  public VolumeInfo {
    cluster = Fields.option(cluster);
    pausedAt = Fields.option(pausedAt);
    driver = Fields.text(driver);
    options = Fields.map(options);
    labels = Fields.map(labels);
    problem = Fields.text(problem);
    services = Fields.list(services);
    copies = Fields.list(copies);
    standby = Fields.option(standby);
    move = Fields.option(move);
    replaced = Fields.list(replaced);
    backup = Fields.option(backup);
    newerCopy = Fields.option(newerCopy);
  }

  public List<CopyInfo> copies(CopyRole role) {
    return copies.stream().filter(copy -> copy.role() == role).toList();
  }

  public Optional<CopyInfo> copyOn(String nodeId) {
    return copies.stream().filter(copy -> copy.nodeId().equals(nodeId)).findFirst();
  }

  /// The same volume with the sizes and times of its copies, and the driver that they really have.
  public VolumeInfo withSizes(List<CopySize> sizes) {
    var own = sizes.stream().filter(size -> size.name().equals(name)).toList();
    var measured = copies.stream().map(copy -> copy.withSize(own)).toList();
    var actual = own.stream().map(CopySize::driver).filter(each -> !each.isEmpty()).findFirst();
    return with().driver(actual.orElse(driver)).copies(measured).build();
  }

  /// A copy that has writes which the home lacks, because the home's disk went back in time.
  ///
  /// @param home name of the home's node
  /// @param homeAsOf the last round that the home's disk records; absent if it records none
  /// @param isPromotable false for a project in place and for a member of a cluster
  @Json
  public record NewerCopy(
      @Json.Property("Location") CopyLocation location,
      @Json.Property("AsOf") Instant asOf,
      @Json.Property("Home") String home,
      @Json.Property("HomeAsOf") Optional<Instant> homeAsOf,
      @Json.Property("Promotable") boolean isPromotable) {
    public NewerCopy {
      homeAsOf = Fields.option(homeAsOf);
    }
  }

  /// How a volume affects the placement of tasks.
  public enum VolumeType {
    /// Tasks run on its home. It gets one with its first task.
    LOCAL,
    /// Each node has its own data: the service is global or has several replicas.
    PER_NODE,
    SHARED,
    SCRATCH;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// Whether tasks can use a volume.
  public enum VolumeState {
    OK,
    /// No service mounts it.
    UNUSED,
    /// A task waits for a decision, or for a node's report.
    WAITING,
    /// Its home is down, drained or removed.
    UNAVAILABLE,
    /// Its home no longer has the data.
    MISSING;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// What a node's copy is to the swarm.
  public enum CopyRole {
    HOME,
    /// A copy of a volume that has no home.
    COPY,
    /// A copy besides the home that nobody has decided about. It may have the real data.
    LEFTOVER,
    /// A copy that a decision has replaced.
    SET_ASIDE;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// A volume on one node.
  ///
  /// @param nodeState `ready`, `drained`, `paused`, `removed`, `cut off`, or the state of a node
  ///   that is not ready
  /// @param exists whether the node had the volume at its last report; true without a report
  /// @param isPrunable whether `skep volume prune` may delete it
  /// @param tasks names of the tasks that use this copy or wait for it
  /// @param sizeBytes empty if it was not measured; likewise `changedAt`
  /// @param divergedAt when it ceased to be the home, with writes that the new home may lack
  /// @param setAsideAt when this copy was set aside; absent for any other copy
  /// @param isRedundant whether this copy is set aside, and a move has copied all its writes to the
  ///   home
  @Json
  @RecordBuilder
  public record CopyInfo(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Node") String node,
      @Json.Property("NodeState") String nodeState,
      @Json.Property("Role") CopyRole role,
      @Json.Property("Exists") boolean exists,
      @Json.Property("Prunable") boolean isPrunable,
      @Json.Property("Generation") Optional<Long> generation,
      @Json.Property("Tasks") List<String> tasks,
      @Json.Property("SizeBytes") Optional<Long> sizeBytes,
      @Json.Property("ChangedAt") Optional<Instant> changedAt,
      @Json.Property("DivergedAt") Optional<Instant> divergedAt,
      @Json.Property("SetAsideAt") Optional<Instant> setAsideAt,
      @Json.Property("Redundant") boolean isRedundant)
      implements CopyInfoBuilder.With {
    public static final String READY = "ready";
    public static final String REMOVED = "removed";

    /// See [Node#isCutOff].
    public static final String CUT_OFF = "cut off";

    public CopyInfo {
      generation = Fields.option(generation);
      tasks = Fields.list(tasks);
      sizeBytes = Fields.option(sizeBytes);
      changedAt = Fields.option(changedAt);
      divergedAt = Fields.option(divergedAt);
      setAsideAt = Fields.option(setAsideAt);
    }

    private CopyInfo withSize(List<CopySize> sizes) {
      var size = sizes.stream().filter(each -> exists && each.nodeId().equals(nodeId)).findFirst();
      return with()
          .sizeBytes(size.flatMap(CopySize::sizeBytes))
          .changedAt(size.flatMap(CopySize::changedAt))
          .build();
    }
  }

  /// A node's measurement of a volume: an item of `GET /skep/volume-sizes`.
  @Json
  public record CopySize(
      @Json.Property("Name") String name,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Driver") String driver,
      @Json.Property("SizeBytes") Optional<Long> sizeBytes,
      @Json.Property("ChangedAt") Optional<Instant> changedAt) {
    public CopySize {
      driver = Fields.text(driver);
      sizeBytes = Fields.option(sizeBytes);
      changedAt = Fields.option(changedAt);
    }
  }
}
