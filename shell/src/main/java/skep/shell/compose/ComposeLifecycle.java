package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;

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
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.project.rollout.AwaitedService;
import skep.project.rollout.RolloutWatch;
import skep.project.up.EditedFiles;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.project.DownCommand;
import skep.shell.service.InPlacePorts;
import skep.shell.service.KeptContainers;
import skep.shell.service.RunSteps;
import skep.shell.service.RunTable;
import skep.shell.service.RunTable.RunCase;
import skep.shell.service.RunTable.RunStep;
import skep.shell.service.RunTable.RunVerb;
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
        .runs((context, arguments) -> {
          var stack = ComposeStack.open(context, arguments, arguments.positionals());
          stack.requireDeployed();
          var lifecycle = new ComposeLifecycle(stack);
          var wanted = ComposeStack.closure(stack.selected(), stack::dependencies);
          if (!wanted.isEmpty()
              && stack.deployed().stream().allMatch(lifecycle.in(RunCase.REMOVED))) {
            throw new UserError(
                Exit.FAILED,
                stack.name() + " has no container to start",
                "`skep compose up -d` creates them");
          }
          wanted.forEach(service -> requireDependencies(stack, service));
          return lifecycle.startWithFiles(lifecycle.withContainers(RunVerb.COMPOSE_START, wanted));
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
        .runs((context, arguments) -> {
          var stack = opened(context, arguments);
          var lifecycle = new ComposeLifecycle(stack);
          FileLossWarning.print(
              stack,
              stack.selected().stream()
                  .filter(lifecycle.in(RunCase.GLOBAL).or(lifecycle.in(RunCase.KEPT)).negate())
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
    return stack;
  }

  private KeptContainers kept() {
    return new KeptContainers(progress);
  }

  private Predicate<Service> in(RunCase state) {
    return service -> kept().is(state, service);
  }

  /// As under Compose, only `up` replaces a container that was removed.
  private List<Service> withContainers(RunVerb verb, List<Service> services) {
    var present = new ArrayList<Service>();
    for (var service : services) {
      if (kept().step(verb, service) == RunStep.WARN) {
        progress.warn(
            "warning: %s has no container; `skep compose up -d` creates one"
                .formatted(service.name()));
      } else {
        present.add(service);
      }
    }
    return present;
  }

  /// @return whether it is to be done, and not only said
  private boolean announce(EventAction action, Service service) {
    ComposeProgress.announce(() -> ComposeEvent.of(stack, service, action));
    var verb = action.name().toLowerCase(Locale.ROOT);
    progress.line((isDry() ? "would " + verb : action.begun) + " " + service.name());
    return !isDry();
  }

  private boolean isDry() {
    return ComposeArguments.isDry(stack.arguments());
  }

  /// Announces the step and performs it. Empty if it changes nothing, or the run is dry.
  ///
  /// @param action what the command does, unless the step brings back replicas or releases them
  /// @param sent names of the services whose tasks [#sendEdits] has replaced already
  Optional<AwaitedService> take(
      EventAction action, RunStep step, Service service, Set<String> sent) {
    boolean starts = step == RunStep.SCALE || step == RunStep.RELEASE;
    if (!changes(step) || !announce(starts ? EventAction.START : action, service)) {
      return Optional.empty();
    }
    return sent.contains(service.name()) && (step == RunStep.REPLACE || step == RunStep.RENEW)
        ? Optional.of(AwaitedService.changed(service.id(), service.name()))
        : Optional.of(RunSteps.perform(progress, step, service));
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
    edits.warnOfUnsent();
    if (!edits.paths().isEmpty()) {
      progress.line((isDry() ? "would send " : "Sending ") + String.join(", ", edits.paths()));
    }
    return isDry() ? Set.of() : edits.send().keySet();
  }

  private boolean hasEnded(Service service) {
    return mayRestart(service) && kept().is(RunCase.ENDED, service);
  }

  private Exit startWithFiles(List<Service> services) {
    var starting =
        services.stream()
            .filter(EditedFiles::mayHaveCopies)
            .filter(in(RunCase.NO_REPLICAS).or(this::hasEnded))
            .toList();
    var engineHealth = new EngineHealthWait(stack, stack.context().pacer().now());
    var exit = inOrder(RunVerb.COMPOSE_START, services, services, sendEdits(starting));
    return exit == Exit.OK ? engineHealth.await(services) : exit;
  }

  Exit start(List<Service> services) {
    return inOrder(RunVerb.COMPOSE_UP, services, services, Set.of());
  }

  /// Starts or restarts each service after its dependencies.
  ///
  /// @param dependents those whose conditions are awaited
  private Exit inOrder(
      RunVerb verb, List<Service> services, List<Service> dependents, Set<String> sent) {
    var action = verb == RunVerb.COMPOSE_RESTART_IN_PLACE ? EventAction.RESTART : EventAction.START;
    boolean awaitsAll = action == EventAction.START && stack.arguments().isOn("--wait");
    for (var group : stack.inOrder(services)) {
      var changed = new ArrayList<AwaitedService>();
      for (var service : group) {

        take(action, step(verb, service, sent), service, sent).ifPresent(changed::add);
      }
      awaitOrders(group);
      var exit = await(group, changed, service -> awaitsAll || isAwaited(service, dependents));
      if (exit != Exit.OK) {
        return exit;
      }
    }
    new InPlacePorts(progress).awaitOpen(changedSpecs(services));
    return Exit.OK;
  }

  private RunStep step(RunVerb verb, Service service, Set<String> sent) {
    // A service that had ended has live tasks again once its edited files are sent.
    return RunTable.step(
        verb,
        state ->
            state == RunCase.ENDED
                ? sent.contains(service.name()) || hasEnded(service)
                : kept().is(state, service));
  }

  /// The names of the services that [#start] would change.
  List<String> toStart(List<Service> services) {
    return services.stream()
        .filter(service -> changes(step(RunVerb.COMPOSE_UP, service, Set.of())))
        .map(Service::name)
        .toList();
  }

  private static boolean changes(RunStep step) {
    return step != RunStep.NOTHING && step != RunStep.WARN;
  }

  private List<ServiceSpec> changedSpecs(List<Service> services) {
    return isDry() ? List.of() : services.stream().map(Service::spec).toList();
  }

  private void awaitOrders(List<Service> services) {
    if (!isDry()) {
      services.stream().filter(ContainerOrders::appliesTo).forEach(kept()::awaitOrders);
    }
  }

  /// Whether one of `others` needs more of the service than its start.
  private static boolean isAwaited(Service service, List<Service> others) {
    return others.stream()
        .map(other -> other.spec().dependsOn().get(service.name()))
        .anyMatch(need -> need != null && need != DependencyCondition.SERVICE_STARTED);
  }

  /// @param changed those of `services` that this command has changed
  /// @param mustConverge whether the start of a service is not enough
  private Exit await(
      List<Service> services, List<AwaitedService> changed, Predicate<Service> mustConverge) {
    var awaited = new TreeMap<String, AwaitedService>();
    services.stream()
        .filter(this::mayRestart)
        .forEach(each -> awaited.put(each.id(), AwaitedService.anyVersion(each.id(), each.name())));
    changed.stream().filter(AwaitedService::isTied).forEach(each -> awaited.put(each.id(), each));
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
      var ordered = group.stream().filter(in(RunCase.KEPT)).toList();
      for (var service : ordered) {
        var _ =
            take(EventAction.STOP, kept().step(RunVerb.COMPOSE_STOP, service), service, Set.of());
      }
      awaitOrders(ordered);
      var stopping = new ArrayList<Service>();
      for (var service : group) {
        // A task that crashed before its order came has a successor, which only scaling stops.
        if (ordered.contains(service)
            && (isDry() || !kept().has(service, task -> !task.isStopped()))) {
          continue;
        }
        var step = kept().step(RunVerb.COMPOSE_STOP_REST, service);
        if (step == RunStep.REFUSE) {
          progress.warn(
              "error: %s is global and cannot be stopped; `skep compose down %s` removes it"
                  .formatted(service.name(), stack.keyOf(service.name())));
          exit = Exit.FAILED;
        } else if (take(EventAction.STOP, step, service, Set.of()).isPresent()) {
          stopping.add(service);
        }
      }
      stopping.forEach(this::awaitEnd);
    }
    new InPlacePorts(progress).awaitClosed(changedSpecs(services));
    return exit;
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
    if (named.stream().anyMatch(in(RunCase.KEPT).or(in(RunCase.ONLY_CREATED)))) {
      var verb = RunVerb.COMPOSE_RESTART_IN_PLACE;
      var all =
          stack.arguments().isOn("--no-deps")
              ? named
              : ComposeStack.closure(named, this::followers);
      var present = withContainers(verb, all.stream().filter(this::mayRestart).toList());
      return inOrder(verb, present, all, Set.of());
    }
    var running = named.stream().filter(in(RunCase.NO_REPLICAS).negate()).toList();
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
      var step = kept().step(RunVerb.COMPOSE_RESTART, service);
      if (step == RunStep.REPLACE && followers.contains(service)) {
        announce(EventAction.RESTART, service);
      } else {
        take(EventAction.RESTART, step, service, sent).ifPresent(changed::add);
      }
    }
    return await(Stream.concat(named.stream(), unnamed.stream()).toList(), changed, _ -> false);
  }

  /// The services that have `restart: true` for this one.
  List<Service> followers(Service service) {
    return stack.deployed().stream()
        .filter(other -> {
          var dependency = ComposeOrder.of(other.spec()).dependencies().get(service.name());
          return dependency != null
              && dependency.restarts()
              && other.schedule().isEmpty()
              && !other.rollout().isPaused();
        })
        .toList();
  }
}
