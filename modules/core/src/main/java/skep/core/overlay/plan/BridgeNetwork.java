package skep.core.overlay.plan;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.model.ComposeLabels;

/// The container engine's part of an overlay network: a bridge network. It is the same on every
/// node, except for the addresses that the engine may assign.
///
/// @param networkId the swarm's id of the network
/// @param name of the network, in the swarm and in the engine
/// @param bridge the interface to which the VXLAN device is attached
/// @param subnets the first is IPv4
/// @param labels Compose's, for a network that is yet to be created
public record BridgeNetwork(
    String networkId,
    String name,
    String bridge,
    List<BridgeSubnet> subnets,
    int mtu,
    boolean isInternal,
    boolean isAttachable,
    SortedMap<String, String> labels) {

  /// Label of the engine's network: the swarm's id of the network.
  public static final String LABEL = "skep.network.id";

  /// @param range of addresses that the engine assigns to containers without one; a range with only
  ///   the gateway leaves none
  public record BridgeSubnet(String subnet, String gateway, String range) {}

  public BridgeNetwork {
    subnets = List.copyOf(subnets);
  }

  public static BridgeNetwork of(OverlayNetwork network, OverlayMember self) {
    var settings = network.settings();
    var subnets = new java.util.ArrayList<BridgeSubnet>();
    for (int i = 0; i < settings.subnets().size(); i++) {
      var subnet = settings.subnets().get(i);
      var nothing = subnet.gateway() + (subnet.gateway().contains(":") ? "/128" : "/32");
      var range = i < self.ranges().size() ? self.ranges().get(i) : "";
      subnets.add(
          new BridgeSubnet(subnet.subnet(), subnet.gateway(), range.isEmpty() ? nothing : range));
    }
    var labels = new TreeMap<String, String>();
    if (settings.project().isPresent() && settings.key().isPresent()) {
      labels.put("com.docker.compose.project", settings.project().get());
      labels.put(ComposeLabels.NETWORK_KEY, settings.key().get());
      labels.put("com.docker.compose.version", ComposeLabels.COMPOSE_VERSION);
    }
    return new BridgeNetwork(
        network.id(),
        network.name(),
        settings.bridge(),
        subnets,
        settings.mtu(),
        settings.isInternal(),
        settings.isAttachable(),
        labels);
  }
}
