package skep.core.deployments;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.RevisionLimits;
import skep.core.revisions.RevisionTrust;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.urls.UrlTargets;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.model.ClusterObject.Version;
import skep.model.ComposeOrder;
import skep.model.ComposeOrder.Dependency;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.PriorState;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.DeploymentBuilder;
import skep.model.HistoryEntry.Author;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.UrlCheck;
import skep.protocol.StackState;
import skep.text.Hashes;

/// Begins and reads the deployments of stacks. [DeploymentKeeper] judges them.
public final class Deployments {
  /// For each stack, besides those that run or have made one of its kept releases.
  public static final int COUNT_MAX = RevisionLimits.COUNT_MAX;

  /// How long the verdicts of a removed stack stay, for clients that have lost their connection.
  private static final Duration AFTER_REMOVAL = Duration.ofHours(1);

  private static final int HASH_CHARS = 16;

  private Deployments() {}

  /// Oldest first.
  public static List<Deployment> of(ClusterState state, String stack) {
    return RevisionTrust.deployments(state, stack);
  }

  /// The stack's current revision; 0 if it has no services.
  public static long revision(ClusterState state, String stack) {
    return Revisions.servicesOf(state, stack).stream()
        .mapToLong(service ->
            Revisions.lastStored(state, service).map(ServiceRevision::stackNumber).orElse(1L))
        .max()
        .orElse(0);
  }

  /// See [StackState#basis]. The revision alone would not do: a restart, a scale and an automatic
  /// rollback keep it, and it starts again at 1 after a removal.
  public static String basis(ClusterState state, String stack) {
    var text = new StringBuilder();
    for (var service : Revisions.servicesOf(state, stack)) {
      long number = Revisions.lastStored(state, service).map(ServiceRevision::number).orElse(1L);
      long version = service.specVersion().index();
      long replicas = service.spec().mode().replicas();
      text.append("%s %d %d %d\n".formatted(service.id(), number, version, replicas));
    }
    return Hashes.sha256Hex(text.toString()).substring(0, HASH_CHARS);
  }

  /// Whether there is nothing to wait for. A job or one-shot that runs is not settled.
  public static boolean isSettled(ClusterState state, Service service, Instant now) {
    var tasks = TaskHealth.of(state.tasksOfService(service.id()).values(), state::node);
    return isSettled(service, ServiceHealth.of(service, tasks, state::node, now).state());
  }

  public static boolean isSettled(Service service, ServiceState state) {
    return !service.rollout().isHeld()
        && state.isSettled()
        && (state != ServiceState.RUNNING || !service.spec().runsToEnd());
  }

  /// Whether `service` is a one-shot that the others await only with `required: false`.
  public static boolean isOptional(Service service, List<Service> others) {
    if (!ComposeOrder.of(service.spec()).isOneShot()) {
      return false;
    }
    var needs =
        others.stream()
            .map(other -> ComposeOrder.of(other.spec()).dependencies().get(service.name()))
            .filter(Objects::nonNull)
            .toList();
    return !needs.isEmpty() && needs.stream().noneMatch(Dependency::isRequired);
  }

  /// Stores the deployment of a request. It waits for the services that the request changed, and
  /// for those that it named and that are not settled. It judges again those whose last deployment
  /// has not succeeded.
  ///
  /// @param draft has the changes of the request
  /// @param named the services of the request's document
  /// @param changed ids of the services that it has created, updated or removed
  /// @return the id of the deployment to wait for; empty if there is nothing to wait for
  public static Optional<String> begin(
      ClusterState before,
      Draft draft,
      DeploymentRequest request,
      Set<String> named,
      Set<String> changed,
      Instant now) {
    var state = draft.state();
    var members = Revisions.servicesOf(state, request.stack());
    if (members.isEmpty()) {
      return Optional.empty();
    }
    var given = members.stream().filter(service -> named.contains(service.name())).toList();
    Predicate<Service> isOpen =
        service ->
            changed.contains(service.id())
                || (named.contains(service.name()) && !isSettled(state, service, now));
    if (changed.isEmpty()) {
      var open = members.stream().filter(isOpen).map(Service::id).toList();
      var same = of(state, request.stack()).stream().filter(it -> awaits(it, open)).findFirst();
      if (same.isPresent() && !named.isEmpty()) {
        return same.map(Deployment::id);
      }
    }
    boolean isOfAll = request.coversAll() && !changed.isEmpty();
    var covered =
        members.stream()
            .filter(it -> isOfAll || named.contains(it.name()) || changed.contains(it.id()))
            .toList();
    var awaited =
        covered.stream()
            .filter(isOpen.or(service -> isJudgedAgain(before, service, now)))
            .map(service ->
                Rollouts.begun(service, new Version(before.revision()))
                    .withIsOptional(
                        service.rollout().isOneShotOfRollback() || isOptional(service, given))
                    .withPrior(priorState(before, service, request, now)))
            .toList();
    if (changed.isEmpty() && awaited.isEmpty()) {
      return Optional.empty();
    }
    removeOld(before, draft, request.stack(), now);
    var deployment =
        DeploymentBuilder.builder()
            .id("%s.%019d".formatted(request.stack(), draft.nextVersion().index()))
            .stack(request.stack())
            .plannedOn(revision(before, request.stack()))
            .startedAt(now)
            .cause(request.cause())
            .changesServices(!changed.isEmpty())
            .source(request.source())
            .services(awaited)
            .verdict(DeploymentVerdict.RUNNING)
            .urlCheck(urlCheck(state, request.stack(), covered, request.visitors()))
            .build();
    draft.put(deployment);
    return Optional.of(deployment.id());
  }

