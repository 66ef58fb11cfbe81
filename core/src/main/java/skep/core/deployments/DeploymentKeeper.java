package skep.core.deployments;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.core.canary.Trials;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.core.history.FailureCause;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.revisions.RevisionTrust;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.urls.UrlTargets;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Limits;
import skep.model.Service;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlOutcome;

/// Judges the running deployments at the end of a pass, when its revisions have their numbers.
///
/// @param before the state on which the pass is based
/// @param after the state with the pass
public record DeploymentKeeper(ClusterState before, ClusterState after, Dirty dirty, Instant now) {
  private static final int REASON_CHARS_MAX = 1_000;

  /// Adds the progress of the deployments to `draft`.
  ///
  /// @return `pass` with these decisions, and with the times at which to judge again
  public static Plan run(ClusterState before, Draft draft, Dirty dirty, Instant now, Plan pass) {
    var after = draft.state();
    if (after.all(Deployment.KIND).isEmpty()) {
      return pass;
    }
    var stacks = new TreeSet<String>();
    for (var id : dirty.services()) {
      after.service(id).or(() -> before.service(id)).map(Service::stack).ifPresent(stacks::add);
    }
    // A deployment that only removes services has none that its check could make dirty.
    after.all(Deployment.KIND).values().stream()
        .filter(it -> it.isRunning() && it.services().isEmpty())
        .forEach(it -> stacks.add(it.stack()));
    var keeper = new DeploymentKeeper(before, after, dirty, now);
    var plan = new PlanBuilder();
    plan.addAll(pass);
    for (var stack : stacks) {
      for (var deployment : Deployments.of(after, stack)) {
        var next = deployment.isRunning() ? keeper.judged(deployment, plan) : deployment;
        if (!next.equals(deployment)) {
          plan.put("deployment of %s -> %s".formatted(stack, next.verdict().wire()), next);
          draft.put(next);
          if (next.verdict() == DeploymentVerdict.SUCCEEDED) {
            next.services().stream()
                .flatMap(rollout -> after.service(rollout.id()).stream())
                .forEach(service -> RevisionTrust.succeeded(draft, service));
          }
        }
      }
    }
    return plan.plan();
  }

  private Deployment judged(Deployment deployment, PlanBuilder plan) {
    var services =
        deployment.services().stream().map(each -> judged(deployment, each, plan)).toList();
    var next = deployment.withServices(services);
    if (next.revision() == 0) {
      next = next.withRevision(Deployments.revision(after, next.stack()));
    }
    var verdict = Rollouts.verdict(services);
    if (verdict == DeploymentVerdict.RUNNING) {
      return next;
    }
    if (verdict == DeploymentVerdict.SUCCEEDED) {
      return judgedByVisitors(next);
    }
    var failedCheck = next.urlCheck().filter(check -> check.outcome() == UrlOutcome.FAILED);
    if (verdict == DeploymentVerdict.ROLLED_BACK && failedCheck.isPresent()) {
      // The service that fails was not among those that could be taken back.
      return ended(next, DeploymentVerdict.FAILED, failedCheck.get().reason());
    }
    long current = Deployments.revision(after, next.stack());
    boolean hasSuccessor = verdict == DeploymentVerdict.REPLACED && current > next.revision();
    return ended(next, verdict, reason(services, verdict))
        .withReplacedBy(hasSuccessor ? current : 0);
  }

  /// All services run. The comparisons and the URLs decide whether that is a success.
  private Deployment judgedByVisitors(Deployment deployment) {
    for (var rollout : deployment.services()) {
      var worse = rollout.comparison().filter(Comparison::hasFailed);
      if (worse.isPresent()) {
        var reason = rollout.name() + ": " + worse.get().reason();
        return ended(deployment, DeploymentVerdict.FAILED, reason);
      }
    }
    var check = deployment.urlCheck().map(it -> begun(it, deployment.stack()));
    var next = deployment.withUrlCheck(check);
    var reason = check.map(UrlCheck::reason).orElse("");
    return switch (check.map(UrlCheck::outcome).orElse(UrlOutcome.NO_URL)) {
      case OPEN -> next;
      case FAILED -> ended(next, DeploymentVerdict.FAILED, reason);
      case PASSED, NO_URL -> ended(next, DeploymentVerdict.SUCCEEDED, reason);
    };
  }

  private UrlCheck begun(UrlCheck check, String stack) {
    if (check.deadline().isPresent() || check.outcome() != UrlOutcome.OPEN) {
      return check;
    }
    var names = Revisions.servicesOf(after, stack).stream().map(Service::name).toList();
    return UrlTargets.of(after, names).isEmpty() && UrlTargets.of(after, check.services()).isEmpty()
        ? check.withOutcome(UrlOutcome.NO_URL)
        : check.withDeadline(Optional.of(now.plus(check.timeout())));
  }

