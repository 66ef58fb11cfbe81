package skep.bootstrap.plan;

/// Warnings about what a command deletes, for the hints that recommend that command.
public final class Deletions {
  /// The advice for an Engine in swarm mode. It refers to the manual instead of naming `docker
  /// swarm leave`, because users must save their secrets first.
  public static final String SWARM_MODE =
      "leaving swarm mode stops its tasks, and on the last manager deletes all services, secrets and configs: follow docs/start/from-swarm.md";

  /// Follows `skep swarm leave` and `skep bootstrap reset`.
  public static final String LEAVE =
      " (this deletes a host's tasks, their logs and its copy of the swarm's services and secrets; volumes stay)";

  /// Follows the commands that remove a node.
  public static final String NODE =
      " (this removes the node, and the swarm loses the volumes that only it has)";

  private Deletions() {}
}
