package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.revisions.RevisionTrust;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.PriorState;
import skep.model.Deployment.ServiceRollout;
import skep.model.RolloutLabels;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Judges the crashes of one service during a release that skep's own commands have started.
///
/// 1. A crash is excused while another service that the release starts is still [#starting],
///    because an application may wait for its new database by crashing.
/// 2. The third crash of a replica in a row is a [#failure]. So is one after which the restart
///    policy gives up.
/// 3. A task that follows a crash is observed until it has clearly outlived the task before it.
///
/// The members of a cluster have their own rules in [ClusterRelease]. All results depend only on
/// the stored state, so a new leader makes the same decisions.
public record ReleaseCrashes(
    ClusterState state, Deployment release, ServiceRollout rollout, Service service) {
  private static final int CRASHES_MAX = 3;

  /// How long a service that neither listens nor is healthy excuses the crashes of the others.
  private static final Duration START_TIME = Duration.ofMinutes(2);

  /// Returns the crashes of the rollout's service; empty if the rules do not apply to the rollout.
  public static Optional<ReleaseCrashes> of(
      ClusterState state, Deployment release, ServiceRollout rollout) {
    return state
        .service(rollout.id())
        .filter(it -> rollout.prior().isPresent() && it.specVersion().equals(rollout.specVersion()))
        .filter(it -> !it.spec().runsToEnd() && !ServiceCluster.isMember(it))
        .map(it -> new ReleaseCrashes(state, release, rollout, it));
  }

  /// Returns an instance for each stored release of the service's current version, oldest first.
  public static Stream<ReleaseCrashes> of(ClusterState state, Service service) {
    return RevisionTrust.deployments(state, service.stack()).stream()
        .flatMap(release ->
            release.services().stream()
                .filter(rollout -> rollout.id().equals(service.id()))
                .flatMap(rollout -> of(state, release, rollout).stream()));
  }

  /// Whether the task's program has ended by itself with an error.
  public static boolean isCrash(Task task) {
    var status = task.asEnded().status();
    return status.state() == TaskState.FAILED
        && List.of(CauseKind.EXITED, CauseKind.OUT_OF_MEMORY, CauseKind.MAYBE_POWER_CUT)
            .contains(status.cause().kind());
  }

  /// Describes how a crashed task has ended, for example `exited with 1`.
  public static String describe(Task crash) {
    var status = crash.asEnded().status();
    return status.cause().kind() == CauseKind.OUT_OF_MEMORY
        ? "ran out of memory"
        : "exited with " + status.containerStatus().map(Task.ContainerStatus::exitCode).orElse(0);
  }

  /// Returns the state in which a service with these tasks enters a release. The crashes of a
  /// failed version are ignored if only tasks of another version are live.
  public static PriorState priorState(Collection<Task> tasks, Instant now) {
    var live = tasks.stream().map(Task::asEnded).filter(Task::isLive).toList();
    boolean runs = live.stream().anyMatch(task -> task.containerState() == TaskState.RUNNING);
    boolean crashes =
        tasks.stream()
            .filter(ReleaseCrashes::isCrash)
            .filter(crash -> !runs || crash.updatedAt().plus(Restarts.LONG_UPTIME).isAfter(now))
            .anyMatch(crash ->
                live.isEmpty()
                    || live.stream().anyMatch(it -> it.specVersion().equals(crash.specVersion())));
    return crashes ? PriorState.CRASHING : runs ? PriorState.RUNNING : PriorState.ABSENT;
  }

  /// Returns why the crashes fail the release, as text for users; empty if they do not.
  public Optional<String> failure() {
    return slots().flatMap(slot -> failure(slot).stream()).findFirst();
  }

  private Optional<String> failure(Slot slot) {
    var crashes = crashes(slot).limit(CRASHES_MAX).toList();
    if (crashes.isEmpty() || !isInRelease(crashes.getFirst()) || runs(slot)) {
      return Optional.empty();
    }
    var last = crashes.getFirst();
    if (!Restarts.allows(service, last, slot.tasks(), last.updatedAt())) {
      return Optional.of("%s %s, and is not restarted".formatted(last.name(), describe(last)));
    }
    // A release that changes nothing continues the count of the release that it repeats.
    var start = release.changesServices() ? release.startedAt() : Instant.EPOCH;
    var from = Stream.concat(Stream.of(start), others().flatMap(it -> readyAt(it).stream()));
    var countsFrom = Collections.max(from.toList());
    long count =
        Restarts.failures(last.asEnded(), last.updatedAt())
            - slot.tasks().stream().filter(Task::failedToStart).count();
    if (count < CRASHES_MAX
        || excuses(last)
        || crashes.getLast().updatedAt().isBefore(countsFrom)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has crashed %d times; it %s".formatted(last.name(), count, describe(last)));
  }

  /// Whether a replica has crashed during the release, and does not run again yet.
  public boolean isCrashing() {
    return slots()
        .filter(slot -> slot.newest().filter(it -> it.isLive() || isCrash(it)).isPresent())
        .anyMatch(slot -> !runs(slot) && crashes(slot).anyMatch(this::isInRelease));
  }

  /// Returns the time at which every successor of a crashed task has run twice as long as that task
  /// did, or long enough to reset the failure count. A task that crashed after such a long run
  /// needs no observation of its successor.
  public Instant observedUntil() {
    return slots()
        .filter(ReleaseCrashes::runs)
        .flatMap(slot -> outlivedAt(slot).stream())
        .max(Comparator.naturalOrder())
        .orElse(Instant.EPOCH);
  }

  private Optional<Instant> outlivedAt(Slot slot) {
    var task = slot.newest().orElseThrow();
    return crashes(slot)
        .filter(_ -> task.attempt() > 0)
        .findFirst()
        .map(it -> Duration.between(it.startAfter().orElse(it.createdAt()), it.updatedAt()))
        .filter(life -> life.compareTo(Restarts.LONG_UPTIME) < 0)
        .map(life -> Collections.min(List.of(life.multipliedBy(2), Restarts.LONG_UPTIME)))
        .map(startedAt(task)::plus);
  }

  /// Whether a rollback can return to a version that ran without crashes.
  private boolean canTakeBack() {
    return rollout.isUpdate() && rollout.prior().equals(Optional.of(PriorState.RUNNING));
  }

  /// Whether a failure of the service's version asks for a rollback. Unless its spec names an
  /// action, it does in a release of skep's own commands, if a version ran before and neither has
  /// data.
  public static boolean asksForRollback(Service service, Optional<ServiceRollout> rollout) {
    var action = service.updateRules().failureAction();
    boolean isOpen =
        service.spec().updateConfig().isEmpty()
            || (action.equals("pause")
                && service.labels().containsKey(RolloutLabels.OPEN_FAILURE_ACTION));
    return action.equals("rollback")
        || (isOpen
            && rollout
                .flatMap(ServiceRollout::prior)
                .filter(it -> it != PriorState.ABSENT)
                .isPresent()
            && !service.rollout().isRollback()
            && !service.spec().runsToEnd()
            && !ServiceCluster.isMember(service)
            && !Trials.hasData(service)
            && service
                .previousSpec()
                .filter(it -> !Revisions.hasSameTasks(it, service.spec()))
                .isPresent());
  }

  /// Whether the service returns to its previous version if the release fails its visitors, even
  /// though no old task is left.
  public boolean returnsWithoutOldTasks() {
    return canTakeBack()
        && asksForRollback(service, Optional.of(rollout))
        && service.updateStatus().isPresent()
        && !service.rollout().isRollback()
        && !Trials.hasData(service)
        && RolloutLabels.compares(service.labels());
  }

  /// Returns why the release takes the version back, although its update may have completed.
  Optional<String> causeToTakeBack() {
    return rollout
        .comparison()
        .filter(it -> it.takesBack() && it.hasFailed() && returnsWithoutOldTasks())
        .map(Comparison::reason)
        .or(() -> failure().filter(_ -> canTakeBack() && !service.rollout().isUpdating()));
  }

  /// Whether `task` has crashed while another service was starting.
  boolean excuses(Task task) {
    return isCrash(task) && starting(task.updatedAt()).findAny().isPresent();
  }

  /// Returns the tasks whose listening ports have to be probed, because their start may excuse a
  /// crash. Only a probe shows whether a new service without a health check listens.
  ///
  /// @return the id of the newest crashed task, by the id of the task to probe. Each further crash
  ///   therefore causes another probe
  public static SortedMap<String, String> toProbe(ClusterState state, String stack) {
    var crashes = new TreeMap<String, Task>();
    RevisionTrust.deployments(state, stack).stream()
        .filter(Deployment::isRunning)
        .flatMap(it -> it.services().stream().flatMap(rollout -> of(state, it, rollout).stream()))
        .forEach(it -> it.addToProbe(crashes));
    var ids = new TreeMap<String, String>();
    crashes.forEach((task, crash) -> ids.put(task, crash.id()));
    return ids;
  }

  private void addToProbe(SortedMap<String, Task> crashes) {
    var byTime = Comparator.comparing(Task::updatedAt);
    var crash = tasks(service).filter(it -> isCrash(it) && isInRelease(it)).max(byTime);
    crash.stream()
        .flatMap(it -> starting(it.updatedAt()))
        .filter(other -> readyAt(other).isEmpty())
        .flatMap(this::tasks)
        .forEach(it -> crashes.merge(it.id(), crash.orElseThrow(), BinaryOperator.maxBy(byTime)));
  }

  /// The other services that the release starts, because they did not work before it.
  private Stream<Service> others() {
    return release.services().stream()
        .filter(it -> !it.id().equals(service.id()) && it.wantsTasks() && !it.phase().isFailure())
        .filter(it -> it.prior().filter(prior -> prior != PriorState.RUNNING).isPresent())
        .filter(it -> it.specVersion().index() > it.since().index())
        .flatMap(it -> state.service(it.id()).stream())
        .filter(it -> it.schedule().isEmpty());
  }

  /// Returns the [#others] that were still starting at `time`: they were not ready yet or, if they
  /// have never been ready, had not used up their [#START_TIME].
  private Stream<Service> starting(Instant time) {
    return others().filter(it -> time.isBefore(readyAt(it).orElseGet(() -> timeEndsAt(it, time))));
  }

  /// When the service was first seen to listen, be healthy or have completed.
  private Optional<Instant> readyAt(Service other) {
    return tasks(other)
        .filter(task ->
            task.asEnded().state() == TaskState.COMPLETE
                || (task.state() == TaskState.RUNNING && hasServed(task)))
        .map(Task::updatedAt)
        .min(Comparator.naturalOrder());
  }

  /// Whether the task has been healthy or has listened on a port. The probe that is taken when a
  /// task first becomes healthy has no successor id.
  private static boolean hasServed(Task task) {
    return task.probe()
        .filter(it -> it.successorId().isEmpty() || AwaitedPorts.ANY_PORT.isMetBy(it.ports()))
        .isPresent();
  }

  /// Returns when the service's [#START_TIME] ends. The time for pulling the image does not count.
  private Instant timeEndsAt(Service other, Instant now) {
    return tasks(other)
        .filter(task -> task.isLive() && task.attempt() == 0)
        .filter(task -> task.state().compareTo(TaskState.PREPARING) >= 0)
        .map(task -> task.state() == TaskState.PREPARING ? now : startedAt(task))
        .max(Comparator.naturalOrder())
        .orElse(release.startedAt())
        .plus(START_TIME);
  }

  /// Returns when the task entered its state. The time that the node reports is clamped to the
  /// task's creation and last update, which come from the leader's clock.
  private static Instant startedAt(Task task) {
    var reported = Collections.max(List.of(task.status().timestamp(), task.createdAt()));
    return Collections.min(List.of(reported, task.updatedAt()));
  }

  private Stream<Task> tasks(Service of) {
    return state.tasksOfService(of.id()).values().stream()
        .filter(task -> !of.isOutdated(task, state::node));
  }

  /// The slots with only their tasks of the current version.
  private Stream<Slot> slots() {
    var tasks = tasks(service).filter(task -> task.desiredState() != TaskState.REMOVE).toList();
    return (service.spec().mode().isReplicated() ? Slot.byNumber(tasks) : Slot.byNode(tasks))
        .values().stream();
  }

  /// Returns the slot's crashed tasks, newest first.
  private static Stream<Task> crashes(Slot slot) {
    return slot.tasks().stream().filter(ReleaseCrashes::isCrash);
  }

  private boolean isInRelease(Task crash) {
    return crash.version().index() > rollout.since().index();
  }

  private static boolean runs(Slot slot) {
    return slot.newest()
        .filter(it -> it.isLive() && it.containerState() == TaskState.RUNNING)
        .isPresent();
  }
}
