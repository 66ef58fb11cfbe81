package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/// What a plan's last scheduled backup held, and what retention did after it. The next backup is
/// compared with it before a snapshot is removed.
///
/// @param snapshot restic's short id
/// @param sizeBytes of all its files
/// @param volumes by name; empty if unknown
/// @param hold why retention is stopped until a user resumes it; empty: it is not
/// @param removed the snapshots that retention removed, each with its time
@Json
public record BackupRetention(
    @Json.Property("Snapshot") String snapshot,
    @Json.Property("SizeBytes") long sizeBytes,
    @Json.Property("Volumes") SortedMap<String, BackedUpVolume> volumes,
    @Json.Property("Hold") String hold,
    @Json.Property("Removed") List<String> removed) {

  /// In a [#hold], precedes the ID of the last good snapshot, which ends it. Released versions
  /// store the ID nowhere else.
  public static final String SINCE = " since snapshot ";

  public BackupRetention {
    snapshot = Fields.text(snapshot);
    volumes = Fields.map(volumes);
    hold = Fields.text(hold);
    removed = Fields.list(removed);
  }

  public boolean isHeld() {
    return !hold.isEmpty();
  }

  /// Whether a restore has to heed the hold. Under a plan that keeps everything, nobody is told of
  /// a hold, so nobody ends it.
  ///
  /// @param plan absent once the volume was removed
  public boolean isHeldUnder(Optional<BackupPlan> plan) {
    return isHeld() && plan.filter(it -> it.keep().isEmpty()).isEmpty();
  }

  /// The short ID of the last snapshot before the change that has stopped retention.
  public Optional<String> lastGood() {
    int at = hold.lastIndexOf(SINCE);
    return at < 0 ? Optional.empty() : Optional.of(hold.substring(at + SINCE.length()));
  }

  public BackupRetention withHold(String hold) {
    return new BackupRetention(snapshot, sizeBytes, volumes, hold, removed);
  }

  public BackupRetention withRemoved(List<String> removed) {
    return new BackupRetention(snapshot, sizeBytes, volumes, hold, removed);
  }

  /// @param markerId the identity of its data; empty if it had none
  /// @param diskBytes of its copy; of a dump, its length
  @Json
  public record BackedUpVolume(
      @Json.Property("MarkerID") String markerId, @Json.Property("DiskBytes") long diskBytes) {
    public BackedUpVolume {
      markerId = Fields.text(markerId);
    }
  }
}
