package skep.shell.compose;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.Retries;
import skep.common.UserError;
import skep.common.Wait;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.EarlyChecks;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.StartTimeout;

/// The end of `--wait` in place. A task may run after an early check while `docker inspect` still
/// says `starting`, and a script's next command may read that.
///
/// @param began the start of the wait that `--wait-timeout` limits
record EngineHealthWait(ComposeStack stack, Instant began) {
  private static final Duration POLL = Duration.ofMillis(250);

  Exit await(List<Service> services) {
    if (!stack.arguments().isOn("--wait") || ComposeArguments.isDry(stack.arguments())) {
      return Exit.OK;
    }
    for (var service : services.stream().filter(ContainerOrders::appliesTo).toList()) {
      for (var task : stack.tasks(service)) {
        // A task that has passed a health check has a probe.
        var exit = runs(task) && task.probe().isPresent() ? await(service, task) : Exit.OK;
        if (exit != Exit.OK) {
          return exit;
        }
      }
    }
    return Exit.OK;
  }

  private Exit await(Service service, Task task) {
    var pacer = stack.context().pacer();
    var limit =
        ComposeArguments.waitTimeout(stack.arguments())
            .map(given -> given.minus(Duration.between(began, pacer.now())))
            .orElse(StartTimeout.of(service.labels()).orElse(Duration.ZERO));
    return new Wait(pacer, limit, POLL)
        .until(
            stack.context(),
            "",
            () -> isHealthy(service, task),
            () -> {
              throw error(Exit.TIMED_OUT, task, "has not passed Docker's own health check yet");
            });
  }

  private static boolean runs(Task task) {
    return task.isLive() && task.containerState() == TaskState.RUNNING;
  }

  private boolean isHealthy(Service service, Task awaited) {
    var task =
        stack.tasks(service).stream()
            .filter(each -> each.id().equals(awaited.id()) && runs(each))
            .findFirst()
            .orElseThrow(() -> error(Exit.FAILED, awaited, "stopped before it was healthy"));
    if (task.unhealthy().isPresent()) {
      throw error(Exit.FAILED, task, "is unhealthy: " + task.unhealthy().get());
    }
    try {
      var running = stack.context().get(NodesApi.containers(task.nodeId().orElseThrow()));
      var state = running.get(task.id());
      return state.isPresent() && !state.text().equals(EarlyChecks.NOT_HEALTHY);
    } catch (ApiException e) {
      // The task has passed the check of skep, so a lasting refusal does not fail the wait.
      return !Retries.isTemporary(e);
    }
  }

  private static UserError error(Exit exit, Task task, String text) {
    return new UserError(
        exit, task.name() + " " + text, "see `skep why %s`".formatted(task.serviceName()));
  }
}
