package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.NodeDescription.AttachedContainer;

/// A host in the swarm.
///
/// @param number of its address in the tunnel of encrypted networks (skep's field); 0: none yet
/// @param hostId random id that the host sends with each of its joins (skep's field); absent if the
///   host or a manager had an earlier version then, and for the node that founded the swarm
/// @param faults absent if the node has none (skep's field)
@Json
@RecordBuilder
public record Node(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Spec") NodeSpec spec,
    @Json.Property("Description") NodeDescription description,
    @Json.Property("Status") NodeStatus status,
    @Json.Property("ManagerStatus") Optional<ManagerStatus> managerStatus,
    @Json.Property("SkepNumber") int number,
    @Json.Property("SkepHostID") Optional<String> hostId,
    @Json.Property("SkepFaults") Optional<NodeFaults> faults)
    implements ClusterObject, NodeBuilder.With {
  public static final ObjectKind<Node> KIND =
      new ObjectKind<>("Node", "NODE", Node.class, Access.READ)
          .filteredBy("role", node -> node.spec.role().wire(), "manager", "worker")
          .filteredBy("membership", _ -> "accepted", "accepted", "pending");

  /// Label with the name of the host in an inventory; `skep bootstrap` sets it.
  public static final String INVENTORY_NAME = "skep.inventory-name";

  /// Label with more source addresses of the node, separated by commas: those that only a NAT
  /// knows.
  public static final String ADDRESS_LABEL = "skep.address";

  /// Label with the node's `RebootTurn`.
  public static final String REBOOT_LABEL = "skep.rebooting";

  /// Label of a node that `skep bootstrap` has drained in order to remove it.
  public static final String REMOVAL_LABEL = "skep.removing";

  /// The UDP port of the tunnel on every node.
  public static final int TUNNEL_PORT = 51_871;

  /// Start of every address in the tunnel.
  private static final String IN_TUNNEL = "198.18.";

  public Node {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    spec = Fields.need(spec, "Spec");
    description = Fields.or(description, NodeDescription.UNKNOWN);
    status = Fields.or(status, new NodeStatus(NodeState.UNKNOWN, "", ""));
    managerStatus = Fields.option(managerStatus);
    hostId = Fields.option(hostId);
    faults = Fields.option(faults);
  }

  /// Where other nodes reach this one. A manager advertises its address; a worker's address is that
  /// of its session.
  public String address() {
    return managerStatus
        .map(
            manager -> manager.addr().replaceFirst(":[^:]*$", "").replace("[", "").replace("]", ""))
        .filter(host -> host.contains(":") || host.matches("[0-9.]+"))
        .orElse(status.addr());
  }

  /// Where other nodes send the packets of overlay networks.
  public String dataPathAddress() {
    return description
        .dataPath()
        .map(NodeDescription.DataPath::address)
        .filter(given -> !given.isEmpty())
        .orElseGet(this::address);
  }

  /// The addresses in {@link #ADDRESS_LABEL}.
  public List<String> labelledAddresses() {
    return Stream.of(spec.labels().getOrDefault(ADDRESS_LABEL, "").split(","))
        .map(String::strip)
        .filter(address -> !address.isEmpty())
        .toList();
  }

  /// The node's address in the tunnel; empty: none yet.
  public Optional<String> tunnelAddress() {
    return number == 0 ? Optional.empty() : Optional.of(tunnelAddress(number));
  }

  /// This node as far as a manager without a leader can tell. Nodes report only to the leader, so a
  /// ready node becomes unknown, unless it is a manager that can be reached.
  public Node withoutLeader() {
    boolean isReached =
        managerStatus.filter(it -> it.reachability() == Reachability.REACHABLE).isPresent();
    return isReached || status.state() != NodeState.READY
        ? this
        : withStatus(status.withState(NodeState.UNKNOWN));
  }

  /// The address in the tunnel of the node with this number.
  public static String tunnelAddress(int number) {
    return "%s%d.%d".formatted(IN_TUNNEL, number >> 8, number & 0xff);
  }

  public static boolean isTunnelAddress(String address) {
    return address.startsWith(IN_TUNNEL);
  }

  /// Networks with a container that somebody attached on this node. What a dead node had is gone.
  @Override
  public List<String> uses() {
    return attachedContainers().stream().map(AttachedContainer::networkId).distinct().toList();
  }

  /// Whether the node is Down only because its link to the leader is broken. Its host runs, and has
  /// its data.
  public boolean isCutOff() {
    return status.reachedBy().isPresent();
  }

  /// Containers in attachable networks that are not tasks; none on a node that is Down.
  public List<AttachedContainer> attachedContainers() {
    return status.state() == NodeState.DOWN
        ? List.of()
        : description.dataPath().map(NodeDescription.DataPath::containers).orElse(List.of());
  }

  /// Whether the node should be a member of the manager group under its current raft id.
  public boolean isWantedManager() {
    return spec.role() == NodeRole.MANAGER
        && managerStatus.filter(manager -> !manager.leaving()).isPresent();
  }

  /// Whether the node is, or is about to become, a member of the manager group.
  public boolean isManagerOrToBe() {
    return managerStatus.isPresent() || spec.role() == NodeRole.MANAGER;
  }

  /// Whether the node is paused for its reboot. It then loses the tasks that can run elsewhere, and
  /// keeps and takes the others.
  public boolean isRebooting() {
    return spec.availability() == Availability.PAUSE && spec.labels().containsKey(REBOOT_LABEL);
  }

  /// Whether a task that needs this node may start on it, once it is ready.
  public boolean takesOwnTasks() {
    return spec.availability() == Availability.ACTIVE || isRebooting();
  }

  /// The role that the node should act in now. A demoted manager stays one until the group has
  /// removed it.
  public NodeRole dueRole() {
    return managerStatus.isPresent() ? NodeRole.MANAGER : spec.role();
  }

  public String hostname() {
    return description.hostname();
  }

  /// The name from the spec, or the host's name, or the id.
  @Override
  public String name() {
    if (!spec.name().isEmpty()) {
      return spec.name();
    }
    return hostname().isEmpty() ? id : hostname();
  }

  @Override
  public Node withVersion(Version version) {
    return NodeBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<Node> kind() {
    return KIND;
  }

  /// Includes the name that the host has in its operator's inventory.
  @Override
  public List<String> names() {
    return Stream.of(name(), hostname(), spec.labels().getOrDefault(INVENTORY_NAME, ""))
        .filter(name -> !name.isEmpty())
        .distinct()
        .toList();
  }

  /// Labels of the node's engine; the user's labels are in the spec.
  @Override
  public SortedMap<String, String> labels() {
    return description.engine().labels();
  }

  @Override
  public String reason() {
    return status.message();
  }

  /// The user's settings of a node.
  @Json
  @RecordBuilder
  public record NodeSpec(
      @Json.Property("Name") String name,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Role") NodeRole role,
      @Json.Property("Availability") Availability availability)
      implements NodeSpecBuilder.With {

    public NodeSpec {
      name = Fields.text(name);
      labels = Fields.map(labels);
      role = Fields.or(role, NodeRole.WORKER);
      availability = Fields.or(availability, Availability.ACTIVE);
    }
  }

  /// State of a node as the leader sees it.
  ///
  /// @param message reason for the state
  /// @param addr the node's address as the leader sees it, without port
  /// @param awaitedUntil the node announced a restart of its daemon and is not marked Down before
  ///   this time
  /// @param copies addresses of other hosts that have this node's certificate, and are refused
  ///   (skep's field)
  /// @param reachedBy name of a manager that reaches this node, which is Down because the leader
  ///   does not (skep's field)
  @Json
  @RecordBuilder
  public record NodeStatus(
      @Json.Property("State") NodeState state,
      @Json.Property("Message") String message,
      @Json.Property("Addr") String addr,
      @Json.Property("AwaitedUntil") Optional<Instant> awaitedUntil,
      @Json.Property("SkepCopies") List<String> copies,
      @Json.Property("SkepReachedBy") Optional<String> reachedBy)
      implements NodeStatusBuilder.With {

    /// Longest announced restart. A host that dies during its restart is marked Down this much
    /// later.
    public static final Duration LONGEST_AWAITED = Duration.ofMinutes(2);

    @Json.Creator
    public NodeStatus {
      state = Fields.or(state, NodeState.UNKNOWN);
      message = Fields.text(message);
      addr = Fields.text(addr);
      awaitedUntil = Fields.option(awaitedUntil);
      copies = Fields.list(copies);
      reachedBy = Fields.option(reachedBy);
    }

    /// A status without an announced restart.
    public NodeStatus(NodeState state, String message, String addr) {
      this(state, message, addr, Optional.empty(), List.of(), Optional.empty());
    }

    /// The status after the leader saw the node in state `now`. The announcement of a restart ends
    /// when the node is Down or comes back; a node that is still ready has yet to restart.
    ///
    /// @param seenAt its address; empty: unchanged
    public NodeStatus seen(NodeState now, String why, String seenAt) {
      boolean isOver =
          now == NodeState.DOWN || (now == NodeState.READY && state != NodeState.READY);
      return NodeStatusBuilder.builder()
          .state(now)
          .message(why)
          .addr(seenAt.isEmpty() ? addr : seenAt)
          .awaitedUntil(isOver ? Optional.empty() : awaitedUntil)
          .copies(copies)
          .build();
    }

    /// Whether the node is in an announced restart. A wrong clock at the announcement cannot extend
    /// the time.
    public boolean isAwaited(Instant now) {
      return awaitedUntil
          .filter(until -> now.isBefore(until) && !until.isAfter(now.plus(LONGEST_AWAITED)))
          .isPresent();
    }
  }

  /// State of a node's agent.
  public enum NodeState {
    /// No contact yet.
    UNKNOWN,
    /// No heartbeat for too long. Its tasks are replaced on other nodes.
    DOWN,
    /// Connected.
    READY,
    /// Its session has just ended. It keeps its tasks and gets no new ones.
    DISCONNECTED;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Role of a node in the swarm.
  public enum NodeRole {
    /// Runs tasks.
    WORKER,
    /// Runs tasks and is a member of the manager group.
    MANAGER;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Whether the scheduler may use a node.
  public enum Availability {
    /// Gets new tasks.
    ACTIVE,
    /// Keeps its tasks and gets no new ones.
    PAUSE,
    /// Its tasks move to other nodes.
    DRAIN;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// State of a node in the manager group. A node with this status is a manager, whatever its
  /// desired role. Leader, reachability and voter change all the time: the store holds false and
  /// unknown, and the API fills them in.
  ///
  /// @param addr `host:port` that nodes and other managers dial
  /// @param raftId the node's id in the raft group; a new one each time the node becomes a manager
  ///   (skep's field)
  /// @param raftAddr `host:port` of its raft transport (skep's field)
  /// @param voter whether it has a vote; false while it catches up (skep's field)
  /// @param leaving whether it is being removed from the group; its raft id is never used again
  ///   (skep's field)
  /// @param message why it has no vote; empty if nothing prevents it (skep's field)
  @Json
  @RecordBuilder
  public record ManagerStatus(
      @Json.Property("Leader") boolean leader,
      @Json.Property("Reachability") Reachability reachability,
      @Json.Property("Addr") String addr,
      @Json.Property("RaftID") String raftId,
      @Json.Property("RaftAddr") String raftAddr,
      @Json.Property("Voter") boolean voter,
      @Json.Property("Leaving") boolean leaving,
      @Json.Property("Message") String message)
      implements ManagerStatusBuilder.With {

    public ManagerStatus {
      reachability = Fields.or(reachability, Reachability.UNKNOWN);
      addr = Fields.text(addr);
      raftId = Fields.text(raftId);
      raftAddr = Fields.text(raftAddr);
      message = Fields.text(message);
    }

    /// The status of a manager that is not yet a member of the group.
    public static ManagerStatus of(String addr, String raftId, String raftAddr) {
      return new ManagerStatus(
          false, Reachability.UNKNOWN, addr, raftId, raftAddr, false, false, "");
    }

    /// The same status with the fields that change all the time filled in.
    public ManagerStatus seen(boolean leads, Reachability reachability, boolean votes) {
      return with().leader(leads).reachability(reachability).voter(votes).build();
    }
  }

  /// Whether a manager answers the others.
  public enum Reachability {
    UNKNOWN,
    UNREACHABLE,
    REACHABLE;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
