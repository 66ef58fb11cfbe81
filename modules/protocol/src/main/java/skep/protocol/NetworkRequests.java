package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;

/// Networks as Docker's API shows them, and requests about them.
public final class NetworkRequests {
  private NetworkRequests() {}

  /// Response to `GET /networks/{id}`.
  ///
  /// @param services by name; only with `verbose=true`
  @Json
  public record NetworkResource(
      @Json.Property("Name") String name,
      @Json.Property("Id") String id,
      @Json.Property("Created") Instant created,
      @Json.Property("Scope") String scope,
      @Json.Property("Driver") String driver,
      @Json.Property("EnableIPv4") boolean enableIpv4,
      @Json.Property("EnableIPv6") boolean enableIpv6,
      @Json.Property("IPAM") Ipam ipam,
      @Json.Property("Internal") boolean internal,
      @Json.Property("Attachable") boolean attachable,
      @Json.Property("Ingress") boolean ingress,
      @Json.Property("ConfigFrom") ConfigFrom configFrom,
      @Json.Property("ConfigOnly") boolean configOnly,
      @Json.Property("Containers") SortedMap<String, String> containers,
      @Json.Property("Options") SortedMap<String, String> options,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Peers") List<Peer> peers,
      @Json.Property("Services") SortedMap<String, ServiceInfo> services) {

    public NetworkResource {
      configFrom = configFrom == null ? new ConfigFrom("") : configFrom;
      ipam = ipam == null ? Ipam.NONE : ipam;
      containers = containers == null ? new TreeMap<>() : containers;
      options = options == null ? new TreeMap<>() : options;
      labels = labels == null ? new TreeMap<>() : labels;
      peers = Fields.list(peers);
      services = services == null ? new TreeMap<>() : services;
    }
  }

  /// Body of `POST /networks/create`.
  ///
  /// @param enableIpv4 absent: yes
  @Json
  public record CreateNetwork(
      @Json.Property("Name") String name,
      @Json.Property("Driver") String driver,
      @Json.Property("Scope") String scope,
      @Json.Property("Internal") boolean internal,
      @Json.Property("Attachable") boolean attachable,
      @Json.Property("Ingress") boolean ingress,
      @Json.Property("ConfigOnly") boolean configOnly,
      @Json.Property("ConfigFrom") Optional<ConfigFrom> configFrom,
      @Json.Property("EnableIPv4") Optional<Boolean> enableIpv4,
      @Json.Property("EnableIPv6") Optional<Boolean> enableIpv6,
      @Json.Property("IPAM") Ipam ipam,
      @Json.Property("Options") SortedMap<String, String> options,
      @Json.Property("Labels") SortedMap<String, String> labels) {

    public CreateNetwork {
      name = Fields.text(name);
      driver = Fields.text(driver);
      scope = Fields.text(scope);
      configFrom = Fields.option(configFrom);
      enableIpv4 = Fields.option(enableIpv4);
      enableIpv6 = Fields.option(enableIpv6);
      ipam = ipam == null ? Ipam.NONE : ipam;
      options = options == null ? new TreeMap<>() : options;
      labels = labels == null ? new TreeMap<>() : labels;
    }
  }

  /// Body of `POST /networks/{id}/connect`.
  ///
  /// @param container name or id
  @Json
  public record ConnectContainer(
      @Json.Property("Container") String container,
      @Json.Property("EndpointConfig") ContainerPlace endpoint) {

    public ConnectContainer {
      container = Fields.text(container);
      endpoint = endpoint == null ? ContainerPlace.ANY : endpoint;
    }
  }

  /// A container's settings in a network.
  @Json
  public record ContainerPlace(
      @Json.Property("IPAMConfig") RequestedIps ipam,
      @Json.Property("Links") List<String> links,
      @Json.Property("Aliases") List<String> aliases,
      @Json.Property("DriverOpts") SortedMap<String, String> driverOpts) {
    static final ContainerPlace ANY =
        new ContainerPlace(RequestedIps.ANY, List.of(), List.of(), new TreeMap<>());

    public ContainerPlace {
      ipam = ipam == null ? RequestedIps.ANY : ipam;
      links = Fields.list(links);
      aliases = Fields.list(aliases);
      driverOpts = driverOpts == null ? new TreeMap<>() : driverOpts;
    }
  }

  /// Addresses that a container asks for; empty: any.
  @Json
  public record RequestedIps(
      @Json.Property("IPv4Address") String ipv4,
      @Json.Property("IPv6Address") String ipv6,
      @Json.Property("LinkLocalIPs") List<String> linkLocalIps) {
    static final RequestedIps ANY = new RequestedIps("", "", List.of());

    public RequestedIps {
      ipv4 = Fields.text(ipv4);
      ipv6 = Fields.text(ipv6);
      linkLocalIps = Fields.list(linkLocalIps);
    }
  }

  /// Body of `POST /networks/{id}/disconnect`.
  @Json
  public record DisconnectContainer(
      @Json.Property("Container") String container, @Json.Property("Force") boolean force) {

    public DisconnectContainer {
      container = Fields.text(container);
    }
  }

  /// A network whose settings another one uses; skep has none.
  @Json
  public record ConfigFrom(@Json.Property("Network") String network) {

    public ConfigFrom {
      network = Fields.text(network);
    }
  }

  /// Subnets of a network.
  @Json
  public record Ipam(
      @Json.Property("Driver") String driver,
      @Json.Property("Options") SortedMap<String, String> options,
      @Json.Property("Config") List<IpamSubnet> config) {
    static final Ipam NONE = new Ipam("default", new TreeMap<>(), List.of());

    public Ipam {
      driver = Fields.text(driver);
      options = options == null ? new TreeMap<>() : options;
      config = Fields.list(config);
    }
  }

  /// One subnet.
  @Json
  public record IpamSubnet(
      @Json.Property("Subnet") String subnet,
      @Json.Property("IPRange") String ipRange,
      @Json.Property("Gateway") String gateway,
      @Json.Property("AuxiliaryAddresses") SortedMap<String, String> auxiliary) {

    public IpamSubnet {
      subnet = Fields.text(subnet);
      ipRange = Fields.text(ipRange);
      gateway = Fields.text(gateway);
      auxiliary = auxiliary == null ? new TreeMap<>() : auxiliary;
    }
  }

  /// A node that has the network.
  @Json
  public record Peer(@Json.Property("Name") String name, @Json.Property("IP") String ip) {}

  /// A service in the network.
  @Json
  public record ServiceInfo(
      @Json.Property("VIP") String vip,
      @Json.Property("Ports") List<String> ports,
      @Json.Property("LocalLBIndex") int localLbIndex,
      @Json.Property("Tasks") List<TaskInfo> tasks) {}

  /// A task in the network.
  @Json
  public record TaskInfo(
      @Json.Property("Name") String name,
      @Json.Property("EndpointID") String endpointId,
      @Json.Property("EndpointIP") String endpointIp,
      @Json.Property("Info") SortedMap<String, String> info) {}

  /// Response to `POST /networks/create`.
  @Json
  public record NetworkCreated(
      @Json.Property("Id") String id, @Json.Property("Warning") String warning) {}

  /// Response to `POST /networks/prune`: names.
  @Json
  public record NetworksPruned(@Json.Property("NetworksDeleted") List<String> deleted) {

    public NetworksPruned {
      deleted = Fields.list(deleted);
    }
  }
}
