package skep.protocol;

import io.avaje.jsonb.Json;
import skep.model.Fields;

/// A test that one node runs for `skep doctor`.
///
/// @param kind one of the constants of this class
/// @param peer name of the node at the other end; the node's own if there is none
/// @param subject what is tested: a network, a name, or a port such as `80/tcp`
/// @param address that is contacted; of {@link #EGRESS}, the network's bridge
/// @param port that is contacted; of a {@link #PATH}, the UDP port that carries it between hosts
/// @param mtu of a {@link #PATH}: the size of a full packet
@Json
public record Probe(
    @Json.Property("Kind") String kind,
    @Json.Property("Peer") String peer,
    @Json.Property("Subject") String subject,
    @Json.Property("Address") String address,
    @Json.Property("Port") int port,
    @Json.Property("MTU") int mtu) {

  /// A connection to a port of a manager.
  public static final String MANAGER = "manager";

  /// Small packets, full-size packets and TCP to another node, inside an overlay network.
  public static final String PATH = "path";

  /// A lookup of a service's name at the node's resolver.
  public static final String NAME = "name";

  /// A connection to a published port, or to a port of the routes.
  public static final String PORT = "port";

  /// A connection to a task behind a published port or a route, as the proxy makes it.
  public static final String TASK = "task";

  /// Whether the host forwards and masquerades what a network's containers send.
  public static final String EGRESS = "egress";

  /// A program that copies or backups of volumes need. A node reports a missing one unasked.
  public static final String PROGRAM = "program";

  /// Whether the FORWARD policy of iptables drops packets that Docker's nftables backend has
  /// accepted, or that Docker's iptables backend would accept. If so, a node reports it unasked.
  public static final String FORWARD = "forward";

  /// The leader's reading of the node's clock. If it is ok, the detail has the milliseconds by
  /// which that clock is ahead of the leader's.
  public static final String CLOCK = "clock";

  /// @param detail the error, for people; may be empty
  public Result result(String outcome, String detail) {
    return new Result(this, outcome, detail);
  }

  /// @param outcome one of the constants of this class
  @Json
  public record Result(
      @Json.Property("Probe") Probe probe,
      @Json.Property("Outcome") String outcome,
      @Json.Property("Detail") String detail) {
    public static final String OK = "ok";
    public static final String FAILED = "failed";
    public static final String NOT_RUN = "not run";

    /// A path loses full-size packets.
    public static final String SMALL_ONLY = "small only";

    /// A path carries ICMP but not TCP.
    public static final String NO_TCP = "no tcp";

    /// The host routes no packets.
    public static final String NO_FORWARDING = "no forwarding";

    /// The host forwards only what the operator's own rules accept.
    public static final String SOME_FORWARDING = "some forwarding";

    /// The detail of a {@link #FORWARD} probe if the chain lacks Docker's rules.
    public static final String NO_DOCKER_RULES = "Docker's rules are missing";

    public Result {
      detail = Fields.text(detail);
    }
  }
}
