package skep.core.orchestrator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.ComposeOrder.Dependency;
import skep.model.DeployHold;
import skep.model.DeployHold.Awaited;
import skep.model.RolloutState.Held;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;

/// Removes each [DeployHold] when the current versions of the service's dependencies are ready, and
/// until then records which one is awaited.
public final class DeployHolds implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      service.rollout().hold().ifPresent(hold -> check(inputs, service, hold, plan));
    }
    return plan.plan();
  }

  private static void check(Inputs inputs, Service service, DeployHold hold, PlanBuilder plan) {
    var awaited =
        service.rules().deploysInOrder() && !isTakenBack(service, hold)
            ? awaited(inputs.state(), service, inputs.now())
            : Optional.<Awaited>empty();
    var changed = service.withUpdatedAt(inputs.now());
    if (awaited.isEmpty()) {
      plan.put(
          service.name() + " -> released", changed.withHold(Optional.empty()).withIsReleased(true));
    } else if (!awaited.equals(hold.awaited())) {
      plan.put(
          service.name() + " -> held   " + awaited.get().message(),
          changed.withHold(Optional.of(hold.withAwaited(awaited))));
    }
  }

  /// Whether the service has the template again that serves. A rollback keeps the number of
  /// restarts.
  private static boolean isTakenBack(Service service, DeployHold hold) {
    var template = service.spec().taskTemplate();
    return hold.serving()
        .map(spec -> spec.taskTemplate())
        .map(old ->
            service.rollout().isRollback() ? old.withForceUpdate(template.forceUpdate()) : old)
        .filter(template::isEquivalent)
        .isPresent();
  }

  /// Whether a command has taken the replicas of `other`. Nothing waits for a service that was
  /// deployed without any, as in Compose.
  private static boolean isStopped(Service other, DeployHold hold) {
    return RunState.of(other) instanceof RunState.ScaledToZero zero
        && (zero.wasStopped()
            || other.spec().setByCommand().contains(Revisions.REPLICAS)
            || hold.awaited().map(Awaited::service).equals(Optional.of(other.name())));
  }

  /// What keeps the current template of `service` from starting; a failure comes first.
  static Optional<Awaited> awaited(ClusterState state, Service service, Instant now) {
    return new Search(state, service, now, new TreeMap<>()).behind(service);
  }

  /// Follows dependencies through services that did not change, as Compose does.
  ///
  /// @param known results by service, which also end a circle
  private record Search(
      ClusterState state, Service held, Instant now, SortedMap<String, Optional<Awaited>> known) {

    Optional<Awaited> behind(Service service) {
      var result = known.get(service.id());
      if (result == null) {
        known.put(service.id(), Optional.empty());
        var all = new ArrayList<Awaited>();
        Dependencies.of(state, service)
            .forEach((name, dependency) ->
                Dependencies.find(state, name)
                    .flatMap(other -> unmet(other, dependency))
                    .ifPresent(all::add));
        result = all.stream().min(Comparator.comparing(each -> !each.hasFailed()));
        known.put(service.id(), result);
      }
      return result;
    }

    private Optional<Awaited> unmet(Service other, Dependency dependency) {
      var earlier = behind(other);
      if (earlier.isPresent()) {
        return earlier.filter(first -> dependency.isRequired() || !first.hasFailed());
      }
      var withdrawal = withdrawal(other);
      var readiness =
          withdrawal.isPresent()
              ? Readiness.FAILED
              : Readiness.of(state, other, dependency.condition(), true, now);
      boolean isRequired =
          dependency.isRequired()
              && (withdrawal.isPresent() || !other.rollout().isOneShotOfRollback());
      if (readiness == Readiness.MET || (readiness != Readiness.PENDING && !isRequired)) {
        return Optional.empty();
      }
      boolean hasFailed = readiness == Readiness.FAILED;
      var message =
          hasFailed
              ? "waits for %s, which %s".formatted(other.name(), withdrawal.orElse("failed"))
              : Dependencies.text(other.name(), dependency.condition());
      return Optional.of(new Awaited(other.name(), message, hasFailed));
    }

    /// How the version of `other` that was deployed with the held one was taken away, if it was.
    private Optional<String> withdrawal(Service other) {
      if (!(held.rollout() instanceof Held(var hold, _))) {
        return Optional.empty();
      }
      if (!hold.awaits(other.specVersion())) {
        boolean isBack = other.rollout().isRollback();
        return Optional.of(
            isBack ? "was rolled back" : "no longer has the version that was deployed");
      }
      boolean isStoppedByHand =
          state.tasksOfService(other.id()).values().stream()
              .map(Task::asEnded)
              .anyMatch(task ->
                  task.isLive() && task.staysStopped() && !other.isOutdated(task, state::node));
      return isStopped(other, hold) || isStoppedByHand
          ? Optional.of("is stopped")
          : Optional.empty();
    }
  }
}
