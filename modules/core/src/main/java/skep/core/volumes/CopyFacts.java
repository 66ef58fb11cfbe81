package skep.core.volumes;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.RetiredCopy;
import skep.model.Service;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.Task;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;

/// Queries about moves and standby copies. A home is identified by the volume's name and the id of
/// its marker, which stays when the home moves.
public record CopyFacts(VolumeFacts volumes) {
  public CopyFacts(ClusterState state) {
    this(new VolumeFacts(state));
  }

  public ClusterState state() {
    return volumes.state();
  }

  public Stream<VolumeMove> runningMoves() {
    return state().all(VolumeMove.KIND).values().stream().filter(move -> !move.phase().isOver());
  }

  /// At most one move of a name runs at a time.
  public Optional<VolumeMove> runningMove(String name) {
    return runningMoves().filter(move -> move.volumes().containsKey(name)).findFirst();
  }

  /// The running move, or else the newest.
  public Optional<VolumeMove> lastMove(String name) {
    return runningMove(name)
        .or(() ->
            state().all(VolumeMove.KIND).values().stream()
                .filter(move -> move.volumes().containsKey(name))
                .max(Comparator.comparing(VolumeMove::createdAt)));
  }

  /// The move because of which no task of `user` may run.
  public Optional<VolumeMove> hold(VolumeUser user) {
    return runningMove(user.volume())
        .filter(move -> move.phase().isHolding())
        .filter(move ->
            volumes.homeOf(user).isEmpty()
                || volumes.homeOf(user).equals(home(move.volumes(), user.volume())));
  }

  /// The move because of which the task may not run.
  public Optional<VolumeMove> hold(Task task) {
    return state().all(VolumeMove.KIND).isEmpty()
        ? Optional.empty()
        : volumes.needs(task).stream().flatMap(user -> hold(user).stream()).findFirst();
  }

  /// The move that takes the data of the task's [TiedGroup] away from the task's node.
  public Optional<VolumeMove> holdOfTied(Task task) {
    if (runningMoves().noneMatch(move -> move.phase().isHolding())) {
      return Optional.empty();
    }
    return TiedGroup.of(volumes, task).stream()
        .flatMap(group -> group.located(volumes).stream())
        .filter(found -> task.nodeId().equals(Optional.of(found.home().nodeId())))
        .flatMap(found -> hold(found.user()).stream())
        .filter(move -> !task.nodeId().equals(Optional.of(move.target().nodeId())))
        .findFirst();
  }

  /// The services of these homes, and those that are tied to them.
  public List<Service> servicesWithTied(SortedMap<String, Home> homes) {
    var byName = new TreeMap<String, Service>();
    for (var service : services(homes)) {
      TiedGroup.of(volumes, service)
          .map(TiedGroup::members)
          .orElse(List.of(service))
          .forEach(member -> byName.put(member.name(), member));
    }
    return List.copyOf(byName.values());
  }

  /// The home that one of these markers means. A home that has no data yet may change its id.
  public Optional<Home> home(SortedMap<String, Marker> markers, String name) {
    var homes = volumes.homes(name);
    return Optional.ofNullable(markers.get(name))
        .flatMap(marker ->
            homes.stream()
                .filter(home -> homes.size() == 1 || home.marker().id().equals(marker.id()))
                .findFirst());
  }

  /// By volume name; without the volumes that have no home.
  public SortedMap<String, Home> homes(SortedMap<String, Marker> markers) {
    var homes = new TreeMap<String, Home>();
    markers.keySet().forEach(name -> home(markers, name).ifPresent(home -> homes.put(name, home)));
    return homes;
  }

  public static SortedMap<String, Marker> markers(SortedMap<String, Home> homes) {
    var markers = new TreeMap<String, Marker>();
    homes.forEach((name, home) -> markers.put(name, home.marker()));
    return markers;
  }

  /// Whether the node's last report shows the marked data of this home.
  public boolean hasData(String name, Home home) {
    return home.state() == HomeState.MARKED
        && volumes.marker(home.nodeId(), name).equals(Optional.of(home.marker()));
  }

  /// Whether the home [#hasData], and no copy is newer.
  public boolean hasCurrentData(String name, Home home) {
    return hasData(name, home) && !volumes.newer().wentBack(name, home);
  }

  /// Whether the home [#hasCurrentData], or has a volume that it is about to mark.
  public boolean isIntact(String name, Home home) {
    return hasCurrentData(name, home)
        || (home.state() == HomeState.EXISTING && volumes.copy(home.nodeId(), name).isPresent());
  }

  /// Whether the home's node is ready, and reports that its volume is gone or has other data.
  public boolean isMissing(String name, Home home) {
    return state()
            .node(home.nodeId())
            .filter(VolumeFacts::isReady)
            .filter(volumes::hasReported)
            .isPresent()
        && home.state() != HomeState.NEW
        && !home.isInDoubt()
        && !isIntact(name, home)
        && !volumes.newer().wentBack(name, home);
  }

  /// Whether the data of all these homes can be read now, and is known to be the current data.
  public boolean areAvailable(SortedMap<String, Home> homes) {
    return homes.entrySet().stream()
        .allMatch(each ->
            isReady(each.getValue().nodeId())
                && !each.getValue().isInDoubt()
                && hasCurrentData(each.getKey(), each.getValue()));
  }

