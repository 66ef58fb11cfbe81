package skep.cluster.api;

/// Docker's messages of a node that cannot answer for the swarm; scripts search for them. The
/// commands in them are skep's, because Docker's own would create a Docker swarm on this host.
public final class SwarmTexts {
  public static final String NOT_IN_SWARM =
      "This node is not a swarm manager. Use \"skep swarm init\" or \"skep swarm join\" to"
          + " connect this node to swarm and try again.";
  public static final String NOT_READY =
      "This node is not a swarm manager. Manager is being prepared or has trouble connecting to"
          + " the cluster.";
  static final String WORKER =
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster"
          + " state. Please run this command on a manager node or promote the current node to a"
          + " manager.";
  static final String WORKER_READS = WORKER.replace("view or modify", "modify");
  public static final String LOCKED =
      "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"skep"
          + " swarm unlock\" to unlock it.";
  public static final String NOT_LOCKED = "swarm is not locked";
  public static final String WRONG_KEY = "swarm could not be unlocked: invalid key provided";
  public static final String NOT_PART = "This node is not part of a swarm";
  public static final String LEAVE_LOCKED =
      "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this"
          + " message.";
  public static final String EXPIRED =
      "Swarm certificates have expired. To replace them, run \"skep bootstrap apply\" where the swarm was set up, or leave the swarm and join again.";
  public static final String EXPIRED_ANYWHERE =
      EXPIRED
          + " If they have expired on all managers, first restart skep on one of those, and run"
          + " \"skep swarm recover\" there.";
  public static final String NO_AUTOLOCK = "cannot rotate because autolock is not turned on";

  /// Message of a manager whose log lacks acknowledged entries.
  ///
  /// @param damage what is damaged, and where
  /// @param isReadable whether the readable part contains a swarm
  public static String damagedLog(String damage, boolean isReadable) {
    return damage
        + ". This manager does not vote. When the other managers have a leader it gets everything"
        + " from them, and then its vote. If they have none without it: \"skep swarm recover\" on"
        + " one of them. If no other manager is left: "
        + (isReadable
            ? "\"skep swarm recover\" here goes on with what can be read (later changes are lost),"
                + " or restore a backup"
            : "nothing can be read here, restore a backup")
        + " (\"skep swarm leave --force\", then \"skep swarm restore FILE\").";
  }

  private SwarmTexts() {}
}
