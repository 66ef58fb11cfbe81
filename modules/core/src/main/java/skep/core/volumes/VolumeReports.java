package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.Limits;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.VolumeRound;

/// When the nodes' lists of volumes are written to the log.
public final class VolumeReports {
  private VolumeReports() {}

  /// Whether a node's list has to be written.
  public static boolean isNews(
      ClusterState state,
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds) {
    return state.node(nodeId).isPresent()
        && state
            .object(NodeVolumes.KIND, nodeId)
            .map(stored ->
                stored.isOutdated()
                    || !stored.copies().equals(stillBehind(state, nodeId, copies))
                    || !stored.rounds().equals(rounds(state, nodeId, rounds))
                    || !stored.engineId().equals(engineId.map(Limits::shortened)))
            .orElse(true);
  }

  /// Ends the decision to set a node's copy aside if the node's first report after the log went
  /// back shows another marker. The other side of a recovery has then used the copy as its home, so
  /// a prune must not delete it. Call this before the report is written.
  public static void keepReusedCopies(
      Draft draft, String nodeId, SortedMap<String, VolumeCopy> copies, Instant now) {
    var facts = new VolumeFacts(draft.state());
    if (facts.state().node(nodeId).filter(facts::isOutdated).isEmpty()) {
      return;
    }
    for (var volume : facts.state().all(Volume.KIND).values()) {
      var marker = Optional.ofNullable(copies.get(volume.name())).flatMap(VolumeCopy::marker);
      if (volume.isSetAsideOn(nodeId)
          && volume.divergedOn(nodeId).isEmpty()
          && marker.isPresent()
          && !marker.equals(facts.marker(nodeId, volume.name()))) {
        var others = volume.setAside().stream().filter(it -> !it.nodeId().equals(nodeId)).toList();
        draft.put(volume.withSetAside(others).withUpdatedAt(now));
      }
    }
  }

  /// A node's report as it is written.
  public static NodeVolumes stored(
      ClusterState state,
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds,
      Instant now) {
    var id = engineId.map(Limits::shortened);
    var deleted = DeletedVolumes.noted(new VolumeFacts(state), nodeId, copies.keySet(), id, now);
    var own = stillBehind(state, nodeId, copies);
    return new NodeVolumes(
        nodeId, Version.NONE, now, own, false, id, deleted, rounds(state, nodeId, rounds));
  }

  /// The known rounds stay until the node has read its copy store.
  private static List<VolumeRound> rounds(
      ClusterState state, String nodeId, Optional<List<VolumeRound>> reported) {
    return reported.orElse(new VolumeFacts(state).newer().roundsOn(nodeId)).stream()
        .limit(Limits.ENTRIES_MAX)
        .toList();
  }

  /// Returns the reported volumes, and keeps the flag of those that are still behind a copy. A
  /// restarted daemon may report before it has received its claims, and that report must not let
  /// the waiting tasks start.
  private static SortedMap<String, VolumeCopy> stillBehind(
      ClusterState state, String nodeId, SortedMap<String, VolumeCopy> copies) {
    var facts = new VolumeFacts(state);
    var stored = bounded(state, copies);
    stored.replaceAll((name, copy) ->
        facts.copy(nodeId, name).filter(copy.asBehind()::equals).isPresent()
                && facts.newer().roundsOf(name).anyMatch(round -> RoundRules.isNewer(round, copy))
            ? copy.asBehind()
            : copy);
    return stored;
  }

  /// What is stored of a list. A long one would not fit into an entry of the log, and is reduced to
  /// the volumes that the swarm uses.
  public static SortedMap<String, VolumeCopy> bounded(
      ClusterState state, SortedMap<String, VolumeCopy> copies) {
    var stored = new TreeMap<>(copies);
    if (stored.size() > Limits.ENTRIES_MAX) {
      var facts = new VolumeFacts(state);
      stored
          .keySet()
          .removeIf(name -> facts.volume(name).isEmpty() && facts.usersOf(name).isEmpty());
    }
    return stored;
  }

  /// After the log went back, any home may have moved since. Marks all lists as outdated and all
  /// homes as in doubt, and withdraws the tasks that were about to start on them.
  public static void distrust(Draft draft, Instant now) {
    var state = draft.state();
    var facts = new VolumeFacts(state);
    CopyJobs.withdraw(draft, now);
    for (var nodeId : state.nodes().keySet()) {
      var copies =
          state.object(NodeVolumes.KIND, nodeId).map(NodeVolumes::copies).orElseGet(TreeMap::new);
      var rounds = facts.newer().roundsOn(nodeId);
      draft.put(
          new NodeVolumes(
              nodeId, Version.NONE, now, copies, true, Optional.empty(), new TreeMap<>(), rounds));
      facts.heldOn(nodeId).stream()
          .filter(task -> task.state() != TaskState.RUNNING)
          .forEach(task -> draft.put(task.withDesiredState(TaskState.SHUTDOWN).withUpdatedAt(now)));
    }
    for (var volume : state.all(Volume.KIND).values()) {
      var homes =
          volume.homes().stream().map(home -> home.withIsInDoubt(true).withIsFixed(true)).toList();
      draft.put(volume.withHomes(homes).withUpdatedAt(now));
    }
  }
}
