package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The state of a volume's trial restores, which `skep volume verify` makes.
///
/// @param nextRun absent without a schedule
/// @param lastResult of the last run; it has passed if it has no error
/// @param passedAt when one last passed
/// @param failure why the last one failed or the next cannot begin; empty: neither
@Json
public record BackupVerification(
    @Json.Property("NextRun") Optional<Instant> nextRun,
    @Json.Property("LastResult") Optional<BackupResult> lastResult,
    @Json.Property("PassedAt") Optional<Instant> passedAt,
    @Json.Property("Failure") String failure) {
  public static final BackupVerification NONE =
      new BackupVerification(Optional.empty(), Optional.empty(), Optional.empty(), "");

  public BackupVerification {
    nextRun = Fields.option(nextRun);
    lastResult = Fields.option(lastResult);
    passedAt = Fields.option(passedAt);
    failure = Fields.text(failure);
  }

  public BackupVerification withNextRun(Optional<Instant> nextRun) {
    return new BackupVerification(nextRun, lastResult, passedAt, failure);
  }

  public BackupVerification withLastResult(BackupResult result) {
    return new BackupVerification(nextRun, Optional.of(result), passedAt, failure);
  }

  public BackupVerification withFailure(String failure) {
    return new BackupVerification(nextRun, lastResult, passedAt, failure);
  }

  public BackupVerification passed(Instant at) {
    return new BackupVerification(nextRun, lastResult, Optional.of(at), "");
  }

  /// How backups are verified.
  ///
  /// @param schedule absent: only on request
  /// @param command a shell command that checks the restored data; empty: none
  /// @param timeoutMillis of the command
  @Json
  public record VerifyPlan(
      @Json.Property("Schedule") Optional<JobSchedule> schedule,
      @Json.Property("Command") String command,
      @Json.Property("TimeoutMillis") long timeoutMillis) {
    public VerifyPlan {
      schedule = Fields.option(schedule);
      command = Fields.text(command);
    }

    public Duration timeout() {
      return Duration.ofMillis(timeoutMillis);
    }

    public VerifyPlan withSchedule(Optional<JobSchedule> schedule) {
      return new VerifyPlan(schedule, command, timeoutMillis);
    }
  }

  /// A verification in progress.
  ///
  /// @param taskId whose container the command's container is modelled on; empty without a command
  /// @param serviceId of that task; its successor will do
  /// @param mounts where the task has its named volumes
  /// @param keptTargets where it has secrets, configs and read-only project files
  @Json
  public record VerifyJob(
      @Json.Property("Plan") VerifyPlan plan,
      @Json.Property("TaskID") String taskId,
      @Json.Property("ServiceID") String serviceId,
      @Json.Property("Mounts") List<RestoredMount> mounts,
      @Json.Property("KeptTargets") List<String> keptTargets) {
    public VerifyJob {
      plan = Fields.need(plan, "Plan");
      taskId = Fields.text(taskId);
      serviceId = Fields.text(serviceId);
      mounts = Fields.list(mounts);
      keptTargets = Fields.list(keptTargets);
    }
  }

  /// @param subpath empty: the whole volume
  @Json
  public record RestoredMount(
      @Json.Property("Volume") String volume,
      @Json.Property("Subpath") String subpath,
      @Json.Property("Target") String target) {
    public RestoredMount {
      subpath = Fields.text(subpath);
    }
  }
}
