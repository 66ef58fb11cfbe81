package skep.bootstrap.plan;

/// What commands delete, for the hints that advise them.
public final class Deletions {
  /// The whole advice for an Engine in swarm mode. It names no command, because the steps before
  /// that command save the secrets.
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
