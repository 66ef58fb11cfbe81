package skep.shell.compose;

import static skep.shell.kit.Command.Option.flag;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.client.ApiPath;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.project.kit.Wait;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.service.ServiceCommands;
import skep.shell.service.TaskStart;
import skep.shell.stack.StackWait;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;

/// `skep compose start`, `stop` and `restart`, in the order of `depends_on`.
///
/// @param progress where it prints
record ComposeLifecycle(ComposeStack stack, CommandContext progress) {
  private static final Positionals SERVICES = Positionals.any("[SERVICE...]");
  private static final Duration POLL = Duration.ofMillis(200);

  /// Beyond a task's grace period.
  private static final Duration STOP_MARGIN = Duration.ofMinutes(2);

  ComposeLifecycle(ComposeStack stack) {
    this(stack, ComposeArguments.progress(stack.context(), stack.arguments()));
  }

  static Command startCommand() {
    return Command.of("compose start", "Start stopped services, and those that they depend on")
        .takes(SERVICES)
        .flags(flag("--wait", "", "Wait until they are healthy"), ComposeArguments.WAIT_TIMEOUT)
        .examples("skep compose start web")
        .changesProject()
        .runs(
            (context, arguments) -> {
              var stack = ComposeStack.open(context, arguments, arguments.positionals());
              stack.requireDeployed();
              return new ComposeLifecycle(stack)
                  .start(ComposeStack.closure(stack.selected(), stack::dependencies));
            });
  }

  static Command stopCommand() {
    return Command.of("compose stop", "Stop services")
        .takes(SERVICES)
        .flags(ComposeArguments.STOP_TIMEOUT)
        .examples("skep compose stop", "skep compose stop web")
        .changesProject()
        .runs(
            (context, arguments) -> {
              var stack = opened(context, arguments);
              return new ComposeLifecycle(stack).stop(stack.selected());
            });
  }

  static Command restartCommand() {
    return Command.of("compose restart", "Replace the containers of services by new ones")
        .takes(SERVICES)
        .flags(
            flag("--no-deps", "", "Refuse if a dependent service would restart too"),
            ComposeArguments.STOP_TIMEOUT)
        .examples("skep compose restart web")
        .changesProject()
        .runs((context, arguments) -> new ComposeLifecycle(opened(context, arguments)).restart());
  }

  private static ComposeStack opened(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    stack.warnOfAbsence();
    stack.warnOfStopTimeout(stack.selected());
    return stack;
  }

  /// Compose's condition for a finished start: each replica has got its current container, which
  /// need not be healthy or still run.
  static boolean hasStarted(CommandContext context, ServiceHealth health) {
    var service = health.service();
    var current = health.tasks().stream().map(TaskHealth::task).toList();
    long started =
        current.stream()
            .filter(task -> task.desiredState() != TaskState.REMOVE && TaskStart.hasStarted(task))
            .map(Task::name)
            .distinct()
            .count();
    if (service.hold().isPresent()
        || ComposeOrder.of(service.spec()).isOneShot()
        || service.updateStatus().filter(UpdateStatus::isRollback).isPresent()
        || started < Math.max(1, health.desired())) {
      return false;
    }
    var ids = current.stream().map(Task::id).toList();
    return context.list(Task.class, ApiPath.of("tasks").filter("service", service.id())).stream()
        .noneMatch(task -> TaskStart.isUp(task) && !ids.contains(task.id()));
  }

  /// @return whether it is to be done, and not only said
  private boolean announce(String verb, String doing, Service service) {
    boolean isDry = ComposeArguments.isDry(stack.arguments());
    progress.line((isDry ? "would " + verb : doing) + " " + service.name());
    return !isDry;
  }

  private static boolean isStopped(Service service) {
    var mode = service.spec().mode();
    return mode.isReplicated() && mode.replicas() == 0;
  }

  /// A restart of a job is a run of it, so only one that is named gets it.
  private boolean mayRestart(Service service) {
    return !service.spec().mode().isJob()
        || stack.given().services().contains(stack.keyOf(service.name()));
  }

  Exit start(List<Service> services) {
    for (var group : stack.inOrder(services)) {
      for (var service : group) {
        if (isStopped(service)) {
          if (ServiceCommands.wasStopped(service) && announce("start", "Starting", service)) {
            ServiceCommands.start(progress, service.id());
          }
        } else if (mayRestart(service)
            && stack.tasks(service).stream().noneMatch(Task::isLive)
            && announce("start", "Starting", service)) {
          ServiceCommands.restart(progress, service.id());
        }
      }
      var exit =
          await(group, service -> stack.arguments().isOn("--wait") || isAwaited(service, services));
      if (exit != Exit.OK) {
        return exit;
      }
    }
    return Exit.OK;
  }

