package skep.core.deployments;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.core.history.FailureCause;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Canary;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Limits;
import skep.model.Service;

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
    var keeper = new DeploymentKeeper(before, after, dirty, now);
    var plan = new PlanBuilder();
    plan.addAll(pass);
    for (var stack : stacks) {
      for (var deployment : Deployments.of(after, stack)) {
        var next = deployment.isRunning() ? keeper.judged(deployment, plan) : deployment;
        if (!next.equals(deployment)) {
          plan.put("deployment of %s -> %s".formatted(stack, next.verdict().wire()), next);
          draft.put(next);
        }
      }
    }
    return plan.plan();
  }

  private Deployment judged(Deployment deployment, PlanBuilder plan) {
    var services = deployment.services().stream().map(each -> judged(each, plan)).toList();
    var next = deployment.withServices(services);
    if (next.revision() == 0) {
      next = next.withRevision(Deployments.revision(after, next.stack()));
    }
    var verdict = Rollouts.verdict(services);
    if (verdict == DeploymentVerdict.RUNNING) {
      return next;
    }
    long current = Deployments.revision(after, next.stack());
    boolean hasSuccessor = verdict == DeploymentVerdict.REPLACED && current > next.revision();
    return next.withVerdict(verdict)
        .withEndedAt(Optional.of(now))
        .withReplacedBy(hasSuccessor ? current : 0)
        .withReason(reason(services, verdict));
  }

  private ServiceRollout judged(ServiceRollout rollout, PlanBuilder plan) {
    var service = after.service(rollout.id());
    var followed =
        withCanary(Rollouts.followed(withCanary(rollout), before.service(rollout.id()), service));
    if (followed.phase().isOver() || !dirty.services().contains(rollout.id())) {
      return followed;
    }
    var tasks = after.tasksOfService(rollout.id()).values();
    var judge = new RolloutJudge(service.orElseThrow(), tasks, after::node, now);
    var next = judge.judge(followed, RolloutGoal.VERSION);
    judge.wakeAt(next).ifPresent(time -> plan.wakeAt(rollout.id(), time));
    return next.phase().isFailure() ? next.withReason(masked(next.reason(), service.get())) : next;
  }

  /// A canary that fails is copied before the rollout follows the rollback, and that of a restart
  /// afterwards.
  private ServiceRollout withCanary(ServiceRollout rollout) {
    return after
        .object(Canary.KIND, rollout.id())
        .filter(canary -> canary.specVersion().equals(rollout.specVersion()))
        .map(canary -> rollout.withCanary(Optional.of(canary.progress())))
        .orElse(rollout);
  }

  /// An Engine's error may quote a command or a variable, and viewers may read the verdict.
  private static String masked(String reason, Service service) {
    var container = service.spec().taskTemplate().containerSpec();
    return Limits.shortened(
        FailureCause.masked(reason, container.env(), container.command(), container.args()),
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
