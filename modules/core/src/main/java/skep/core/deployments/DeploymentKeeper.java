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
import skep.health.TaskHealth;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Limits;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlOutcome;

/// Updates the progress of the running deployments, and gives each deployment its verdict:
/// succeeded, failed, rolled back or replaced.
///
/// The leader loop calls [#run] in every pass, after the reconcilers have run and after
/// `RevisionKeeper` has numbered the new revisions. This class asks [RolloutJudge] for the phase of
/// each service, and [Rollouts#verdict] combines the phases. The result is stored in the
/// [Deployment], which `skep up` watches while it waits.
///
/// Rules:
///
/// - A verdict is final. Only deployments that are still running are judged.
/// - A deployment succeeds only if all its required services have succeeded, no new version has
///   served requests worse than the old one, and the check of the stack's URLs, if there is one,
///   has passed or found no URL.
/// - Until the verdict, a crash reopens the rollout of a service that had already succeeded.
/// - A success marks the services' versions as good, which makes them targets for `skep rollback`.
/// - This class only records outcomes. The reconcilers start, stop and roll back the tasks.
/// - The result depends only on the stored state and the time, so a new leader reaches the same
///   verdict.
///
/// @param before the committed state from which the pass started
/// @param after the state that includes the changes of the pass
/// @param dirty the objects that the pass had to check; only the services among them are judged
///   again
public record DeploymentKeeper(ClusterState before, ClusterState after, Dirty dirty, Instant now) {
  private static final int REASON_CHARS_MAX = 1_000;

  /// Judges the running deployments of the stacks that have a changed service, and writes their
  /// progress to `draft`.
  ///
  /// @param pass the plan that the reconcilers have made in this pass
  /// @return `pass`, extended by the decisions made here and by the times at which to judge again
  public static Plan run(ClusterState before, Draft draft, Dirty dirty, Instant now, Plan pass) {
    var after = draft.state();
    if (after.all(Deployment.KIND).isEmpty()) {
      return pass;
    }
    var stacks = new TreeSet<String>();
    for (var id : dirty.services()) {
      after.service(id).or(() -> before.service(id)).map(Service::stack).ifPresent(stacks::add);
    }
    // A deployment that only removes services lists no service, so the result of its URL check
    // marks no service as dirty. Judge such a deployment in every pass.
    after.all(Deployment.KIND).values().stream()
        .filter(it -> it.isRunning() && it.services().isEmpty())
        .forEach(it -> stacks.add(it.stack()));
    var keeper = new DeploymentKeeper(before, after, dirty, now);
    var plan = new PlanBuilder();
    plan.addAll(pass);
    for (var stack : stacks) {
      for (var deployment : Deployments.of(after, stack)) {
        var next = deployment.isRunning() ? keeper.judgeDeployment(deployment, plan) : deployment;
        if (!next.equals(deployment)) {
          plan.put("deployment of %s -> %s".formatted(stack, next.verdict().wire()), next);
          draft.put(next);
          if (next.verdict() == DeploymentVerdict.SUCCEEDED) {
            next.services().stream()
                .flatMap(rollout -> after.service(rollout.id()).stream())
                .forEach(service -> RevisionTrust.succeeded(draft, service, next));
          }
        }
      }
    }
    return plan.plan();
  }

  /// Returns the deployment with the current progress of its services, and with a verdict if the
  /// deployment has ended.
  private Deployment judgeDeployment(Deployment deployment, PlanBuilder plan) {
    var services =
        deployment.services().stream().map(each -> judgeService(deployment, each, plan)).toList();
    var next = deployment.withServices(services);
    if (next.revision() == 0) {
      next = next.withRevision(Deployments.revision(after, next.stack()));
    }
    var verdict = Rollouts.verdict(services);
    if (verdict == DeploymentVerdict.RUNNING) {
      return next;
    }
    if (verdict == DeploymentVerdict.SUCCEEDED) {
      return judgeByTraffic(next);
    }
    var failedCheck = next.urlCheck().filter(check -> check.outcome() == UrlOutcome.FAILED);
    if (verdict == DeploymentVerdict.ROLLED_BACK && failedCheck.isPresent()) {
      // Some services were rolled back, but the service whose URL fails could not be. The verdict
      // "rolled back" would wrongly suggest that the stack works as before.
      return ended(next, DeploymentVerdict.FAILED, failedCheck.get().reason());
    }
    long current = Deployments.revision(after, next.stack());
    boolean hasSuccessor = verdict == DeploymentVerdict.REPLACED && current > next.revision();
    return ended(next, verdict, verdictReason(services, verdict))
        .withReplacedBy(hasSuccessor ? current : 0);
  }

  /// Decides the verdict of a deployment whose services have all finished their rollout. The
  /// deployment fails if a new version has served requests worse than the old version, or if the
  /// check of the stack's URLs has failed. It keeps running while that check is open.
  private Deployment judgeByTraffic(Deployment deployment) {
    for (var rollout : deployment.services()) {
      var failed = rollout.comparison().filter(Comparison::hasFailed);
      if (failed.isPresent()) {
        var reason = rollout.name() + ": " + failed.get().reason();
        return ended(deployment, DeploymentVerdict.FAILED, reason);
      }
    }
    var check = deployment.urlCheck().map(it -> startUrlCheck(it, deployment.stack()));
    var next = deployment.withUrlCheck(check);
    var reason = check.map(UrlCheck::reason).orElse("");
    return switch (check.map(UrlCheck::outcome).orElse(UrlOutcome.NO_URL)) {
      case OPEN -> next;
      case FAILED -> ended(next, DeploymentVerdict.FAILED, reason);
      case PASSED, NO_URL -> ended(next, DeploymentVerdict.SUCCEEDED, reason);
    };
  }

