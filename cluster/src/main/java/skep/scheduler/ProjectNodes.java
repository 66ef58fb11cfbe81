package skep.scheduler;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.data.volumes.HomeSearch;
import skep.data.volumes.TiedGroup;
import skep.data.volumes.VolumeFacts;
import skep.devices.DeviceNeeds;
import skep.model.ComposeLabels;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.Volume.Home;
import skep.spec.DataMounts.Scope;
import skep.store.ClusterState;

/// Chooses among equally suitable nodes so that a project of `skep up` depends on one host. Nothing
/// about the choice is stored: the project's node is where its data and its other services are.
final class ProjectNodes {
  private static final Comparator<Task> BY_AGE =
      Comparator.comparing(Task::createdAt).thenComparing(Task::id);

  private final VolumeFacts facts;
  private final ClusterState state;
  private final Service service;
  private final Task task;

  /// The other services of the project that run on one node, and those that this one is tied to.
  private final List<Service> peers;

  private ProjectNodes(VolumeFacts facts, Service service, Task task) {
    this.facts = facts;
    this.state = facts.state();
    this.task = task;
    this.service = service;
    var tied = TiedGroup.of(facts, service);
    this.peers =
        state.services().values().stream()
            .filter(other -> !other.id().equals(service.id()))
            .filter(
                other ->
                    (other.stack().equals(service.stack()) && staysTogether(facts, other))
                        || tied.filter(group -> group.has(other.id())).isPresent())
            .toList();
  }

  /// Whether the service belongs to a project and has no replicas to spread.
  static boolean staysTogether(VolumeFacts facts, Service service) {
    var mode = service.spec().mode();
    return ComposeLabels.isMarked(service.labels())
        && mode.isReplicated()
        && (mode.replicas() <= 1
            || facts.mounts(service, 1).stream()
                .anyMatch(user -> user.use().scope() == Scope.SERVICE && facts.needsHome(user)));
  }

  /// Whether the task runs beside another service of its project, and is meant to.
  static boolean hasCompany(ClusterState state, Service service, Task task) {
    var facts = new VolumeFacts(state);
    return staysTogether(facts, service) && new ProjectNodes(facts, service, task).isWithPeer();
  }

  private boolean isWithPeer() {
    return peers.stream().anyMatch(peer -> position(peer).equals(task.nodeId()));
  }

  /// @param suitable not empty, in the order of their ids
  static NodeLoad choose(VolumeFacts facts, Service service, Task task, List<NodeLoad> suitable) {
    return new ProjectNodes(facts, service, task).choose(suitable);
  }

  /// Each rule decides only among the nodes that the rules before it rank equal.
  private NodeLoad choose(List<NodeLoad> suitable) {
    var previous =
        newest(task.serviceId(), old -> old.slot() == task.slot() && HomeSearch.hasStarted(old));
    var nodes = most(withoutRoomOfOthers(suitable), nodeOf(previous.filter(this::isRestartOf)));
    var devices = DeviceNeeds.of(service, task.spec());
    nodes = best(nodes, load -> devices.isMetBy(load.node()) ? 1 : 0);
    nodes = most(nodes, peers.stream().flatMap(peer -> home(peer).stream()).toList());
    nodes = most(nodes, peers.stream().flatMap(peer -> position(peer).stream()).toList());
    nodes = most(nodes, nodeOf(previous));
    nodes = most(nodes, peers.stream().flatMap(peer -> lastNode(peer).stream()).toList());
    nodes = withRoomForTheRest(nodes);
    return best(nodes, load -> -load.tasks()).getFirst();
  }

  /// A restart stays on its node, which has the image and the stopped container.
  private boolean isRestartOf(Task previous) {
    return previous.spec().containerSpec().equals(task.spec().containerSpec());
  }

