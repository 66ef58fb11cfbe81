package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A named volume and the node that has its data. It outlives the services that use it.
///
/// @param id the volume's name
/// @param homes usually one; several when its services run apart; none for shared storage, scratch
///   volumes and volumes that no task has used
/// @param setAside copies that a decision has replaced; they stay until a user deletes them
@Json
@RecordBuilder
public record Volume(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Spec") VolumeSpec spec,
    @Json.Property("Homes") List<Home> homes,
    @Json.Property("SetAside") List<SetAside> setAside)
    implements ClusterObject, VolumeBuilder.With {
  /// Without generic routes: `/volumes` belongs to the node's Engine.
  public static final ObjectKind<Volume> KIND =
      new ObjectKind<>("Volume", "VOLUME", Volume.class, Access.NONE);

  /// Label of a volume: `true` if its data may be lost, so that it gets no home.
  public static final String SCRATCH_LABEL = "skep.scratch";

  /// Label of a volume: the stack whose deployers may mount it.
  public static final String OWNER_LABEL = "skep.owner";

  /// Label of a volume: the deployer who has taken its name as a new one. A node refuses its own
  /// volume of that name if it lacks the label.
  public static final String CLAIM_LABEL = "skep.claimed-by";

  /// Label of a service: `many` if two of its tasks may write one volume during an update.
  public static final String WRITERS_LABEL = "skep.volume-writers";

  public Volume {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    spec = Fields.or(spec, VolumeSpec.NONE);
    homes = Fields.list(homes);
    setAside = Fields.list(setAside);
  }

  /// A volume without settings and without a home.
  public static Volume named(String name, Instant now) {
    return new Volume(name, Version.NONE, now, now, VolumeSpec.NONE, List.of(), List.of());
  }

  public Optional<Home> homeOn(String nodeId) {
    return homes.stream().filter(home -> home.nodeId().equals(nodeId)).findFirst();
  }

  /// The home whose data the service with this name uses.
  public Optional<Home> homeOf(String service) {
    return homes.stream().filter(home -> home.services().contains(service)).findFirst();
  }

  /// The volume with `home` in place of any home or set-aside copy on the same node.
  public Volume plusHome(Home home) {
    return withHomes(
            Stream.concat(minusHome(home.nodeId()).homes.stream(), Stream.of(home))
                .sorted(Comparator.comparing(Home::nodeId))
                .toList())
        .withSetAside(
            setAside.stream().filter(copy -> !copy.nodeId().equals(home.nodeId())).toList());
  }

  public Volume minusHome(String nodeId) {
    return withHomes(homes.stream().filter(home -> !home.nodeId().equals(nodeId)).toList());
  }

  public boolean isSetAsideOn(String nodeId) {
    return setAside.stream().anyMatch(copy -> copy.nodeId().equals(nodeId));
  }

  /// When the copy on this node has diverged; empty if it has not.
  public Optional<Instant> divergedOn(String nodeId) {
    return setAside.stream()
        .filter(copy -> copy.nodeId().equals(nodeId))
        .findFirst()
        .flatMap(SetAside::divergedAt);
  }

  public Volume plusSetAside(SetAside copy) {
    return isSetAsideOn(copy.nodeId())
        ? this
        : withSetAside(Stream.concat(setAside.stream(), Stream.of(copy)).toList());
  }

  @Override
  public ObjectKind<Volume> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public SortedMap<String, String> labels() {
    return spec.labels();
  }

  @Override
  public String reason() {
    return homes.isEmpty()
        ? ""
        : "home on " + String.join(", ", homes.stream().map(Home::nodeName).toList());
  }

  /// Without the values of driver options, which may hold the password of a file server.
  @Override
  public Volume redacted() {
    var options = new TreeMap<>(spec.options());
    options.replaceAll((key, value) -> key.equals("type") || key.equals("device") ? value : "***");
    return withSpec(new VolumeSpec(spec.driver(), options, spec.labels()));
  }

  @Override
  public Volume withVersion(Version version) {
    return VolumeBuilder.With.super.withVersion(version);
  }

  /// The user's settings of a volume.
  ///
  /// @param driver empty: `local`
  @Json
  public record VolumeSpec(
      @Json.Property("Driver") String driver,
      @Json.Property("Options") SortedMap<String, String> options,
      @Json.Property("Labels") SortedMap<String, String> labels) {
    public static final VolumeSpec NONE = new VolumeSpec("", new TreeMap<>(), new TreeMap<>());

    public VolumeSpec {
      driver = Fields.text(driver);
      options = Fields.map(options);
      labels = Fields.map(labels);
    }

    public Storage storage() {
      return Storage.of(driver, options, labels);
    }

    /// Whether an Engine needs more than the name to create the volume.
    public boolean hasDriverConfig() {
      return !options.isEmpty() || !(driver.isEmpty() || driver.equals("local"));
    }
  }

  /// Where a volume keeps its data. Only local volumes have a home.
  public enum Storage {
    /// On one node.
    LOCAL,
    /// On a server that all nodes reach.
    SHARED,
    /// On one node, and it may be lost.
    SCRATCH;

    private static final List<String> NETWORK_FILE_SYSTEMS =
        List.of("nfs", "nfs3", "nfs4", "cifs", "smb3", "smbfs", "ceph", "glusterfs", "lustre");

    /// What a volume's settings say. A plugin's volume counts as local until an Engine reports its
    /// scope as global.
    public static Storage of(
        String driver, Map<String, String> options, Map<String, String> labels) {
      boolean isBuiltIn = driver.isEmpty() || driver.equals("local");
      var type = isBuiltIn ? options.getOrDefault("type", "").toLowerCase(Locale.ROOT) : "";
      if (NETWORK_FILE_SYSTEMS.contains(type)) {
        return SHARED;
      }
      return type.equals("tmpfs") || "true".equalsIgnoreCase(labels.get(SCRATCH_LABEL))
          ? SCRATCH
          : LOCAL;
    }

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The identity of a volume's data. It is stored in the log and beside the data.
  ///
  /// @param generation rises when the data continues from another copy; the highest is current
  @Json
  public record Marker(
      @Json.Property("ID") String id, @Json.Property("Generation") long generation) {
    public Marker {
      id = Fields.need(id, "ID");
    }
  }

  /// The node that has a volume's data.
  ///
  /// @param nodeName for messages, also after the node was removed
  /// @param services names of the services that use this data, or did
  /// @param isFixed whether a NEW home must stay: a user chose it, or it may have unreported data
  /// @param isInDoubt whether the log went back, and a node that has not reported since may have a
  ///   higher generation
  /// @param release present while the operator may replace the data. Without it the guard stays
  ///   closed
  /// @param replacement the last one that was accepted
  @Json
  @RecordBuilder
  public record Home(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("NodeName") String nodeName,
      @Json.Property("Marker") Marker marker,
      @Json.Property("State") HomeState state,
      @Json.Property("Services") List<String> services,
      @Json.Property("Fixed") boolean isFixed,
      @Json.Property("InDoubt") boolean isInDoubt,
      @Json.Property("Since") Instant since,
      @Json.Property("Release") Optional<DataRelease> release,
      @Json.Property("Replacement") Optional<DataReplacement> replacement)
      implements HomeBuilder.With {
    public Home {
      release = Fields.option(release);
      replacement = Fields.option(replacement);
      nodeId = Fields.need(nodeId, "NodeID");
      nodeName = Fields.text(nodeName);
      marker = Fields.need(marker, "Marker");
      state = Fields.need(state, "State");
      services = Fields.list(services);
      since = Fields.or(since, Instant.EPOCH);
    }

    /// Since when its standby copy and its scheduled backups are paused.
    public Optional<Instant> pausedAt() {
      return replacement.filter(DataReplacement::pausesCopies).map(DataReplacement::at);
    }

    /// A home without services.
    public static Home on(Node node, Marker marker, HomeState state, Instant now) {
      return HomeBuilder.builder()
          .nodeId(node.id())
          .nodeName(node.name())
          .marker(marker)
          .state(state)
          .since(now)
          .build();
    }

    public Home plusServices(List<String> names) {
      return withServices(Stream.concat(services.stream(), names.stream()).distinct().toList());
    }
  }

  /// The operator of a project in place has stopped all services of a home on purpose.
  ///
  /// @param engineId the [NodeVolumes#engineId] of the home at that time
  @Json
  public record DataRelease(
      @Json.Property("At") Instant at, @Json.Property("EngineID") String engineId) {
    public DataRelease {
      at = Fields.need(at, "At");
      engineId = Fields.need(engineId, "EngineID");
    }
  }

  /// A released home has got other data, or none.
  ///
  /// @param pausesCopies whether a standby copy or backups had the earlier data. They are paused
  ///   until a user chooses the home, restores it or promotes the copy
  @Json
  public record DataReplacement(
      @Json.Property("At") Instant at, @Json.Property("PausesCopies") boolean pausesCopies) {
    public DataReplacement {
      at = Fields.need(at, "At");
    }
  }

  /// What a home node must find before it starts a container on the volume.
  public enum HomeState {
    /// Nothing: the volume may be created.
    NEW,
    /// The volume. Its marker was not reported yet, or it cannot have one.
    EXISTING,
    /// The volume with its marker.
    MARKED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// A copy that is no longer the volume's data.
  ///
  /// @param divergedAt when it ceased to be the home, with writes that the new home may lack
  @Json
  public record SetAside(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("NodeName") String nodeName,
      @Json.Property("Since") Instant since,
      @Json.Property("DivergedAt") Optional<Instant> divergedAt) {
    public SetAside {
      divergedAt = Fields.option(divergedAt);
      nodeId = Fields.need(nodeId, "NodeID");
      nodeName = Fields.text(nodeName);
      since = Fields.or(since, Instant.EPOCH);
    }
  }
}