  /// Starts the timeout of the URL check, unless the check has already started or ended. If the
  /// stack has no URL, ends the check at once.
  private UrlCheck startUrlCheck(UrlCheck check, String stack) {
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

  /// Returns the current progress of one service of the deployment, and adds to `plan` the times at
  /// which that service has to be judged again.
  private ServiceRollout judgeService(
      Deployment deployment, ServiceRollout rollout, PlanBuilder plan) {
    var service = after.service(rollout.id());
    // Copy the results of the canary and of the traffic comparison into the rollout. They are
    // looked up by spec version, which `followed` may change, so they are copied twice. The first
    // copy saves the results of a version that is being rolled back. The second copy finds the
    // results under the new spec version after a restart.
    var copied = Trials.withResults(rollout, before, after);
    var moved = Rollouts.followed(copied, before.service(rollout.id()), service);
    var followed = Trials.withResults(withTaskError(moved), before, after);
    var crashes = ReleaseCrashes.of(after, deployment, followed);
    if (!dirty.services().contains(rollout.id())) {
      return followed;
    } else if (followed.phase() == RolloutPhase.SUCCEEDED
        && crashes.filter(ReleaseCrashes::isCrashing).isPresent()) {
      // The service had succeeded but is now crashing. The deployment has no verdict yet, so the
      // crash still counts.
      followed = followed.withPhase(RolloutPhase.STARTING);
    } else if (followed.phase().isOver()) {
      return followed;
    }
    var tasks = after.tasksOfService(rollout.id()).values();
    var judge = new RolloutJudge(service.orElseThrow(), tasks, after::node, now);
    var next = judge.judge(followed, RolloutGoal.VERSION);
    if (crashes.isPresent() && !next.phase().isFailure()) {
      next = judgeByCrashes(next, followed, crashes.get(), plan);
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
    next = next.withDeadline(judge.startDeadline(next));
    judge.wakeAt(next).ifPresent(time -> plan.wakeAt(rollout.id(), time));
    return next;
  }

  /// Replaces the task's id in Docker's reason for an automatic rollback by the task's error.
  /// Docker's commands keep Docker's words.
  private ServiceRollout withTaskError(ServiceRollout rollout) {
    var id = rollout.reason().substring(rollout.reason().lastIndexOf(' ') + 1);
    return after
        .task(id)
        .filter(it -> rollout.phase() == RolloutPhase.ROLLING_BACK && rollout.prior().isPresent())
        .filter(it -> !it.status().err().isEmpty())
        .flatMap(task -> {
          var all = after.tasksOfService(task.serviceId()).values();
          var error = TaskHealth.errorWithNodes(task, all, after::node).replaceFirst("^task: ", "");
          var reason = "%s: %s failed: %s".formatted(StatusTexts.ROLLED_BACK, task.name(), error);
          return before.service(rollout.id()).map(failed -> masked(reason, failed));
        })
        .map(rollout::withReason)
        .orElse(rollout);
  }

  /// Corrects the result of [RolloutJudge] for tasks that have crashed during the deployment.
  /// Repeated crashes fail the rollout. After fewer crashes, success is delayed until the
  /// replacement tasks have run long enough.
  ///
  /// @param next the result of [RolloutJudge]
  /// @param previous the rollout before [RolloutJudge] judged it
  private ServiceRollout judgeByCrashes(
      ServiceRollout next, ServiceRollout previous, ReleaseCrashes crashes, PlanBuilder plan) {
    var failure = crashes.failure();
    if (failure.isPresent()) {
      var prefix = next.phase() == RolloutPhase.ROLLING_BACK ? next.reason() + "; then " : "";
      return RolloutJudge.failed(
          next, prefix + failure.get(), "see `skep service logs %s`".formatted(next.name()));
    }
    var until = crashes.observedUntil();
    if (next.phase() != RolloutPhase.SUCCEEDED || !until.isAfter(now)) {
      return next;
    }
    plan.wakeAt(next.id(), until);
    return next.withPhase(RolloutPhase.VERIFYING).withStableSince(previous.stableSince());
  }

  /// Masks the service's environment values, command and arguments in `reason`, and limits its
  /// length. An error from the Docker Engine may quote these values, and read-only users can see
  /// the verdict. The service's name stays readable, even if it contains a masked value such as
  /// `postgres`.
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

  /// Returns the name and the reason of the service that decided the verdict. A required service is
  /// preferred to an optional one. A failed service is preferred to a blocked one, because a
  /// service is blocked only by the failure of another.
  private static String verdictReason(List<ServiceRollout> services, DeploymentVerdict verdict) {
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
        .map(each -> each.name() + ": " + withoutVerdict(each))
        .orElse("");
  }

  /// Returns the reason of a rollout without the words for a rollback, which the verdict already
  /// has, and without the task id of Docker's message.
  private static String withoutVerdict(ServiceRollout rollout) {
    var reason =
        rollout.phase() == RolloutPhase.ROLLED_BACK
            ? RolloutJudge.cause(rollout)
            : rollout.reason();
    return StatusTexts.withoutTaskId(reason);
  }
}