  private Optional<String> home(Service peer) {
    return facts.mounts(peer, 1).stream()
        .filter(facts::needsHome)
        .flatMap(
            user ->
                facts.homeOf(user).filter(home -> !facts.isUnused(user.volume(), home)).stream())
        .map(Home::nodeId)
        .findFirst();
  }

  /// Where the service runs. While its next task has no node yet, where it ran.
  private Optional<String> position(Service peer) {
    return newest(peer.id(), other -> other.isLive() && other.nodeId().isPresent())
        .flatMap(Task::nodeId)
        .or(() -> newest(peer.id(), Task::isLive).flatMap(_ -> lastNode(peer)));
  }

  private Optional<String> lastNode(Service peer) {
    return newest(peer.id(), HomeSearch::hasStarted).flatMap(Task::nodeId);
  }

  /// The first service of a project chooses for all: a node that most of the waiting ones can use,
  /// and that has room for them together.
  private List<NodeLoad> withRoomForTheRest(List<NodeLoad> nodes) {
    if (nodes.size() == 1) {
      return nodes;
    }
    var waiting = Stream.concat(Stream.of(service), peers.stream()).flatMap(this::waiting).toList();
    var filters = waiting.stream().map(each -> NodeFilter.of(state, each)).toList();
    var devices = peers.stream().map(DeviceNeeds::of).toList();
    var usable = best(nodes, load -> filters.stream().filter(all -> passes(load, all)).count());
    usable = best(usable, load -> devices.stream().filter(d -> d.isMetBy(load.node())).count());
    return best(usable, load -> hasRoomWith(load, waiting) ? 1 : 0);
  }

  /// A preference must not take the room of a waiting service whose data or constraints leave it no
  /// other node.
  private List<NodeLoad> withoutRoomOfOthers(List<NodeLoad> nodes) {
    if (task.spec().resources().reservations().equals(ResourceLimits.NONE)) {
      return nodes;
    }
    var bound = new TreeMap<String, List<Task>>();
    for (var peer : peers) {
      for (var other : waiting(peer).toList()) {
        var allowed =
            state.nodes().values().stream()
                .filter(node -> Constraint.allMet(other.spec().placement().constraints(), node))
                .toList();
        home(peer)
            .or(() -> allowed.stream().findFirst().filter(_ -> allowed.size() == 1).map(Node::id))
            .ifPresent(id -> bound.computeIfAbsent(id, _ -> new ArrayList<>()).add(other));
      }
    }
    return best(
        nodes, load -> hasRoomWith(load, bound.getOrDefault(load.node().id(), List.of())) ? 1 : 0);
  }

  private Stream<Task> waiting(Service peer) {
    return state.tasksOfService(peer.id()).values().stream()
        .filter(other -> other.isLive() && other.nodeId().isEmpty())
        .filter(other -> !other.id().equals(task.id()));
  }

  private boolean hasRoomWith(NodeLoad load, List<Task> others) {
    var reserved =
        Stream.concat(Stream.of(task), others.stream())
            .map(each -> NodeFilter.reservations(state, each))
            .toList();
    return reserved.stream().mapToLong(ResourceLimits::nanoCpus).sum() <= load.freeNanoCpus()
        && reserved.stream().mapToLong(ResourceLimits::memoryBytes).sum() <= load.freeMemoryBytes();
  }

  private static boolean passes(NodeLoad load, List<NodeFilter> filters) {
    return filters.stream().allMatch(filter -> filter.check(load));
  }

  private Optional<Task> newest(String serviceId, Predicate<Task> test) {
    return state.tasksOfService(serviceId).values().stream().filter(test).max(BY_AGE);
  }

  private static List<String> nodeOf(Optional<Task> task) {
    return task.flatMap(Task::nodeId).stream().toList();
  }

  /// The nodes that `votes` names most often.
  private static List<NodeLoad> most(List<NodeLoad> nodes, List<String> votes) {
    return best(nodes, load -> votes.stream().filter(load.node().id()::equals).count());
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