  private Deployment ended(Deployment deployment, DeploymentVerdict verdict, String reason) {
    return deployment.withVerdict(verdict).withEndedAt(Optional.of(now)).withReason(reason);
  }

  private ServiceRollout judged(Deployment deployment, ServiceRollout rollout, PlanBuilder plan) {
    var service = after.service(rollout.id());
    // A trial that fails is copied before the rollout follows the rollback, and that of a restart
    // afterwards.
    var copied = Trials.withResults(rollout, before, after);
    var moved = Rollouts.followed(copied, before.service(rollout.id()), service);
    var followed = Trials.withResults(moved, before, after);
    var crashes = ReleaseCrashes.of(after, deployment, followed);
    if (!dirty.services().contains(rollout.id())) {
      return followed;
    } else if (followed.phase() == RolloutPhase.SUCCEEDED
        && crashes.filter(ReleaseCrashes::isCrashing).isPresent()) {
      // The release has no verdict yet, so a crash after the service's observation still counts.
      followed = followed.withPhase(RolloutPhase.STARTING);
    } else if (followed.phase().isOver()) {
      return followed;
    }
    var tasks = after.tasksOfService(rollout.id()).values();
    var judge = new RolloutJudge(service.orElseThrow(), tasks, after::node, now);
    var next = judge.judge(followed, RolloutGoal.VERSION);
    if (crashes.isPresent() && !next.phase().isFailure()) {
      next = judgedByCrashes(next, followed, crashes.get(), plan);
    }
    if (next.phase().isFailure()) {
      next = next.withReason(masked(next.reason(), service.get()));
    }
    var cluster = ServiceCluster.of(after, service.get());
    if (cluster.isPresent()) {
      var member = new MemberRollout(after, cluster.get(), service.get(), now);
      next = member.judged(next);
      member.recoveryEndsAt().ifPresent(time -> plan.wakeAt(rollout.id(), time));
    }
    if (Trials.canStore(after)) {
      next = next.withDeadline(judge.startDeadline(next));
    }
    judge.wakeAt(next).ifPresent(time -> plan.wakeAt(rollout.id(), time));
    return next;
  }

  /// @param next what the tasks that run make of `known`
  private ServiceRollout judgedByCrashes(
      ServiceRollout next, ServiceRollout known, ReleaseCrashes crashes, PlanBuilder plan) {
    var failure = crashes.failure();
    if (failure.isPresent()) {
      var first = next.phase() == RolloutPhase.ROLLING_BACK ? next.reason() + "; then " : "";
      return RolloutJudge.failed(
          next, first + failure.get(), "see `skep service logs %s`".formatted(next.name()));
    }
    var until = crashes.observedUntil();
    if (next.phase() != RolloutPhase.SUCCEEDED || !until.isAfter(now)) {
      return next;
    }
    plan.wakeAt(next.id(), until);
    return next.withPhase(RolloutPhase.VERIFYING).withStableSince(known.stableSince());
  }

  /// An Engine's error may quote a command or a variable, and viewers may read the verdict. The
  /// service's name stays whole, although a value such as `postgres` may be a part of it.
  private static String masked(String reason, Service service) {
    var container = service.spec().taskTemplate().containerSpec();
    UnaryOperator<String> mask =
        text -> FailureCause.masked(text, container.env(), container.command(), container.args());
    var name = mask.apply(service.name());
    var masked = mask.apply(reason);
    return Limits.shortened(
        name.startsWith(service.stack()) ? masked.replace(name, service.name()) : masked,
        REASON_CHARS_MAX);
  }

  /// Names the service that decided the verdict. One that is blocked only follows another.
  private static String reason(List<ServiceRollout> services, DeploymentVerdict verdict) {
    var deciding =
        switch (verdict) {
          case RUNNING, SUCCEEDED -> List.<RolloutPhase>of();
          case FAILED -> List.of(RolloutPhase.FAILED, RolloutPhase.BLOCKED);
          case ROLLED_BACK -> List.of(RolloutPhase.ROLLED_BACK);
          case REPLACED -> List.of(RolloutPhase.REPLACED);
        };
    return deciding.stream()
        .flatMap(phase -> services.stream().filter(each -> each.phase() == phase))
        .min(Comparator.comparing(ServiceRollout::isOptional))
        .map(each -> each.name() + ": " + each.reason())
        .orElse("");
  }
}
