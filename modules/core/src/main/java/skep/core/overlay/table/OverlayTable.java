package skep.core.overlay.table;

import io.avaje.jsonb.Json;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.model.Fields;
import skep.model.IpRange;

/// The overlay networks of one node, or of the whole swarm: who has them, and what is in them. All
/// addresses are numeric. Lists are in order of their elements' ids, so equal states give equal
/// tables.
///
/// Names and reverse lookups are not sent: they follow from the services, tasks and containers.
///
/// @param version rising; of one leader's tables, so two leaders' versions do not compare
/// @param nodes every node that is a member of one of the networks
@Json
public record OverlayTable(
    @Json.Property("Version") long version,
    @Json.Property("Nodes") List<OverlayNode> nodes,
    @Json.Property("Networks") List<OverlayNetwork> networks) {

  public static final OverlayTable EMPTY = new OverlayTable(0, List.of(), List.of());

  public OverlayTable {
    nodes = sorted(nodes, OverlayNode::id);
    networks = sorted(networks, OverlayNetwork::id);
  }

  /// Whether a node with this part of the table has nothing to build.
  public boolean isEmpty() {
    return networks.isEmpty() && nodes.isEmpty();
  }

  public Optional<OverlayNetwork> network(String id) {
    return networks.stream().filter(network -> network.id().equals(id)).findFirst();
  }

  /// The network with this name or id, or else the only one whose id begins so.
  public Optional<OverlayNetwork> find(String reference) {
    var named = networks.stream().filter(network -> network.name().equals(reference)).findFirst();
    var begun = networks.stream().filter(network -> network.id().startsWith(reference)).toList();
    return named.isPresent() || begun.size() != 1 ? named : Optional.of(begun.getFirst());
  }

  /// The UDP port of VXLAN, which all networks share.
  public int vxlanPort() {
    return networks.isEmpty()
        ? OverlaySettings.DEFAULT_PORT
        : networks.getFirst().settings().port();
  }

  public Optional<OverlayNode> node(String id) {
    return nodes.stream().filter(node -> node.id().equals(id)).findFirst();
  }

  /// The part that node `nodeId` needs: the networks it is a member of, and the nodes that it
  /// reaches through these or through the tunnel for published ports.
  public OverlayTable of(String nodeId) {
    var own = networks.stream().filter(network -> network.member(nodeId).isPresent()).toList();
    var peers = new TreeMap<String, String>();
    own.forEach(each -> each.members().forEach(member -> peers.put(member.nodeId(), "")));
    boolean hasPortTunnel = node(nodeId).filter(OverlayNode::hasPortTunnel).isPresent();
    return new OverlayTable(
        version,
        nodes.stream()
            .filter(node -> peers.containsKey(node.id()) || (hasPortTunnel && node.hasPortTunnel()))
            .toList(),
        own);
  }

  /// Another node, and how to reach it.
  ///
  /// @param address the underlay address that VXLAN packets go to
  /// @param number of the node's address in the tunnel of encrypted networks; 0: it has none
  /// @param tunnelKey public key of the node's WireGuard device; empty: it has none
  /// @param portTunnelMtu of the tunnel through which nodes reach each other's published ports; 0:
  ///   they do not. Also for nodes without a key, so that these do not dial past the tunnel
  /// @param sources other addresses that its packets may come from
  /// @param swarmAddress the address that tasks see as the source of its proxy's connections
  /// @param testsTunnel whether the node is to report which peers it reaches through the tunnel
  @Json
  public record OverlayNode(
      @Json.Property("ID") String id,
      @Json.Property("Address") String address,
      @Json.Property("Number") int number,
      @Json.Property("TunnelKey") String tunnelKey,
      @Json.Property("PortTunnelMTU") int portTunnelMtu,
      @Json.Property("Sources") List<String> sources,
      @Json.Property("SwarmAddress") String swarmAddress,
      @Json.Property("TestsTunnel") boolean testsTunnel) {

    public OverlayNode {
      id = Fields.need(id, "ID");
      address = IpRange.canonical(Fields.text(address));
      sources = Fields.list(sources);
      swarmAddress = Fields.text(swarmAddress).isEmpty() ? address : swarmAddress;
      tunnelKey = Fields.text(tunnelKey);
    }

    public boolean hasPortTunnel() {
      return portTunnelMtu > 0;
    }
  }

  /// One network.
  ///
  /// @param members the nodes that have the network
  /// @param services those with the network, tasks or not
  /// @param containers started by hand, in attachable networks
  @Json
  public record OverlayNetwork(
      @Json.Property("ID") String id,
      @Json.Property("Settings") OverlaySettings settings,
      @Json.Property("Members") List<OverlayMember> members,
      @Json.Property("Services") List<OverlayService> services,
      @Json.Property("Containers") List<OverlayContainer> containers) {

    public OverlayNetwork {
      id = Fields.need(id, "ID");
      settings = Fields.need(settings, "Settings");
      members = sorted(members, OverlayMember::nodeId);
      services = sorted(services, OverlayService::id);
      containers = sorted(containers, OverlayContainer::id);
    }

    public String name() {
      return settings.name();
    }

    /// Node `nodeId` as a member; empty when it does not have the network.
    public Optional<OverlayMember> member(String nodeId) {
      return members.stream().filter(member -> member.nodeId().equals(nodeId)).findFirst();
    }
  }

  /// Settings of a network, the same on every node.
  ///
  /// @param vxlanId the VXLAN network identifier
  /// @param subnets the first is IPv4
  /// @param mtu of the containers' interfaces
  /// @param port that VXLAN packets go to, over UDP
  /// @param isMtuStored false: the leader waits for nodes to report the MTU of their containers
  /// @param avoidsRoutes whether a node refuses the network if it would hide a route of the host
  /// @param project whose Compose files have the network, under `key`
  @Json
  public record OverlaySettings(
      @Json.Property("Name") String name,
      @Json.Property("VXLAN") int vxlanId,
      @Json.Property("Subnets") List<OverlaySubnet> subnets,
      @Json.Property("MTU") int mtu,
      @Json.Property("Internal") boolean isInternal,
      @Json.Property("Attachable") boolean isAttachable,
      @Json.Property("Encrypted") boolean isEncrypted,
      @Json.Property("Port") int port,
      @Json.Property("MTUStored") boolean isMtuStored,
      @Json.Property("AvoidsRoutes") boolean avoidsRoutes,
      @Json.Property("Project") Optional<String> project,
      @Json.Property("Key") Optional<String> key) {
    private static final int DEFAULT_PORT = 4789;

    public OverlaySettings {
      project = Fields.option(project);
      key = Fields.option(key);
      port = port == 0 ? DEFAULT_PORT : port;
      name = Fields.need(name, "Name");
      subnets = Fields.list(subnets);
    }

    /// Name of the network's bridge on each of its nodes.
    public String bridge() {
      return "sk-" + vxlanId;
    }

    /// Name of the node's interface in the network, inside the namespace `skep`.
    public String legDevice() {
      return "n" + vxlanId;
    }
  }

  /// @param subnet `10.0.1.0/24`
  /// @param gateway `10.0.1.1`, on every node
  @Json
  public record OverlaySubnet(
      @Json.Property("Subnet") String subnet, @Json.Property("Gateway") String gateway) {

    public OverlaySubnet {
      subnet = Fields.need(subnet, "Subnet");
      gateway = Fields.text(gateway);
    }
  }

  /// A node that has the network.
  ///
  /// @param legs addresses of the node's namespace in the network, one for each subnet: there it
  ///   resolves names and balances virtual addresses
  /// @param ranges what the node's Docker Engine may give to containers started by hand, one for
  ///   each subnet; empty: nothing
  @Json
  public record OverlayMember(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Legs") List<String> legs,
      @Json.Property("Ranges") List<String> ranges) {

    public OverlayMember {
      nodeId = Fields.need(nodeId, "NodeID");
      legs = Fields.list(legs);
      ranges = Fields.list(ranges);
    }
  }

  /// A service in a network.
  ///
  /// @param aliases other names of it in this network
  /// @param virtualIps empty: its name leads to the tasks themselves (`dnsrr`)
  /// @param tasks that run, are healthy and are to stay, on nodes that are not Down
  /// @param stack empty: none
  /// @param starting tasks that are not healthy yet or any more, and those of jobs; see {@link
  ///   #backends}
  /// @param stopping tasks that were told to stop and still run; they get no traffic
  /// @param isCompose whether `skep up` made it, so that its names work as under Docker Compose
  /// @param waiting live tasks on a Down node. They have no DNS names and get no new connections,
  ///   but keep their established connections
  /// @param withheld ids of the `tasks` that do not listen yet while another task does
  @Json
  public record OverlayService(
      @Json.Property("ID") String id,
      @Json.Property("Name") String name,
      @Json.Property("Aliases") List<String> aliases,
      @Json.Property("VirtualIPs") List<String> virtualIps,
      @Json.Property("Tasks") List<OverlayTask> tasks,
      @Json.Property("Stack") String stack,
      @Json.Property("Starting") List<OverlayTask> starting,
      @Json.Property("Stopping") List<OverlayTask> stopping,
      @Json.Property("Compose") boolean isCompose,
      @Json.Property("Waiting") List<OverlayTask> waiting,
      @Json.Property("Withheld") List<String> withheld) {

    public OverlayService {
      id = Fields.need(id, "ID");
      name = Fields.need(name, "Name");
      aliases = Fields.list(aliases);
      virtualIps = Fields.list(virtualIps);
      tasks = sorted(tasks, OverlayTask::id);
      stack = Fields.text(stack);
      starting = sorted(starting, OverlayTask::id);
      stopping = sorted(stopping, OverlayTask::id);
      waiting = sorted(waiting, OverlayTask::id);
      withheld = sorted(withheld, taskId -> taskId);
    }

    /// The tasks that get its traffic. A Compose service may need a client to become healthy, so
    /// its starting tasks count while none is.
    public List<OverlayTask> backends() {
      return isCompose && tasks.isEmpty() ? starting : tasks;
    }

    /// The [#backends] that get connections to its virtual address.
    public List<OverlayTask> balanced() {
      return backends().stream().filter(task -> !withheld.contains(task.id())).toList();
    }
  }

  /// A task in a network. Its container is called `SERVICE.SLOT.ID`.
  ///
  /// @param slot its number; of a global service the node's id
  /// @param containerId the first 12 characters, which are the container's default hostname
  /// @param ips its addresses in this network
  /// @param hostname from the spec, with templates expanded; empty: the default
  @Json
  public record OverlayTask(
      @Json.Property("ID") String id,
      @Json.Property("Slot") String slot,
      @Json.Property("Container") String containerId,
      @Json.Property("IPs") List<String> ips,
      @Json.Property("Hostname") String hostname) {

    public OverlayTask {
      hostname = Fields.text(hostname);
      id = Fields.need(id, "ID");
      slot = Fields.text(slot);
      containerId = Fields.text(containerId);
      ips = Fields.list(ips);
    }
  }

  /// A container that somebody started by hand in an attachable network.
  ///
  /// @param id the first 12 characters
  /// @param names its name, then its aliases and its hostname
  @Json
  public record OverlayContainer(
      @Json.Property("ID") String id,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Names") List<String> names,
      @Json.Property("IPs") List<String> ips) {

    public OverlayContainer {
      id = Fields.need(id, "ID");
      nodeId = Fields.text(nodeId);
      names = Fields.list(names);
      ips = Fields.list(ips);
    }
  }

  private static <T> List<T> sorted(List<T> given, Function<T, String> key) {
    return Fields.list(given).stream().sorted(Comparator.comparing(key)).toList();
  }
}
