package skep.cluster.engine;

import java.util.List;
import java.util.Optional;
import skep.model.PortConfig;

/// The networks of one container.
///
/// @param attachments in the order in which they are attached; empty: the engine's default network
/// @param dns the node's resolver, at most one address; empty: only the engine resolves names
/// @param ownAddress the IPv4 address that the task gets for its service's name; a server that
///   binds it is reached from the other networks too. Empty: none
/// @param owner id of the container whose network namespace it joins, in place of all that
/// @param hostPorts the host port of each target of the ingress; the engine chooses any missing one
public record TaskNetworks(
    List<NetworkAddress> attachments,
    List<String> dns,
    String ownAddress,
    Optional<String> owner,
    List<PortConfig> hostPorts) {
  public static final TaskNetworks NONE = new TaskNetworks(List.of(), List.of());

  public TaskNetworks {
    attachments = List.copyOf(attachments);
    dns = List.copyOf(dns);
    hostPorts = List.copyOf(hostPorts);
  }

  public TaskNetworks(List<NetworkAddress> attachments, List<String> dns) {
    this(attachments, dns, "");
  }

  /// With a network namespace of its own.
  public TaskNetworks(List<NetworkAddress> attachments, List<String> dns, String ownAddress) {
    this(attachments, dns, ownAddress, Optional.empty(), List.of());
  }

  /// In the network namespace of another container.
  public static TaskNetworks of(String containerId) {
    return new TaskNetworks(List.of(), List.of(), "", Optional.of(containerId), List.of());
  }

  public TaskNetworks withHostPorts(List<PortConfig> ports) {
    return new TaskNetworks(attachments, dns, ownAddress, owner, ports);
  }

  /// A container's place in a network.
  ///
  /// @param network its name on the engine
  /// @param ips numeric, at most one of each family; empty: the engine gives one
  /// @param isInternal whether it leads nowhere else, so that no port is published by it
  /// @param names by which the engine's own resolver finds the container there; empty where the
  ///   node resolves names
  public record NetworkAddress(
      String network, List<String> ips, boolean isInternal, List<String> names) {
    public NetworkAddress {
      ips = List.copyOf(ips);
      names = List.copyOf(names);
    }
  }
}
