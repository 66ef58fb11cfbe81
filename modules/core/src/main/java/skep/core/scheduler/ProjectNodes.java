package skep.core.scheduler;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.core.devices.DeviceNeeds;
import skep.core.members.ServiceCluster;
import skep.core.scheduler.ProjectTally.Measure;
import skep.core.scheduler.ProjectTally.Share;
import skep.core.store.ClusterState;
import skep.core.upgrade.EarlierReservations;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.TiedGroup;
import skep.core.volumes.VolumeFacts;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.spec.DataMounts.Scope;

/// Chooses among equally suitable nodes so that a project of `skep up` depends on one host. Nothing
/// about the choice is stored: the project's node is where its data and its other services are.
///
/// Constraints written by `up` would replace tasks and prevent failover.
final class ProjectNodes {
  private final VolumeFacts facts;
  private final ClusterState state;
  private final Service service;
  private final Task task;

  private final ProjectTally tally;

  /// The peers that the tally lacks.
  private final List<Share> ofTied;

  private ProjectNodes(VolumeFacts facts, ProjectTally tally, Service service, Task task) {
    this.facts = facts;
    this.state = facts.state();
    this.tally = tally;
    this.task = task;
    this.service = service;
    tally.update(facts, service.stack());
    this.ofTied =
        tied(facts, service).flatMap(other -> ProjectTally.shares(facts, other).stream()).toList();
  }

  /// The other services of the project that run on one node, and those that this one is tied to.
  private static Stream<Service> peers(VolumeFacts facts, Service service) {
    return Stream.concat(
        facts.state().services().values().stream()
            .filter(
                other -> !other.id().equals(service.id()) && isOfProject(facts, service, other)),
        tied(facts, service));
  }

  private static Stream<Service> tied(VolumeFacts facts, Service service) {
    return TiedGroup.of(facts, service).stream()
        .flatMap(group -> group.members().stream())
        .filter(other -> !other.id().equals(service.id()) && !isOfProject(facts, service, other));
  }

  private static boolean isOfProject(VolumeFacts facts, Service service, Service other) {
    return other.stack().equals(service.stack()) && staysTogether(facts, other);
  }

  private long ofPeers(Measure measure, NodeLoad load) {
    var id = load.node().id();
    return tally.ofOthers(service, measure, id) + ProjectTally.sum(ofTied, measure, id);
  }

  /// Whether the service belongs to a project and has no replicas to spread.
  static boolean staysTogether(VolumeFacts facts, Service service) {
    var mode = service.spec().mode();
    return service.rules().staysTogether()
        && !ServiceCluster.isMember(service)
        && mode.isReplicated()
        && (mode.replicas() <= 1
            || facts.mounts(service, 1).stream()
                .anyMatch(user -> user.use().scope() == Scope.SERVICE && facts.needsHome(user)));
  }

  /// Whether the task runs beside another service of its project, and is meant to.
  static boolean hasCompany(VolumeFacts facts, Service service, Task task) {
    return staysTogether(facts, service)
        && peers(facts, service)
            .anyMatch(peer -> ProjectTally.position(facts.state(), peer).equals(task.nodeId()));
  }

  /// @param suitable not empty, in the order of their ids
  /// @param claim returns the memory by which a task counts
  static NodeLoad choose(
      VolumeFacts facts,
      ProjectTally tally,
      Service service,
      Task task,
      List<NodeLoad> suitable,
      ToLongFunction<Task> claim) {
    return suitable.size() == 1
        ? suitable.getFirst()
        : new ProjectNodes(facts, tally, service, task).choose(suitable, claim);
  }

