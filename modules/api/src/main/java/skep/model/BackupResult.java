package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The outcome of one backup.
///
/// @param runId empty for a backup to a file
/// @param destination location of the repository, or name of the file
/// @param node name of the node that had the data
/// @param takenAt the instant of the data; absent: no backup was made
/// @param snapshot restic's id; empty for a file
/// @param sizeBytes of the data, before deduplication
/// @param isDump whether it is a command's output
/// @param error why it failed or, beside `takenAt`, why old snapshots were not removed
/// @param misfitMillis present if the backup failed because the data is too large for a frozen
///   copy: the shortest freeze that the copy would need, or 0 if the disk is too small
/// @param unsaved present if the project's variables and secrets were stored with the backup:
///   descriptions of those that could not be stored
@Json
@RecordBuilder
public record BackupResult(
    @Json.Property("RunID") String runId,
    @Json.Property("Destination") String destination,
    @Json.Property("Node") String node,
    @Json.Property("Volumes") List<String> volumes,
    @Json.Property("TakenAt") Optional<Instant> takenAt,
    @Json.Property("Snapshot") String snapshot,
    @Json.Property("SizeBytes") long sizeBytes,
    @Json.Property("Dump") boolean isDump,
    @Json.Property("Error") String error,
    @Json.Property("MisfitMillis") Optional<Long> misfitMillis,
    @Json.Property("Unsaved") Optional<List<String>> unsaved)
    implements BackupResultBuilder.With {

  public BackupResult {
    runId = Fields.text(runId);
    destination = Fields.text(destination);
    node = Fields.text(node);
    volumes = Fields.list(volumes);
    takenAt = Fields.option(takenAt);
    snapshot = Fields.text(snapshot);
    error = Fields.text(error);
    misfitMillis = Fields.option(misfitMillis);
    unsaved = Fields.option(unsaved);
  }

  /// Whether the backup is in a directory of {@link #node}, and may be lost with it.
  public boolean isOnNode() {
    return !snapshot.isEmpty() && destination.startsWith("/");
  }

  /// Whether a restore can install this backup. A dump needs a plan with a load command.
  public boolean isRestorableWith(Optional<BackupPlan> plan) {
    return withIsDump(isDump && plan.flatMap(BackupPlan::loadCommand).isEmpty()).isRestorable();
  }

  /// Whether it is a snapshot of files in a repository, which `skep volume restore` can install.
  public boolean isRestorable() {
    return takenAt.isPresent() && !snapshot.isEmpty() && !isDump;
  }
}
