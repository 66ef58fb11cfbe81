package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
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

  public BackupRetention {
    snapshot = Fields.text(snapshot);
    volumes = Fields.map(volumes);
    hold = Fields.text(hold);
    removed = Fields.list(removed);
  }

  public boolean isHeld() {
    return !hold.isEmpty();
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
