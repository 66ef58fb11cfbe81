package skep.core.volumes;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;

/// Brings a stored volume in line with what nodes report.
public final class HomeUpdates {
  /// Above this number, a home forgets its oldest removed services; each `skep run` adds one.
  private static final int SERVICES_MAX = 32;

  private final VolumeFacts facts;
  private final ClusterState state;
  private final String name;
  private final Instant now;

  private HomeUpdates(VolumeFacts facts, String name, Instant now) {
    this.facts = facts;
    this.state = facts.state();
    this.name = name;
    this.now = now;
  }

  /// @return an equal volume if nothing has to change
  public static Volume updated(VolumeFacts facts, Volume volume, Instant now) {
    return new HomeUpdates(facts, volume.name(), now).updated(volume);
  }

  /// The volume after a copy of this node's whole host has appeared, which reports no volumes.
  public static Volume cloned(VolumeFacts facts, Volume volume, String nodeId, Instant now) {
    return volume
        .homeOn(nodeId)
        .filter(new HomeUpdates(facts, volume.name(), now)::isCurrent)
        .map(home -> volume.plusHome(aheadOfClone(home)))
        .orElse(volume);
  }

  private Volume updated(Volume before) {
    var volume =
        before.withSetAside(
            before.setAside().stream()
                .filter(copy -> isLeftOver(copy) || isBeingReplaced(copy))
                .toList());
    if (facts.ownStorage(name) != Storage.LOCAL) {
      return volume.withHomes(List.of());
    }
    // A move changes its homes together, or takes the target's higher generation back.
    boolean isInstalling =
        new CopyFacts(facts)
            .runningMove(name)
            .filter(move -> move.phase().isInstalling())
            .isPresent();
    for (var home : before.homes()) {
      var successor = isInstalling ? Optional.<Node>empty() : successor(volume, home);
      volume =
          successor.isPresent()
              ? moved(volume, home, successor.get())
              : volume.plusHome(refreshed(home));
    }
    return volume;
  }

  /// During an installation its node may report no volume. The mark must pass to the replaced data.
  private boolean isBeingReplaced(SetAside copy) {
    return copy.divergedAt().isPresent()
        && new CopyFacts(facts)
            .runningMove(name)
            .filter(move -> move.target().nodeId().equals(copy.nodeId()))
            .isPresent();
  }

  /// A copy that a replica uses again is its data now, and must not be pruned later.
  private boolean isLeftOver(SetAside copy) {
    return state
            .node(copy.nodeId())
            .filter(node ->
                !facts.hasReported(node)
                    || !VolumeFacts.isReady(node)
                    || facts.copy(node.id(), name).isPresent())
            .isPresent()
        && facts
            .tasksOn(copy.nodeId(), name)
            .noneMatch(task ->
                task.isLive()
                    && facts.mounts(task).stream()
                        .anyMatch(user -> user.volume().equals(name) && !facts.needsHome(user)));
  }

  /// The node to which the home moves by itself: one with a higher generation, after the log went
  /// back, or the same host under a new node id.
  private Optional<Node> successor(Volume volume, Home home) {
    long known = Math.max(home.marker().generation(), generation(home.nodeId(), home));
    var rivals = rivals(home).stream().filter(node -> volume.homeOn(node.id()).isEmpty()).toList();
    long highest = rivals.stream().mapToLong(node -> generation(node.id(), home)).max().orElse(0);
    var best = rivals.stream().filter(node -> generation(node.id(), home) == highest).toList();
    if (highest > known) {
      return best.stream().max(Comparator.comparing(Node::createdAt));
    }
    var rejoined =
        best.stream().filter(node -> highest == known && hasRejoinedAs(home, node)).toList();
    return rejoined.size() == 1 ? Optional.of(rejoined.getFirst()) : Optional.empty();
  }

  /// Other nodes with this data in at least the home's generation.
  private List<Node> rivals(Home home) {
    return state.nodes().values().stream()
        .filter(node -> !node.id().equals(home.nodeId()))
        .filter(node -> generation(node.id(), home) >= home.marker().generation())
        .toList();
  }