  /// Whether one of `others` needs more of the service than its start.
  private static boolean isAwaited(Service service, List<Service> others) {
    return others.stream()
        .map(other -> other.spec().dependsOn().get(service.name()))
        .anyMatch(need -> need != null && need != DependencyCondition.SERVICE_STARTED);
  }

  /// @param mustConverge whether the start of a service is not enough
  private Exit await(List<Service> services, Predicate<Service> mustConverge) {
    var ids = new TreeMap<String, String>();
    services.stream().filter(this::mayRestart).forEach(each -> ids.put(each.name(), each.id()));
    var arguments = ComposeArguments.forSkep(stack.arguments(), List.of());
    return ids.isEmpty() || ComposeArguments.isDry(arguments)
        ? Exit.OK
        : StackWait.run(
            progress,
            arguments,
            stack.name(),
            ids,
            Set.of(),
            !arguments.has("--timeout"),
            health -> !mustConverge.test(health.service()) && hasStarted(progress, health));
  }

  /// Also called from a shutdown hook, so it must not add one.
  Exit stop(List<Service> services) {
    var exit = Exit.OK;
    for (var group : stack.inOrder(services).reversed()) {
      var stopping = new ArrayList<Service>();
      for (var service : group) {
        if (!service.spec().mode().isReplicated()) {
          progress.warn(
              "error: %s is global and cannot be stopped; `skep compose down %s` removes it"
                  .formatted(service.name(), stack.keyOf(service.name())));
          exit = Exit.FAILED;
        } else if (!isStopped(service) && announce("stop", "Stopping", service)) {
          ServiceCommands.stop(progress, service.id());
          stopping.add(service);
        }
      }
      stopping.forEach(this::awaitEnd);
    }
    return exit;
  }

  private void awaitEnd(Service service) {
    var limit = service.spec().taskTemplate().containerSpec().stopGrace().plus(STOP_MARGIN);
    try {
      var _ =
          new Wait(progress.pacer(), limit, POLL)
              .found(
                  () ->
                      Optional.of(service)
                          .filter(_ -> stack.tasks(service).stream().noneMatch(TaskStart::isUp)),
                  () -> {
                    throw new UserError(
                        Exit.TIMED_OUT,
                        "tasks of %s are still ending".formatted(service.name()),
                        "see `skep service ps %s`".formatted(service.name()));
                  });
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "`skep compose ps` shows what still runs");
    }
  }

  private Exit restart() {
    var named = stack.selected().stream().filter(this::mayRestart).toList();
    var running = named.stream().filter(service -> !isStopped(service)).toList();
    // The leader restarts these by itself, after their dependencies.
    var followers =
        ComposeStack.closure(
            running.stream().flatMap(service -> followers(service).stream()).toList(),
            this::followers);
    var unnamed = followers.stream().filter(service -> !named.contains(service)).toList();
    if (stack.arguments().isOn("--no-deps") && !unnamed.isEmpty()) {
      throw UserError.usage(
          "--no-deps cannot spare %s: the swarm follows its `restart: true` by itself"
              .formatted(stack.keyOf(unnamed.getFirst().name())),
          "use `skep compose stop` and `start`; nothing was changed");
    }
    for (var service : named) {
      if (isStopped(service)) {
        if (ServiceCommands.wasStopped(service) && announce("start", "Starting", service)) {
          ServiceCommands.start(progress, service.id());
        }
      } else if (announce("restart", "Restarting", service) && !followers.contains(service)) {
        ServiceCommands.restart(progress, service.id());
      }
    }
    var all = new ArrayList<>(named);
    all.addAll(unnamed);
    return await(all, _ -> false);
  }

  /// The services that have `restart: true` for this one.
  private List<Service> followers(Service service) {
    return stack.deployed().stream()
        .filter(
            other -> {
              var dependency = ComposeOrder.of(other.spec()).dependencies().get(service.name());
              return dependency != null
                  && dependency.restarts()
                  && other.schedule().isEmpty()
                  && other.updateStatus().filter(UpdateStatus::isPaused).isEmpty();
            })
        .toList();
  }
}
