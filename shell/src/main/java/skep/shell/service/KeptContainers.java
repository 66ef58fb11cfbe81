package skep.shell.service;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.core.orchestrator.ContainerOrders;
import skep.model.ComposeLabels;
import skep.model.ContainerOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.command.CommandContext;
import skep.shell.service.RunTable.RunCase;
import skep.shell.service.RunTable.RunStep;
import skep.shell.service.RunTable.RunVerb;
import skep.text.Value;

/// Tells which state a service is in, and stops and starts the containers of those that run in
/// place, whose tasks live on meanwhile.
public record KeptContainers(CommandContext context) {
  private static final Duration POLL = Duration.ofMillis(100);

  /// Beyond a task's grace period.
  private static final Duration ORDER_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(10);

  private List<Task> tasks(Service service) {
    return context.get(TasksApi.ofService(service.id()));
  }

  private List<Task> live(Service service) {
    return tasks(service).stream().filter(Task::isLive).toList();
  }

  /// The step of [RunTable] for the service as it is now.
  public RunStep step(RunVerb verb, Service service) {
    return RunTable.step(verb, state -> is(state, service));
  }

  public boolean is(RunCase state, Service service) {
    return switch (state) {
      case REMOVED -> all(service, task -> task.isRemoved() && task.staysStopped());
      case ALL_STOPPED -> all(service, Task::staysStopped);
      // Each task was let go, and no others are about to replace them.
      case KEPT ->
          appliesTo(service)
              && !RunState.of(service).wasStopped()
              && all(
                  service,
                  task ->
                      ContainerOrders.takesOrders(task)
                          && !service.isOutdated(task, _ -> Optional.empty()));
      case SCALED_DOWN -> RunState.of(service).wasStopped();
      case NO_REPLICAS -> RunState.of(service).isScaledToZero();
      case ONLY_CREATED ->
          service.rules().keepsContainer()
              && is(RunCase.CREATED, service)
              && tasks(service).stream().noneMatch(TaskStart::isUp);
      case CREATED -> ComposeLabels.isCreated(service.labels());
      case SOME_STOPPED -> has(service, Task::isStopped);
      case EXITED -> keepsExited(service);
      case ENDED -> live(service).isEmpty();
      case GLOBAL -> !service.spec().mode().isReplicated();
      case ANY -> true;
    };
  }

  private boolean keepsExited(Service service) {
    if (!service.rules().keepsContainer()
        || service.rollout().isHeld()
        || service.schedule().isPresent()) {
      return false;
    }
    var tasks = tasks(service);
    Predicate<Task> isLast =
        task ->
            task.desiredState().isTerminal()
                || (service.spec().mode().isJob() && task.state() == TaskState.COMPLETE);
    return tasks.stream().allMatch(isLast.and(task -> task.state().isTerminal()))
        && tasks.stream()
            .max(Comparator.comparing(Task::createdAt))
            .filter(task -> !runsByHand(task))
            .isPresent();
  }

  /// Whether the service's containers outlive a stop.
  public boolean appliesTo(Service service) {
    return ContainerOrders.appliesTo(service);
  }

  /// Whether its containers are kept, it has live tasks, and all of them pass the test.
  private boolean all(Service service, Predicate<Task> test) {
    var tasks = ContainerOrders.appliesTo(service) ? live(service) : List.<Task>of();
    return !tasks.isEmpty() && tasks.stream().allMatch(test);
  }

  /// Whether one of its live tasks passes the test.
  public boolean has(Service service, Predicate<Task> test) {
    return ContainerOrders.appliesTo(service) && live(service).stream().anyMatch(test);
  }

  /// Does not wait for the node.
  void order(Service service, ContainerAction action) {
    context
        .send(ServicesApi.orderContainers(service.id(), action))
        .warnings()
        .forEach(it -> context.warn("warning: " + it));
  }

