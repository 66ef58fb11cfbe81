package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.engine.TaskContainer;
import skep.core.SampleRecords;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.core.store.StoreFsm;
import skep.model.ContainerSpec;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.ServiceSpecBuilder;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;

/// One seeded run: a swarm, users, a nemesis; then everything heals and the swarm must converge.
final class ClusterRun {
  private static final Duration FAULTS = Duration.ofMinutes(10);

  /// The longest restart delay twice, plus slow pulls and stops. A task that is rejected while it
  /// waits for its delay gets its successor only after that, and the successor has a delay too.
  private static final Duration CONVERGE = Duration.ofMinutes(13);

  /// With some nodes that reject every task: the longest wait of a replica, plus the slowest pull.
  private static final Duration WAIT_FOR_A_NODE = Duration.ofSeconds(60 + 30);

  private static final List<String> FAILURE_ACTIONS = List.of("pause", "continue", "rollback");

  private static final EndpointSpec PUBLISHED =
      new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, 0, "ingress")));

  private final SimScheduler world;
  private final SimCluster cluster;
  private final StopInvariant stops;
  private final Random random;
  private final Workload workload;
  private final SimStack stack;
  private final SimMoves moves;
  private final Optional<SimOrder> order;
  private final Map<String, Optional<Long>> acknowledged = new TreeMap<>();
  private final TreeSet<String> removed = new TreeSet<>();

  /// The latest start of each task.
  private final Map<String, Start> started = new TreeMap<>();

  private int checked;
  private int requests;
  private boolean isHealed;

  private record Start(String containerId, int powerCuts, Instant time) {}

  /// What the swarm runs.
  enum Workload {
    /// Services without data.
    STATELESS,
    /// Those and a {@link SimStack}.
    MIXED,
    /// The stack alone, in a shorter run.
    STACK,
    /// The same with {@link SimMoves}.
    MOVES,
    /// The stack alone, with scratch volumes.
    STACK_WITHOUT_HOMES,
    /// A {@link SimOrder} alone.
    ORDERED,
    /// The same without the labels of `skep up`.
    UNORDERED
  }

  ClusterRun(long seed, Workload workload) {
    this.workload = workload;
    world = new SimScheduler(seed);
    world.afterEveryEvent(this::checkNewCommits);
    random = world.random("run");
    cluster = new SimCluster(world, 4 + random.nextInt(3));
    var sizes = world.random("sizes");
    cluster
        .hosts()
        .values()
        .forEach(host -> host.engine.setMemoryBytes(1L << (30 + sizes.nextInt(6))));
    stops = new StopInvariant(world, cluster);
    stack =
        new SimStack(
            world,
            cluster,
            (id, request) -> ask(id, request, () -> {}, 0),
            workload != Workload.STACK_WITHOUT_HOMES);
    moves = new SimMoves(world, cluster, stack, (id, request) -> ask(id, request, () -> {}, 0));
    order =
        workload == Workload.ORDERED || workload == Workload.UNORDERED
            ? Optional.of(
                new SimOrder(
                    world,
                    cluster,
                    (id, request) -> ask(id, request, () -> {}, 0),
                    workload == Workload.ORDERED))
            : Optional.empty();
    cluster.onContainerStart(this::startsOnce);
  }

  /// A digest of all that happened: equal for equal seeds.
  String run() {
    if (order.isPresent()) {
      return runOrdered(order.get());
    }
    world.schedule(Duration.ofSeconds(1), this::operate);
    var nemesis = new ClusterNemesis(world, cluster);
    if (workload != Workload.STATELESS) {
      stack.start();
    }
    if (workload == Workload.MOVES) {
      stack.keepVolumes();
      moves.start();
    }
    world.runFor(isStackAlone() ? FAULTS.dividedBy(2) : FAULTS);
    stack.stop();
    moves.stop();
    nemesis.stop();
    heal();
    converge();
    acknowledgedServicesAreThere();
    activateAll();
    if (workload != Workload.STATELESS) {
      stackRunsAgain();
    }
    if (!isStackAlone()) {
      fillSomeDisks();
      replaysToTheSameState();
    }
    return world.eventCount() + " events, revision " + cluster.committed().revision();
  }

  /// After the faults the version that was released last runs, and then the next one.
  private String runOrdered(SimOrder project) {
    var nemesis = new ClusterNemesis(world, cluster);
    project.start();
    world.runFor(FAULTS);
    project.stop();
    nemesis.stop();
    heal();
    world.runFor(Duration.ofMinutes(1));
    awaitNothing(() -> project.whatIsMissing(false));
    project.deploy();
    awaitNothing(() -> project.whatIsMissing(true));
    return project.seen().toString();
  }

  private void awaitNothing(Supplier<Optional<String>> missing) {
    if (!world.runUntil(() -> world.eventCount() % 64 == 0 && missing.get().isEmpty(), CONVERGE)) {
      throw new AssertionError("no convergence: " + missing.get().orElse(""));
    }
  }

  /// See {@link SimMoves#seen}.
  Set<String> movesSeen() {
    return moves.seen();
  }

  private boolean isStackAlone() {
    return workload != Workload.STATELESS && workload != Workload.MIXED;
  }

  private void checkNewCommits() {
    var log = cluster == null ? List.<Batch>of() : cluster.group().log();
    while (checked < log.size()) {
      var before = cluster.group().stateAfter(checked);
      var after = cluster.group().stateAfter(checked + 1);
      ClusterInvariants.check(before, after, log.get(checked));
      if (stops != null) {
        stops.committed(before, log.get(checked));
      }
      if (stack != null) {
        stack.committed(log.get(checked));
      }
      if (moves != null) {
        moves.committed(before, log.get(checked));
      }
      if (order != null) {
        order.ifPresent(project -> project.committed(before, after, log.get(checked)));
      }
      checked++;
    }
  }

  /// Whatever two leaders believe: a task runs once, and on the node that the log says.
  private void startsOnce(String host, String taskId) {
    var own = Objects.requireNonNull(cluster.hosts().get(host));
    var running = new ArrayList<TaskContainer>();
    own.engine.forEachRunning((_, container) -> running.add(container));
    var container = running.stream().filter(it -> it.taskId().equals(taskId)).toList().getLast();
    var start = new Start(container.containerId(), own.engine.powerCuts(), world.now());
    var earlier = started.put(taskId, start);
    if (earlier != null && !mayRepeat(own, container, earlier, start)) {
      throw new AssertionError("task %s has %s after %s".formatted(taskId, start, earlier));
    }
    var node = cluster.committed().task(taskId).flatMap(Task::nodeId);
    if (node.filter(id -> !id.equals(SimCluster.nodeId(host))).isPresent()) {
      throw new AssertionError("task %s of %s is started on %s".formatted(taskId, node, host));
    }
    stack.started(own, taskId);
  }

  /// A node starts the same container again if the swarm has not learned of the first start. It
  /// also does so without a leader, but not with data, and never after a power cut.
  private boolean mayRepeat(
      SimCluster.Host host, TaskContainer container, Start earlier, Start start) {
    boolean isUnreported =
        cluster
            .committed()
            .task(container.taskId())
            .filter(task -> task.state().compareTo(TaskState.RUNNING) < 0)
            .isPresent();
    boolean wasAlone =
        host.session() instanceof SessionState.Searching
            || host.sessionSince().isAfter(earlier.time());
    return earlier.containerId().equals(start.containerId())
        && (isUnreported
            || (wasAlone
                && earlier.powerCuts() == start.powerCuts()
                && container.written().isEmpty()));
  }

  // Users.

  private void operate() {
    if (isHealed) {
      return;
    }
    var names = withoutData(cluster.committed()).stream().map(Service::name).sorted().toList();
    int what = random.nextInt(10);
    if (isStackAlone()) {
      if (what < 4) {
        availability();
      }
    } else if (names.size() < 2 || (what == 0 && names.size() < 6)) {
      create();
    } else if (what < 3) {
      update(names.get(random.nextInt(names.size())));
    } else if (what < 6) {
      scale(names.get(random.nextInt(names.size())));
    } else if (what == 6 && names.size() > 3) {
      remove(names.get(random.nextInt(names.size())));
    } else {
      availability();
    }
    world.schedule(Duration.ofSeconds(5 + random.nextInt(25)), this::operate);
  }

  private static List<Service> withoutData(ClusterState state) {
    return state.services().values().stream().filter(service -> service.stack().isEmpty()).toList();
  }

  /// Half of the services are in a network, which is so small that addresses come back.
  private TaskSpec template(String image) {
    var template = TaskSpec.of(ContainerSpec.ofImage(image));
    var networks = cluster.committed().all(Network.KIND).keySet();
    if (networks.isEmpty()) {
      var network =
          "{\"Name\":\"net\",\"IPAMOptions\":{\"Configs\":[{\"Subnet\":\"10.77.0.0/25\"}]}}";
      var spec = ModelJson.read(NetworkSpec.class, network);
      ask("create network " + ++requests, new ControlRequest.CreateNetwork(spec), () -> {}, 0);
    }
    return networks.isEmpty() || random.nextBoolean()
        ? template
        : template.withNetworks(List.of(SampleRecords.networkTarget(networks.iterator().next())));
  }

  private void create() {
    int kind = random.nextInt(12);
    create(kind == 0 ? "crash" : kind == 1 ? "missing" : "web");
  }

  private void create(String image) {
    var name = "s" + ++requests;
    long replicas = random.nextInt(6);
    var spec =
        ServiceSpecBuilder.builder()
            .name(name)
            .taskTemplate(template(image))
            .mode(ServiceMode.replicated(replicas))
            .updateConfig(updateConfig())
            .endpointSpec(random.nextBoolean() ? EndpointSpec.NONE : PUBLISHED)
            .build();
    ask(
        "create " + name,
        new ControlRequest.CreateService(spec),
        () -> acknowledged.put(name, Optional.of(replicas)),
        0);
  }

  private Optional<UpdateConfig> updateConfig() {
    return random.nextInt(3) == 0
        ? Optional.empty()
        : Optional.of(
            new UpdateConfig(
                random.nextInt(3),
                Optional.empty(),
                FAILURE_ACTIONS.get(random.nextInt(FAILURE_ACTIONS.size())),
                Optional.of(Duration.ofSeconds(2)),
                0,
                random.nextBoolean() ? "start-first" : "stop-first"));
  }

  /// Another template, which works as well as the one before.
  private void update(String name) {
    var id = cluster.committed().serviceIds().get(name);
    var service = id == null ? null : cluster.committed().services().get(id);
    if (id == null || service == null) {
      return;
    }
    var template = service.spec().taskTemplate();
    ask(
        "update " + name + " " + ++requests,
        new ControlRequest.UpdateService(
            id,
            service.version().index(),
            service.spec().withTaskTemplate(forced(template, requests))),
        () -> {},
        0);
  }

  private static TaskSpec forced(TaskSpec template, long count) {
    return template.withForceUpdate(count);
  }

  private void scale(String name) {
    var id = cluster.committed().serviceIds().get(name);
    var service = id == null ? null : cluster.committed().services().get(id);
    if (id == null || service == null) {
      return;
    }
    long replicas = random.nextInt(8);
    acknowledged.put(name, Optional.empty());
    ask(
        "scale " + name + " " + ++requests,
        new ControlRequest.UpdateService(
            id,
            service.version().index(),
            service.spec().withMode(ServiceMode.replicated(replicas))),
        () -> {},
        0);
  }

  private void remove(String name) {
    acknowledged.remove(name);
    removed.add(name);
    ask("remove " + name, new ControlRequest.Remove(Service.KIND, name), () -> {}, 0);
  }

  private void availability() {
    var nodes = List.copyOf(cluster.committed().nodes().values());
    var node = nodes.get(random.nextInt(nodes.size()));
    var next =
        node.spec().availability() == Availability.ACTIVE
            ? (random.nextBoolean() ? Availability.DRAIN : Availability.PAUSE)
            : Availability.ACTIVE;
    ask(
        "availability " + ++requests,
        new ControlRequest.UpdateNode(
            node.id(), node.version().index(), node.spec().withAvailability(next), false),
        () -> {},
        0);
  }

  /// Sends a request as a careful client does: again under the same id until its fate is known.
  private void ask(String requestId, ControlRequest request, Runnable acknowledge, int attempt) {
    if (attempt > 30) {
      return;
    }
    Runnable again =
        () ->
            world.schedule(
                Duration.ofSeconds(1), () -> ask(requestId, request, acknowledge, attempt + 1));
    var response = cluster.submit(requestId, request);
    if (response.isEmpty()) {
      again.run();
      return;
    }
    boolean[] isAnswered = {false};
    var _ =
        response
            .get()
            .whenComplete((id, failure) -> {
              isAnswered[0] = true;

              if (failure == null) {
                acknowledge.run();
              } else if (failure instanceof ControlException e
                  && (e.kind() == ControlException.Kind.NO_LEADER
                      || e.kind() == ControlException.Kind.OUTCOME_UNKNOWN)) {
                again.run();
              }
            });
    // A leader that died took the response with it.
    world.schedule(
        Duration.ofSeconds(10),
        () -> {
          if (!isAnswered[0]) {
            isAnswered[0] = true;
            ask(requestId, request, acknowledge, attempt + 1);
          }
        });
  }

  private void heal() {
    isHealed = true;
    cluster.network().healAll();
    for (var host : cluster.hosts().values()) {
      host.skewClock(Duration.ZERO);
      host.start();
      host.engine.setUp(true);
      host.engine.setDiskFull(false);
      host.engine.setFailsStarts(false);
    }
  }

  private void activateAll() {
    for (var node : cluster.committed().nodes().values()) {
      ask(
          "activate " + ++requests,
          new ControlRequest.UpdateNode(
              node.id(),
              node.version().index(),
              node.spec().withAvailability(Availability.ACTIVE),
              false),
          () -> {},
          0);
    }
    // Their responses come first, then what follows from them.
    world.runFor(Duration.ofSeconds(30));
    if (cluster.committed().nodes().values().stream()
        .anyMatch(node -> node.spec().availability() != Availability.ACTIVE)) {
      // A request was refused because its node had just changed.
      activateAll();
    }
    converge();
  }

  /// Waiting for ever would keep the data too. Afterwards the stack goes: it cannot avoid full
  /// disks.
  private void stackRunsAgain() {
    stack.deploy();
    world.runFor(Duration.ofSeconds(15));
    awaitNothing(() -> moves.whatIsMissing().or(stack::whatIsMissing));
    stack.remove();
  }

  /// While one node still accepts tasks, every replica runs soon, whatever the others reject.
  private void fillSomeDisks() {
    // Tasks that have run for a while begin again with the shortest restart delay.
    world.runFor(Duration.ofMinutes(2));
    var hosts = new ArrayList<>(cluster.hosts().values());
    Collections.shuffle(hosts, random);
    hosts.subList(1, 2 + random.nextInt(hosts.size() - 1)).forEach(h -> h.engine.setDiskFull(true));
    hosts.forEach(host -> host.engine.endOne());
    for (int i = 0; i < 4; i++) {
      create("web");
      world.runFor(Duration.ofSeconds(random.nextInt(20)));
    }
    if (!world.runUntil(this::isConverged, WAIT_FOR_A_NODE)) {
      throw new AssertionError("no replica on a node that works: " + whatIsMissing());
    }
  }

  // What must be true at the end.

  private void converge() {
    if (!world.runUntil(this::isConverged, CONVERGE)) {
      throw new AssertionError("no convergence: " + whatIsMissing());
    }
  }

  private boolean isConverged() {
    return world.eventCount() % 64 == 0 && whatIsMissing() == null;
  }

  private @Nullable String whatIsMissing() {
    var state = cluster.committed();
    for (var node : state.nodes().values()) {
      if (node.status().state() != NodeState.READY) {
        return "node " + node.id() + " is " + node.status().state();
      }
    }
    boolean isAnywhere =
        state.nodes().values().stream()
            .anyMatch(node -> node.spec().availability() == Availability.ACTIVE);
    for (var service : withoutData(state)) {
      var image = service.spec().taskTemplate().containerSpec().image();
      long wanted = service.spec().mode().replicas();
      boolean isRunnable = image.equals("web");
      // A task whose image is invalid waits, dead, for its delay to pass.
      var live =
          state.tasksOfService(service.id()).values().stream()
              .filter(task ->
                  isRunnable
                      ? task.isLive()
                      : task.desiredState().compareTo(TaskState.RUNNING) <= 0)
              .toList();
      // Without a node for its successor, a start-first update leaves the old task beside it.
      long filled = isAnywhere ? live.size() : live.stream().map(Task::slot).distinct().count();
      if (filled != wanted) {
        return service.spec().name()
            + " has "
            + filled
            + " live tasks of "
            + wanted
            + lines(state.tasksOfService(service.id()).values());
      }
      boolean canRun = isRunnable && isAnywhere;
      if (canRun && live.stream().anyMatch(task -> task.state() != TaskState.RUNNING)) {
        return service.spec().name()
            + " does not run"
            + lines(state.tasksOfService(service.id()).values());
      }
    }
    var unwanted = containersNobodyWants(state);
    return unwanted == null ? stops.whatIsWrong() : unwanted;
  }

  static String lines(Collection<Task> tasks) {
    return tasks.stream().map(ClusterRun::line).collect(Collectors.joining("\n", ":\n", ""));
  }

  private static String line(Task task) {
    return "%s %s on %s: %s %s %s, wanted %s, after %s, attempt %s, created %s"
        .formatted(
            task.name(),
            task.id(),
            task.nodeId().orElse("-"),
            task.status().timestamp(),
            task.state(),
            task.status().err(),
            task.desiredState(),
            task.startAfter().map(Instant::toString).orElse("-"),
            task.attempt(),
            task.createdAt());
  }

  private @Nullable String containersNobodyWants(ClusterState state) {
    var found = new ArrayList<String>();
    cluster
        .hosts()
        .forEach((name, host) ->
            host.engine.all().values().stream()
                .filter(c -> state.task(c.taskId()).isEmpty())
                .forEach(c -> found.add("container without a task on " + name + ": " + c)));
    cluster
        .hosts()
        .forEach((name, host) ->
            host.engine.forEachRunning((id, c) -> {
              var task = state.task(c.taskId());
              if (task.isPresent() && task.get().desiredState().compareTo(TaskState.RUNNING) > 0) {
                found.add("unwanted container runs on " + name + ": " + c);
              }
              boolean isDrained =
                  state
                      .node(SimCluster.nodeId(name))
                      .filter(node -> node.spec().availability() == Availability.DRAIN)
                      .isPresent();
              if (isDrained) {
                found.add("container runs on drained " + name);
              }
            }));
    return found.isEmpty() ? null : found.getFirst();
  }

  private void acknowledgedServicesAreThere() {
    acknowledged.forEach((name, replicas) -> {
      if (removed.contains(name)) {
        return;
      }
      var id = cluster.committed().serviceIds().get(name);
      if (id == null) {
        throw new AssertionError("acknowledged service " + name + " is lost");
      }
      long stored =
          Objects.requireNonNull(cluster.committed().services().get(id)).spec().mode().replicas();
      if (replicas.filter(count -> count != stored).isPresent()) {
        throw new AssertionError("service " + name + " has " + stored + " not " + replicas);
      }
    });
  }

  /// The log through its wire form, folded by itself, gives the state that everybody saw.
  private void replaysToTheSameState() {
    var state = ClusterState.EMPTY;
    for (var batch : cluster.group().log()) {
      // At this level, equal specs are left out.
      var compact =
          new Batch(batch.baseRevision(), batch.actions(), batch.outcomes(), Feature.LEVEL);
      if (!StoreCodec.decode(StoreCodec.encode(compact, state), state).equals(compact)) {
        throw new AssertionError("shared specs do not read back: " + batch);
      }
      state =
          switch (StoreFsm.apply(
              state, StoreCodec.decode(StoreCodec.encode(batch, state), state))) {
            case StoreFsm.Outcome.Applied(var after) -> after;
            case StoreFsm.Outcome.Conflict conflict -> throw new AssertionError(conflict);
          };
    }
    var restored = StoreCodec.restore(StoreCodec.snapshot(state));
    if (!state.equals(cluster.committed()) || !restored.equals(state)) {
      throw new AssertionError("the log does not replay to the state it made");
    }
  }
}
