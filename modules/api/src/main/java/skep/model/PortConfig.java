package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/// One port of a service.
///
/// @param protocol tcp, udp or sctp
/// @param targetPort inside the container, 1 to 65535
/// @param publishedPort on the node; 0 until the allocator chooses one
/// @param publishMode ingress (every node accepts connections) or host (only the task's own node
///   does)
/// @param ingress options of skep's ingress (skep's field); absent without options
/// @param hostIps the only addresses of a node on which the port is open (skep's field); empty:
///   all. `0.0.0.0` stands for all addresses of IPv4, and `::` for those of IPv6.
@Json
@RecordBuilder
public record PortConfig(
    @Json.Property("Name") String name,
    @Json.Property("Protocol") String protocol,
    @Json.Property("TargetPort") int targetPort,
    @Json.Property("PublishedPort") int publishedPort,
    @Json.Property("PublishMode") String publishMode,
    @Json.Property("SkepIngress") Optional<IngressOptions> ingress,
    @Json.Property("SkepHostIPs") List<String> hostIps)
    implements PortConfigBuilder.With {

  public static final String ANY_IPV4 = "0.0.0.0";
  public static final String ANY_IPV6 = "::";

  public PortConfig {
    hostIps = union(Fields.list(hostIps));
    name = Fields.text(name);
    protocol = Fields.or(protocol, "tcp");
    publishMode = Fields.or(publishMode, "ingress");
    ingress = Fields.option(ingress).filter(options -> !options.equals(IngressOptions.NONE));
  }

  /// The stored form of a port's addresses: sorted, and without those that a wildcard includes.
  /// Both wildcards together are all addresses, and give an empty list.
  public static List<String> union(List<String> hostIps) {
    var needed =
        hostIps.stream()
            .filter(ip ->
                isWildcard(ip) || !hostIps.contains(wildcardOf(ip)) || IpRange.parse(ip).isEmpty())
            .distinct()
            .sorted()
            .toList();
    return needed.equals(List.of(ANY_IPV4, ANY_IPV6)) ? List.of() : needed;
  }

  public static boolean isWildcard(String address) {
    return address.equals(ANY_IPV4) || address.equals(ANY_IPV6);
  }

  /// Whether a port with `hostIps` is open on all addresses of the family of `host`. A host name
  /// counts as IPv4, which every node has.
  public static boolean coversFamily(List<String> hostIps, String host) {
    return hostIps.isEmpty() || hostIps.contains(wildcardOf(host));
  }

  private static String wildcardOf(String host) {
    return host.contains(":") ? ANY_IPV6 : ANY_IPV4;
  }

  /// Whether only programs of a node itself can connect to a port with these addresses.
  public static boolean areLoopback(List<String> hostIps) {
    return !hostIps.isEmpty()
        && hostIps.stream().allMatch(ip -> ip.startsWith("127.") || ip.equals("::1"));
  }

  /// The addresses as they stand before a port number: `*`, or `127.0.0.1` and `[::1]`.
  public List<String> hosts() {
    return hostIps.isEmpty()
        ? List.of("*")
        : hostIps.stream().map(ip -> ip.contains(":") ? "[" + ip + "]" : ip).toList();
  }

  /// A port without skep's options.
  public static PortConfig of(String protocol, int targetPort, int publishedPort, String mode) {
    return PortConfigBuilder.builder()
        .protocol(protocol)
        .targetPort(targetPort)
        .publishedPort(publishedPort)
        .publishMode(mode)
        .build();
  }

  /// The published port as text, `80/tcp`.
  public String published() {
    return publishedPort + "/" + protocol;
  }

  /// The port in the container, `80/tcp`.
  public String target() {
    return targetPort + "/" + protocol;
  }

  /// Whether one node cannot open both ports. The ingress has one route for each number, whatever
  /// its addresses are.
  public boolean overlaps(PortConfig other) {
    return publishedPort != 0
        && publishedPort == other.publishedPort
        && protocol.equals(other.protocol)
        && (!(isHostMode() || other.isHostMode())
            || sharesAddress(other)
            || other.sharesAddress(this));
  }

  private boolean sharesAddress(PortConfig other) {
    return hostIps.isEmpty()
        || other.hostIps.stream().anyMatch(ip -> hostIps.contains(ip) || coversFamily(hostIps, ip));
  }

  public boolean isHostMode() {
    return publishMode.equals("host");
  }

  /// Whether only programs of a node itself can connect.
  public boolean isLoopback() {
    return areLoopback(hostIps);
  }

  /// This port with the loopback address in place of all addresses.
  PortConfig onLoopback() {
    return withHostIps(
        (hostIps.isEmpty() ? List.of(ANY_IPV4) : hostIps)
            .stream()
                .map(ip -> ip.equals(ANY_IPV4) ? "127.0.0.1" : ip.equals(ANY_IPV6) ? "::1" : ip)
                .toList());
  }

  /// Whether the port is open on all addresses of exactly one family.
  public boolean hasWildcard() {
    return hostIps.stream().anyMatch(PortConfig::isWildcard);
  }

  /// Address of a running task for the ingress of all nodes (skep's own).
  ///
  /// @param address of the container, reachable on its own node only; empty if it has none
  /// @param ports of the container, each with the node's port that leads to it
  @Json
  public record IngressAddress(
      @Json.Property("Address") String address, @Json.Property("Ports") List<PortConfig> ports) {

    public IngressAddress {
      address = Fields.text(address);
      ports = Fields.list(ports);
    }
  }

  /// Options of a port published through the ingress, beyond Docker's (skep's own). The JSON of a
  /// port without options has no such field.
  ///
  /// @param proxyProtocol `v2`: connections to tasks begin with a PROXY protocol header
  /// @param clientAddress `keep`: tasks see the client's address if the node supports it
  /// @param accelerate `nft`: the kernel may forward connections without the proxy
  @Json
  public record IngressOptions(
      @Json.Property("ProxyProtocol") Optional<String> proxyProtocol,
      @Json.Property("ClientAddress") Optional<String> clientAddress,
      @Json.Property("Accelerate") Optional<String> accelerate) {

    public static final String PROXY_V2 = "v2";
    public static final String KEEP = "keep";
    public static final String NFT = "nft";
    public static final IngressOptions NONE =
        new IngressOptions(Optional.empty(), Optional.empty(), Optional.empty());

    public IngressOptions {
      proxyProtocol = Fields.option(proxyProtocol);
      clientAddress = Fields.option(clientAddress);
      accelerate = Fields.option(accelerate);
    }
  }
}
