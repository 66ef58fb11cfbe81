package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.core.canary.Trials;
import skep.core.deployments.Deployments;
import skep.core.deployments.Rollouts;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.Dependencies;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.DeployHold;
import skep.model.RolloutState.Held;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.protocol.StackDocument.StackChange;

/// Adds to a change of services what their `depends_on` asks for: restarts of dependents, and holds
/// on new templates. Both are in the same entry of the log as the change. Concerns only services of
/// `skep up`.
///
/// @param before the state without the change
/// @param draft has the change
/// @param handler of `draft`
record DeployOrder(ClusterState before, Draft draft, ControlHandler handler) {

  /// After a deployment, which touches only the services that it names. One that comes without its
  /// dependencies (`--no-deps`) does not wait for them.
  ///
  /// @param editsVersions whether it only gives the deployed versions other variables or files
  /// @return the restarts, and the releases of services that were held
  List<StackChange> deployed(String stack, Collection<String> names, boolean editsVersions) {
    members(stack).forEach(this::keepPause);
    var restarts = restart(stack, service -> names.contains(service.name()), this::isUpdated);
    for (var service : members(stack)) {
      if (!names.contains(service.name())) {
        continue;
      }
      var dependencies = ComposeOrder.of(service.spec()).dependencies().keySet();
      boolean isHeld = service.rollout().isHeld();
      if (ComposeLabels.isCreated(service.labels())) {
        service.rollout().hold().ifPresent(_ -> release(service));
      } else if (dependencies.stream().anyMatch(names::contains)) {
        hold(service, !editsVersions);
      } else if (isHeld || (!dependencies.isEmpty() && isChanged(service))) {
        release(service);
        if (isHeld && !isChanged(service) && !isIn(restarts, service)) {
          restarts.add(update(service, "no longer waits for its dependencies"));
        }
      }
    }
    followChanges(stack, editsVersions);
    if (!editsVersions) {
      members(stack).stream()
          .filter(service -> names.contains(service.name()) && startStopped(service, names))
          .forEach(service -> restarts.add(update(service, ContainerOrders.START_DETAIL)));
    }
    return restarts;
  }

