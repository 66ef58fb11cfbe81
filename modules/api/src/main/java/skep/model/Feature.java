package skep.model;

/// Something in the log or in a session that the previous release of skep cannot read.
///
/// Each format change of this release is a constant here, with the level [#LEVEL]. A node reports
/// its level with its description. The leader writes a feature only when all managers have its
/// level, see [ClusterObject#feature]. The next release deletes these constants and their checks,
/// because it shares a swarm with no older release than this one.
///
/// @param name for a refusal: "NAME needs skep VERSION on HOST"
/// @param level the lowest that includes it
public record Feature(String name, int level) {
  /// The feature level of this release. Each release raises it by one.
  public static final int LEVEL = 50;

  /// The level of the previous release, which is the oldest that can share a swarm with this one.
  public static final int OLDEST_LEVEL = 49;

  /// Every node of a running swarm can read this.
  public static final Feature NONE = new Feature("", OLDEST_LEVEL);

  /// See [ServiceRevision.Blame].
  public static final Feature BLAME = new Feature("the record of a blamed release", LEVEL);

  /// A secret or config has a [DataRotation].
  public static final Feature ROTATIONS = new Feature("keeping data that a command has set", LEVEL);

  /// A service has [ImplicitVolumes].
  public static final Feature KEPT_DATA = new Feature("keeping data without a named volume", LEVEL);

  /// The swarm records its [TunnelUse].
  public static final Feature TUNNEL = new Feature("encryption between the nodes", LEVEL);

  /// A node has [NodeFaults], or its description has its free memory.
  public static final Feature NODE_RANKING = new Feature("the ranking of nodes", LEVEL);

  /// A service has a [Confinement].
  public static final Feature CONFINEMENT =
      new Feature("keeping a private port or router from the outside", LEVEL);
}
