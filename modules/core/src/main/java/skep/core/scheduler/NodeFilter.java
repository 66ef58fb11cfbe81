package skep.core.scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import skep.core.devices.DeviceNeeds;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.NodePlatforms;
import skep.core.orchestrator.NodeReboots;
import skep.core.overlay.table.TunnelSwitch;
import skep.core.store.ClusterState;
import skep.core.store.NodeReservations;
import skep.core.store.TaskSize;
import skep.core.upgrade.EarlierReservations;
import skep.core.volumes.VolumeFacts;
import skep.model.Constraint;
import skep.model.GenericResource;
import skep.model.Network;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.Platform;
import skep.model.PortConfig;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TunnelUse;
import skep.model.Volume.Storage;
import skep.spec.DataMounts;

/// A reason to refuse a node, for one group of equal tasks.
sealed interface NodeFilter {

  /// Whether the node can run another task of the group.
  boolean check(NodeLoad load);

  /// Swarm's text when `nodes` nodes were refused.
  String explain(int nodes);

  /// The filters that apply to `task`, in Swarm's order.
  static List<NodeFilter> of(ClusterState state, Task task) {
    var filters = new ArrayList<NodeFilter>();
    filters.add(new Open(NodeReboots.closedTo(state, task)));
    var reserved = EarlierReservations.withoutSoftLimit(state, task);
    if (!reserved.equals(ResourceLimits.NONE)) {
      filters.add(new Reservations(reserved));
    }
    var placement = task.spec().placement();
    if (!placement.constraints().isEmpty()) {
      filters.add(Constraints.of(placement.constraints()));
    }
    if (!placement.platforms().isEmpty()) {
      filters.add(new Platforms(placement.platforms()));
    }
    state
        .service(task.serviceId())
        .map(service -> DeviceNeeds.of(service, task.spec()))
        .filter(needs -> !needs.required().isEmpty())
        .ifPresent(needs -> filters.add(new Devices(needs)));
    if (!task.networks().isEmpty()) {
      filters.add(new Networks());
    }
    if (needsTunnel(state, task)) {
      filters.add(new Encryption());
    }
    if (DataMounts.hasVolumes(task.spec())) {
      addVolumes(new VolumeFacts(state), task, filters);
    }
    var ports = NodeReservations.hostPortsOf(task.endpoint().ports());
    if (!ports.isEmpty()) {
      filters.add(new HostPorts(ports));
    }
    if (placement.maxReplicas() > 0) {
      filters.add(new MaxReplicas(placement.maxReplicas()));
    }
    ServiceCluster.of(state, task)
        .ifPresent(it -> filters.add(new Apart(it.takenNodes(task.name()), it.name())));
    filters.add(new SessionRoom(TaskSize.bytes(task.spec())));
    return filters;
  }

  private static void addVolumes(VolumeFacts facts, Task task, List<NodeFilter> filters) {
    for (var mount : task.spec().containerSpec().mounts()) {
      if (!DataMounts.isNamedVolume(mount) || DataMounts.spec(mount).hasDriverConfig()) {
        continue;
      }
      var name = DataMounts.use(mount, task, facts.state().service(task.serviceId())).name();
      boolean isDefined =
          facts.volume(name).filter(volume -> volume.spec().hasDriverConfig()).isPresent();
      if (!isDefined && task.slot() > 0 && facts.ownStorage(name) == Storage.SHARED) {
        filters.add(new SharedVolume(name, facts.copies(name).keySet()));
      }
    }
  }

  private static String onNodes(String reason, int nodes) {
    return reason + " on " + nodes + (nodes == 1 ? " node" : " nodes");
  }

