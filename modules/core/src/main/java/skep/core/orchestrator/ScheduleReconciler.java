package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.cron.CronSchedule;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.JobSchedule;
import skep.model.RunState;
import skep.model.ScheduleStatus;
import skep.model.ScheduleStatusBuilder;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Begins and ends the runs of scheduled jobs; [JobReconciler] keeps the tasks of a run.
///
/// The next time is stored, and moves forward in the write that begins a run. So neither a new
/// leader nor a clock that is set back repeats a run. Times that were missed result in one run; a
/// time at which the last run has not ended is skipped. A run that exceeds the job's time limit is
/// stopped, and has failed.
///
/// The limit counts from the run's stored beginning, so it covers pulls and retries; without a
/// leader, no run is stopped. Runs have no retries by default, because unlimited ones would block
/// all later runs.
public final class ScheduleReconciler implements Reconciler {
  /// A plan that was made further in the future than this was made with a wrong clock.
  private static final Duration WRONG_CLOCK = Duration.ofDays(1);

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    inputs.dirtyServices().forEach(service -> reconcile(inputs, service, plan));
    return plan.plan();
  }

  private static void reconcile(Inputs inputs, Service service, PlanBuilder plan) {
    var schedule = service.schedule();
    if (schedule.isEmpty()) {
      if (service.scheduleStatus().isPresent()) {
        plan.put(
            service.name() + " -> no schedule",
            service.withScheduleStatus(Optional.empty()).withUpdatedAt(inputs.now()));
      }
      return;
    }
    if (service.scheduleStatus().isEmpty() && !isValid(schedule.get())) {
      return;
    }
    var before = service.scheduleStatus().orElseGet(() -> first(inputs, service, schedule.get()));
    var status = planned(inputs.now(), service, schedule.get(), ended(inputs, service, before));
    if (isOverdue(inputs.now(), service, status)) {
      stopRun(inputs, service, status, plan);
      return;
    }
    // A run keeps the template with which it began, so it begins only after a hold.
    boolean isPutOff = service.rollout().isHeld() && !status.isRunning();
    boolean isDue =
        !isPutOff && status.nextRun().filter(next -> !next.isAfter(inputs.now())).isPresent();
    boolean isRequested = !isPutOff && status.isRequested();
    var what = status.state() == before.state() ? "scheduled" : "run " + status.state().wire();
    if (isDue && status.isRunning()) {
      status = status.withLastSkipped(status.nextRun());
      what = "run skipped   the last run has not ended";
    } else if ((isDue || isRequested)
        && !status.isRunning()
        && !RunState.of(service).isScaledToZero()) {
      status = begun(inputs, service, status);
      what = "run begins   " + (isDue ? "its time has come" : "requested");
    }
    if (!isPutOff) {
      status = (isDue ? advanced(status, inputs.now()) : status).withIsRequested(false);
      status.nextRun().ifPresent(next -> plan.wakeAt(service.id(), next));
    }
    deadline(service, status).ifPresent(at -> plan.wakeAt(service.id(), at));
    if (!service.scheduleStatus().equals(Optional.of(status))) {
      var changed = service.withScheduleStatus(Optional.of(status)).withUpdatedAt(inputs.now());
      plan.put(service.name() + " -> " + what, changed);
      if (!changed.runVersion().equals(service.runVersion()) || !isKept(service)) {
        JobReconciler.reconcile(inputs, changed, plan);
      }
    }
  }

  /// When the run in progress reaches the job's time limit.
  private static Optional<Instant> deadline(Service service, ScheduleStatus status) {
    if (!status.isRunning()) {
      return Optional.empty();
    }
    return RunTimeLimit.of(service.labels())
        .flatMap(limit -> status.lastRun().map(begin -> begin.plus(limit)));
  }

  private static boolean isOverdue(Instant now, Service service, ScheduleStatus status) {
    return deadline(service, status).filter(at -> !at.isAfter(now)).isPresent();
  }

  /// A run that is due begins in the next pass, so that this failure is stored and recorded first.
  private static void stopRun(
      Inputs inputs, Service service, ScheduleStatus status, PlanBuilder plan) {
    var keeper = new SlotKeeper(inputs, service, plan);
    for (var task : inputs.state().tasksOfService(service.id()).values()) {
      keeper.stop(task, "the run has exceeded its time limit");
    }
    var failed =
        status
            .withState(ScheduleStatus.RunState.FAILED)
            .withExceededLimit(RunTimeLimit.of(service.labels()));
    plan.put(
        service.name() + " -> run failed   it has exceeded its time limit",
        service.withScheduleStatus(Optional.of(failed)).withUpdatedAt(inputs.now()));
    plan.wakeAt(service.id(), inputs.now());
  }

  /// Whether [JobReconciler] has already seen to the job's tasks in this pass.
  private static boolean isKept(Service service) {
    return service.scheduleStatus().filter(ScheduleStatus::isRunning).isPresent();
  }

  /// An earlier version of skep stores the labels without checking them.
  private static boolean isValid(JobSchedule schedule) {
    try {
      var _ = CronSchedule.parse(schedule.cron(), schedule.timeZone());
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /// The tasks that a job has when it gets a schedule are its last run.
  private static ScheduleStatus first(Inputs inputs, Service service, JobSchedule schedule) {
    var newest =
        inputs.state().tasksOfService(service.id()).values().stream()
            .filter(task -> task.desiredState() != TaskState.REMOVE)
            .max(Comparator.comparing(Task::createdAt));
    return ScheduleStatusBuilder.builder()
        .schedule(schedule)
        .plannedAt(inputs.now())
        .run(newest.map(Task::specVersion).orElse(Version.NONE))
        .lastRun(newest.map(Task::createdAt))
        .state(newest.isPresent() ? ScheduleStatus.RunState.RUNNING : ScheduleStatus.RunState.NONE)
        .build();
  }

  /// With a next time that fits the schedule, unless the job is stopped.
  private static ScheduleStatus planned(
      Instant now, Service service, JobSchedule schedule, ScheduleStatus status) {
    if (RunState.of(service).isScaledToZero()) {
      return status.withSchedule(schedule).withNextRun(Optional.empty());
    }
    if (status.plannedAt().isAfter(now.plus(WRONG_CLOCK))) {
      return advanced(status.withSchedule(schedule).withPlannedAt(now), now);
    }
    return status.nextRun().isEmpty() || !status.schedule().equals(schedule)
        ? advanced(status.withSchedule(schedule), now)
        : status;
  }

  private static ScheduleStatus advanced(ScheduleStatus status, Instant now) {
    var from = status.plannedAt().isAfter(now) ? status.plannedAt() : now;
    var cron = CronSchedule.parse(status.schedule().cron(), status.schedule().timeZone());
    return status.withPlannedAt(from).withNextRun(Optional.of(cron.next(from)));
  }

  private static ScheduleStatus begun(Inputs inputs, Service service, ScheduleStatus status) {
    long highest = Math.max(status.run().index(), service.specVersion().index());
    return status
        .withRun(new Version(Math.max(highest, inputs.state().revision()) + 1))
        .withLastRun(Optional.of(inputs.now()))
        .withState(ScheduleStatus.RunState.RUNNING)
        .withLastSkipped(Optional.empty())
        .withExceededLimit(Optional.empty());
  }

  /// With the result of the run, once it has all its tasks and none of them is to run.
  private static ScheduleStatus ended(Inputs inputs, Service service, ScheduleStatus status) {
    if (!status.isRunning()) {
      return status;
    }
    var tasks =
        inputs.state().tasksOfService(service.id()).values().stream()
            .filter(task -> task.specVersion().equals(status.run()))
            .filter(task -> task.desiredState() != TaskState.REMOVE)
            .toList();
    if (tasks.stream().anyMatch(task -> task.desiredState().compareTo(TaskState.RUNNING) <= 0)
        || lacksTasks(inputs.state(), service, tasks)) {
      return status;
    }
    if (RunState.of(service).isScaledToZero()) {
      return status.withState(ScheduleStatus.RunState.STOPPED);
    }
    var slots =
        service.spec().mode().isReplicated()
            ? Slot.byNumber(tasks).values()
            : Slot.byNode(tasks).values();
    boolean isComplete =
        !slots.isEmpty()
            && slots.stream()
                .allMatch(slot -> slot.tasks().getFirst().state() == TaskState.COMPLETE);
    return status.withState(
        isComplete ? ScheduleStatus.RunState.COMPLETE : ScheduleStatus.RunState.FAILED);
  }

  /// A full pass leaves tasks to the next one.
  private static boolean lacksTasks(ClusterState state, Service service, List<Task> tasks) {
    var mode = service.spec().mode();
    if (mode.isReplicated()) {
      return Slot.byNumber(tasks).size() < mode.replicas();
    }
    var slots = Slot.byNode(tasks);
    return state.nodes().values().stream()
        .anyMatch(node -> !slots.containsKey(node.id()) && NodeFitness.isEligible(service, node));
  }
}
