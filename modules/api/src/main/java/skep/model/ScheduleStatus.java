package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import skep.model.ClusterObject.Version;

/// The last and the next run of a scheduled job. The leader writes it before the tasks of a run, so
/// another leader does not start that run again.
///
/// @param schedule from which `nextRun` was computed
/// @param plannedAt when `nextRun` was computed
/// @param nextRun absent: the job is stopped
/// @param run the `SpecVersion` of the last run's tasks
/// @param lastRun when it began; absent: the job has not run
/// @param lastSkipped the last time that was skipped because that run had not ended
/// @param isRequested whether a user has asked for a run that has not begun
/// @param exceededLimit the time limit at which the last run was stopped; it has failed then
@Json
@RecordBuilder
public record ScheduleStatus(
    @Json.Property("Schedule") JobSchedule schedule,
    @Json.Property("PlannedAt") Instant plannedAt,
    @Json.Property("NextRun") Optional<Instant> nextRun,
    @Json.Property("Run") Version run,
    @Json.Property("LastRun") Optional<Instant> lastRun,
    @Json.Property("State") RunState state,
    @Json.Property("LastSkipped") Optional<Instant> lastSkipped,
    @Json.Property("Requested") boolean isRequested,
    @Json.Property("ExceededLimit") Optional<Duration> exceededLimit)
    implements ScheduleStatusBuilder.With {

  public ScheduleStatus {
    schedule = Fields.need(schedule, "Schedule");
    plannedAt = Fields.or(plannedAt, Instant.EPOCH);
    nextRun = Fields.option(nextRun);
    run = Fields.or(run, Version.NONE);
    lastRun = Fields.option(lastRun);
    state = Fields.or(state, RunState.NONE);
    lastSkipped = Fields.option(lastSkipped);
    exceededLimit = Fields.option(exceededLimit);
  }

  /// State of the last run.
  public enum RunState {
    NONE,
    RUNNING,
    COMPLETE,
    /// A task failed or was lost with its node, no node was eligible, or the run took too long.
    FAILED,
    /// The job was scaled to zero during the run.
    STOPPED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public boolean isRunning() {
    return state == RunState.RUNNING;
  }
}