  /// The node takes work and is active, or it is rebooting and the task needs it.
  ///
  /// @param rebootingIds of the rebooting nodes that the task does not need
  record Open(List<String> rebootingIds) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return load.isOpen() && !rebootingIds.contains(load.node().id());
    }

    @Override
    public String explain(int nodes) {
      return nodes + (nodes == 1 ? " node" : " nodes") + " not available for new tasks";
    }
  }

  /// The node has enough unreserved resources; limits do not count.
  record Reservations(ResourceLimits wanted) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return wanted.nanoCpus() <= load.freeNanoCpus()
          && wanted.memoryBytes() <= Math.max(0, load.freeMemoryBytes())
          && GenericResource.take(load.freeGeneric(), wanted.generic()).isPresent();
    }

    @Override
    public String explain(int nodes) {
      return onNodes("insufficient resources", nodes);
    }
  }

  /// @param isReadable whether all constraints could be parsed; if not, no node matches
  record Constraints(List<Constraint> all, boolean isReadable) implements NodeFilter {
    static Constraints of(List<String> texts) {
      var parsed = texts.stream().flatMap(text -> Constraint.parse(text).stream()).toList();
      return new Constraints(parsed, parsed.size() == texts.size());
    }

    @Override
    public boolean check(NodeLoad load) {
      if (!isReadable) {
        return false;
      }
      for (var constraint : all) {
        if (!constraint.isMetBy(load.node())) {
          return false;
        }
      }
      return true;
    }

    @Override
    public String explain(int nodes) {
      return onNodes("scheduling constraints not satisfied", nodes);
    }
  }

  /// The node has one of the image's platforms. A node with an unknown platform passes.
  record Platforms(List<Platform> any) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return NodePlatforms.hasAny(any, load.node());
    }

    @Override
    public String explain(int nodes) {
      return onNodes("unsupported platform", nodes);
    }
  }

  /// The node has the task's devices.
  record Devices(DeviceNeeds needs) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return needs.allows(load.node());
    }

    @Override
    public String explain(int nodes) {
      return onNodes(needs.text() + " missing", nodes);
    }
  }

  /// The node is one on which the task can run beside the services that it is tied to.
  record Beside(Set<String> nodeIds, String services) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return nodeIds.contains(load.node().id());
    }

    @Override
    public String explain(int nodes) {
      return onNodes("must run with " + services + ", so not", nodes);
    }
  }

  /// The node has no other member of the task's cluster.
  record Apart(Set<String> takenIds, String cluster) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return !takenIds.contains(load.node().id());
    }

    @Override
    public String explain(int nodes) {
      return onNodes("another member of cluster " + cluster, nodes);
    }
  }

  /// The node can have overlay networks.
  record Networks() implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return load.node().description().dataPath().isPresent();
    }

    @Override
    public String explain(int nodes) {
      return onNodes("no overlay networks (skep doctor says why)", nodes);
    }
  }

  /// Whether the task's traffic to another node would be encrypted, and there is such a node.
  private static boolean needsTunnel(ClusterState state, Task task) {
    boolean isEncrypted =
        task.networks().stream()
                .flatMap(each -> state.object(Network.KIND, each.network().id()).stream())
                .anyMatch(state::encrypts)
            || (state.tunnelUse().includes(TunnelUse.PORTS)
                && task.endpoint().ports().stream().anyMatch(port -> !port.isHostMode()));
    return isEncrypted
        && state.hasSeveralHosts()
        && state.nodes().values().stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .skip(1)
            .findAny()
            .isPresent();
  }

  /// The node has WireGuard.
  record Encryption() implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return TunnelSwitch.lackOf(load.node()).isEmpty();
    }

    @Override
    public String explain(int nodes) {
      return onNodes("no WireGuard tunnel (install wireguard-tools, or see skep status)", nodes);
    }
  }

  /// The node has a shared volume that the task knows by name only. Any other Engine would create
  /// an empty local one.
  record SharedVolume(String name, Set<String> nodeIds) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return nodeIds.contains(load.node().id());
    }

    @Override
    public String explain(int nodes) {
      return onNodes("shared volume " + name + " is not defined", nodes);
    }
  }

  /// No other task on the node uses one of these host-mode ports.
  record HostPorts(List<PortConfig> ports) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return ports.stream().noneMatch(load::isPortUsed);
    }

    @Override
    public String explain(int nodes) {
      return onNodes("host-mode port already in use", nodes);
    }
  }

  /// The node's tasks stay small enough for the one message that assigns them all.
  record SessionRoom(long bytes) implements NodeFilter {
    /// For live tasks; the message has room for their history too.
    private static final long BYTES_MAX = 8_000_000;

    @Override
    public boolean check(NodeLoad load) {
      return load.taskBytes() + bytes <= BYTES_MAX;
    }

    @Override
    public String explain(int nodes) {
      return "limit of 8 MB of task specs reached on %d %s"
          .formatted(nodes, nodes == 1 ? "node" : "nodes");
    }
  }

  /// The node has fewer live tasks of the service than this limit.
  record MaxReplicas(long limit) implements NodeFilter {
    @Override
    public boolean check(NodeLoad load) {
      return load.serviceTasks() < limit;
    }

    @Override
    public String explain(int nodes) {
      return "max replicas per node limit exceed";
    }
  }
}
