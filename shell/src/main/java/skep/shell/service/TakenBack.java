package skep.shell.service;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.RevisionInfo;
import skep.shell.command.CommandContext;

/// Recognizes that the swarm has already done what a plain rollback is meant to do.
final class TakenBack {
  /// For so long after the swarm has taken a release back, errors may still be that release's.
  private static final Duration AFTERMATH = Duration.ofMinutes(1);

  private static final Duration POLL = Duration.ofMillis(500);

  private TakenBack() {}

  /// The last good release, if the swarm has returned to it by itself and it works.
  ///
  /// @throws UserError if that release does not come up, since an older one is no likely cure
  static Optional<RevisionInfo> runningGood(
      CommandContext context, String stack, List<RevisionInfo> revisions) {
    var judged = RevisionInfo.lastJudged(revisions);
    // The rollback may have joined a small change that came during the release.
    var last =
        revisions.reversed().stream()
            .filter(it -> it.number() >= judged.number() && it.rollbackTo() != 0)
            .findFirst()
            .orElse(judged);
    var good =
        revisions.stream()
            .filter(revision -> revision.number() == last.rollbackTo() && revision.hasSucceeded())
            .findFirst();
    var deployment = judged.deployment();
    boolean isAutomatic =
        deployment
            .filter(it -> it.cause() != DeploymentCause.ROLLBACK)
            .filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
            .isPresent();
    if (good.isEmpty() || !isAutomatic) {
      return Optional.empty();
    }
    var now = context.pacer().now();
    var end = deployment.flatMap(Deployment::endedAt).orElse(now);
    if (!end.plus(AFTERMATH).isAfter(now) && fails(context, stack)) {
      return Optional.empty();
    }
    requireRunning(context, stack, good.get());
    return good;
  }

  private static boolean fails(CommandContext context, String stack) {
    var routes = context.get(IngressApi.routes());
    return health(context, stack).stream()
        .anyMatch(health ->
            health.state() == ServiceState.FAILING
                || routes.stream()
                    .filter(route -> route.serviceId().equals(health.service().id()))
                    .anyMatch(route -> route.state().equals(RouteInfo.FAILING)));
  }

  /// Waits, because the tasks of the good release may still be starting. Services that came later
  /// are no part of it.
  private static void requireRunning(CommandContext context, String stack, RevisionInfo good) {
    Supplier<List<String>> read =
        () ->
            health(context, stack).stream()
                .filter(health -> !health.service().createdAt().isAfter(good.createdAt()))
                .filter(TakenBack::isDown)
                .map(ServiceHealth::name)
                .toList();
    List<String> down;
    try {
      down =
          new Wait(context.pacer(), AFTERMATH, POLL)
              .found(() -> Optional.of(read.get()).filter(List::isEmpty), read);
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
    if (!down.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "skep has already returned %s to its last good release, %s, but %s does not run; nothing was changed"
              .formatted(stack, good.name(), down.getFirst()),
          "`skep status -p %s` shows the cause; to go further back, name a release with --to"
              .formatted(stack));
    }
  }

  private static boolean isDown(ServiceHealth health) {
    return !health.service().spec().runsToEnd()
        && (health.state() == ServiceState.FAILING
            || (health.running() == 0 && !health.state().isSettled()));
  }

  private static List<ServiceHealth> health(CommandContext context, String stack) {
    var nodes = context.get(NodesApi.list());
    var tasks = context.get(TasksApi.ofStack(stack));
    return context.get(ServicesApi.ofStack(stack)).stream()
        .map(service -> {
          var own = tasks.stream().filter(it -> it.serviceId().equals(service.id())).toList();
          return ServiceHealth.of(service, own, nodes, context.pacer().now());
        })
        .toList();
  }
}