  /// Orders the start of the stopped containers that no new task replaces.
  ///
  /// @return whether there are any
  /// @throws ControlException if one is paused
  private boolean startStopped(Service service, Collection<String> names) {
    var state = draft.state();
    var kept =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.isLive() && !service.isOutdated(task, state::node))
            .toList();
    if (kept.stream().anyMatch(Task::isPaused)) {
      throw new ControlException(
          ControlException.Kind.PRECONDITION,
          "cannot start %s, because its container is paused".formatted(service.name()),
          "run `skep compose unpause` first; nothing was changed");
    }
    var stopped =
        kept.stream()
            .filter(task -> task.staysStopped() || (task.order().isPresent() && !task.isToStart()))
            .toList();
    var dependencies = ComposeOrder.of(service.spec()).dependencies().keySet();
    // A created service only gets new containers for removed ones, which needs no dependency.
    boolean waits =
        !ComposeLabels.isCreated(service.labels())
            && dependencies.stream().anyMatch(names::contains);
    if (!stopped.isEmpty()) {
      PortRules.checkStart(state, service);
    }
    ContainerOrders.give(
        draft, stopped, ContainerAction.START, Optional.empty(), waits, handler.now());
    return !stopped.isEmpty();
  }

  /// After a stack's rollback. Only one-shots keep their order: the earlier migration may fail on
  /// today's data, and must not keep the earlier code from coming back.
  ///
  /// @param names the services that existed at `revision`
  /// @return the restarts
  List<StackChange> rolledBack(String stack, long revision, Collection<String> names) {
    members(stack).stream()
        .filter(service -> names.contains(service.name()) && !isOneShot(service))
        .filter(it -> it.rollout() instanceof Held(var hold, _) && revision <= hold.stackRevision())
        .forEach(this::release);
    var restarts = restart(stack, _ -> true, other -> isUpdated(other) && !isOneShot(other));
    members(stack).stream()
        .filter(service -> isOneShot(service) || isIn(restarts, service))
        .filter(service -> ComposeOrder.hasDependencies(service.spec()))
        .forEach(service -> hold(service, isOneShot(service)));
    return restarts;
  }

  /// After an update or restart of one service. Restarts pass on, as with `docker compose restart`.
  void updated(String stack) {
    var restarts = new ArrayList<StackChange>();
    while (restarts.addAll(restart(stack, _ -> true, this::isChanged))) {
      members(stack).stream()
          .filter(service -> isIn(restarts, service))
          .forEach(service -> hold(service, false));
    }
    followChanges(stack, false);
  }

  /// A hold waits for the versions that its dependencies had at [DeployHold#since]. This moves that
  /// mark past changes that keep these versions, or that come after their success. After any other
  /// change, only a deployment that names the held service releases it.
  ///
  /// @param keepsVersions whether the change is one of variables or of the data of secrets
  void followChanges(String stack, boolean keepsVersions) {
    for (var service : members(stack)) {
      if (!(service.rollout() instanceof Held(var hold, _))) {
        continue;
      }
      var changed =
          Dependencies.allOf(draft.state(), service).stream()
              .filter(other -> !hold.awaits(other.specVersion()))
              .toList();
      if (!changed.isEmpty()
          && changed.stream().allMatch(other -> mayFollow(hold, other, keepsVersions))) {
        draft.put(service.withHold(Optional.of(hold.renewed(draft.nextVersion()))));
      }
    }
  }

  private boolean mayFollow(DeployHold hold, Service dependency, boolean keepsVersions) {
    var old = before.service(dependency.id()).filter(known -> hold.awaits(known.specVersion()));
    return old.isPresent()
        && !dependency.rollout().isRollback()
        && (keepsVersions
            || Rollouts.isRestart(old.get(), dependency)
            || hasSucceeded(old.get(), dependency.updatedAt()));
  }

  private boolean hasSucceeded(Service service, Instant now) {
    return !Rollouts.isStopped(service) && Deployments.isSettled(before, service, now);
  }

  /// The labels that the first `up` after an upgrade adds do not resume a paused update.
  private void keepPause(Service service) {
    before
        .service(service.id())
        .filter(old -> !old.rules().deploysInOrder() && !isChanged(service))
        .filter(old -> old.rollout().isPaused())
        .ifPresent(old -> draft.put(service.withUpdateStatus(old.updateStatus())));
  }

  private List<Service> members(String stack) {
    return stack.isEmpty()
        ? List.of()
        : Revisions.servicesOf(draft.state(), stack).stream()
            .filter(service -> service.rules().deploysInOrder())
            .toList();
  }

  /// A restart would be a run of a scheduled job, and would resume a paused update.
  private List<StackChange> restart(
      String stack, Predicate<Service> mayRestart, Predicate<Service> isCause) {
    var state = draft.state();
    var restarts = new ArrayList<StackChange>();
    for (var service : members(stack)) {
      var cause =
          Dependencies.of(state, service).entrySet().stream()
              .filter(dependency -> dependency.getValue().restarts())
              .flatMap(dependency -> Dependencies.find(state, dependency.getKey()).stream())
              .filter(isCause)
              .findFirst();
      if (cause.isPresent()
          && mayRestart.test(service)
          && !isChanged(service)
          && service.schedule().isEmpty()
          && !ComposeLabels.isCreated(service.labels())
          && !service.rollout().isPaused()) {
        var template = service.spec().taskTemplate();
        handler
            .services()
            .changeService(
                service,
                service
                    .spec()
                    .withTaskTemplate(template.withForceUpdate(template.forceUpdate() + 1)),
                false);
        restarts.add(update(service, "restarts after " + cause.get().name()));
      }
    }
    return restarts;
  }

  private static StackChange update(Service service, String detail) {
    return new StackChange(
        StackChange.UPDATE, Service.KIND.word(), service.id(), service.name(), List.of(detail));
  }

  private void release(Service service) {
    draft.put(service.withHold(Optional.empty()).withIsReleased(true));
  }

  /// @param renews whether a hold that it has waits for its dependencies' current versions from now
  private void hold(Service service, boolean renews) {
    var now = draft.nextVersion();
    if (service.rollout() instanceof Held(var hold, _)) {
      draft.put(service.withHold(Optional.of(renews ? hold.renewed(now) : hold)));
    } else if (isChanged(service) || wasCreated(service)) {
      draft.put(service.withHold(Optional.of(first(service, now))));
    }
  }

  /// The earlier version of a job or one-shot does not run again.
  private DeployHold first(Service service, Version now) {
    var old = wasCreated(service) ? Optional.<Service>empty() : before.service(service.id());
    var serving =
        old.filter(known -> Dependencies.hasRun(before, known))
            .filter(_ -> !service.spec().mode().isJob() && !isOneShot(service))
            .map(known -> Trials.of(before, known).serving().orElse(known.spec()));
    return new DeployHold(
        serving,
        old.map(Service::specVersion).orElse(Version.NONE),
        now,
        revisionOf(service, serving),
        Optional.empty());
  }

  /// The stack's last revision in which the service had this spec; else the last one, or 0.
  private long revisionOf(Service service, Optional<ServiceSpec> serving) {
    var history = RevisionHistory.ofStack(before, service.stack());
    var numbers = history.numbers().reversed();
    if (serving.isPresent()) {
      var own = Revisions.of(before, before.service(service.id()).orElseThrow());
      for (long number : numbers) {
        if (history
            .at(own, number)
            .filter(kept -> Revisions.difference(before, kept.spec(), serving.get()).isEmpty())
            .isPresent()) {
          return number;
        }
      }
    }
    return numbers.isEmpty() ? 0 : numbers.getFirst();
  }

  /// A service that `compose create` has made starts like a new one.
  private boolean wasCreated(Service service) {
    return before
        .service(service.id())
        .filter(old -> ComposeLabels.isCreated(old.labels()))
        .isPresent();
  }

  /// Whether the service is new or gets new tasks.
  private boolean isChanged(Service service) {
    return before
        .service(service.id())
        .filter(old -> old.specVersion().equals(service.specVersion()))
        .isEmpty();
  }

  /// Whether it gets another template. That an exited service runs again does not count.
  private boolean isUpdated(Service service) {
    var template = service.spec().taskTemplate();
    return before
        .service(service.id())
        .map(old -> old.spec().taskTemplate().withForceUpdate(template.forceUpdate()))
        .filter(old -> !old.isEquivalent(template))
        .isPresent();
  }

  private static boolean isOneShot(Service service) {
    return ComposeOrder.of(service.spec()).isOneShot();
  }

  private static boolean isIn(List<StackChange> changes, Service service) {
    return changes.stream().anyMatch(change -> change.id().equals(service.id()));
  }
}