  /// Waits until the node has carried out the service's orders.
  public void awaitOrders(Service service) {
    var grace =
        live(service).stream()
            .map(task -> task.order().flatMap(ContainerOrder::timeout).orElse(task.stopGrace()))
            .max(Duration::compareTo)
            .orElse(Duration.ZERO);
    var problems = new HashSet<>(List.of(""));
    Predicate<Task> isOpen =
        task -> {
          if (problems.add(task.status().manual().problem())) {
            context.warn(task.name() + ": " + task.status().manual().problem());
          }
          return task.order().isPresent();
        };
    if (!await(ORDER_TIMEOUT.plus(grace), () -> !has(service, isOpen))) {
      throw new UserError(
          Exit.TIMED_OUT,
          "the node of %s has not stopped or started it yet, and will when it can"
              .formatted(service.name()),
          "see `skep why %s`".formatted(service.name()));
    }
  }

  /// Whether somebody has started the container of a task that has ended. Only its node knows.
  private boolean runsByHand(Task ended) {
    return reportingNode(List.of(ended))
        .filter(node -> running(node).get(ended.id()).isPresent())
        .isPresent();
  }

  /// Waits until the swarm knows what plain `docker` commands have just done to the stack's
  /// containers, and warns if it does not. Scripts call the next command sooner than the node
  /// reports.
  ///
  /// @param services of one stack
  public void awaitReports(List<Service> services) {
    doubt(services).ifPresent(text -> context.warn("warning: " + text));
  }

  /// The same before a change, which must not rest on an old report.
  public void requireReports(List<Service> services) {
    var doubt = doubt(services);
    if (doubt.isPresent()) {
      throw new UserError(
          Exit.FAILED,
          doubt.get(),
          "try again, or check the node with `skep status`; nothing was changed");
    }
  }

  /// Why the swarm's reports may be out of date; empty once they agree with the Engine.
  private Optional<String> doubt(List<Service> services) {
    var ids = services.stream().filter(ContainerOrders::appliesTo).map(Service::id).toList();
    if (ids.isEmpty()) {
      return Optional.empty();
    }
    var stack = services.getFirst().stack();
    Supplier<List<Task>> tasks =
        () ->
            context.get(TasksApi.ofStack(stack)).stream()
                .filter(task -> ids.contains(task.serviceId()) && ContainerOrders.takesOrders(task))
                // One that waits for its data has no process, and may stay so.
                .filter(task -> TaskStart.hasStarted(task) || task.status().err().isEmpty())
                .toList();
    var begin = "cannot tell which containers of %s run: ".formatted(stack);
    try {
      context.prefetch(TasksApi.ofStack(stack), NodesApi.list());
      // The first attempt is outside the wait, which would sit out a missing leader.
      BooleanSupplier agree = () -> differing(tasks.get()).isEmpty();
      if (agree.getAsBoolean() || await(REPORT_TIMEOUT, agree)) {
        return Optional.empty();
      }
      // A task may take any time to its first start, as when it waits for a port.
      return differing(tasks.get()).stream()
          .filter(task -> task.isStopped() || TaskStart.hasStarted(task))
          .map(task -> begin + "the node has not reported the state of %s".formatted(task.name()))
          .min(Comparator.naturalOrder());
    } catch (ApiException e) {
      return Optional.of(begin + e.getMessage());
    }
  }

  /// The tasks whose containers are not as they were last reported.
  private List<Task> differing(List<Task> tasks) {
    return reportingNode(tasks).map(this::running).stream()
        .flatMap(running ->
            tasks.stream()
                .filter(task ->
                    running.get(task.id()).isPresent() == task.isStopped()
                        || running.get(task.id()).text().equals("paused") != task.isPaused()))
        .toList();
  }

  /// The node of the tasks, unless it is Down. A project must be able to leave such a node.
  private Optional<Node> reportingNode(List<Task> tasks) {
    var id = tasks.stream().flatMap(task -> task.nodeId().stream()).findFirst();
    var nodes = id.isEmpty() ? List.<Node>of() : context.get(NodesApi.list());
    return nodes.stream()
        .filter(node -> id.get().equals(node.id()) && node.status().state() != NodeState.DOWN)
        .findFirst();
  }

  private Value running(Node node) {
    return context.get(NodesApi.containers(node.id()));
  }

  private boolean await(Duration timeout, BooleanSupplier condition) {
    try {
      return new Wait(context.pacer(), timeout, POLL)
          .found(() -> Optional.of(true).filter(_ -> condition.getAsBoolean()), () -> false);
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "`skep compose ps -a` shows what runs");
    }
  }
}
