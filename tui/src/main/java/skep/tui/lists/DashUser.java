package skep.tui.lists;

import skep.model.User;
import skep.protocol.UserRequests;

/// Who uses the dashboard, and where they enter the swarm.
///
/// @param nodeId of the node whose socket an operator uses; empty if it is not known
public record DashUser(User user, String nodeId) {
  public static final DashUser OPERATOR = new DashUser(UserRequests.OPERATOR, "");
}
