package skep.client;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.model.Fields;
import skep.model.PortConfig;

/// One published port with its tasks, and its state on each node (`GET /skep/ingress`).
///
/// @param options of skep's ingress, as `--publish` takes them
/// @param connectionsPerSecond new connections, on all nodes
/// @param active open connections, on all nodes
/// @param backends the tasks that serve the port
/// @param nodes all nodes of the swarm
@Json
public record IngressPort(
    @Json.Property("PublishedPort") int publishedPort,
    @Json.Property("Protocol") String protocol,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Service") String service,
    @Json.Property("TargetPort") int targetPort,
    @Json.Property("Options") List<String> options,
    @Json.Property("ConnectionsPerSecond") double connectionsPerSecond,
    @Json.Property("Active") long active,
    @Json.Property("Backends") List<Backend> backends,
    @Json.Property("Nodes") List<OnNode> nodes) {

  public IngressPort {
    options = Fields.list(options);
    backends = Fields.list(backends);
    nodes = Fields.list(nodes);
  }

  /// Whether nodes open the port on their loopback only.
  public boolean onLoopbackOnly() {
    return PortConfig.areLoopback(hostIps());
  }

  /// The addresses on which nodes open the port, as in {@link PortConfig}.
  public List<String> hostIps() {
    return options.stream()
        .filter(option -> option.startsWith("host-ip="))
        .map(option -> option.substring("host-ip=".length()))
        .toList();
  }

  /// One task that serves the port; counts are sums over all nodes.
  ///
  /// @param address that other nodes dial
  /// @param localAddress that the task's own node dials
  /// @param failed connection attempts that the task did not answer
  /// @param ejectedBy nodes that currently send it no connections
  @Json
  public record Backend(
      @Json.Property("TaskID") String taskId,
      @Json.Property("Task") String task,
      @Json.Property("Node") String node,
      @Json.Property("Address") String address,
      @Json.Property("LocalAddress") String localAddress,
      @Json.Property("Accepted") long accepted,
      @Json.Property("Active") long active,
      @Json.Property("Failed") long failed,
      @Json.Property("EjectedBy") int ejectedBy) {}

  /// State of the port on one node.
  ///
  /// @param state serving; degraded: works, but not as asked; failed: does not work; behind: uses
  ///   an older table; silent: the node has no session
  /// @param text reason for the state; empty when serving
  /// @param strangers hosts outside the swarm that tried this port's host port in the last hour and
  ///   were blocked
  /// @param firewall present only if the port is a database's port on all addresses, and the node
  ///   has a session
  @Json
  public record OnNode(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Node") String node,
      @Json.Property("Address") String address,
      @Json.Property("State") String state,
      @Json.Property("Text") String text,
      @Json.Property("ConnectionsPerSecond") double connectionsPerSecond,
      @Json.Property("Accepted") long accepted,
      @Json.Property("Active") long active,
      @Json.Property("Refused") long refused,
      @Json.Property("BytesIn") long bytesIn,
      @Json.Property("BytesOut") long bytesOut,
      @Json.Property("Strangers") List<Stranger> strangers,
      @Json.Property("Firewall") Optional<FirewallCover> firewall) {

    public OnNode {
      strangers = Fields.list(strangers);
      firewall = Fields.option(firewall);
    }
  }

  /// How ufw or firewalld on a node treats a database's port. The constants are ordered from the
  /// least protection to the most.
  public enum FirewallCover {
    /// No firewall is active, or the firewall allows all clients.
    OPEN,
    /// The node has not reported yet, or cannot read its firewall.
    UNKNOWN,
    /// No rule allows the port.
    CLOSED,
    /// A rule of the host's owner denies the port, or allows it only for some clients.
    RESTRICTED;

    /// The name in JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// A host outside the swarm that was blocked.
  ///
  /// @param packets dropped from this host
  @Json
  public record Stranger(
      @Json.Property("Address") String address, @Json.Property("Packets") long packets) {}
}
