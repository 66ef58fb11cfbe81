package skep.model;

import static skep.model.CanaryProgress.CanaryOutcome.FAILED;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.model.Service.UpdateStatus;
import skep.model.Task.TaskState;

/// Where the rollout of a service stands, and which version serves. Only this type reads the stored
/// forms: the service's hold and update status, its [Canary] and its [Trial].
///
/// The forms overlap. A held service may have a canary that begins after the hold, or the status of
/// a paused update or of a rollback, and a paused update keeps its canary. The case is the first
/// that applies of [Held], [Paused], [InCanary], [Rolling] and [Settled]. The methods also report
/// the forms that the case covers.
///
/// It is also the only reader of the status text of an update.
///
/// Only managers have canaries and trials, so [Service#rollout] shows a canary as [Rolling]. The
/// methods from [#canary] on need them, and throw [IllegalStateException] for such a view. skep
/// calls them only through a type that clients cannot get.
public sealed interface RolloutState {
  /// The new template waits for the service's dependencies.
  record Held(DeployHold cause, Forms forms) implements RolloutState {}

  /// The update or rollback has failed, and waits for another change of the service.
  record Paused(UpdateStatus status, Forms forms) implements RolloutState {}

  /// The rollout stays at one new task, whose canary is open or has just failed.
  record InCanary(Canary current, Forms forms) implements RolloutState {}

  /// An update or a rollback replaces the tasks.
  record Rolling(UpdateStatus status, Forms forms) implements RolloutState {}

  /// The last update has completed, or the leader has not begun one.
  record Settled(Forms forms) implements RolloutState {}

  /// The stored forms, which only [RolloutState] can read.
  final class Forms {
    private final Service service;
    private final Optional<Hidden> hidden;

    record Hidden(
        Optional<Canary> canary,
        Optional<Trial> trial,
        Collection<Task> tasks,
        Function<String, Optional<Node>> nodes) {}

    Forms(Service service, Optional<Hidden> hidden) {
      this.service = service;
      this.hidden = hidden;
    }

    private Hidden hidden() {
      return hidden.orElseThrow(() -> new IllegalStateException("only managers know the trial"));
    }

    RolloutState state() {
      var update = service.updateStatus();
      var canary = hidden.flatMap(Hidden::canary);
      if (service.hold().isPresent()) {
        return new Held(service.hold().get(), this);
      } else if (update.filter(UpdateStatus::isPaused).isPresent()) {
        return new Paused(update.get(), this);
      } else if (canary.isPresent()) {
        return new InCanary(canary.get(), this);
      }
      return update.filter(UpdateStatus::isActive).isPresent()
          ? new Rolling(update.get(), this)
          : new Settled(this);
    }
  }

  Forms forms();

  /// The whole state, as a manager knows it.
  ///
  /// @param canary stored under the service's id, like `trial`; both may be of an earlier version
  /// @param tasks all of the service
  /// @param nodes finds a node by its id
  static RolloutState of(
      Service service,
      Optional<Canary> canary,
      Optional<Trial> trial,
      Collection<Task> tasks,
      Function<String, Optional<Node>> nodes) {
    var version = service.specVersion();
    var own = canary.filter(it -> it.specVersion().equals(version));
    var blocking = own.filter(it -> it.progress().isOpen() || it.progress().outcome() == FAILED);
    var current = trial.filter(it -> it.specVersion().equals(version));
    var hidden = new Forms.Hidden(blocking, current, tasks, nodes);
    return new Forms(service, Optional.of(hidden)).state();
  }

  default boolean isHeld() {
    return this instanceof Held;
  }

  default Optional<DeployHold> hold() {
    return forms().service.hold();
  }

  /// Whether the last update or rollback is paused, also behind a hold.
  default boolean isPaused() {
    return forms().service.updateStatus().filter(UpdateStatus::isPaused).isPresent();
  }

  /// Whether an update or rollback has begun and is neither paused nor completed, also during a
  /// canary or behind a hold.
  default boolean isUpdating() {
    return forms().service.updateStatus().filter(UpdateStatus::isActive).isPresent();
  }

  /// Whether the last update is a rollback, in any state.
  default boolean isRollback() {
    return forms().service.updateStatus().filter(UpdateStatus::isRollback).isPresent();
  }

  /// Whether the service is a one-shot whose run is part of a rollback. Its failure is only a
  /// warning, because an earlier migration may reject today's data.
  default boolean isOneShotOfRollback() {
    return isRollback() && ComposeOrder.of(forms().service.spec()).isOneShot();
  }