  /// Returns the service's state before the deployment, which enables the rules of
  /// [ReleaseCrashes]. The result is empty for Docker's commands, which keep Docker's waits and
  /// exit codes. The exception is a version whose crashes an earlier release has judged, because
  /// those commands must not overturn that verdict.
  private static Optional<PriorState> priorState(
      ClusterState before, Service service, DeploymentRequest request, Instant now) {
    boolean isOwnCommand =
        request.visitors().takesBack() || request.cause() == DeploymentCause.ROLLBACK;
    boolean isRepeated =
        ReleaseCrashes.of(before, service)
            .anyMatch(it -> it.rollout().specVersion().equals(service.specVersion()));
    return (isOwnCommand || isRepeated) && service.rules().triesNewVersions()
        ? Optional.of(ReleaseCrashes.priorState(before.tasksOfService(service.id()).values(), now))
        : Optional.empty();
  }

  private static boolean isJudgedAgain(ClusterState state, Service service, Instant now) {
    return RevisionTrust.isDoubted(state, service)
        && !Rollouts.isStopped(service)
        && isSettled(state, service, now);
  }

  private static Optional<UrlCheck> urlCheck(
      ClusterState state, String stack, List<Service> services, VisitorTerms terms) {
    boolean hasUrl = UrlTargets.hasUrl(state, Revisions.servicesOf(state, stack));
    return hasUrl && terms.urlTimeout().isPositive()
        ? Optional.of(
            UrlCheck.of(services.stream().map(Service::name).toList(), terms.urlTimeout()))
        : Optional.empty();
  }

  /// What a request deploys.
  ///
  /// @param coversAll whether it concerns the whole stack, although it names only some services
  public record DeploymentRequest(
      String stack,
      DeploymentCause cause,
      RevisionSource source,
      VisitorTerms visitors,
      boolean coversAll) {}

  /// Whether a repeated command can join `deployment`, because that waits for the same.
  private static boolean awaits(Deployment deployment, List<String> awaited) {
    var open =
        deployment.services().stream().filter(each -> each.phase() != RolloutPhase.SUCCEEDED);
    return deployment.isRunning()
        && deployment.services().stream().noneMatch(Rollouts::hasFailed)
        && open.map(ServiceRollout::id).toList().equals(awaited);
  }

  /// A stack that is created again counts its revisions from 1, so its earlier deployments go too.
  private static void removeOld(ClusterState before, Draft draft, String stack, Instant now) {
    var stacks = new TreeSet<String>();
    before.services().values().forEach(service -> stacks.add(service.stack()));
    var own = of(before, stack);
    int kept = stacks.contains(stack) ? Math.min(own.size(), COUNT_MAX - 1) : 0;
    var older = own.subList(0, own.size() - kept);
    var releases =
        kept == 0 || older.isEmpty()
            ? List.<Long>of()
            : RevisionHistory.ofStack(before, stack).numbers();
    older.stream()
        .filter(
            old -> !(releases.contains(old.revision()) && (old.isOriginal() || old.isRunning())))
        .forEach(old -> draft.remove(Deployment.KIND, old.id()));
    for (var old : draft.state().all(Deployment.KIND).values()) {
      if (!stacks.contains(old.stack()) && old.updatedAt().plus(AFTER_REMOVAL).isBefore(now)) {
        draft.remove(Deployment.KIND, old.id());
      }
    }
  }

  /// Notes who has begun the deployment among `actions`, if there is one, and with which request.
  public static void sign(Draft draft, List<StoreAction> actions, Author author, String requestId) {
    for (var action : actions) {
      if (action instanceof StoreAction.Put(Deployment deployment)) {
        draft.put(
            deployment.withAuthor(Optional.of(author)).withRequest(Optional.of(hash(requestId))));
      }
    }
  }

  /// The deployment that this request has begun, if the stack still keeps it.
  public static Optional<Deployment> begunBy(ClusterState state, String stack, String requestId) {
    var request = Optional.of(hash(requestId));
    return of(state, stack).stream().filter(each -> each.request().equals(request)).findFirst();
  }

  /// Viewers see deployments, and an id would let its reader fetch the request's response.
  private static String hash(String requestId) {
    return Hashes.sha256Hex(requestId).substring(0, HASH_CHARS);
  }
}
