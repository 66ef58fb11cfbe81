package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.model.ComposeLabels;
import skep.model.Node;
import skep.model.RolloutState.Held;
import skep.model.RunState;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;
import skep.text.ImageName;

/// Health of a service, the same in every interface and in the API's counts.
///
/// @param tasks all known tasks of the service, see [TaskHealth#of]
/// @param running number of slots with a running task; of a job, also those that have completed
/// @param desired number of slots that the service should have
/// @param completed number of a job's slots with a completed task
/// @param updated number of running tasks that match the current spec
/// @param starting number of slots whose current task is to run and does not yet
/// @param failed number of slots whose current task has failed
/// @param trouble a failed or waiting task that explains the state
public record ServiceHealth(
    Service service,
    List<TaskHealth> tasks,
    long running,
    long desired,
    long completed,
    long updated,
    long starting,
    long failed,
    ServiceState state,
    Optional<TaskHealth> trouble) {

  public static final Comparator<ServiceHealth> BY_NAME =
      Comparator.comparing(ServiceHealth::name, NaturalOrder.ORDER)
          .thenComparing(row -> row.service().id());

  /// A task that failed after a longer run is not part of a crash loop.
  private static final Duration LONG_RUN = Duration.ofMinutes(10);

  /// A failed task is replaced within this time, even if the clocks differ.
  private static final Duration SUCCESSION = Duration.ofMinutes(1);

  /// The leader retries a slot at most this often without a delay.
  private static final int IMMEDIATE_RETRIES = 4;

  private static final Duration SHORTEST_PROOF = Duration.ofSeconds(15);

  /// State of a service. Its word is in capitals if it needs attention.
  public enum ServiceState {
    RUNNING("running", Tone.GOOD),
    /// The service should have no tasks and has none, or its containers were stopped by hand.
    STOPPED("stopped", Tone.FAINT),
    /// All tasks ended by themselves, without an error.
    COMPLETE("complete", Tone.FAINT),
    /// A job waits for its next run, and its last one has not failed.
    SCHEDULED("scheduled", Tone.FAINT),
    STOPPING("stopping", Tone.WARNING),
    STARTING("starting", Tone.WARNING),
    /// No node is suitable for some of the tasks.
    PENDING("PENDING", Tone.WARNING),
    /// An update or a rollback is replacing tasks.
    UPDATING("UPDATING", Tone.WARNING),
    /// An update is paused until the user updates the service again.
    PAUSED("PAUSED", Tone.WARNING),
    /// Tasks that should run have failed, have no successor, or fail again soon after each start.
    FAILING("FAILING", Tone.BAD);

    private final String word;
    private final Tone tone;

    ServiceState(String word, Tone tone) {
      this.word = word;
      this.tone = tone;
    }

    public String word() {
      return word;
    }

    public Tone tone() {
      return tone;
    }

    /// Whether there is nothing to wait for.
    public boolean isSettled() {
      return this == RUNNING || this == STOPPED || this == COMPLETE || this == SCHEDULED;
    }
  }

  public ServiceHealth {
    tasks = List.copyOf(tasks);
  }

  public static ServiceHealth of(
      Service service, Collection<Task> tasks, List<Node> nodes, Instant now) {
    Function<String, Optional<Node>> byId =
        id -> nodes.stream().filter(node -> node.id().equals(id)).findFirst();
    return of(service, TaskHealth.of(tasks, byId), byId, now);
  }

  /// @param tasks of the service, see [TaskHealth#of]
  /// @param nodes finds a node by its id
  public static ServiceHealth of(
      Service service,
      List<TaskHealth> tasks,
      Function<String, Optional<Node>> nodes,
      Instant now) {
    var all = ofTasks(service, tasks, nodes, now);
    return all.hasFailedInRollback()
        ? new ServiceHealth(
            service,
            tasks,
            all.running,
            all.desired,
            all.completed,
            all.updated,
            ServiceState.STOPPED,
            all.trouble)
        : all;
  }

  /// Whether it is a one-shot whose run in a rollback has failed and is over. It counts as stopped.
  public boolean hasFailedInRollback() {
    return trouble.filter(TaskHealth::isFailed).isPresent()
        && service.rollout().isOneShotOfRollback()
        && tasks.stream().noneMatch(row -> row.task().isLive());
  }

  private static ServiceHealth ofTasks(
      Service service,
      List<TaskHealth> tasks,
      Function<String, Optional<Node>> nodes,
      Instant now) {
    if (ComposeLabels.isCreated(service.labels())
        && tasks.stream().noneMatch(TaskHealth::isRunning)) {
      return new ServiceHealth(
          service, tasks, 0, 0, 0, 0, 0, 0, ServiceState.STOPPED, Optional.empty());
    }
    if (service.spec().mode().isJob()) {
      return ofJob(service, tasks);
    }
    var slots = slots(tasks);
    var idle = slots.stream().filter(slot -> !hasRunning(slot)).toList();
    long running = (long) slots.size() - idle.size();
    long updated =
        tasks.stream()
            .filter(row -> row.isRunning() && !service.isOutdated(row.task(), nodes))
            .count();
    var mode = service.spec().mode();
    long desired =
        mode.isReplicated()
            ? mode.replicas()
            : slots.stream()
                .map(List::getFirst)
                .filter(row -> row.task().isLive() && !row.isLost())
                .count();
    if (running >= desired) {
      var looping =
          desired == 0
              ? Optional.<TaskHealth>empty()
              : slots.stream().flatMap(slot -> crashLoop(slot, now).stream()).findFirst();
      return new ServiceHealth(
          service,
          tasks,
          running,
          desired,
          0,
          updated,
          looping.isPresent() ? ServiceState.FAILING : full(service, running, desired),
          looping);
    }
    long stopped = idle.stream().filter(slot -> slot.getFirst().isStoppedByHand()).count();
    if (running + stopped >= desired) {
      var state = running == 0 ? ServiceState.STOPPED : ServiceState.RUNNING;
      return new ServiceHealth(
          service, tasks, running, desired, 0, updated, state, Optional.empty());
    }
    var held = held(service, idle);
    if (held.isPresent()) {
      return new ServiceHealth(
          service, tasks, running, desired, 0, updated, ServiceState.PENDING, held);
    }
    var failed =
        overdue(service, idle)
            .or(() -> unhealthy(idle))
            .or(() -> idle.stream().flatMap(slot -> failure(slot).stream()).findFirst())
            .or(() -> abandoned(service, idle));
    var waiting =
        idle.stream()
            .map(List::getFirst)
            .filter(row -> row.isWaiting() && !row.error().isEmpty())
            .findFirst();
    var state =
        failed.isPresent()
            ? ServiceState.FAILING
            : updating(service)
                .orElse(
                    waiting.isPresent()
                        ? ServiceState.PENDING
                        : slots.size() == desired && isComplete(idle)
                            ? ServiceState.COMPLETE
                            : ServiceState.STARTING);
    var trouble =
        failed
            .or(() -> waiting)
            .or(() ->
                idle.stream()
                    .map(List::getFirst)
                    .filter(row ->
                        row.awaitsHealth() || (row.task().isStopped() && !row.error().isEmpty()))
                    .findFirst());
    return new ServiceHealth(service, tasks, running, desired, 0, updated, state, trouble);
  }

  /// A task that still runs although it was not healthy within its start timeout.
  private static Optional<TaskHealth> overdue(Service service, List<List<TaskHealth>> idle) {
    return idle.stream()
        .map(List::getFirst)
        .filter(row -> row.awaitsHealth() && StartTimeout.isExceeded(service, row.task()))
        .findFirst();
  }

  /// A replica that nothing is going to start again. An update or the next scheduled run still
  /// fills empty slots, and a global service wants no task on a node that it was taken from.
  private static Optional<TaskHealth> abandoned(Service service, List<List<TaskHealth>> idle) {
    if (!service.spec().mode().isReplicated()
        || service.schedule().isPresent()
        || service.rollout().isHeld()
        || updating(service).isPresent()) {
      return Optional.empty();
    }
    return idle.stream().map(List::getFirst).filter(TaskHealth::isAbandoned).findFirst();
  }

  private static Optional<TaskHealth> unhealthy(List<List<TaskHealth>> idle) {
    return idle.stream().map(List::getFirst).filter(TaskHealth::isUnhealthy).findFirst();
  }

  /// A held task explains its slot better than earlier failures or an update do. A global service
  /// wants no task on a node that is Down.
  private static Optional<TaskHealth> held(Service service, List<List<TaskHealth>> idle) {
    return idle.stream()
        .map(List::getFirst)
        .filter(row -> row.isHeld() && service.spec().mode().isReplicated())
        .findFirst();
  }

  private static ServiceHealth ofJob(Service service, List<TaskHealth> tasks) {
    var slots =
        slots(tasks).stream()
            .filter(slot -> slot.getFirst().task().specVersion().equals(service.runVersion()))
            .toList();
    var left =
        slots.stream()
            .filter(slot -> slot.getFirst().task().state() != TaskState.COMPLETE)
            .toList();
    long completed = (long) slots.size() - left.size();
    long running = left.stream().filter(slot -> slot.getFirst().isRunning()).count();
    var mode = service.spec().mode();
    long desired = mode.isReplicated() ? mode.replicas() : slots.size();
    var idle = left.stream().filter(slot -> !slot.getFirst().isRunning()).toList();
    var failed =
        overdue(service, idle)
            .or(() -> unhealthy(idle))
            .or(() -> idle.stream().flatMap(slot -> failure(slot).stream()).findFirst())
            .or(() -> abandoned(service, idle));
    var waiting =
        idle.stream()
            .map(List::getFirst)
            .filter(row -> row.isHeld() || (row.isWaiting() && !row.error().isEmpty()))
            .findFirst();
    ServiceState state;
    var last =
        service.scheduleStatus().map(ScheduleStatus::state).orElse(ScheduleStatus.RunState.NONE);
    if (service.schedule().isPresent() && last != ScheduleStatus.RunState.RUNNING) {
      state =
          RunState.of(service).isScaledToZero()
              ? ServiceState.STOPPED
              : last == ScheduleStatus.RunState.FAILED
                  ? ServiceState.FAILING
                  : ServiceState.SCHEDULED;
    } else if (completed >= desired) {
      state = desired == 0 ? ServiceState.STOPPED : ServiceState.COMPLETE;
    } else if (failed.isPresent()) {
      state = ServiceState.FAILING;
    } else if (running > 0) {
      state = ServiceState.RUNNING;
    } else {
      state = waiting.isPresent() ? ServiceState.PENDING : ServiceState.STARTING;
    }
    return new ServiceHealth(
        service,
        tasks,
        running + completed,
        desired,
        completed,
        running + completed,
        state,
        state == ServiceState.COMPLETE
                || state == ServiceState.SCHEDULED
                || exceededLimit(service).isPresent()
            ? Optional.empty()
            : failed.or(() -> waiting));
  }

  /// Counts the tasks that start and that have failed.
  private ServiceHealth(
      Service service,
      List<TaskHealth> tasks,
      long running,
      long desired,
      long completed,
      long updated,
      ServiceState state,
      Optional<TaskHealth> trouble) {
    this(
        service,
        tasks,
        running,
        desired,
        completed,
        updated,
        starting(tasks),
        failed(tasks),
        state,
        trouble);
  }

  private static long starting(List<TaskHealth> tasks) {
    return tasks.stream()
        .filter(row ->
            row.isCurrent()
                && row.task().isLive()
                && !row.hasRunningContainer()
                && !row.isStoppedByHand()
                && !row.isLost())
        .count();
  }

  private static long failed(List<TaskHealth> tasks) {
    return tasks.stream().filter(row -> row.isCurrent() && row.tone() == Tone.BAD).count();
  }

  private static ServiceState full(Service service, long running, long desired) {
    if (desired == 0) {
      return running == 0 ? ServiceState.STOPPED : ServiceState.STOPPING;
    }
    return updating(service)
        .orElse(running > desired ? ServiceState.STOPPING : ServiceState.RUNNING);
  }

  private static Optional<ServiceState> updating(Service service) {
    var rollout = service.rollout();
    if (rollout instanceof Held(var hold, _) && hold.released().index() > 0) {
      return Optional.of(hold.hasFailed() ? ServiceState.PAUSED : ServiceState.UPDATING);
    } else if (rollout.isPaused()) {
      return Optional.of(ServiceState.PAUSED);
    }
    return rollout.isUpdating() ? Optional.of(ServiceState.UPDATING) : Optional.empty();
  }

  /// The tasks of each slot, the current one first.
  public List<List<TaskHealth>> slots() {
    return slots(tasks);
  }

  private static List<List<TaskHealth>> slots(List<TaskHealth> tasks) {
    var slots = new ArrayList<List<TaskHealth>>();
    for (var row : tasks) {
      if (row.isCurrent()) {
        slots.add(new ArrayList<>());
      }
      slots.getLast().add(row);
    }
    return slots;
  }

  /// A loop, because a stream for each of thousands of slots would take most of the time.
  private static boolean hasRunning(List<TaskHealth> slot) {
    for (var row : slot) {
      if (row.isRunning()) {
        return true;
      }
    }
    return false;
  }

  /// The task whose failure keeps a slot empty: the current one or, while that starts, the one
  /// before it.
  private static Optional<TaskHealth> failure(List<TaskHealth> slot) {
    var current = slot.getFirst();
    if (isTryingAnotherNode(slot)) {
      return Optional.empty();
    }
    return slot.stream()
        .limit(2)
        .filter(TaskHealth::isFailed)
        .filter(row -> row.isCurrent() || isCrashBefore(row, current.task()))
        .filter(row -> row.task().specVersion().equals(current.task().specVersion()))
        .findFirst()
        .or(() ->
            Optional.of(current)
                .filter(row -> row.task().attempt() > 0 && !row.isLost())
                .filter(row -> row.task().containerState() == row.task().state())
                .filter(_ ->
                    lastEnded(slot).noneMatch(row -> row.isInterrupted() || hasEndedWithHost(row)))
                .map(row -> slot.stream().filter(TaskHealth::isFailed).findFirst().orElse(row)));
  }

  /// Returns whether the slot's current task is an immediate retry of a task that another node
  /// could not start. That node may be at fault, so the service does not count as failing yet.
  public static boolean isTryingAnotherNode(List<TaskHealth> slot) {
    var current = slot.getFirst().task();
    return current.isLive()
        && current.startAfter().isEmpty()
        && current.attempt() <= IMMEDIATE_RETRIES
        && lastEnded(slot).anyMatch(row -> row.isRetriedElsewhereBy(current));
  }

  /// The task that the current one replaces. It need not be the newest of the others, because an
  /// old task outlives the new ones of a failed start-first update.
  private static Stream<TaskHealth> lastEnded(List<TaskHealth> slot) {
    var byEnd = Comparator.comparing((TaskHealth row) -> row.task().status().timestamp());
    return slot.stream().skip(1).max(byEnd).stream();
  }

  /// Whether `next` replaces a task that failed by itself. The task between an old failure and
  /// `next` may be gone with its node.
  private static boolean isCrashBefore(TaskHealth failed, Task next) {
    var recently = next.createdAt().minus(SUCCESSION);
    return !hasEndedWithHost(failed)
        && (next.attempt() > 0
            || failed.task().createdAt().isAfter(recently)
            || failed.task().status().timestamp().isAfter(recently));
  }

  private static boolean hasEndedWithHost(TaskHealth row) {
    return row.cause() == CauseKind.INTERRUPTED || row.task().state() == TaskState.ORPHANED;
  }

  /// The last failure in a slot whose tasks fail soon after their start, or several times in a row.
  /// The task that runs now ends the loop when it has lived twice as long as any of them.
  private static Optional<TaskHealth> crashLoop(List<TaskHealth> slot, Instant now) {
    var current = slot.getFirst().task();
    if (current.attempt() == 0 && slot.size() <= 2) {
      return Optional.empty(); // nearly all slots: there may be thousands
    }
    var lastFailed = slot.stream().filter(TaskHealth::isFailed).limit(1);
    if (lastEnded(slot).anyMatch(TaskHealth::isInterrupted)
        || lastFailed.anyMatch(row -> row.isRetriedElsewhereBy(current))) {
      return Optional.empty();
    }
    var failed =
        slot.stream()
            .skip(1)
            .takeWhile(row ->
                row.isFailed()
                    && !row.isInterrupted()
                    && !hasEndedWithHost(row)
                    && row.task().specVersion().equals(current.specVersion())
                    && runTime(row.task(), row.task().status().timestamp()).compareTo(LONG_RUN) < 0)
            .toList();
    if (!current.isLive() || (current.attempt() == 0 && failed.size() < 2)) {
      return Optional.empty();
    }
    var proof =
        failed.stream()
            .map(row -> runTime(row.task(), row.task().status().timestamp()).multipliedBy(2))
            .filter(runTime -> runTime.compareTo(SHORTEST_PROOF) > 0)
            .max(Comparator.naturalOrder())
            .orElse(SHORTEST_PROOF);
    return runTime(current, now).compareTo(proof) < 0
        ? failed.stream().findFirst().or(() -> Optional.of(slot.getFirst()))
        : Optional.empty();
  }

  /// Time since the task was allowed to start.
  private static Duration runTime(Task task, Instant until) {
    return Duration.between(task.startAfter().orElse(task.createdAt()), until);
  }

  private static boolean isComplete(List<List<TaskHealth>> idle) {
    return !idle.isEmpty()
        && idle.stream().allMatch(slot -> slot.getFirst().task().state() == TaskState.COMPLETE);
  }

  public String name() {
    return service.spec().name();
  }

  public String word() {
    return state.word();
  }

  public Tone tone() {
    return state.tone();
  }

  /// The current tasks whose containers were stopped on purpose.
  public List<TaskHealth> stoppedByHand() {
    return tasks.stream().filter(row -> row.isCurrent() && row.isStoppedByHand()).toList();
  }

  /// Running and desired slots: `3/3`.
  public String count() {
    return running + "/" + desired;
  }

  /// Whether all tasks run, but failed again and again before. This state ends with time alone.
  public boolean isCrashLoop() {
    return state == ServiceState.FAILING && running >= desired;
  }

  /// Whether a task waits for a volume or for its node, which no rollback changes.
  public boolean isHeld() {
    return trouble.filter(TaskHealth::isHeld).isPresent();
  }

  /// Whether a task may be initializing its data, which a rollback would interrupt.
  public boolean isInitializing() {
    return tasks.stream()
        .anyMatch(row -> row.awaitsHealth() && StartTimeout.protects(service, row.task()));
  }

  /// Whether a job has ended without completing: its restart policy allows no further task.
  public boolean hasGivenUp() {
    return service.spec().mode().isJob()
        && state == ServiceState.FAILING
        && tasks.stream().noneMatch(row -> row.task().isLive());
  }

  /// The reason for the state, on one line; empty if all is well or the reason is unknown.
  public String reason() {
    return isUpdateStopped()
        ? updateMessage()
        : trouble
            .map(row -> row.isAbandoned() ? CauseText.of(this, row) : row.errorWithNodes(tasks))
            .orElseGet(this::lostRun);
  }

  /// Whether the state is that of an update that is paused, or waits for a dependency.
  public boolean isUpdateStopped() {
    return state == ServiceState.PAUSED
        || (state == ServiceState.UPDATING && service.rollout().isHeld());
  }

  /// The message of the last update. Docker's names a failed task by its id; this one has the
  /// task's name and error, as long as the task is known.
  public String updateMessage() {
    if (service.rollout() instanceof Held(var hold, _)) {
      return "the update " + hold.message();
    }
    for (var row : tasks) {
      var outcome = service.rollout().outcomeDueTo(row.task().id());
      if (outcome.isPresent() && !row.error().isEmpty()) {
        var error = row.errorWithNodes(tasks).replaceFirst("^task: ", "");
        return "%s: %s failed: %s".formatted(outcome.get(), row.name(), error);
      }
    }
    return service.updateStatus().map(UpdateStatus::message).orElse("");
  }

  /// Why a scheduled run has failed although none of its tasks has; empty otherwise.
  String lostRun() {
    if (state != ServiceState.FAILING || service.schedule().isEmpty()) {
      return "";
    }
    var exceeded = exceededLimit(service);
    if (exceeded.isPresent()) {
      return exceeded.get();
    }
    return tasks.stream()
        .filter(row -> row.task().specVersion().equals(service.runVersion()))
        .filter(row -> row.task().state() != TaskState.COMPLETE && !row.node().isEmpty())
        .findFirst()
        .map(row -> "the last run was lost: %s was down, drained or removed".formatted(row.node()))
        .orElse("the last run found no node, or lost it");
  }

  private static Optional<String> exceededLimit(Service service) {
    return service.scheduleStatus().flatMap(ScheduleText::exceededLimit);
  }

  /// Names of the nodes that run it, in order.
  public List<String> nodes() {
    return tasks.stream()
        .filter(TaskHealth::hasRunningContainer)
        .map(TaskHealth::node)
        .distinct()
        .sorted(NaturalOrder.ORDER)
        .toList();
  }

  /// `8080->80/tcp, 53->53/udp`; empty when nothing is published.
  public String ports() {
    return service.ports().stream()
        .flatMap(port ->
            port.hosts().stream()
                .map(host ->
                    (port.hostIps().isEmpty() ? "" : host + ":")
                        + port.publishedPort()
                        + "->"
                        + port.target()))
        .collect(Collectors.joining(", "));
  }

  /// The image without a digest, which is longer than it is useful.
  public static String image(String image) {
    return ImageName.withoutDigest(image);
  }

  public String image() {
    return image(service.spec().taskTemplate().containerSpec().image());
  }
}
