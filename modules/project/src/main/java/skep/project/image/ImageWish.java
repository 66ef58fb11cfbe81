package skep.project.image;

/// What the files and the flags ask for the image of a service that runs in place. Pure.
public record ImageWish(When pull, When build) {
  public enum When {
    ALWAYS,
    MISSING,
    NEVER
  }

  /// Where the image comes from.
  enum Supply {
    HOST,
    /// The swarm pins it as for a movable project, and the node gets it.
    SWARM,
    PULL,
    BUILD,
    NONE
  }

  /// @param isOnHost whether the host's tag counts
  /// @param isInSwarm whether the swarm has an image for the name that did not come from that tag
  Supply supply(boolean isOnHost, boolean isInSwarm) {
    if (build == When.ALWAYS) {
      return Supply.BUILD;
    }
    if (pull == When.ALWAYS) {
      return Supply.PULL;
    }
    if (isOnHost || isInSwarm) {
      return isOnHost ? Supply.HOST : Supply.SWARM;
    }
    if (pull == When.MISSING) {
      return Supply.PULL;
    }
    return build == When.MISSING ? Supply.BUILD : Supply.NONE;
  }
}
