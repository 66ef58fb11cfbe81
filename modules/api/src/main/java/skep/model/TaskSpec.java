package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.NodeDescription.Platform;

/// Template of a service's tasks.
///
/// @param forceUpdate a counter; a higher number replaces all tasks
/// @param networks that the tasks are in
@Json
@RecordBuilder
public record TaskSpec(
    @Json.Property("ContainerSpec") ContainerSpec containerSpec,
    @Json.Property("Resources") ResourceRequirements resources,
    @Json.Property("RestartPolicy") RestartPolicy restartPolicy,
    @Json.Property("Placement") Placement placement,
    @Json.Property("LogDriver") Optional<LogDriver> logDriver,
    @Json.Property("ForceUpdate") long forceUpdate,
    @Json.Property("Networks") List<NetworkTarget> networks)
    implements TaskSpecBuilder.With {

  public TaskSpec {
    containerSpec = Fields.need(containerSpec, "ContainerSpec");
    resources = Fields.or(resources, ResourceRequirements.NONE);
    restartPolicy = Fields.or(restartPolicy, RestartPolicy.DEFAULT);
    placement = Fields.or(placement, Placement.ANYWHERE);
    logDriver = Fields.option(logDriver);
    networks = Fields.list(networks);
  }

  public static TaskSpec of(ContainerSpec containerSpec) {
    return TaskSpecBuilder.builder().containerSpec(containerSpec).build();
  }

  /// Ids of the swarm's networks that the tasks are in.
  public List<String> networkIds() {
    return networks.isEmpty()
        ? List.of()
        : networks.stream().filter(NetworkTarget::isOfSwarm).map(NetworkTarget::target).toList();
  }

  /// Whether the task has a fixed address in any network.
  public boolean hasFixedAddress() {
    return networks.stream().anyMatch(network -> !network.fixedAddresses().isEmpty());
  }

  /// The networks that somebody has created on the node's Engine.
  public List<NetworkTarget> localNetworks() {
    return networks.stream().filter(NetworkTarget::isLocal).toList();
  }

  /// Whether both ask for the same container, even if one spells out defaults, has lists in another
  /// order, or has other standby settings on its volumes.
  public boolean isEquivalent(TaskSpec other) {
    // Compare the image and the environment first: most changes are in one of them, and the whole
    // canonical form is costly.
    return containerSpec.image().equals(other.containerSpec.image())
        && (equals(other)
            || (environment().equals(other.environment())
                && withoutStandby().canonical().equals(other.withoutStandby().canonical())));
  }

  /// Whether both have the same mounts, apart from their standby settings.
  public boolean hasMountsOf(TaskSpec other) {
    return withoutStandby()
        .containerSpec
        .mounts()
        .equals(other.withoutStandby().containerSpec.mounts());
  }

  private List<String> environment() {
    return CanonicalSpec.environment(containerSpec.env());
  }

  private TaskSpec withoutStandby() {
    var mounts = containerSpec.mounts().stream().map(StandbyPolicy::removedFrom).toList();
    return withContainerSpec(containerSpec.withMounts(mounts));
  }

  /// The one form of all templates that differ only in spelled-out defaults and the order of lists.
  public TaskSpec canonical() {
    return CanonicalSpec.of(this);
  }

  /// Returns the bytes of memory that a task is expected to use: its reservation, or else its
  /// limit. The result is 0 if the spec has neither.
  public long memoryEstimate() {
    long reserved = resources.reservations().memoryBytes();
    return reserved > 0 ? reserved : resources.limits().memoryBytes();
  }

  public TaskSpec withImage(String image) {
    return withContainerSpec(containerSpec.withImage(image));
  }

  /// Without registry credentials.
  public TaskSpec redacted() {
    return withContainerSpec(containerSpec.withPullOptions(Optional.empty()));
  }

  /// A network that tasks are in.
  ///
  /// @param target id of a network; or a node's own: `host`, `bridge`, `none`
  /// @param aliases other names of the service in this network
  /// @param ipv4Address that the only task of a service in place has there; likewise `ipv6Address`
  /// @param local whether `target` is the name of a network that the node's Engine has
  @Json
  public record NetworkTarget(
      @Json.Property("Target") String target,
      @Json.Property("Aliases") List<String> aliases,
      @Json.Property("DriverOpts") SortedMap<String, String> driverOpts,
      @Json.Property("SkepIPv4Address") Optional<String> ipv4Address,
      @Json.Property("SkepIPv6Address") Optional<String> ipv6Address,
      @Json.Property("SkepLocal") Optional<Boolean> local) {

    /// Networks that each node has by itself.
    public static final List<String> PREDEFINED = List.of("host", "bridge", "none");

    public NetworkTarget {
      ipv4Address = Fields.option(ipv4Address).map(IpRange::canonical);
      ipv6Address = Fields.option(ipv6Address).map(IpRange::canonical);
      local = Fields.option(local).filter(isOn -> isOn);
      target = Fields.text(target);
      aliases = Fields.list(aliases);
      driverOpts = Fields.map(driverOpts);
    }

    public boolean isPredefined() {
      return PREDEFINED.contains(target);
    }

    public boolean isLocal() {
      return local.isPresent();
    }

    public boolean isOfSwarm() {
      return !isPredefined() && !isLocal();
    }

    public List<String> fixedAddresses() {
      return Stream.concat(ipv4Address.stream(), ipv6Address.stream()).toList();
    }

    public NetworkTarget withTarget(String other) {
      return new NetworkTarget(other, aliases, driverOpts, ipv4Address, ipv6Address, local);
    }
  }

  /// Limits of a task's resources, which exclude no node, and reservations on its node.
  ///
  /// @param swapBytes beyond the limit of memory; -1: unlimited
  /// @param memorySwappiness 0 to 100
  @Json
  public record ResourceRequirements(
      @Json.Property("Limits") ResourceLimits limits,
      @Json.Property("Reservations") ResourceLimits reservations,
      @Json.Property("SwapBytes") Optional<Long> swapBytes,
      @Json.Property("MemorySwappiness") Optional<Long> memorySwappiness) {

    @Json.Creator
    public ResourceRequirements {
      limits = Fields.or(limits, ResourceLimits.NONE);
      reservations = Fields.or(reservations, ResourceLimits.NONE);
      swapBytes = Fields.option(swapBytes);
      memorySwappiness = Fields.option(memorySwappiness);
    }

    public ResourceRequirements(ResourceLimits limits, ResourceLimits reservations) {
      this(limits, reservations, Optional.empty(), Optional.empty());
    }

    public static final ResourceRequirements NONE =
        new ResourceRequirements(ResourceLimits.NONE, ResourceLimits.NONE);
  }

  /// An amount of CPU, memory and processes.
  ///
  /// @param nanoCpus billionths of a CPU; 0: none
  /// @param memoryBytes 0: none
  /// @param pids 0: none; only for limits
  /// @param generic amounts, for example of GPUs; only for reservations
  @Json
  public record ResourceLimits(
      @Json.Property("NanoCPUs") long nanoCpus,
      @Json.Property("MemoryBytes") long memoryBytes,
      @Json.Property("Pids") long pids,
      @Json.Property("GenericResources") List<GenericResource> generic) {

    @Json.Creator
    public ResourceLimits {
      generic = Fields.list(generic);
    }

    public ResourceLimits(long nanoCpus, long memoryBytes, long pids) {
      this(nanoCpus, memoryBytes, pids, List.of());
    }

    public static final ResourceLimits NONE = new ResourceLimits(0, 0, 0);
  }

  /// When a finished task is replaced.
  ///
  /// @param delay before a replacement starts; default 5 s
  /// @param maxAttempts 0: unlimited; counted per slot and spec version
  /// @param window time in which attempts are counted; empty or zero: no limit
  @Json
  public record RestartPolicy(
      @Json.Property("Condition") RestartCondition condition,
      @Json.Property("Delay") Optional<Duration> delay,
      @Json.Property("MaxAttempts") long maxAttempts,
      @Json.Property("Window") Optional<Duration> window) {

    public RestartPolicy {
      condition = Fields.or(condition, RestartCondition.ANY);
      delay = Fields.option(delay);
      window = Fields.option(window);
    }

    public static final Duration DEFAULT_DELAY = Duration.ofSeconds(5);

    public static final RestartPolicy DEFAULT =
        new RestartPolicy(RestartCondition.ANY, Optional.empty(), 0, Optional.empty());

    public Duration delayOrDefault() {
      return delay.orElse(DEFAULT_DELAY);
    }
  }

  /// When a finished task is replaced.
  public enum RestartCondition {
    /// Never.
    NONE,
    /// Only after a failure.
    ON_FAILURE,
    /// Always, even after exit code 0.
    ANY;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// Constraints on the nodes that may run a service's tasks.
  ///
  /// @param constraints `key==value` or `key!=value`; all must match
  /// @param maxReplicas per node; 0: unlimited
  /// @param platforms any of these; empty: any platform
  @Json
  @RecordBuilder
  public record Placement(
      @Json.Property("Constraints") List<String> constraints,
      @Json.Property("Preferences") List<PlacementPreference> preferences,
      @Json.Property("MaxReplicas") long maxReplicas,
      @Json.Property("Platforms") List<Platform> platforms)
      implements PlacementBuilder.With {

    public Placement {
      constraints = Fields.list(constraints);
      preferences = Fields.list(preferences);
      platforms = Fields.list(platforms);
    }

    public static final Placement ANYWHERE = new Placement(List.of(), List.of(), 0, List.of());
  }

  /// A preference of the scheduler, best effort. Several preferences form a tree from first to
  /// last.
  @Json
  public record PlacementPreference(@Json.Property("Spread") SpreadOver spread) {

    private static final String NODE_LABEL = "node.labels.";
    private static final String ENGINE_LABEL = "engine.labels.";

    public PlacementPreference {
      spread = Fields.or(spread, new SpreadOver(""));
    }

    /// Returns the node's value of the label to spread over; empty if the node lacks that label.
    public String labelValue(Node node) {
      var label = spread.spreadDescriptor();
      if (label.startsWith(NODE_LABEL)) {
        return node.spec().labels().getOrDefault(label.substring(NODE_LABEL.length()), "");
      }
      var ofEngine = node.description().engine().labels();
      return label.startsWith(ENGINE_LABEL)
          ? ofEngine.getOrDefault(label.substring(ENGINE_LABEL.length()), "")
          : "";
    }
  }

  /// Spread tasks evenly over the values of a label.
  ///
  /// @param spreadDescriptor `node.labels.X` or `engine.labels.X`
  @Json
  public record SpreadOver(@Json.Property("SpreadDescriptor") String spreadDescriptor) {

    public SpreadOver {
      spreadDescriptor = Fields.text(spreadDescriptor);
    }
  }

  /// Log driver of a container.
  @Json
  public record LogDriver(
      @Json.Property("Name") String name,
      @Json.Property("Options") SortedMap<String, String> options) {

    public LogDriver {
      name = Fields.text(name);
      options = Fields.map(options);
    }
  }
}
