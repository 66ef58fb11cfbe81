package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.compose.StackSpecs;
import skep.core.deployments.Rollouts;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.project.NameWarnings;
import skep.shell.service.RunTable.RunStep;
import skep.spec.SharedNetwork;

/// `skep compose create`: a deployment whose tasks get their containers, and do not start.
final class ComposeCreate {
  private static final Duration POLL = Duration.ofMillis(200);

  /// Not while a node prepares a task: a pull takes as long as it needs.
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private ComposeCreate() {}

  static Command command() {
    return Command.of("compose create", "Create the project's containers, and start none")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            ComposeUp.withFlagsOfUp(
                List.of(
                    flag("--build", "", "Build all images, and not only the missing ones"),
                    flag("--no-recreate", "", "Leave deployed services as they are"),
                    flag("--quiet-pull", "", "Show no progress of pulls"),
                    many("--scale", "Replicas of a service, until the next up: SERVICE=NUMBER"),
                    flag("--wait", "", "No effect, because nothing starts")),
                List.of(
                    "--canary",
                    "--canary-share",
                    "--interrupt",
                    "--no-wait",
                    "--quiet",
                    "--timeout")))
        .examples("skep compose create")
        .deploysProject()
        .runs((context, arguments) -> {
          if (arguments.isOn("--wait")) {
            context.warn("warning: --wait has no effect, because create starts nothing");
          }
          return run(ComposeDeploy.open(context, arguments, arguments.positionals()));
        });
  }

  static Exit run(ComposeDeploy deploy) {
    var arguments = deploy.stack().arguments();
    deploy.run().flags().exclude("--no-recreate", "--force-recreate");
    for (var service : deploy.stack().selected()) {
      if (arguments.isOn("--force-recreate")
          && !Rollouts.isStopped(service)
          && !service.rules().keepsContainer()) {
        throw new UserError(
            Exit.FAILED,
            "--force-recreate cannot replace %s without starting it".formatted(service.name()),
            "run `skep compose stop` first; nothing was changed");
      }
    }
    var overrides =
        new ServiceOverrides(
            ComposeUp.scale(deploy.stack()),
            arguments.isOn("--no-recreate"),
            Optional.empty(),
            Optional.empty(),
            true);
    return deploy.deploy(
        deploy.options(ComposeUp.recreated(deploy.stack()), overrides),
        result -> awaitContainers(deploy, result.specs()));
  }

  private static Exit awaitContainers(ComposeDeploy deploy, StackSpecs specs) {
    var stack = deploy.stack().refreshed(specs.stack());
    for (var service : stack.deployed()) {
      if (specs.services().containsKey(service.name())) {
        var exit = await(stack, service, deploy.run().flags().timeout().orElse(TIMEOUT));
        if (exit != Exit.OK) {
          return exit;
        }
      }
    }
    return Exit.OK;
  }

  /// As under Compose, dependents with `restart: true` stop too, and keep their containers.
  static void removeContainers(ComposeStack stack, List<Service> outdated) {
    var lifecycle = new ComposeLifecycle(stack);
    if (lifecycle.stop(ComposeStack.closure(outdated, lifecycle::followers)) != Exit.OK) {
      throw new UserError(
          Exit.FAILED, "not all dependents have stopped; no container was replaced", "");
    }
    for (var service : outdated) {
      var _ = lifecycle.take(EventAction.RECREATE, RunStep.ZERO, service, Set.of());
    }
  }

  private static Exit await(ComposeStack stack, Service service, Duration timeout) {
    var context = stack.context();
    var owner = SharedNetwork.owner(service.spec().taskTemplate().containerSpec());
    if (owner.isPresent()) {
      context.warn(
          "note: %s gets its container when %s runs".formatted(service.name(), owner.get()));
      return Exit.OK;
    }
    return new Wait(context.pacer(), timeout, POLL)
        .extendedWhile(() -> current(stack, service).stream().anyMatch(ComposeCreate::isPreparing))
        .until(
            context,
            "The containers are still being created.",
            () -> hasContainers(stack, service),
            () -> {
              throw failure(service, current(stack, service), "has no container yet");
            });
  }

  private static boolean isPreparing(Task task) {
    return task.state() == TaskState.PREPARING && task.status().err().isEmpty();
  }

  /// The tasks of the service's version, the newest first.
  private static List<Task> current(ComposeStack stack, Service service) {
    return stack.tasks(service).stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE)
        .filter(task -> !service.isOutdated(task, _ -> Optional.empty()))
        .toList();
  }

  private static boolean hasContainers(ComposeStack stack, Service service) {
    var tasks = current(stack, service);
    var live = tasks.stream().filter(Task::isLive).toList();
    var mode = service.spec().mode();
    long wanted = mode.isJob() || !mode.isReplicated() ? 1 : mode.replicas();
    if (live.size() >= wanted
        && live.stream()
            .allMatch(task -> task.state().compareTo(TaskState.READY) >= 0 && !task.isToStart())) {
      live.forEach(task -> NameWarnings.print(stack.context(), task));
      return true;
    }
    var rejected = tasks.stream().filter(task -> task.state() == TaskState.REJECTED).toList();
    if (!rejected.isEmpty()) {
      throw failure(service, rejected, "got no container");
    }
    return false;
  }

  private static UserError failure(Service service, List<Task> tasks, String what) {
    var reason = tasks.stream().map(task -> task.status().err()).filter(err -> !err.isEmpty());
    return new UserError(
        Exit.FAILED,
        service.name() + " " + what + reason.findFirst().map(": "::concat).orElse(""),
        "see `skep service ps %s`".formatted(service.name()));
  }
}
