package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.util.List;
import java.util.Optional;
import skep.core.cron.CronSchedule;
import skep.core.orchestrator.RunTimeLimit;
import skep.core.requests.ControlException.Kind;
import skep.model.JobSchedule;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceSpec;

/// What users may ask of a scheduled job. The way out is part of each message, because Docker's
/// clients show no hint.
final class ScheduleRules {
  private static final List<String> LABELS =
      List.of(JobSchedule.LABEL, JobSchedule.ZONE_LABEL, JobSchedule.TIME_LIMIT_LABEL);

  private ScheduleRules() {}

  /// @throws ControlException INVALID, with the reason
  static void check(ServiceSpec spec) {
    var schedule = JobSchedule.of(spec.labels());
    for (var label : spec.labels().keySet()) {
      if (label.equals(JobSchedule.ZONE_LABEL) && schedule.isEmpty()) {
        throw invalid("a time zone needs a schedule; add the label " + JobSchedule.LABEL);
      }
      if (label.equals(JobSchedule.TIME_LIMIT_LABEL) && schedule.isEmpty()) {
        throw invalid("a time limit needs a schedule; add the label " + JobSchedule.LABEL);
      }
      if (JobSchedule.isLabel(label) && !LABELS.contains(label)) {
        throw invalid("unknown label %s (valid: %s)".formatted(label, String.join(", ", LABELS)));
      }
    }
    if (schedule.isEmpty()) {
      return;
    }
    try {
      var _ = CronSchedule.parse(schedule.get().cron(), schedule.get().timeZone());
      var _ = RunTimeLimit.parse(spec.labels());
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    if (!spec.mode().isJob()) {
      throw invalid(
          "only a job can have a schedule; create %s with --mode replicated-job or global-job"
              .formatted(spec.name()));
    }
  }

  /// A forced update of a scheduled job asks for a run now. No other update starts one.
  ///
  /// @return the service, still with its old spec
  /// @throws ControlException when no run can begin
  static Service requested(Service service, ServiceSpec given) {
    var status = service.scheduleStatus();
    if (status.isEmpty()
        || JobSchedule.of(given.labels()).isEmpty()
        || given.taskTemplate().forceUpdate() <= service.spec().taskTemplate().forceUpdate()) {
      return service;
    }
    if (status.get().isRunning()) {
      throw ControlException.rpc(
          Kind.PRECONDITION,
          "job %1$s is still running; wait for it with `skep service wait %1$s`"
              .formatted(service.name()));
    }
    if (RunState.of(given).isScaledToZero()) {
      throw ControlException.rpc(
          Kind.PRECONDITION,
          "job %1$s is stopped; resume it with `skep scale %1$s=1`".formatted(service.name()));
    }
    return service.withScheduleStatus(Optional.of(status.get().withIsRequested(true)));
  }
}
