package skep.shell.compose;

import static skep.shell.kit.Command.Option.flag;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.compose.ComposeFaults.ComposeException;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.core.orchestrator.ContainerOrders;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.rollout.AwaitedService;
import skep.project.rollout.RolloutWatch;
import skep.project.up.EditedFiles;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.project.DownCommand;
import skep.shell.service.KeptContainers;
import skep.shell.service.ServiceCommands;
import skep.shell.service.TaskStart;
import skep.shell.stack.GracePeriods;
import skep.shell.stack.StackWait;
import skep.shell.stack.WaitGoal;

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
              var lifecycle = new ComposeLifecycle(stack);
              var wanted = ComposeStack.closure(stack.selected(), stack::dependencies);
              if (!wanted.isEmpty() && stack.deployed().stream().allMatch(lifecycle::isRemoved)) {
                throw new UserError(
                    Exit.FAILED,
                    stack.name() + " has no container to start",
                    "`skep compose up -d` creates them");
              }
              wanted.forEach(service -> requireDependencies(stack, service));
              return lifecycle.startWithFiles(lifecycle.withContainers(wanted));
            });
  }

  /// As in Compose, only a dependency whose health or completion is awaited has to exist.
  private static void requireDependencies(ComposeStack stack, Service service) {
    var present = stack.dependencies(service).stream().map(Service::name).toList();
    for (var need : ComposeOrder.of(service.spec()).dependencies().entrySet()) {
      if (service.rules().keepsContainer()
          && need.getValue().isRequired()
          && need.getValue().condition() != DependencyCondition.SERVICE_STARTED
          && !present.contains(need.getKey())) {
        throw new UserError(
            Exit.FAILED,
            "%s is missing its dependency %s"
                .formatted(stack.keyOf(service.name()), stack.keyOf(need.getKey())),
            "`skep compose up -d` creates it; nothing was changed");
      }
    }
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
              var lifecycle = new ComposeLifecycle(stack);
              FileLossWarning.print(
                  stack,
                  stack.selected().stream()
                      .filter(
                          it ->
                              it.spec().mode().isReplicated() && !lifecycle.kept().takesOrders(it))
                      .toList());
              var exit = lifecycle.stop(stack.selected());
              DownCommand.warnOfCopies(context, stack.selected());
              return exit;
            });
  }

  static Command restartCommand() {
    return Command.of(
            "compose restart",
            "Restart the containers of services, or replace them unless they run in place")
        .takes(SERVICES)
        .flags(
            flag("--no-deps", "", "Refuse if a dependent service would restart too"),
            ComposeArguments.STOP_TIMEOUT)
        .examples("skep compose restart web")
        .changesProject()
        .retries()
        .runs((context, arguments) -> new ComposeLifecycle(opened(context, arguments)).restart());
  }

  private static ComposeStack opened(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    stack.warnOfAbsence();
    stack.warnOfOldNodes(stack.selected());
    return stack;
  }

  private KeptContainers kept() {
    return new KeptContainers(progress);
  }

  /// Whether somebody has removed all containers of a service that runs in place.
  private boolean isRemoved(Service service) {
    return kept().has(service, Task::staysStopped)
        && !kept().has(service, task -> !task.staysStopped() || TaskStart.hasContainer(task));
  }

  /// As under Compose, only `up` replaces a container that was removed.
  private List<Service> withContainers(List<Service> services) {
    var present = new ArrayList<Service>();
    for (var service : services) {
      if (isRemoved(service)) {
        progress.warn(
            "warning: %s has no container; `skep compose up -d` creates one"
                .formatted(service.name()));
      } else {
        present.add(service);
      }
    }
    return present;
  }

  /// Whether the service runs in place, and has containers of `create` of which none runs.
  private boolean isOnlyCreated(Service service) {
    return service.rules().keepsContainer()
        && ComposeLabels.isCreated(service.labels())
        && stack.tasks(service).stream().noneMatch(TaskStart::isUp);
  }

  /// @return whether it is to be done, and not only said
  boolean announce(EventAction action, Service service) {
    boolean isDry = ComposeArguments.isDry(stack.arguments());
    ComposeProgress.announce(() -> ComposeEvent.of(stack, service, action));
    var verb = action.name().toLowerCase(Locale.ROOT);
    progress.line((isDry ? "would " + verb : action.begun) + " " + service.name());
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

  /// Sends the edited files of these services, as a new container under Compose would see them.
  ///
  /// @return the names of those whose tasks are replaced by that
  private Set<String> sendEdits(List<Service> services) {
    Optional<EditedFiles> found;
    try {
      found = EditedFiles.find(stack.context(), stack.given(), services);
    } catch (ComposeException _) {
      progress.warn(
          "warning: edited files are not sent, because of faults that `skep compose config` shows");
      return Set.of();
    }
    if (found.isEmpty()) {
      if (services.stream().anyMatch(EditedFiles::mayHaveCopies)) {
        progress.warn(
            "note: no edited files are sent, because %s is not known to come from this directory"
                .formatted(stack.name()));
      }
      return Set.of();
    }
    var edits = found.get();
    boolean isDry = ComposeArguments.isDry(stack.arguments());
    edits.warnOfUnsent();
    if (!edits.paths().isEmpty()) {
      progress.line((isDry ? "would send " : "Sending ") + String.join(", ", edits.paths()));
    }
    return isDry ? Set.of() : edits.send().keySet();
  }

  /// @param sent names of the services that [#sendEdits] has restarted already
  private AwaitedService restart(Service service, Set<String> sent) {
    return sent.contains(service.name())
        ? AwaitedService.changed(service.id(), service.name())
        : ServiceCommands.restart(progress, service.id());
  }

  private boolean hasExited(Service service) {
    return mayRestart(service) && stack.tasks(service).stream().noneMatch(Task::isLive);
  }

  private Exit startWithFiles(List<Service> services) {
    var starting =
        services.stream()
            .filter(EditedFiles::mayHaveCopies)
            .filter(service -> isStopped(service) || hasExited(service))
            .toList();
    var engineHealth = new EngineHealthWait(stack, stack.context().pacer().now());
    var exit = start(services, sendEdits(starting));
    return exit == Exit.OK ? engineHealth.await(services) : exit;
  }

  Exit start(List<Service> services) {
    return start(services, Set.of());
  }

  private Exit start(List<Service> services, Set<String> sent) {
    for (var group : stack.inOrder(services)) {
      var changed = new ArrayList<AwaitedService>();
      for (var service : group) {
        if (isStopped(service)) {
          if (ServiceCommands.wasStopped(service) && announce(EventAction.START, service)) {
            ServiceCommands.start(progress, service.id());
          }
        } else if (ComposeLabels.isCreated(service.labels())) {
          if (announce(EventAction.START, service)) {
            ServiceCommands.start(progress, service.id());
          }
        } else if (kept().has(service, Task::isStopped)) {
          if (announce(EventAction.START, service)) {
            kept().order(service, ContainerAction.START);
          }
        } else if ((sent.contains(service.name()) || hasExited(service))
            && announce(EventAction.START, service)) {
          changed.add(
              sent.contains(service.name())
                  ? restart(service, sent)
                  : ServiceCommands.restartUnlessChanged(progress, service));
        }
      }
      awaitOrders(group);
      var exit =
          await(
              group,
              changed,
              service -> stack.arguments().isOn("--wait") || isAwaited(service, services));
      if (exit != Exit.OK) {
        return exit;
      }
    }
    return Exit.OK;
  }

  private void awaitOrders(List<Service> services) {
    if (!ComposeArguments.isDry(stack.arguments())) {
      services.stream().filter(ContainerOrders::appliesTo).forEach(kept()::awaitOrders);
    }
  }

  /// Whether one of `others` needs more of the service than its start.
  private static boolean isAwaited(Service service, List<Service> others) {
    return others.stream()
        .map(other -> other.spec().dependsOn().get(service.name()))
        .anyMatch(need -> need != null && need != DependencyCondition.SERVICE_STARTED);
  }

  /// @param changed those of `services` that this command has restarted
  /// @param mustConverge whether the start of a service is not enough
  private Exit await(
      List<Service> services, List<AwaitedService> changed, Predicate<Service> mustConverge) {
    var awaited = new TreeMap<String, AwaitedService>();
    services.stream()
        .filter(this::mayRestart)
        .forEach(each -> awaited.put(each.id(), AwaitedService.anyVersion(each.id(), each.name())));
    changed.forEach(each -> awaited.put(each.id(), each));
    var arguments = ComposeArguments.forSkep(stack.arguments(), List.of());
    if (awaited.isEmpty() || ComposeArguments.isDry(arguments)) {
      return Exit.OK;
    }
    var watch =
        RolloutWatch.ofServices(
            progress.api(), progress.pacer(), List.copyOf(awaited.values()), RolloutGoal.VERSION);
    return StackWait.run(
        progress,
        arguments,
        stack.name(),
        watch,
        !arguments.has("--timeout"),
        WaitGoal.tasks(mustConverge.negate()));
  }

  /// Also called from a shutdown hook, so it must not add one.
  Exit stop(List<Service> services) {
    var exit = Exit.OK;
    for (var group : stack.inOrder(services).reversed()) {
      var ordered = group.stream().filter(kept()::takesOrders).toList();
      for (var service : ordered) {
        if (kept().has(service, task -> !task.staysStopped())
            && announce(EventAction.STOP, service)) {
          kept().order(service, ContainerAction.STOP);
        }
      }
      awaitOrders(ordered);
      var stopping = new ArrayList<Service>();
      for (var service : group) {
        // A task that crashed before its order came has a successor, which only scaling stops.
        boolean isDone =
            ordered.contains(service)
                ? ComposeArguments.isDry(stack.arguments())
                    || !kept().has(service, task -> !task.isStopped())
                : keepsExited(service) || isOnlyCreated(service);
        if (isDone) {
          continue;
        }
        if (!service.spec().mode().isReplicated()) {
          progress.warn(
              "error: %s is global and cannot be stopped; `skep compose down %s` removes it"
                  .formatted(service.name(), stack.keyOf(service.name())));
          exit = Exit.FAILED;
        } else if (!isStopped(service) && announce(EventAction.STOP, service)) {
          ServiceCommands.stop(progress, service.id());
          stopping.add(service);
        }
      }
      stopping.forEach(this::awaitEnd);
    }
    return exit;
  }

  /// Whether the service runs in place, and its containers have exited for good. They stay.
  private boolean keepsExited(Service service) {
    if (!service.rules().keepsContainer()
        || service.hold().isPresent()
        || service.schedule().isPresent()) {
      return false;
    }
    var tasks = stack.tasks(service);
    return !tasks.isEmpty()
        && tasks.stream()
            .allMatch(
                task ->
                    task.state().isTerminal()
                        && (task.desiredState().isTerminal()
                            || (service.spec().mode().isJob()
                                && task.state() == TaskState.COMPLETE)))
        && !kept().runsByHand(tasks.getFirst());
  }

  /// Tasks that somebody else starts meanwhile do not count.
  private void awaitEnd(Service service) {
    var known = stack.tasks(service).stream().map(Task::id).toList();
    var graces = new GracePeriods(progress.pacer(), STOP_MARGIN);
    try {
      var _ =
          new Wait(progress.pacer(), STOP_MARGIN, POLL)
              .extendedWhile(graces::areRunning)
              .found(
                  () -> {
                    var up =
                        stack.tasks(service).stream()
                            .filter(task -> TaskStart.isUp(task) && known.contains(task.id()))
                            .toList();
                    graces.observe(up);
                    return up.isEmpty() ? Optional.of(service) : Optional.empty();
                  },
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
    if (named.stream().anyMatch(service -> kept().takesOrders(service) || isOnlyCreated(service))) {
      return restartInPlace(named);
    }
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
    FileLossWarning.print(stack, Stream.concat(running.stream(), unnamed.stream()).toList());
    var sent = sendEdits(named);
    var changed = new ArrayList<AwaitedService>();
    for (var service : named) {
      if (isStopped(service)) {
        if (ServiceCommands.wasStopped(service) && announce(EventAction.START, service)) {
          ServiceCommands.start(progress, service.id());
        }
      } else if (announce(EventAction.RESTART, service) && !followers.contains(service)) {
        changed.add(restart(service, sent));
      }
    }
    var all = new ArrayList<>(named);
    all.addAll(unnamed);
    return await(all, changed, _ -> false);
  }

  /// Restarts each container after those of its dependencies. A service that has none to restart is
  /// started.
  private Exit restartInPlace(List<Service> named) {
    var all =
        stack.arguments().isOn("--no-deps") ? named : ComposeStack.closure(named, this::followers);
    for (var group :
        stack.inOrder(withContainers(all.stream().filter(this::mayRestart).toList()))) {
      var changed = new ArrayList<AwaitedService>();
      for (var service : group) {
        if (kept().takesOrders(service)) {
          if (announce(EventAction.RESTART, service)) {
            kept().order(service, ContainerAction.RESTART);
          }
        } else if (isStopped(service)) {
          if (ServiceCommands.wasStopped(service) && announce(EventAction.START, service)) {
            ServiceCommands.start(progress, service.id());
          }
        } else if (isOnlyCreated(service)) {
          if (announce(EventAction.START, service)) {
            ServiceCommands.start(progress, service.id());
          }
        } else if (announce(EventAction.RESTART, service)) {
          changed.add(ServiceCommands.restartUnlessChanged(progress, service));
        }
      }
      awaitOrders(group);
      var exit = await(group, changed, service -> isAwaited(service, all));
      if (exit != Exit.OK) {
        return exit;
      }
    }
    return Exit.OK;
  }

  /// The services that have `restart: true` for this one.
  List<Service> followers(Service service) {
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
