package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.canary.Trials;
import skep.core.deployments.Rollouts;
import skep.core.orchestrator.UpdateOrder;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.urls.UrlTargets;
import skep.model.Canary;
import skep.model.CanaryRule;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;

/// Begins the canaries that a deployment asks for, by its flag or by the labels of its services.
/// Used for one deployment.
final class CanaryRequests {
  private final ClusterState before;
  private final Draft draft;
  private final Optional<CanaryRule> asked;
  private final boolean bringsFiles;
  private final Instant now;
  private final List<String> notes = new ArrayList<>();

  /// Why changed services get no canary.
  private final List<String> obstacles = new ArrayList<>();

  private boolean hasCandidate;

  /// @param draft has the deployment's changes
  /// @param asked for all services, in place of their labels
  /// @param bringsFiles false if the deployment only edits the versions that the services have
  CanaryRequests(
      ClusterState before,
      Draft draft,
      Optional<CanaryRule> asked,
      boolean bringsFiles,
      Instant now) {
    this.bringsFiles = bringsFiles;
    this.before = before;
    this.draft = draft;
    this.asked = asked;
    this.now = now;
  }

  /// @return `changes` with the canaries, and with warnings about services that get none
  StackChanges begin(StackChanges changes) {
    var rows = changes.changes().stream().map(this::withCanary).toList();
    if (!obstacles.isEmpty() && !hasCandidate) {
      throw new ControlException(
          Kind.PRECONDITION,
          String.join("\n", obstacles),
          "deploy without --canary; nothing was changed");
    }
    var warnings = new ArrayList<>(changes.warnings());
    warnings.addAll(obstacles);
    warnings.addAll(notes);
    return StackChanges.of(rows, changes.unchanged(), warnings);
  }

  private StackChange withCanary(StackChange change) {
    var rule = draft.state().service(change.id()).flatMap(this::begin);
    if (rule.isEmpty()) {
      return change;
    }
    var details = new ArrayList<>(change.details());
    details.add("canary with " + rule.get().text());
    return new StackChange(change.action(), change.kind(), change.id(), change.name(), details);
  }

  /// @return the rule of the canary that has begun
  private Optional<CanaryRule> begin(Service service) {
    var earlier = before.service(service.id()).flatMap(it -> Trials.of(before, it).canary());
    var restarted =
        Trials.of(draft.state(), service).canary().filter(it -> !earlier.equals(Optional.of(it)));
    if (restarted.isPresent() && !asksForVersion(service)) {
      return restarted.map(canary -> canary.progress().rule());
    }
    restarted.ifPresent(canary -> draft.remove(Canary.KIND, canary.id()));
    var own = CanaryRule.of(service.labels()).filter(rule -> !rule.isOff());
    var rule = asked.or(() -> own).filter(it -> !it.isOff());
    if (rule.isEmpty() || Rollouts.isStopped(service)) {
      return Optional.empty();
    }
    var old = oldTask(service);
    var obstacle =
        obstacle(service, old)
            .map(why -> "%s cannot have a canary: %s".formatted(service.name(), why));
    if (obstacle.isPresent() && own.isPresent()) {
      throw new ControlException(
          Kind.PRECONDITION,
          obstacle.get(),
          "remove its %s, or deploy once with --canary 0; nothing was changed"
              .formatted(CanaryRule.KEY));
    }
    if (!hasNewVersion(service, old)) {
      return Optional.empty();
    }
    if (obstacle.isPresent()) {
      obstacles.add(obstacle.get());
      return Optional.empty();
    }
    hasCandidate = true;
    if (old.isEmpty()) {
      notes.add(
          "%s gets no canary: no old task runs, so there is nothing to compare with"
              .formatted(service.name()));
      return Optional.empty();
    }
    draft.put(Canary.begun(service, rule.get(), now));
    return rule;
  }

  /// Whether the deployment's own terms take the place of a canary that the service has.
  private boolean asksForVersion(Service service) {
    var earlier = before.service(service.id()).orElseThrow();
    return bringsFiles
        && (asked.isPresent()
            || !Rollouts.isRestart(earlier, service)
            || earlier.rollout().isPaused());
  }

  /// A restart brings no new version, unless it tries a failed update again.
  private boolean hasNewVersion(Service service, Optional<Task> old) {
    var earlier = before.service(service.id());
    if (earlier.filter(it -> it.specVersion().equals(service.specVersion())).isPresent()) {
      return false;
    }
    return old.isPresent() || earlier.filter(it -> Rollouts.isRestart(it, service)).isEmpty();
  }

  /// A task that differs from the service in more than the number of restarts. It runs, or is
  /// starting again after a crash or a reboot.
  private Optional<Task> oldTask(Service service) {
    var state = draft.state();
    var spec = service.spec();
    return state.tasksOfService(service.id()).values().stream()
        .filter(task ->
            task.isLive() && (task.containerState() == TaskState.RUNNING || isReturning(task)))
        .filter(task -> {
          var template = spec.taskTemplate().withForceUpdate(task.spec().forceUpdate());
          return service.withSpec(spec.withTaskTemplate(template)).isOutdated(task, state::node);
        })
        .findFirst();
  }

  private boolean isReturning(Task task) {
    return task.attempt() <= 1
        && before.tasksOfService(task.serviceId()).values().stream()
            .filter(other -> other.specVersion().equals(task.specVersion()) && !other.isLive())
            .anyMatch(other ->
                other.state().compareTo(TaskState.RUNNING) >= 0
                    && other.state() != TaskState.REJECTED);
  }

  private Optional<String> obstacle(Service service, Optional<Task> old) {
    var state = draft.state();
    if (!service.rules().triesNewVersions()) {
      return Optional.of("it is not a service of `skep up`");
    }
    if (service.spec().runsToEnd()) {
      return Optional.of("it runs to completion");
    }
    if (!UrlTargets.hasRoute(state, service)) {
      return Optional.of("it has no route, so no requests are counted");
    }
    var order =
        old.map(task -> UpdateOrder.planned(state, service, task))
            .orElseGet(() -> UpdateOrder.planned(state, service));
    return order.isStartFirst()
        ? Optional.empty()
        : Optional.of("its old task stops first, because " + order.reason());
  }
}
