package skep.core.volumes;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.TaskReason;
import skep.core.volumes.HomeSearch.AtHome;
import skep.core.volumes.HomeSearch.Nowhere;
import skep.core.volumes.HomeSearch.Undecided;
import skep.model.Constraint;
import skep.model.NodeAbility;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;

/// Volumes that must be on one node: those of one task and, through each volume that is still to be
/// created, those of the services that share it.
///
/// @param located users whose data exists, with its home
/// @param fresh users of volumes that are still to be created
/// @param undecided why the place of some data is not known
public record VolumeGroup(
    List<Located> located, List<VolumeUser> fresh, Optional<TaskReason> undecided) {
  /// A user and the home of its data.
  public record Located(VolumeUser user, Home home) {}

  public VolumeGroup {
    located = List.copyOf(located);
    fresh = List.copyOf(fresh);
  }

  /// @param needs the volumes of one task that need a home; not empty
  public static VolumeGroup of(VolumeFacts facts, List<VolumeUser> needs) {
    var located = new ArrayList<Located>();
    var fresh = new ArrayList<VolumeUser>();
    var reasons = new ArrayList<TaskReason>();
    var seen = new TreeSet<String>();
    var constraints = new LinkedHashSet<>(needs.getFirst().constraints());
    var queue = new ArrayDeque<>(needs);
    needs.forEach(user -> seen.add(key(user)));
    while (!queue.isEmpty()) {
      var user = queue.remove();
      switch (HomeSearch.find(facts, user)) {
        case Undecided(var reason) -> reasons.add(reason);
        case AtHome(var home) when !facts.isUnused(user.volume(), home) ->
            located.add(new Located(user, home));
        case AtHome _, Nowhere _ -> {
          fresh.add(user);
          for (var peer : facts.usersOf(user.volume())) {
            if (!seen.contains(key(peer)) && canJoin(facts, peer, constraints)) {
              constraints.addAll(peer.constraints());
              facts.mounts(peer.service(), peer.slot()).stream()
                  .filter(other -> facts.needsHome(other) && seen.add(key(other)))
                  .forEach(queue::add);
            }
          }
        }
      }
    }
    return new VolumeGroup(located, fresh, reasons.stream().findFirst());
  }

  private static String key(VolumeUser user) {
    return user.service().id() + " " + user.volume();
  }

  /// A service stays out if it has a home already, or if constraints keep it apart from the group.
  private static boolean canJoin(VolumeFacts facts, VolumeUser peer, Set<String> constraints) {
    var all = List.copyOf(constraints);
    return facts.needsHome(peer)
        && facts.homeOf(peer).filter(home -> !facts.isUnused(peer.volume(), home)).isEmpty()
        && facts.state().nodes().values().stream()
            .anyMatch(node -> peer.allows(node) && Constraint.allMet(all, node));
  }

  /// The node to which existing data binds the group.
  public Optional<String> nodeId() {
    return located.stream().findFirst().map(first -> first.home().nodeId());
  }

  /// Why the group cannot run however long it waits, with the ways out.
  public Optional<TaskReason> conflict(ClusterState state) {
    if (located.isEmpty()) {
      return Optional.empty();
    }
    var first = located.getFirst();
    for (var other : located) {
      if (!other.home().nodeId().equals(first.home().nodeId())) {
        return Optional.of(VolumeTexts.differentHomes(first, other));
      }
    }
    return state
        .node(first.home().nodeId())
        .flatMap(node ->
            Stream.concat(located.stream().map(Located::user), fresh.stream())
                .filter(user -> !user.allows(node))
                .findFirst()
                .map(user -> VolumeTexts.excluded(first.user().volume(), node, user)));
  }

  /// Why no task of the group may start now, with the ways out.
  public Optional<TaskReason> obstacle(VolumeFacts facts) {
    return Stream.concat(located.stream().map(Located::user), fresh.stream())
        .flatMap(user -> new CopyFacts(facts).hold(user).stream())
        .findFirst()
        .map(VolumeTexts::moving)
        .or(() -> undecided)
        .or(() -> conflict(facts.state()))
        .or(() ->
            located.stream()
                .flatMap(each -> obstacle(facts, each.user().volume(), each.home()).stream())
                .findFirst());
  }

  /// Why no task may start at this home now, with the ways out.
  public static Optional<TaskReason> obstacle(VolumeFacts facts, String name, Home home) {
    var newer = facts.newer().holding(name, home);
    if (newer.isPresent() && new CopyFacts(facts).isReady(home.nodeId())) {
      return Optional.of(VolumeTexts.wentBack(name, newer.get()));
    }

    var found = facts.state().node(home.nodeId());
    if (found.isEmpty()) {
      return Optional.of(VolumeTexts.removed(name, home.nodeName()));
    }
    var node = found.get();
    if (!NodeAbility.of(node).takesWork() || !node.takesOwnTasks()) {
      return Optional.of(VolumeTexts.unavailable(name, node));
    }
    if (home.isInDoubt()) {
      return Optional.of(VolumeTexts.awaited(name, facts.awaitedNodes()));
    }
    if (!facts.hasReported(node) || home.state() == HomeState.NEW) {
      return Optional.empty();
    }
    if (facts.copy(node.id(), name).isEmpty()) {
      return Optional.of(VolumeTexts.vanished(name, node));
    }
    return home.state() == HomeState.MARKED
            && !facts.marker(node.id(), name).equals(Optional.of(home.marker()))
        ? Optional.of(VolumeTexts.replaced(name, node))
        : Optional.empty();
  }
}
