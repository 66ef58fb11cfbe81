package skep.health;

/// What a [Remedy] does, and to which object.
///
/// @param target what the step acts on; each [StepKind] says which
public record ProblemStep(StepKind kind, String target) {

  /// What a step does. Later versions add kinds.
  public enum StepKind {
    /// Show why the service with this name does not run.
    EXPLAIN,
    /// Roll back the service with this name.
    ROLL_BACK,
    /// Repair what the service with this name depends on, and deploy again.
    REPAIR_DEPENDENCY,
    /// Raise the memory limit of the service with this name.
    RAISE_MEMORY,
    /// Activate or label a node for the service with this name.
    ACTIVATE_NODE,
    /// Drop a constraint of the service with this name.
    MEET_CONSTRAINTS,
    /// Correct the image of the service with this name.
    CHANGE_IMAGE,
    /// Start the service or job with this name again.
    START_AGAIN,
    /// Give the volume with this name usable data: promote, restore or choose a copy.
    RECOVER_VOLUME,
    /// Replace or remove the node with this id.
    REPLACE_NODE,
    /// Free disk space on the node with this id.
    PRUNE,
    /// Push the image with this name again.
    PUSH_IMAGE,
    /// Add a new certificate under this name.
    ADD_CERTIFICATE,
    /// Back up the volume with this name, or [skep.model.VolumeBackup#OF_SWARM].
    BACK_UP,
    /// Back up the volume with this name, and verify the new snapshot.
    VERIFY,
    /// Resume retention for the volume with this name, or [skep.model.VolumeBackup#OF_SWARM].
    RESUME_RETENTION,
    /// Start the host of the node with this id, and wait for it.
    START_HOST,
    /// Repair the node with this id over SSH.
    REPAIR_HOST,
    /// Move the volumes off the drained node with this id.
    MOVE_VOLUMES;

    public ProblemStep of(String target) {
      return new ProblemStep(this, target);
    }
  }
}
