package skep.model;

import java.util.Optional;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.EngineOutage;

/// What a node can do now, judged by its session, its Engine and its disks. The constants are
/// sorted from best to worst; later versions add some. The node's availability is no part of this,
/// because that is the operator's choice.
public enum NodeAbility {
  /// The node takes any work.
  ANY_WORK(""),
  /// The node takes only the work that no other node can take.
  DISK_FULL("its disk is nearly full"),
  /// The node keeps its running tasks, and takes nothing new.
  ENGINE_SILENT("its Docker Engine does not answer"),
  /// The node takes nothing. It is Down, or will be in a few seconds.
  ENGINE_STOPPED("its Docker Engine was stopped"),
  /// The node takes nothing, because it has no session or no Engine.
  ABSENT("it is not ready");

  private final String reason;

  NodeAbility(String reason) {
    this.reason = reason;
  }

  public static NodeAbility of(Node node) {
    if (node.status().state() != NodeState.READY) {
      // The description of a node without a session may be out of date.
      return StatusTexts.isEngineStopped(node.status().message()) ? ENGINE_STOPPED : ABSENT;
    }
    var outage = node.description().engineOutage();
    if (outage.isPresent()) {
      return outage.equals(Optional.of(EngineOutage.STOPPED)) ? ENGINE_STOPPED : ENGINE_SILENT;
    }
    return node.description().fullDisk().isPresent() ? DISK_FULL : ANY_WORK;
  }

  /// Whether the node can start tasks, take images and answer questions about its Engine.
  public boolean takesWork() {
    return this == ANY_WORK || this == DISK_FULL;
  }

  /// Why the node does not take any work, to follow its name and a colon; empty if it does.
  public String reason() {
    return reason;
  }
}
