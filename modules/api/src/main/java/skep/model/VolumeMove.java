package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Volume.Marker;

/// A change of the home of some volumes to a copy on `target`. The leader takes it from phase to
/// phase, so it does not depend on the client that began it. It is kept for a day after its end.
///
/// @param volumes by name; from [MovePhase#INSTALLING] on, with the markers of the new data
/// @param sourceId node of the old home; empty for a restore, whose volumes may have none
/// @param since start of the phase, or of its round
/// @param round counts the rounds of copying, from 1; in round 0 the target gets the images
/// @param heldAt when the services were told to stop
/// @param error why it failed
/// @param ownsCopy whether `target` still has to be dropped after the end
@Json
@RecordBuilder
public record VolumeMove(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Cause") MoveCause cause,
    @Json.Property("Volumes") SortedMap<String, Marker> volumes,
    @Json.Property("SourceID") String sourceId,
    @Json.Property("SourceName") String sourceName,
    @Json.Property("Target") CopyLocation target,
    @Json.Property("Phase") MovePhase phase,
    @Json.Property("Since") Instant since,
    @Json.Property("Round") int round,
    @Json.Property("HeldAt") Optional<Instant> heldAt,
    @Json.Property("Error") String error,
    @Json.Property("OwnsCopy") boolean ownsCopy)
    implements ClusterObject, VolumeMoveBuilder.With {
  public static final ObjectKind<VolumeMove> KIND =
      new ObjectKind<>("VolumeMove", "VOLUME_MOVE", VolumeMove.class, Access.HIDDEN);

  public VolumeMove {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    cause = Fields.need(cause, "Cause");
    volumes = Fields.map(volumes);
    sourceId = Fields.text(sourceId);
    sourceName = Fields.text(sourceName);
    target = Fields.need(target, "Target");
    phase = Fields.need(phase, "Phase");
    since = Fields.or(since, Instant.EPOCH);
    heldAt = Fields.option(heldAt);
    error = Fields.text(error);
  }

  /// The same move at the start of another phase.
  public VolumeMove enter(MovePhase next, Instant now) {
    return withPhase(next)
        .withSince(now)
        .withUpdatedAt(now)
        .withHeldAt(next == MovePhase.STOPPING ? Optional.of(now) : heldAt);
  }

  /// The same move, given up. Once the target may have newer markers, it has to be reverted first.
  public VolumeMove abandon(String reason, Instant now) {
    return withError(reason)
        .enter(phase == MovePhase.INSTALLING ? MovePhase.REVERTING : MovePhase.FAILED, now);
  }

  @Override
  public ObjectKind<VolumeMove> kind() {
    return KIND;
  }

  /// The names of its volumes.
  @Override
  public String name() {
    return String.join(", ", volumes.keySet());
  }

  @Override
  public VolumeMove withVersion(Version version) {
    return VolumeMoveBuilder.With.super.withVersion(version);
  }

  /// Where the new data comes from.
  public enum MoveCause {
    /// From the old home, without loss.
    MOVE,
    /// From a standby copy.
    PROMOTION,
    /// From a copy that somebody has put on the target.
    RESTORE;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The phases in their order. Only [MoveCause#MOVE] has `COPYING` and `FINISHING`.
  public enum MovePhase {
    /// Rounds of copying while the services run.
    COPYING,
    /// For running jobs, which must not be run twice.
    WAITING,
    STOPPING,
    /// The last round, from data that nothing writes.
    FINISHING,
    /// The target turns the copy into volumes with a higher generation.
    INSTALLING,
    /// Decided: the homes change to the target.
    SWITCHING,
    /// Decided: the old homes get a generation above the one that the target may have.
    REVERTING,
    DONE,
    FAILED;

    public boolean isOver() {
      return this == DONE || this == FAILED;
    }

    /// Whether no task may run on the volumes.
    public boolean isHolding() {
      return compareTo(STOPPING) >= 0 && !isOver();
    }

    /// Whether the target may have volumes with the new markers.
    public boolean isInstalling() {
      return compareTo(INSTALLING) >= 0 && !isOver();
    }

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
