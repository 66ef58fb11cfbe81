package skep.cluster.manager;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.session.AgentMessage;
import skep.core.requests.ControlRequest;
import skep.model.HistoryEntry.Author;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob.CopyOutcome;

/// An input of the leader's next pass.
sealed interface LeaderInput {
  /// What the input is about, for the daemon's log.
  default String subject() {
    return switch (this) {
      case Asked asked -> "the request " + asked.request().getClass().getSimpleName();
      case Reported report -> "a report of node " + report.nodeId();
      case NodeSeen seen -> "the state of node " + seen.nodeId();
      case NodeReached reached -> "the link to node " + reached.nodeId();
      case HostCopySeen seen -> "a copy of node " + seen.nodeId();
      case ManagerSeen seen -> "the state of manager " + seen.nodeId();
      case VolumesSeen seen -> "the volumes of node " + seen.nodeId();
      case CopySeen seen -> "a copy job of node " + seen.nodeId();
      case NodeDescribed described -> "the description of node " + described.nodeId();
    };
  }

  /// @param reply completed when the request is committed or refused
  record Asked(
      String requestId,
      ControlRequest request,
      Optional<Author> author,
      CompletableFuture<String> reply)
      implements LeaderInput {}

  /// @param taken called when the statuses are committed
  record Reported(String nodeId, List<AgentMessage.Observed> statuses, Runnable taken)
      implements LeaderInput {
    public Reported {
      statuses = List.copyOf(statuses);
    }
  }

  record NodeSeen(String nodeId, NodeState state, String message, String address)
      implements LeaderInput {}

  record HostCopySeen(String nodeId, String address, boolean isPresent) implements LeaderInput {}

  record NodeReached(String nodeId, Optional<String> manager) implements LeaderInput {}

  /// @param message why the manager with this raft id has no vote; empty when nothing prevents it
  record ManagerSeen(String nodeId, String raftId, String message) implements LeaderInput {}

  record VolumesSeen(
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds)
      implements LeaderInput {}

  record CopySeen(String nodeId, CopyOutcome outcome) implements LeaderInput {}

  record NodeDescribed(String nodeId, NodeDescription description) implements LeaderInput {}
}