  /// Each rule decides only among the nodes that the rules before it rank equal.
  private NodeLoad choose(List<NodeLoad> suitable, ToLongFunction<Task> claim) {
    var previous =
        ProjectTally.newest(
            state, service, old -> old.slot() == task.slot() && HomeSearch.hasStarted(old));
    var nodes = nodeOf(previous.filter(this::isRestartOf), withoutRoomOfOthers(suitable));
    var devices = DeviceNeeds.of(service, task.spec());
    nodes = best(nodes, load -> devices.isMetBy(load.node()) ? 1 : 0);
    nodes = best(nodes, load -> ofPeers(Measure.HOME, load));
    nodes = best(nodes, load -> ofPeers(Measure.POSITION, load));
    nodes = nodeOf(previous, nodes);
    nodes = best(nodes, load -> ofPeers(Measure.LAST_NODE, load));
    return withRoomForTheRest(nodes, claim).getFirst();
  }

  /// A restart stays on its node, which has the image and the stopped container.
  private boolean isRestartOf(Task previous) {
    return previous.spec().containerSpec().equals(task.spec().containerSpec());
  }

  /// The first service of a project chooses for all: a node that most of the waiting ones can use,
  /// that has room for them together, and whose memory they would fill least.
  private List<NodeLoad> withRoomForTheRest(List<NodeLoad> nodes, ToLongFunction<Task> claim) {
    if (nodes.size() == 1) {
      return nodes;
    }
    var peers = peers(facts, service).toList();
    var waiting = Stream.concat(Stream.of(service), peers.stream()).flatMap(this::waiting).toList();
    var filters = waiting.stream().map(each -> NodeFilter.of(state, each)).toList();
    var devices = peers.stream().map(DeviceNeeds::of).toList();
    var usable = best(nodes, load -> filters.stream().filter(all -> passes(load, all)).count());
    usable = best(usable, load -> devices.stream().filter(d -> d.isMetBy(load.node())).count());
    usable = best(usable, load -> hasRoomWith(load, waiting) ? 1 : 0);
    long bytes = claim.applyAsLong(task) + waiting.stream().mapToLong(claim).sum();
    return best(usable, load -> -load.memoryShare(bytes));
  }

  /// A preference must not take the room of a waiting service whose data or constraints leave it no
  /// other node.
  private List<NodeLoad> withoutRoomOfOthers(List<NodeLoad> nodes) {
    if (task.spec().resources().reservations().equals(ResourceLimits.NONE)) {
      return nodes;
    }
    var own = EarlierReservations.withoutSoftLimit(state, task);
    return best(
        nodes,
        load ->
            own.nanoCpus() + ofPeers(Measure.BOUND_CPUS, load) <= load.freeNanoCpus()
                    && own.memoryBytes() + ofPeers(Measure.BOUND_MEMORY, load)
                        <= load.freeMemoryBytes()
                ? 1
                : 0);
  }

  private Stream<Task> waiting(Service peer) {
    return state.tasksOfService(peer.id()).values().stream()
        .filter(other -> other.isLive() && other.nodeId().isEmpty())
        .filter(other -> !other.id().equals(task.id()));
  }

  private boolean hasRoomWith(NodeLoad load, List<Task> others) {
    var reserved =
        Stream.concat(Stream.of(task), others.stream())
            .map(each -> EarlierReservations.withoutSoftLimit(state, each))
            .toList();
    return reserved.stream().mapToLong(ResourceLimits::nanoCpus).sum() <= load.freeNanoCpus()
        && reserved.stream().mapToLong(ResourceLimits::memoryBytes).sum() <= load.freeMemoryBytes();
  }

  private static boolean passes(NodeLoad load, List<NodeFilter> filters) {
    return filters.stream().allMatch(filter -> filter.check(load));
  }

  /// The task's node, if it is one of `nodes`; else all of them.
  private static List<NodeLoad> nodeOf(Optional<Task> task, List<NodeLoad> nodes) {
    var id = task.flatMap(Task::nodeId);
    return best(nodes, load -> id.equals(Optional.of(load.node().id())) ? 1 : 0);
  }

  private static List<NodeLoad> best(List<NodeLoad> nodes, ToLongFunction<NodeLoad> score) {
    long[] scores = nodes.stream().mapToLong(score).toArray();
    long highest = Arrays.stream(scores).max().orElseThrow();
    return IntStream.range(0, scores.length)
        .filter(index -> scores[index] == highest)
        .mapToObj(nodes::get)
        .toList();
  }
}
