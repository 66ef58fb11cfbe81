package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Description of a node, reported by its agent.
///
/// @param level its {@link Feature} level (skep's field); 0 for versions that report none
/// @param addresses of the host with their subnets, `192.0.2.7/24`; of Docker's bridges only the
///   subnet (skep's field); empty when unknown
/// @param dataPath how other nodes' overlay networks reach it (skep's field)
/// @param heapBytes heap limit of its daemon (skep's field); absent from earlier versions
/// @param fullDisk a directory of Docker or skep whose disk has little space or few inodes left
///   (skep's field)
/// @param devices paths below `/dev` (skep's field); empty when unknown
/// @param skepVersion with the commit, for people
/// @param shortages the resources that its host is short of, with their use when that began (skep's
///   field)
/// @param engineOutage why its Docker Engine does not answer (skep's field)
/// @param outdatedManager present if the node was a manager before a recovery or restore, and still
///   has that log (skep's field)
/// @param bootId the kernel's id of the host's current boot (skep's field)
/// @param healthCheckSeconds how often something asks the node's health path, in steps of 5 s
///   (skep's field); absent if nothing does, and whenever `bootId` is
/// @param freeMemoryBytes the most memory that the host has had available in the last minutes, to
///   within an eighth of its size (skep's field)
@Json
@RecordBuilder
public record NodeDescription(
    @Json.Property("Hostname") String hostname,
    @Json.Property("Platform") Platform platform,
    @Json.Property("Resources") Resources resources,
    @Json.Property("Engine") EngineDescription engine,
    @Json.Property("TLSInfo") Optional<TlsInfo> tlsInfo,
    @Json.Property("SkepLevel") int level,
    @Json.Property("SkepAddresses") List<String> addresses,
    @Json.Property("SkepDataPath") Optional<DataPath> dataPath,
    @Json.Property("SkepHeapBytes") Optional<Long> heapBytes,
    @Json.Property("SkepFullDisk") Optional<String> fullDisk,
    @Json.Property("SkepDevices") List<String> devices,
    @Json.Property("SkepVersion") Optional<String> skepVersion,
    @Json.Property("SkepShortages") List<ResourceUse> shortages,
    @Json.Property("SkepEngineOutage") Optional<EngineOutage> engineOutage,
    @Json.Property("SkepOutdatedManager") Optional<Boolean> outdatedManager,
    @Json.Property("SkepBootID") Optional<String> bootId,
    @Json.Property("SkepHealthCheckSeconds") Optional<Integer> healthCheckSeconds,
    @Json.Property("SkepFreeMemoryBytes") Optional<Long> freeMemoryBytes)
    implements NodeDescriptionBuilder.With {

  public NodeDescription {
    hostname = Fields.text(hostname);
    platform = Fields.or(platform, new Platform("", ""));
    resources = Fields.or(resources, new Resources(0, 0));
    engine = Fields.or(engine, new EngineDescription("", new TreeMap<>(), List.of()));
    tlsInfo = Fields.option(tlsInfo);
    addresses = Fields.list(addresses);
    dataPath = Fields.option(dataPath);
    heapBytes = Fields.option(heapBytes);
    fullDisk = Fields.option(fullDisk);
    devices = Fields.list(devices);
    skepVersion = Fields.option(skepVersion);
    shortages = Fields.list(shortages);
    engineOutage = Fields.option(engineOutage);
    outdatedManager = Fields.option(outdatedManager).filter(isOutdated -> isOutdated);
    bootId = Fields.option(bootId);
    healthCheckSeconds = Fields.option(healthCheckSeconds);
    freeMemoryBytes = Fields.option(freeMemoryBytes);
  }

  /// Used until the node has reported.
  public static final NodeDescription UNKNOWN = NodeDescriptionBuilder.builder().build();

  /// Used when only the node's feature level is known.
  public static NodeDescription ofLevel(int level) {
    return UNKNOWN.withLevel(level);
  }

  /// Whether the node has WireGuard.
  public boolean canEncrypt() {
    return dataPath.filter(path -> !path.tunnelKey().isEmpty()).isPresent();
  }

  /// The state of a node's tunnel. The lists have the numbers of other nodes, and are empty unless
  /// the swarm is testing the tunnel.
  ///
  /// @param failure why the node could not build the tunnel; empty if it could
  /// @param fullSize the nodes that have answered a ping as large as the tunnel's MTU
  /// @param smallOnly the nodes that have answered only a small ping
  /// @param silent the nodes that have answered neither
  @Json
  public record TunnelReport(
      @Json.Property("Failure") String failure,
      @Json.Property("FullSize") List<Integer> fullSize,
      @Json.Property("SmallOnly") List<Integer> smallOnly,
      @Json.Property("Silent") List<Integer> silent) {
    public static final TunnelReport NONE = failed("");

    public TunnelReport {
      failure = Fields.text(failure);
      fullSize = Fields.list(fullSize);
      smallOnly = Fields.list(smallOnly);
      silent = Fields.list(silent);
    }

    public static TunnelReport failed(String why) {
      return new TunnelReport(why, List.of(), List.of(), List.of());
    }
  }

  /// A node's part in overlay networks.
  ///
  /// @param address that VXLAN packets go to; empty: the node's own address
  /// @param mtu the smallest on its routes to other nodes; 0: unknown
  /// @param tunnelKey public key of its WireGuard device; empty: it cannot encrypt
  /// @param containers in its attachable networks, without the swarm's own
  /// @param isTunnelInKernel whether the kernel encrypts, not a program
  /// @param hasPortTunnel whether other nodes can reach its published ports through its tunnel
  /// @param routing absent from earlier versions
  /// @param tunnel absent if there is nothing to report
  @Json
  public record DataPath(
      @Json.Property("Addr") String address,
      @Json.Property("MTU") int mtu,
      @Json.Property("TunnelKey") String tunnelKey,
      @Json.Property("Containers") List<AttachedContainer> containers,
      @Json.Property("TunnelInKernel") boolean isTunnelInKernel,
      @Json.Property("PortTunnel") boolean hasPortTunnel,
      @Json.Property("Routing") Optional<HostRouting> routing,
      @Json.Property("Tunnel") Optional<TunnelReport> tunnel) {

    public DataPath {
      address = Fields.text(address);
      tunnelKey = Fields.text(tunnelKey);
      containers = Fields.list(containers);
      routing = Fields.option(routing);
      tunnel = Fields.option(tunnel);
    }

    /// The same at an address that the operator chose; empty: the node's own.
    public DataPath at(String chosen) {
      return new DataPath(
          chosen, mtu, tunnelKey, containers, isTunnelInKernel, hasPortTunnel, routing, tunnel);
    }
  }

  /// A container that somebody attached to a network of the swarm, as with `docker run --network`.
  /// One in several networks is listed once for each.
  ///
  /// @param id the first 12 characters
  /// @param names its name, then its aliases in the network
  /// @param ips its addresses in the network
  @Json
  public record AttachedContainer(
      @Json.Property("ID") String id,
      @Json.Property("NetworkID") String networkId,
      @Json.Property("Names") List<String> names,
      @Json.Property("IPs") List<String> ips) {

    public AttachedContainer {
      id = Fields.need(id, "ID");
      networkId = Fields.need(networkId, "NetworkID");
      names = Fields.list(names);
      ips = Fields.list(ips);
    }

    public String name() {
      return names.isEmpty() ? id : names.getFirst();
    }
  }

  /// The Docker Engine of a node.
  @Json
  public record EngineDescription(
      @Json.Property("EngineVersion") String engineVersion,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Plugins") List<Plugin> plugins) {

    public EngineDescription {
      engineVersion = Fields.text(engineVersion);
      labels = Fields.map(labels);
      plugins = Fields.list(plugins);
    }
  }

  /// Why a node's Docker Engine does not answer, although it has not crashed.
  public enum EngineOutage {
    /// It takes connections, but hangs or is very slow. Its containers keep running.
    SILENT,
    /// Somebody has stopped its systemd unit.
    STOPPED;

    /// The name in JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// A plugin of a node's engine.
  ///
  /// @param type Network, Volume or Log
  @Json
  public record Plugin(@Json.Property("Type") String type, @Json.Property("Name") String name) {

    public Plugin {
      type = Fields.text(type);
      name = Fields.text(name);
    }
  }

  /// Operating system and architecture.
  ///
  /// @param architecture as `uname -m` or Go names it: `x86_64` equals `amd64`; empty: any
  /// @param os empty: any
  @Json
  public record Platform(
      @Json.Property("Architecture") String architecture, @Json.Property("OS") String os) {

    public Platform {
      architecture = Fields.text(architecture);
      os = Fields.text(os);
    }

    /// The architecture as Go and images name it.
    public String goArchitecture() {
      var lower = architecture.toLowerCase(Locale.ROOT);
      return switch (lower) {
        case "x86_64", "x86-64" -> "amd64";
        case "aarch64" -> "arm64";
        case "armhf", "armel", "armv6l", "armv7l", "armv8l" -> "arm";
        case "i386", "i686" -> "386";
        default -> lower;
      };
    }
  }

  /// The root CA that a node or the swarm trusts.
  ///
  /// @param trustRoot PEM
  /// @param certIssuerSubject base64 of the DER subject
  /// @param certIssuerPublicKey base64 of the DER public key
  @Json
  public record TlsInfo(
      @Json.Property("TrustRoot") String trustRoot,
      @Json.Property("CertIssuerSubject") String certIssuerSubject,
      @Json.Property("CertIssuerPublicKey") String certIssuerPublicKey) {

    public TlsInfo {
      trustRoot = Fields.text(trustRoot);
      certIssuerSubject = Fields.text(certIssuerSubject);
      certIssuerPublicKey = Fields.text(certIssuerPublicKey);
    }
  }

  /// CPUs and memory of a node, and what its operator named.
  @Json
  public record Resources(
      @Json.Property("NanoCPUs") long nanoCpus,
      @Json.Property("MemoryBytes") long memoryBytes,
      @Json.Property("GenericResources") List<GenericResource> generic) {

    @Json.Creator
    public Resources {
      generic = Fields.list(generic);
    }

    public Resources(long nanoCpus, long memoryBytes) {
      this(nanoCpus, memoryBytes, List.of());
    }
  }
}
