package skep.model;

import java.util.Map;
import java.util.Optional;
import skep.model.ManualState.ManualPhase;
import skep.model.Task.TaskStatus;

/// Whether a service or a task's container runs, and if not, why. Only the factories here read the
/// stored forms of that; other code asks them, or a method that does, such as [Task#isStopped].
public sealed interface RunState {
  /// Nothing has stopped it, so it is as the states of its tasks say.
  ///
  /// @param phase never STOPPED; a service has RUNNING
  record Running(ManualPhase phase) implements RunState {}

  /// A replicated service or job without replicas.
  ///
  /// @param replicas the number that `start` brings back
  /// @param wasStopped whether a `stop` has taken the replicas, and not `scale` or the spec itself
  record ScaledToZero(long replicas, boolean wasStopped) implements RunState {}

  /// `compose create` has made the service: its tasks get containers, and are not started.
  record Created() implements RunState {}

  /// Somebody has stopped the container.
  record Stopped() implements RunState {}

  /// The container has exited by itself, and its task lives on so that it can be started again.
  ///
  /// @param error empty after a success
  record Exited(String error) implements RunState {}

  /// Somebody has removed the container.
  record Removed() implements RunState {}

  /// [ScaledToZero], or else [Created], or else [Running]. A service whose replicas no `stop` has
  /// recorded gets back those before its last update, or one.
  static RunState of(Service service) {
    long before = service.previousSpec().map(spec -> spec.mode().replicas()).orElse(1L);
    return of(service.spec(), Math.max(1, before));
  }

  /// The same for a spec alone, which has 0 replicas to bring back unless a `stop` recorded them.
  static RunState of(ServiceSpec spec) {
    return of(spec, 0);
  }

  private static RunState of(ServiceSpec spec, long otherwise) {
    if (!spec.mode().isReplicated() || spec.mode().replicas() != 0) {
      return of(spec.labels());
    }
    var label = spec.labels().get(ServiceMode.STOPPED_LABEL);
    boolean isNumber = label != null && label.matches("[1-9]\\d{0,8}");
    return new ScaledToZero(isNumber ? Long.parseLong(label) : otherwise, label != null);
  }

  /// [Created] or [Running], which is all that a service's labels tell.
  static RunState of(Map<String, String> labels) {
    return labels.containsKey(ComposeLabels.CREATED) && ServiceRules.of(labels).deploysInOrder()
        ? new Created()
        : new Running(ManualPhase.RUNNING);
  }

  /// [Running], [Stopped], [Exited] or [Removed], as the node last reported the container. A task
  /// that has ended keeps that report.
  static RunState of(TaskStatus status) {
    var manual = status.manual();
    if (manual.phase() != ManualPhase.STOPPED) {
      return new Running(manual.phase());
    } else if (manual.exit().isPresent()) {
      return new Exited(manual.exit().get());
    }
    boolean isGone = status.containerStatus().orElseThrow().containerId().isEmpty();
    return isGone ? new Removed() : new Stopped();
  }

  /// STOPPED for all states but [Running].
  default ManualPhase phase() {
    return ManualPhase.STOPPED;
  }

  /// The error of [Exited].
  default Optional<String> exit() {
    return this instanceof Exited(var error) ? Optional.of(error) : Optional.empty();
  }

  default boolean isScaledToZero() {
    return this instanceof ScaledToZero;
  }

  /// Whether it is [ScaledToZero] because of a `stop`.
  default boolean wasStopped() {
    return false;
  }
}
