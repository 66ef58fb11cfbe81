package skep.core.history;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.ClusterObject.Version;
import skep.model.HistoryEntry;
import skep.model.KeptWrites;
import skep.model.Limits;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Volume;

/// Compares what the old side of a recovery holds with what the recovered swarm has. Pure.
public final class OldSideWrites {
  /// A report lists at most this many volumes and this many changes, so that it fits into one small
  /// request. A host with more volumes gets several reports.
  public static final int LISTED_MAX = 25;

  /// Limits what removed nodes can make the swarm store.
  public static final int HOSTS_MAX = 200;

  private static final int NAME_CHARS_MAX = 60;

  private OldSideWrites() {}

  /// What a manager of the old side reports. Only with a leader does it know which other hosts run.
  public static List<KeptWrites> held(ClusterState state, GroupView group, Instant now) {
    var self = state.manager(group.self());
    return state.nodes().values().stream()
        .filter(node -> self.equals(Optional.of(node)) || isOnThisSide(node, group))
        .flatMap(node -> heldBy(state, node, self.equals(Optional.of(node)), now))
        .toList();
  }

  private static boolean isOnThisSide(Node node, GroupView group) {
    return group.leader().isPresent()
        && List.of(NodeState.READY, NodeState.DISCONNECTED).contains(node.status().state())
        && group.member(node).map(group::answers).orElse(true);
  }

  private static Stream<KeptWrites> heldBy(
      ClusterState state, Node node, boolean hasLog, Instant now) {
    var changes = new TreeMap<String, String>();
    HistorySeries.CHANGES.entries(state).descendingMap().values().stream()
        .limit(hasLog ? LISTED_MAX : 0)
        .forEach(entry -> changes.put(entry.id(), line(entry)));
    var parts =
        state.all(Volume.KIND).values().stream()
            .filter(volume -> volume.homeOn(node.id()).isPresent())
            .map(Volume::name)
            .gather(Gatherers.windowFixed(LISTED_MAX))
            .toList();
    return (parts.isEmpty() ? Stream.of(List.<String>of()) : parts.stream())
        .map(
            volumes -> new KeptWrites(node.id(), Version.NONE, now, node.name(), volumes, changes));
  }

  /// Returns the volumes and changes of `held` that the recovered swarm lacks, or empty if there
  /// are none. The volumes that are already stored for the host are kept, and so are its stored
  /// changes if `held` has no such changes.
  public static Optional<KeptWrites> lacked(ClusterState state, KeptWrites held) {
    var own = HistorySeries.CHANGES.entries(state);
    var changes = new TreeMap<>(held.changes());
    // A change from before this swarm's oldest entry cannot be compared.
    changes.keySet().removeIf(id -> !own.isEmpty() && id.compareTo(own.firstKey()) < 0);
    held.changes().keySet().stream()
        .flatMap(id -> state.object(HistoryEntry.KIND, id).stream())
        .forEach(entry -> changes.remove(entry.id(), line(entry)));
    var stored = state.object(KeptWrites.KIND, held.id());
    if (changes.isEmpty()) { // Only the host itself reports its log.
      stored.ifPresent(known -> changes.putAll(known.changes()));
    }
    // A full list may have left volumes out, so it stays until the operator forgets the host.
    var volumes =
        stored
            .map(KeptWrites::volumes)
            .filter(listed -> listed.size() >= LISTED_MAX)
            .orElseGet(() -> untracked(state, Stream.concat(stored.stream(), Stream.of(held))));
    return volumes.isEmpty() && changes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new KeptWrites(
                held.id(), Version.NONE, held.updatedAt(), held.name(), volumes, changes));
  }

  private static List<String> untracked(ClusterState state, Stream<KeptWrites> reports) {
    return reports
        .flatMap(report -> report.volumes().stream().filter(it -> !isTracked(state, report, it)))
        .distinct()
        .limit(LISTED_MAX)
        .toList();
  }

  /// The host's nodes in the recovered swarm. A removed host may have joined again under its name.
  public static Stream<Node> nodesOf(ClusterState state, KeptWrites held) {
    return state.nodes().values().stream()
        .filter(node ->
            node.id().equals(held.id())
                || (node.name().equals(held.name()) && node.createdAt().isAfter(held.updatedAt())));
  }

  /// Whether the host's copy is the volume's home, or diverged data with a problem of its own.
  private static boolean isTracked(ClusterState state, KeptWrites held, String name) {
    var volume = state.object(Volume.KIND, name);
    return nodesOf(state, held)
        .map(Node::id)
        .anyMatch(id ->
            volume
                .filter(it -> it.homeOn(id).isPresent() || it.divergedOn(id).isPresent())
                .isPresent());
  }

  private static String line(HistoryEntry entry) {
    return "%s %s %s at %s"
        .formatted(
            entry.action(),
            entry.objectKind(),
            Limits.shortened(entry.name(), NAME_CHARS_MAX),
            entry.time().truncatedTo(ChronoUnit.SECONDS));
  }
}
