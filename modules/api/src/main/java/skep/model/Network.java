package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// An overlay network: one Ethernet for containers of all nodes.
///
/// @param driver chosen by the leader; contains the VXLAN id and the MTU
/// @param ipam the subnets that are in use, requested or chosen by the leader
/// @param members nodes that have the network, by id (skep's field)
/// @param isLeaving whether the user has removed it while tasks that are to stop were in it (skep's
///   field). It is hidden, and goes with the last of them
@Json
@RecordBuilder
public record Network(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Spec") NetworkSpec spec,
    @Json.Property("DriverState") NetworkDriver driver,
    @Json.Property("IPAMOptions") IpamOptions ipam,
    @Json.Property("SkepMembers") SortedMap<String, NetworkMember> members,
    @Json.Property("SkepLeaving") boolean isLeaving)
    implements ClusterObject, NetworkBuilder.With {
  public static final ObjectKind<Network> KIND =
      new ObjectKind<>("Network", "NETWORK", Network.class, Access.FULL)
          .filteredBy("driver", _ -> "overlay")
          .filteredBy("scope", _ -> "swarm")
          .filteredBy("type", _ -> "custom", "custom", "builtin");

  public static final String INGRESS = "ingress";

  /// Name of the option that sets the containers' MTU.
  public static final String MTU = "com.docker.network.driver.mtu";

  /// Name of the option that encrypts the network; its value has no meaning.
  public static final String ENCRYPTED = "encrypted";

  /// Name of the option that lets the network's subnets overlap routes of the hosts; its value has
  /// no meaning.
  public static final String ALLOW_ROUTE_OVERLAP = "skep.allow-route-overlap";

  private static final String VXLAN_IDS = "com.docker.network.driver.overlay.vxlanid_list";

  public Network {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    spec = Fields.need(spec, "Spec");
    driver = Fields.or(driver, NetworkDriver.OVERLAY);
    ipam = Fields.or(ipam, IpamOptions.NONE);
    members = Fields.map(members);
  }

  /// @param subnets requested, or chosen by the leader
  public static Network created(
      String id, Instant now, NetworkSpec spec, int vxlanId, List<IpamConfig> subnets) {
    var options = new TreeMap<String, String>();
    options.put(VXLAN_IDS, String.valueOf(vxlanId));
    return new Network(
        id,
        Version.NONE,
        now,
        now,
        spec,
        new NetworkDriver("overlay", options),
        new IpamOptions(new NetworkDriver("default", new TreeMap<>()), subnets),
        new TreeMap<>(),
        false);
  }

  /// The predefined network of published ports, as Docker's clients expect it. It is not stored and
  /// no task is in it: skep's ingress needs none.
  public static Network ingress(Cluster cluster) {
    var spec =
        new NetworkSpec(
            INGRESS,
            new TreeMap<>(),
            NetworkDriver.OVERLAY,
            false,
            false,
            false,
            true,
            IpamOptions.NONE,
            "swarm");
    return created(
            new StringBuilder(cluster.id()).reverse().toString(),
            cluster.createdAt(),
            spec,
            4096,
            List.of(new IpamConfig("10.0.0.0/24", "", "10.0.0.1")))
        .withVersion(cluster.version());
  }

  /// Whether `reference` is the network's name, its id, or the beginning of its id.
  public boolean isCalled(String reference) {
    return name().equals(reference) || (!reference.isEmpty() && id.startsWith(reference));
  }

  public int vxlanId() {
    return Integer.parseInt(driver.options().getOrDefault(VXLAN_IDS, "0"));
  }

  public boolean isEncrypted() {
    return spec.driver().options().containsKey(ENCRYPTED);
  }

  /// The MTU that the user requests for the containers; empty: as large as the hosts' network
  /// allows.
  public Optional<Integer> mtu() {
    return mtuOf(spec.driver());
  }

  /// The MTU of the containers, which never changes. Empty for a network of an earlier version
  /// until the leader has learned it.
  public Optional<Integer> storedMtu() {
    return mtuOf(driver);
  }

  /// The same network with one more option of the leader.
  public Network withDriverOption(String name, String value) {
    var options = new TreeMap<>(driver.options());
    options.put(name, value);
    return withDriver(new NetworkDriver(driver.name(), options));
  }

  /// The same network with the option [#ENCRYPTED].
  public Network encrypted(String value) {
    var options = new TreeMap<>(spec.driver().options());
    options.put(ENCRYPTED, value);
    return withSpec(spec.withDriver(new NetworkDriver(spec.driver().name(), options)))
        .withDriverOption(ENCRYPTED, value);
  }

  public boolean hasIpv6() {
    return ipam.configs().stream().anyMatch(config -> config.subnet().contains(":"));
  }

  /// Whether a node refuses the network if it would hide a route of the host. Networks of earlier
  /// versions keep working there.
  public boolean avoidsRoutes() {
    return storedMtu().isPresent()
        && !driver.options().containsKey(ALLOW_ROUTE_OVERLAP)
        && !spec.driver().options().containsKey(ALLOW_ROUTE_OVERLAP);
  }

  private static Optional<Integer> mtuOf(NetworkDriver driver) {
    return Optional.ofNullable(driver.options().get(MTU))
        .filter(text -> text.matches("\\d{3,5}"))
        .map(Integer::valueOf);
  }

  @Override
  public Network withVersion(Version version) {
    return NetworkBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<Network> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return spec.name();
  }

  @Override
  public SortedMap<String, String> labels() {
    return spec.labels();
  }

  /// The user's settings of a network.
  ///
  /// @param ipam subnets that the user chose; empty: the leader chooses
  @Json
  @RecordBuilder
  public record NetworkSpec(
      @Json.Property("Name") String name,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("DriverConfiguration") NetworkDriver driver,
      @Json.Property("IPv6Enabled") boolean isIpv6,
      @Json.Property("Internal") boolean isInternal,
      @Json.Property("Attachable") boolean isAttachable,
      @Json.Property("Ingress") boolean isIngress,
      @Json.Property("IPAMOptions") IpamOptions ipam,
      @Json.Property("Scope") String scope)
      implements NetworkSpecBuilder.With {

    public NetworkSpec {
      name = Fields.text(name);
      labels = Fields.map(labels);
      driver = Fields.or(driver, NetworkDriver.OVERLAY);
      ipam = Fields.or(ipam, IpamOptions.NONE);
      scope = Fields.or(scope, "swarm");
    }

    /// Whether both ask for the same network, whatever their labels. One that is attachable only
    /// where it has tasks is like one that is not attachable.
    public boolean isAlike(NetworkSpec other) {
      return isOnAllNodes() == other.isOnAllNodes()
          && new NetworkSpec(
                  name,
                  other.labels,
                  driver,
                  isIpv6,
                  isInternal,
                  other.isAttachable,
                  isIngress,
                  ipam,
                  scope)
              .equals(other);
    }

    /// Whether nodes without its tasks have the network too.
    public boolean isOnAllNodes() {
      return isAttachable && !labels.containsKey(ComposeLabels.ATTACHABLE);
    }

    /// The spec, attachable if it has the label [ComposeLabels#ATTACHABLE].
    public NetworkSpec withLabelApplied() {
      boolean attaches = isAttachable || labels.containsKey(ComposeLabels.ATTACHABLE);
      return new NetworkSpec(
          name, labels, driver, isIpv6, isInternal, attaches, isIngress, ipam, scope);
    }
  }

  /// A driver and its options.
  @Json
  public record NetworkDriver(
      @Json.Property("Name") String name,
      @Json.Property("Options") SortedMap<String, String> options) {
    static final NetworkDriver OVERLAY = new NetworkDriver("overlay", new TreeMap<>());

    public NetworkDriver {
      name = Fields.text(name);
      options = Fields.map(options);
    }
  }

  /// Subnets of a network.
  @Json
  public record IpamOptions(
      @Json.Property("Driver") NetworkDriver driver,
      @Json.Property("Configs") List<IpamConfig> configs) {
    public static final IpamOptions NONE =
        new IpamOptions(new NetworkDriver("default", new TreeMap<>()), List.of());

    public IpamOptions {
      driver = Fields.or(driver, new NetworkDriver("default", new TreeMap<>()));
      configs = Fields.list(configs);
    }
  }

  /// One subnet.
  ///
  /// @param range part of the subnet that tasks and virtual addresses come from; empty: all of it
  @Json
  public record IpamConfig(
      @Json.Property("Subnet") String subnet,
      @Json.Property("Range") String range,
      @Json.Property("Gateway") String gateway) {

    public IpamConfig {
      subnet = Fields.text(subnet);
      range = Fields.text(range);
      gateway = Fields.text(gateway);
    }
  }

  /// Addresses of a node in a network.
  ///
  /// @param legs addresses of the node's namespace, one for each subnet
  /// @param ranges that its Docker Engine gives to containers started by hand, one for each subnet;
  ///   empty: none
  @Json
  public record NetworkMember(
      @Json.Property("Legs") List<String> legs, @Json.Property("Ranges") List<String> ranges) {

    public NetworkMember {
      legs = Fields.list(legs);
      ranges = Fields.list(ranges);
    }
  }
}