  /// Whether one of these homes was replaced, so that its copies must keep the earlier data.
  public static boolean isPaused(Collection<Home> homes) {
    return homes.stream().anyMatch(home -> home.pausedAt().isPresent());
  }

  public boolean isReady(String nodeId) {
    return state().node(nodeId).filter(VolumeFacts::isReady).isPresent();
  }

  /// Whether the node is Down or was removed. A node that only reconnects is neither this nor
  /// ready.
  public boolean isLost(String nodeId) {
    return state().node(nodeId).filter(node -> node.status().state() != NodeState.DOWN).isEmpty();
  }

  /// The volumes that have to stay on one node with this one: those that a task mounts with it,
  /// those of services that are tied to it, and so on. Stopped and removed services count. Homes
  /// that cannot have data yet do not.
  public SortedMap<String, Home> group(String name, Home home) {
    var group = new TreeMap<String, Home>();
    group.put(name, home);
    var queue = new ArrayDeque<>(List.of(name));
    while (!queue.isEmpty()) {
      var next = queue.remove();
      usedWithByRemoved(group.getOrDefault(next, home))
          .forEach((peer, other) -> {
            if (group.putIfAbsent(peer, other) == null) {
              queue.add(peer);
            }
          });
      for (var service : services(next, group.getOrDefault(next, home))) {
        var users = new ArrayList<>(volumes.mountedWith(service, next));
        TiedGroup.of(volumes, service)
            .ifPresent(tied -> tied.located(volumes).forEach(found -> users.add(found.user())));
        for (var user : users) {
          volumes
              .homeOf(user)
              .filter(other -> volumes.needsHome(user) && other.nodeId().equals(home.nodeId()))
              .filter(other -> !volumes.isUnused(user.volume(), other))
              .filter(other -> group.putIfAbsent(user.volume(), other) == null)
              .ifPresent(_ -> queue.add(user.volume()));
        }
      }
    }
    return group;
  }

  /// The other homes on the node that a removed service has used with this one. It is likely to
  /// come back, as after `stack rm`, and would be refused if they were apart.
  private SortedMap<String, Home> usedWithByRemoved(Home home) {
    var removed =
        home.services().stream().filter(name -> !state().serviceIds().containsKey(name)).toList();
    var others = new TreeMap<String, Home>();
    if (!removed.isEmpty()) {
      for (var volume : volumes.homedOn(home.nodeId())) {
        volume
            .homeOn(home.nodeId())
            .filter(other ->
                hasData(volume.name(), other) && !Collections.disjoint(other.services(), removed))
            .ifPresent(other -> others.put(volume.name(), other));
      }
    }
    return others;
  }

  /// The services that mount the data of this home, stopped ones included.
  public List<Service> services(String name, Home home) {
    return home.services().stream()
        .flatMap(service -> Stream.ofNullable(state().serviceIds().get(service)))
        .flatMap(id -> state().service(id).stream())
        .filter(service -> !volumes.mountedWith(service, name).isEmpty())
        .toList();
  }

  public List<Service> services(SortedMap<String, Home> homes) {
    var byName = new TreeMap<String, Service>();
    homes.forEach(
        (name, home) -> services(name, home).forEach(each -> byName.put(each.name(), each)));
    return List.copyOf(byName.values());
  }

  /// The first constraint of these services that the node does not meet, as `CONSTRAINT of NAME`.
  public static Optional<String> unmetConstraint(List<Service> services, Node node) {
    return services.stream()
        .flatMap(service ->
            service.spec().taskTemplate().placement().constraints().stream()
                .filter(each -> !Constraint.allMet(List.of(each), node))
                .map(each -> each + " of " + service.name()))
        .findFirst();
  }

  /// The tasks at these homes that mount one of the volumes, including ended ones.
  public List<Task> tasks(SortedMap<String, Home> homes) {
    var byId = new TreeMap<String, Task>();
    homes.forEach((name, home) ->
        volumes.tasksOn(home.nodeId(), name).forEach(task -> byId.put(task.id(), task)));
    return List.copyOf(byId.values());
  }

  public Collection<Standby> standbys() {
    return state().all(Standby.KIND).values();
  }

  /// The standby of this home.
  public Optional<Standby> standby(String name, Home home) {
    return standbys().stream()
        .filter(standby -> home(standby.volumes(), name).equals(Optional.of(home)))
        .findFirst();
  }

  /// Whether the state records the copy as replaced data, as obsolete, or as a standby copy.
  public boolean isKeptOrStandby(String copyId) {
    return state().object(RetiredCopy.KIND, copyId).isPresent()
        || standbys().stream()
            .flatMap(it ->
                Stream.concat(it.target().stream(), it.copy().map(StandbyCopy::location).stream()))
            .anyMatch(at -> at.id().equals(copyId));
  }

  /// The old data of the volume in all copy stores, including [UnnamedCopies], oldest first.
  public List<RetiredCopy> replaced(String name) {
    return Stream.concat(
            state().all(RetiredCopy.KIND).values().stream(), new UnnamedCopies(this).of(name))
        .filter(copy -> !copy.isObsolete() && copy.volumes().contains(name))
        .sorted(Comparator.comparing(RetiredCopy::updatedAt))
        .toList();
  }
}
