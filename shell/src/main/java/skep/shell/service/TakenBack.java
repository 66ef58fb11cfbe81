package skep.shell.service;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.client.ApiPath;
import skep.client.RevisionInfo;
import skep.client.RouteInfo;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Service;
import skep.model.Task;
import skep.project.stack.Stacks;
import skep.shell.kit.CommandContext;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;

/// Recognizes that the swarm has already done what a plain rollback is meant to do.
final class TakenBack {
  /// For so long after the swarm has taken a release back, errors may still be that release's.
  private static final Duration AFTERMATH = Duration.ofMinutes(1);

  private TakenBack() {}

  /// The last good release, if the swarm has returned to it by itself and it works.
  static Optional<RevisionInfo> runningGood(
      CommandContext context, String stack, List<RevisionInfo> revisions) {
    var last = revisions.getLast();
    var good =
        revisions.stream()
            .filter(revision -> revision.number() == last.rollbackTo() && revision.hasSucceeded())
            .findFirst();
    boolean isAutomatic =
        last.deployment()
            .filter(it -> it.cause() != DeploymentCause.ROLLBACK)
            .filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
            .isPresent();
    if (good.isEmpty() || !isAutomatic) {
      return Optional.empty();
    }
    var now = context.pacer().now();
    var end = last.deployment().flatMap(Deployment::endedAt).orElse(now);
    return end.plus(AFTERMATH).isAfter(now) || works(context, stack) ? good : Optional.empty();
  }

  private static boolean works(CommandContext context, String stack) {
    var services = context.list(Service.class, Stacks.servicesOf(stack));
    var tasks = context.list(Task.class, Stacks.tasksOf(stack));
    var routes = context.list(RouteInfo.class, ApiPath.of("skep", "routes"));
    for (var service : services) {
      var own = tasks.stream().filter(task -> task.serviceId().equals(service.id())).toList();
      var health = ServiceHealth.of(service, own, List.of(), context.pacer().now());
      if (health.state() == ServiceState.FAILING
          || routes.stream()
              .filter(route -> route.serviceId().equals(service.id()))
              .anyMatch(route -> route.state().equals(RouteInfo.FAILING))) {
        return false;
      }
    }
    return true;
  }
}
