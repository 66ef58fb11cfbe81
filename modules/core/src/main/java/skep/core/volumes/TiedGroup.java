package skep.core.volumes;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.devices.DeviceNeeds;
import skep.core.store.ClusterState;
import skep.core.volumes.ServiceTie.TieKind;
import skep.core.volumes.VolumeGroup.Located;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.Task;
import skep.spec.SharedNetwork;

/// Services that run on one node and move as one: those with [ServiceTie]s, and those that share
/// their volumes. A tie by discovery is left out if constraints or existing data keep its services
/// apart: they work without it, if badly, and [TieWarnings] reports that.
///
/// @param hubs ids of the members that own a network or watch others
/// @param allowed ids of the nodes that the constraints, devices and features of all members allow
/// @param data ids of the nodes with data of a member; several only in a group that cannot be met
public record TiedGroup(
    List<Service> members,
    SortedSet<String> hubs,
    SortedSet<String> allowed,
    SortedSet<String> data) {
  private static final Comparator<Task> BY_AGE =
      Comparator.comparing(Task::createdAt).thenComparing(Task::id);

  /// Empty if the service has no tie that can be met.
  public static Optional<TiedGroup> of(VolumeFacts facts, Service service) {
    boolean mayBeTied =
        service.rules().staysTogether()
            || SharedNetwork.owner(service.spec().taskTemplate().containerSpec()).isPresent();
    return mayBeTied
        ? Optional.ofNullable(facts.tiedGroups().get(service.id()))
            .filter(group -> !group.hubs.isEmpty())
        : Optional.empty();
  }

  public static Optional<TiedGroup> of(VolumeFacts facts, Task task) {
    return facts.state().service(task.serviceId()).flatMap(service -> of(facts, service));
  }

  /// By service id. Ties that are met now come first, so that no working one yields to a broken
  /// one.
  static SortedMap<String, TiedGroup> byService(VolumeFacts facts) {
    var ties =
        facts.ties().stream()
            .filter(tie -> !tie.member().spec().mode().isJob())
            .sorted(
                Comparator.comparing(ServiceTie::kind)
                    .thenComparing(tie -> !isMet(facts.state(), tie)))
            .toList();
    var groups = new TreeMap<String, TiedGroup>();
    for (var tie : ties) {
      var hub = withVolumePeers(facts, tie.hub(), groups);
      var both = hub.plus(withVolumePeers(facts, tie.member(), groups));
      if (tie.kind() == TieKind.NETWORK || both.isPossible()) {
        both.hubs.add(tie.hub().id());
        both.members.forEach(member -> groups.put(member.id(), both));
      }
    }
    return groups;
  }

  private static boolean isMet(ClusterState state, ServiceTie tie) {
    return lastNode(state, tie.hub()).equals(lastNode(state, tie.member()));
  }

  private static Optional<String> lastNode(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.nodeId().isPresent())
        .max(BY_AGE)
        .flatMap(Task::nodeId);
  }

  /// The service's group so far. A new one is added to `groups`.
  private static TiedGroup withVolumePeers(
      VolumeFacts facts, Service service, SortedMap<String, TiedGroup> groups) {
    var known = groups.get(service.id());
    if (known != null) {
      return known;
    }
    var group = alone(facts, service);
    for (int next = 0; next < group.members.size(); next++) {
      for (var peer : volumePeers(facts, group.members.get(next))) {
        var both = group.plus(groups.getOrDefault(peer.id(), alone(facts, peer)));
        group = both.isPossible() ? both : group;
      }
    }
    for (var member : group.members) {
      groups.put(member.id(), group);
    }
    return group;
  }

  private static List<Service> volumePeers(VolumeFacts facts, Service service) {
    return facts.mounts(service).stream()
        .filter(facts::needsHome)
        .flatMap(user -> facts.usersOf(user.volume()).stream())
        .filter(facts::needsHome)
        .map(VolumeUser::service)
        .filter(peer -> !peer.id().equals(service.id()) && !peer.spec().mode().isJob())
        .toList();
  }

  static TiedGroup alone(VolumeFacts facts, Service service) {
    var state = facts.state();
    var allowed = new TreeSet<String>();
    if (!ReplicaVolumes.needsSeveralNodes(service)) {
      var constraints = service.spec().taskTemplate().placement().constraints();
      var devices = DeviceNeeds.of(service);
      state.nodes().values().stream()
          .filter(node -> Constraint.allMet(constraints, node) && devices.allows(node))
          .forEach(node -> allowed.add(node.id()));
    }
    var data = new TreeSet<String>();
    located(facts, service).forEach(found -> data.add(found.home().nodeId()));
    if (LastNodes.matter(facts, service)) {
      // Data without a home is left behind when its node is gone.
      state.object(SlotNodes.KIND, service.name()).stream()
          .flatMap(stored -> stored.slots().stream())
          .filter(last -> last.slot() <= service.spec().mode().replicas())
          .flatMap(last -> LastNodes.node(state, last).stream())
          .filter(node -> node.spec().availability() != Availability.DRAIN)
          .map(Node::id)
          .filter(id -> allowed.contains(id))
          .forEach(data::add);
    }
    return new TiedGroup(List.of(service), new TreeSet<>(), allowed, data);
  }

  private static Stream<Located> located(VolumeFacts facts, Service service) {
    return facts.mounts(service).stream()
        .filter(facts::needsHome)
        .flatMap(user ->
            facts
                .homeOf(user)
                .filter(home -> !facts.isUnused(user.volume(), home))
                .map(home -> new Located(user, home))
                .stream());
  }

  /// The members' volumes that have a home.
  public List<Located> located(VolumeFacts facts) {
    return members.stream().flatMap(member -> located(facts, member)).toList();
  }

  TiedGroup plus(TiedGroup other) {
    var all = new ArrayList<>(members);
    other.members.stream().filter(member -> !has(member.id())).forEach(all::add);
    var both =
        new TiedGroup(
            List.copyOf(all), new TreeSet<>(hubs), new TreeSet<>(allowed), new TreeSet<>(data));
    both.hubs.addAll(other.hubs);
    both.allowed.retainAll(other.allowed);
    both.data.addAll(other.data);
    return both;
  }

  public boolean has(String serviceId) {
    return members.stream().anyMatch(member -> member.id().equals(serviceId));
  }

  /// Whether some node suits all members and has all of their data.
  public boolean isPossible() {
    return !allowed.isEmpty() && data.size() <= 1 && allowed.containsAll(data);
  }

  /// The node to which data binds the group.
  public Optional<String> dataNode() {
    return isPossible() ? data.stream().findFirst() : Optional.empty();
  }

  /// The node for `task`: that of the data, or else of the other tasks. While the group is split, a
  /// hub's node counts first, then the number of tasks.
  public Optional<String> nodeFor(ClusterState state, Task task) {
    if (!isPossible() || !data.isEmpty()) {
      return dataNode();
    }
    var newest = new TreeMap<String, Task>();
    members.stream()
        .flatMap(member -> state.tasksOfService(member.id()).values().stream())
        .filter(other -> other.isLive() && !other.name().equals(task.name()))
        .filter(other -> other.nodeId().filter(id -> allowed.contains(id)).isPresent())
        .sorted(BY_AGE)
        .forEach(other -> newest.put(other.name(), other));
    var own = state.service(task.serviceId()).flatMap(service -> lastNode(state, service));
    var nodes = newest.values().stream().map(other -> other.nodeId().orElseThrow()).toList();
    var ofHubs =
        newest.values().stream()
            .filter(other -> hubs.contains(other.serviceId()))
            .map(other -> other.nodeId().orElseThrow())
            .toList();
    return nodes.stream()
        .distinct()
        .max(
            Comparator.comparing((String id) -> ofHubs.contains(id))
                .thenComparingLong(id -> nodes.stream().filter(id::equals).count())
                .thenComparing(id -> own.equals(Optional.of(id))));
  }

  /// The names of the members besides one.
  public String others(String serviceId) {
    var names =
        members.stream()
            .filter(member -> !member.id().equals(serviceId))
            .map(Service::name)
            .sorted()
            .toList();
    return names.size() <= 3
        ? String.join(", ", names)
        : "%s, %s and %d more".formatted(names.get(0), names.get(1), names.size() - 2);
  }
}