  /// The status text while the update waits for a canary. A client has no other sign of one.
  default Optional<String> canaryText() {
    return statusText().filter(StatusTexts::isCanary);
  }

  /// The status text of a rollback that the leader has begun by itself, with its cause.
  default Optional<String> automaticRollbackText() {
    return statusText().filter(StatusTexts::isAutomaticRollback);
  }

  /// The status text of an update in which a task stops first, although start-first was planned.
  default Optional<String> stopsFirstText() {
    return statusText().filter(StatusTexts::isStopsFirst);
  }

  /// Why a paused update or rollback has failed, without the words that say that it is paused.
  default String pauseCause() {
    return statusText().orElse("").replaceFirst("^\\w+ paused: ", "");
  }

  /// Whether the status text names a port that a task could not bind.
  default boolean namesBindFailure() {
    return statusText().filter(StatusTexts::isBindFailure).isPresent();
  }

  /// What has become of the update, if the failure of this task has ended it: `update paused`.
  default Optional<String> outcomeDueTo(String taskId) {
    var cause = " due to failure or early termination of task " + taskId;
    return statusText()
        .filter(text -> text.endsWith(cause))
        .map(text -> text.substring(0, text.length() - cause.length()));
  }

  private Optional<String> statusText() {
    return forms().service.updateStatus().map(UpdateStatus::message);
  }

  /// The canary that keeps the rollout from going on: one that is open, or has failed.
  default Optional<Canary> canary() {
    return forms().hidden().canary();
  }

  /// The trial of the service's current version.
  default Optional<Trial> trial() {
    return forms().hidden().trial();
  }

  /// The comparison of that trial.
  default Optional<Comparison> comparison() {
    return trial().flatMap(Trial::comparison);
  }

  /// The spec that a hold keeps running. Without one, an earlier spec may still be [#serving].
  default Optional<ServiceSpec> keptByHold() {
    return hold().flatMap(DeployHold::serving);
  }

  /// The spec that serves while the current version is held, has a canary, is being rolled out or
  /// is paused. Refills, holds and automatic rollbacks all start from it. An update that began
  /// before trials were stored has the spec of the tasks that still run.
  default Optional<ServiceSpec> serving() {
    boolean isKnown = canary().isPresent() || trial().filter(Trial::previousServes).isPresent();
    var previous = forms().service.previousSpec();
    return keptByHold().or(() -> previous.filter(spec -> isKnown || stillRuns(spec)));
  }

  /// The spec that is still [#serving] after the current version has failed: its update is paused,
  /// or a dependency for which it was held has failed.
  default Optional<ServiceSpec> servingAfterFailure() {
    boolean hasFailed = hold().map(DeployHold::hasFailed).orElse(isPaused() && !isRollback());
    return hasFailed ? serving() : Optional.empty();
  }

  /// The same for a client, which knows the service's tasks but not its trial.
  default Optional<ServiceSpec> servingAfterFailure(Collection<Task> tasks) {
    var known = new Forms.Hidden(Optional.empty(), Optional.empty(), tasks, _ -> Optional.empty());
    return new Forms(forms().service, Optional.of(known)).state().servingAfterFailure();
  }

  private boolean stillRuns(ServiceSpec previous) {
    var service = forms().service;
    var nodes = forms().hidden().nodes();
    return service.rules().triesNewVersions()
        && !service.spec().mode().isJob()
        && forms().hidden().tasks().stream()
            .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
            .filter(task -> service.isOutdated(task, nodes))
            .anyMatch(task -> !service.withSpec(previous).isOutdated(task, nodes));
  }

  /// The specs that run, or may run without a further request: the service's own, the one that
  /// serves, the one to which a running update can roll back, and those of unfinished tasks.
  default List<ServiceSpec> specsInUse() {
    var spec = forms().service.spec();
    var target = forms().service.previousSpec().filter(_ -> isUpdating() && !isRollback());
    var ofTasks =
        forms().hidden().tasks().stream()
            .filter(task -> !task.state().isTerminal() && !task.spec().equals(spec.taskTemplate()))
            .map(task -> spec.withTaskTemplate(task.spec()));
    var stored = Stream.of(Optional.of(spec), serving(), target).flatMap(Optional::stream);
    return Stream.concat(stored, ofTasks).distinct().toList();
  }
}
