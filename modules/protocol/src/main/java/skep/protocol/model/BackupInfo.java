package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Optional;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupVerification;
import skep.model.Fields;

/// The backups of a volume, as a part of {@link VolumeInfo}.
///
/// @param last the newest backup that contains the volume
/// @param volume whose plan this is: the volume itself, or another one of the same task
/// @param nextRun in the past while a due backup cannot begin
/// @param failure why the plan's last backup failed or the next cannot begin; empty: neither
@Json
public record BackupInfo(
    @Json.Property("Last") Optional<BackupResult> last,
    @Json.Property("Volume") String volume,
    @Json.Property("Plan") Optional<BackupPlan> plan,
    @Json.Property("NextRun") Optional<Instant> nextRun,
    @Json.Property("RunningSince") Optional<Instant> runningSince,
    @Json.Property("Failure") String failure,
    @Json.Property("Retention") Optional<BackupRetention> retention,
    @Json.Property("Verification") Optional<BackupVerification> verification) {

  public BackupInfo {
    last = Fields.option(last);
    volume = Fields.text(volume);
    plan = Fields.option(plan);
    nextRun = Fields.option(nextRun);
    runningSince = Fields.option(runningSince);
    failure = Fields.text(failure);
    retention = Fields.option(retention);
    verification = Fields.option(verification);
  }

  /// Why the last backup may lack data; empty if retention trusts it.
  public Optional<String> doubt() {
    return retention
        .filter(
            it -> it.isHeldUnder(plan) && !it.lastGood().equals(last.map(BackupResult::snapshot)))
        .map(BackupRetention::hold);
  }
}