  /// 0 if the node has no copy of this data.
  private long generation(String nodeId, Home home) {
    return facts
        .marker(nodeId, name)
        .filter(marker -> marker.id().equals(home.marker().id()))
        .map(Marker::generation)
        .orElse(0L);
  }

  /// While the old node is only Down, another host with its marker may be a clone of its disk.
  private boolean hasRejoinedAs(Home home, Node node) {
    return VolumeFacts.isReady(node)
        && state
            .node(home.nodeId())
            .map(old ->
                old.status().state() == NodeState.DOWN
                    && old.hostname().equals(node.hostname())
                    && !node.createdAt().isBefore(old.createdAt()))
            .orElse(true);
  }

  private Volume moved(Volume volume, Home home, Node node) {
    var marker = facts.marker(node.id(), name).orElseThrow();
    var next =
        home.withNodeId(node.id()).withMarker(marker).withState(HomeState.MARKED).withSince(now);
    var moved = volume.minusHome(home.nodeId()).plusHome(refreshed(next));
    // This swarm may have written to the old home, unless its tasks have waited for this report.
    boolean isDiverged = !home.isInDoubt() || facts.isInUseOn(home.nodeId(), name);
    var divergedAt = Optional.of(now).filter(_ -> isDiverged);
    return marker.equals(home.marker())
        ? moved
        : moved.plusSetAside(new SetAside(home.nodeId(), home.nodeName(), now, divergedAt));
  }

  private Home refreshed(Home before) {
    var node = state.node(before.nodeId());
    boolean isReady = node.filter(VolumeFacts::isReady).isPresent();
    var home =
        advanced(before, isReady)
            .withNodeName(node.map(Node::name).orElse(before.nodeName()))
            .withServices(recent(before.services()))
            .withIsInDoubt(before.isInDoubt() && !facts.awaitedNodes().isEmpty());
    boolean isCloned =
        isReady
            && isCurrent(home)
            && rivals(home).stream()
                .anyMatch(other ->
                    VolumeFacts.isReady(other)
                        && generation(other.id(), home) == home.marker().generation());
    return isCloned ? aheadOfClone(home) : home;
  }

  /// Whether the home's node is known to have the newest data.
  private boolean isCurrent(Home home) {
    return !home.isInDoubt()
        && !facts.newer().wentBack(name, home)
        && generation(home.nodeId(), home) == home.marker().generation();
  }

  /// A clone falls behind from now on, and must not pass for the home later.
  private static Home aheadOfClone(Home home) {
    return home.withMarker(new Marker(home.marker().id(), home.marker().generation() + 1))
        .withState(HomeState.EXISTING);
  }

  /// Moves the state from NEW over EXISTING to MARKED.
  private Home advanced(Home home, boolean isReady) {
    var marker =
        facts
            .marker(home.nodeId(), name)
            .filter(found -> found.generation() >= home.marker().generation())
            .filter(
                found -> home.state() != HomeState.MARKED || found.id().equals(home.marker().id()));
    if (marker.isPresent()) {
      return home.withMarker(marker.get()).withState(HomeState.MARKED);
    }
    if (home.state() != HomeState.NEW) {
      return home;
    }
    if (facts.copy(home.nodeId(), name).isPresent() || hasRunAt(home)) {
      return home.withState(HomeState.EXISTING);
    }
    return home.withIsFixed(home.isFixed() || (!isReady && facts.isInUseOn(home.nodeId(), name)));
  }

  /// A node reports by itself that it has created a volume. Until then, a task's container proves
  /// it. Not for a chosen home: earlier tasks had another volume.
  private boolean hasRunAt(Home home) {
    return !home.isFixed()
        && facts
            .tasksOn(home.nodeId(), name)
            .filter(task -> home.services().contains(task.serviceName()))
            .filter(task -> task.isLive() || !task.updatedAt().isBefore(home.since()))
            .anyMatch(task ->
                task.state() == TaskState.RUNNING || task.status().containerStatus().isPresent());
  }

  private List<String> recent(List<String> services) {
    var forgotten =
        services.stream()
            .filter(service -> !state.serviceIds().containsKey(service))
            .limit(Math.max(0, services.size() - SERVICES_MAX))
            .toList();
    return services.stream().filter(service -> !forgotten.contains(service)).toList();
  }
}
