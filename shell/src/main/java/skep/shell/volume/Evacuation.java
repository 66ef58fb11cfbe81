package skep.shell.volume;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import skep.common.MovesApi;
import skep.health.NodeData;
import skep.model.VolumeMove;
import skep.project.volume.MoveWait;
import skep.project.volume.VolumeClient;
import skep.protocol.VolumeChanges.MoveOrder;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;

/// Moves all volumes off a node before it is drained. The node stays active meanwhile, so a command
/// that fails or loses its terminal leaves every service running, and can be repeated.
///
/// @param target id of the new home; empty: the leader chooses for each group
/// @param avoid ids of other nodes that are about to be drained
public record Evacuation(CommandContext context, String nodeId, String target, List<String> avoid) {
  public static final Option FLAG =
      Option.flag("--move-volumes", "", "First move the volumes whose home it is to other nodes");

  /// One move for each group of volumes. Changes nothing; throws if one would be refused.
  public List<VolumeMove> plan() {
    var client = new VolumeClient(context);
    var moves = new ArrayList<VolumeMove>();
    var planned = new TreeSet<String>();
    for (var volume : client.all()) {
      if (isHere(volume) && !planned.contains(volume.name())) {
        moves.add(context.get(MovesApi.planMove(volume.name(), order())));
        planned.addAll(moves.getLast().volumes().keySet());
      }
    }
    return moves;
  }

  /// Returns when the services run on their new nodes.
  public void run() {
    for (var planned : plan()) {
      var begun = context.send(MovesApi.move(planned.volumes().firstKey(), order()));
      context.warn("moving " + describe(begun));
      var move = new MoveWait(context).follow(begun);
      new VolumeClient(context).reportOldCopies(move.volumes().keySet());
    }
  }

  /// `volume pgdata, wal from n1 to n2`
  public static String describe(VolumeMove move) {
    return "volume %s from %s to %s"
        .formatted(move.name(), move.sourceName(), move.target().nodeName());
  }

  /// The node's data without what would move.
  public NodeData remaining(NodeData data) {
    var volumes = data.volumes().stream().filter(volume -> !isHere(volume)).toList();
    return new NodeData(data.nodeId(), data.node(), volumes, data.tasks());
  }

  private MoveOrder order() {
    return new MoveOrder(target, nodeId, avoid);
  }

  private boolean isHere(VolumeInfo volume) {
    return volume.type() == VolumeType.LOCAL
        && volume
            .copyOn(nodeId)
            .filter(copy -> copy.role() == CopyRole.HOME && copy.exists())
            .isPresent();
  }
}
