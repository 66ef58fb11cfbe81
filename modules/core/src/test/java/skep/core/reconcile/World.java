package skep.core.reconcile;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.deployments.DeploymentKeeper;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Handover;
import skep.core.orchestrator.NodeFaultKeeper;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.TaskTransitions;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.core.volumes.SupersededCopies;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.Deployment;
import skep.model.Feature;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.IpamOptions;
import skep.model.Network.NetworkDriver;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeBuilder;
import skep.model.NodeDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.NodeDescriptionBuilder;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceMode.GlobalMode;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.ServiceSpecBuilder;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskProbe;
import skep.model.TaskSpec;

/// A cluster without time, network or containers: the test is its users, its agents and its clock.
/// Checks after every commit that no task moved as it must not. Ids are `t1`, `t2`, ...
public final class World {
  private ClusterState state = ClusterState.EMPTY;
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Dirty dirty = Dirty.nothing();
  private final SortedMap<String, Instant> wakeAt = new TreeMap<>();
  private final TreeSet<String> brokenNodes = new TreeSet<>();
  private TaskProbe measured = TaskProbe.NONE;
  private int tasksMade;
  private int largestBatch;
  private boolean isLeader;
  private CommitListener listener = (_, _, _) -> {};

  /// Called for each commit.
  public interface CommitListener {
    void applied(ClusterState before, ClusterState after, Batch batch);
  }

  public World onCommit(CommitListener listener) {
    this.listener = listener;
    return this;
  }

  public ClusterState state() {
    return state;
  }

  public int largestBatch() {
    return largestBatch;
  }

  public Instant now() {
    return now;
  }

  public SortedMap<String, Instant> wakeAt() {
    return wakeAt;
  }

  public void pass(Duration time) {
    now = now.plus(time);
  }

  /// Commits what somebody other than the reconcilers wrote.
  public void put(ClusterObject... objects) {
    var draft = new Draft(state);
    for (var object : objects) {
      draft.put(object);
    }
    commit(draft);
  }

  public void remove(ObjectKind<?> kind, String id) {
    var draft = new Draft(state);
    draft.remove(kind, id);
    commit(draft);
  }

  /// Passes until one decides nothing; what they decided, a line each.
  public String settle() {
    wakeAt.forEach((service, at) -> {
      if (!at.isAfter(now)) {
        markService(service);
      }
    });
    var text = new ArrayList<String>();
    for (int i = 0; !dirty.isEmpty(); i++) {
      if (i == 20) {
        throw new AssertionError("never quiet:\n" + String.join("\n", text));
      }
      text.addAll(once());
    }
    return String.join("\n", text);
  }

  /// Reconciles everything, as a new leader does; must decide nothing in a cluster that is settled.
  public String reconcileAll() {
    dirty = Dirty.everything(state);
    return settle();
  }

  /// Carries out a request in a pass, as the leader does. From now on, passes also keep revisions
  /// and judge deployments.
  public String ask(ControlRequest request) {
    isLeader = true;
    var draft = new Draft(state);
    var result =
        new ControlHandler(draft, now, () -> "s" + ++tasksMade, SampleGroup.alone())
            .handle(request);
    var inputs = dirty.plus(Dirty.of(state, draft.state(), draft.batch()));
    dirty = Dirty.nothing();
    var plan = pass(draft, inputs);
    wakeAt.keySet().removeAll(inputs.services());
    wakeAt.putAll(plan.wakeAt());
    commit(draft);
    settle();
    return result;
  }

  private Plan pass(Draft draft, Dirty inputs) {
    var plan = Pass.run(draft, inputs, now, () -> "t" + ++tasksMade);
    if (!isLeader) {
      return plan;
    }
    RevisionKeeper.record(state, draft, now, _ -> false, Optional.empty());
    return DeploymentKeeper.run(state, draft, inputs, now, plan);
  }

  private List<String> once() {
    var inputs = dirty;
    dirty = Dirty.nothing();
    var draft = new Draft(state);
    var plan = pass(draft, inputs);
    CauseChecks.checkProduced(state, plan);
    CauseChecks.checkRewording(state, inputs, now);
    wakeAt.keySet().removeAll(inputs.services());
    wakeAt.putAll(plan.wakeAt());
    commit(draft);
    for (var action : draft.batch().actions()) {
      // Events have this time.
      state
          .object(action.kind(), action.id())
          .filter(object -> !(object instanceof Deployment || object instanceof ServiceRevision))
          .filter(object -> !object.updatedAt().equals(now))
          .ifPresent(object -> {
            throw new AssertionError(object.name() + " changed without a new UpdatedAt");
          });
    }
    return plan.decisions().stream().map(decision -> decision.cause()).toList();
  }

  private void markService(String id) {
    var one = new TreeSet<String>();
    one.add(id);
    dirty = dirty.plus(new Dirty(one, new TreeSet<>()));
  }

  public void commit(Draft draft) {
    var before = state;
    SupersededCopies.keep(before, draft, now);
    var batch = draft.batch();
    if (batch.isEmpty()) {
      return;
    }
    largestBatch = Math.max(largestBatch, batch.actions().size());
    state =
        switch (StoreFsm.apply(before, batch)) {
          case StoreFsm.Outcome.Applied(var after) -> after;
          case StoreFsm.Outcome.Conflict conflict -> throw new AssertionError(conflict);
        };
    dirty = dirty.plus(Dirty.of(before, state, batch));
    listener.applied(before, state, batch);
    for (var action : batch.actions()) {
      if (action.kind().equals(Task.KIND)) {
        state.task(action.id()).ifPresent(after -> check(before.task(action.id()), after));
      }
    }
  }

  private static void check(Optional<Task> before, Task after) {
    var wrong =
        before
            .map(task -> TaskTransitions.violations(task, after))
            .orElse(TaskTransitions.violations(after));
    if (!wrong.isEmpty()) {
      throw new AssertionError(after.name() + " " + after.id() + ": " + wrong);
    }
  }

  /// Ready, active, without labels, 4 CPUs and 8 GB.
  public static Node node(String id) {
    return NodeBuilder.builder()
        .id(id)
        .spec(new NodeSpec("", new TreeMap<>(), NodeRole.WORKER, Availability.ACTIVE))
        .description(
            NodeDescriptionBuilder.builder()
                .hostname(id)
                .platform(new Platform("x86_64", "linux"))
                .resources(new Resources(4_000_000_000L, 8_000_000_000L))
                .build()
                .withLevel(Feature.LEVEL)
                .withDataPath(
                    Optional.of(
                        new NodeDescription.DataPath(
                            "",
                            1500,
                            "",
                            List.of(),
                            false,
                            false,
                            Optional.empty(),
                            Optional.empty()))))
        .status(new NodeStatus(NodeState.READY, "", "10.0.0.1"))
        .build();
  }

  public World nodes(String... ids) {
    for (var id : ids) {
      put(node(id));
    }
    return this;
  }

  public static ServiceSpec spec(String name, ServiceMode mode) {
    return ServiceSpecBuilder.builder()
        .name(name)
        .taskTemplate(TaskSpec.of(ContainerSpec.ofImage(name + ":1")))
        .mode(mode)
        .build();
  }

  public static ServiceMode global() {
    return new ServiceMode(
        Optional.empty(), Optional.of(new GlobalMode()), Optional.empty(), Optional.empty());
  }

  /// A job on every node.
  public static ServiceMode globalJob() {
    return new ServiceMode(
        Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(new GlobalMode()));
  }

  /// Creates the service `name`, whose id is its name too.
  public World service(ServiceSpec spec) {
    put(Service.created(spec.name(), now, spec, new Version(state.revision() + 1)));
    return this;
  }

  public World service(String name, int replicas) {
    return service(spec(name, ServiceMode.replicated(replicas)));
  }

  /// Creates an overlay network, whose id is its name too.
  public World network(String name, String subnet, boolean isAttachable) {
    return network(name, subnet, isAttachable, new TreeMap<>());
  }

  /// @param options of the driver
  public World network(
      String name, String subnet, boolean isAttachable, SortedMap<String, String> options) {
    var spec =
        new NetworkSpec(
            name,
            new TreeMap<>(),
            new NetworkDriver("overlay", options),
            false,
            false,
            isAttachable,
            false,
            IpamOptions.NONE,
            "swarm");
    var gateway = subnet.replaceAll("\\.\\d+/.*", ".1");
    put(Network.created(name, now, spec, 10_001, List.of(new IpamConfig(subnet, "", gateway))));
    return this;
  }

  /// A service in a network, with an alias there.
  public static ServiceSpec in(String network, String service, int replicas) {
    var spec = spec(service, ServiceMode.replicated(replicas));
    var target = SampleRecords.networkTarget(network, "alias");
    return spec.withTaskTemplate(spec.taskTemplate().withNetworks(List.of(target)));
  }

  /// A user's `service update`.
  public void update(String name, UnaryOperator<ServiceSpec> change) {
    var service = state.service(name).orElseThrow();
    var spec = change.apply(service.spec());
    var updated =
        service
            .withUpdateStatus(Optional.empty())
            .withPreviousSpec(Optional.of(service.spec()))
            .withSpec(spec);
    put(
        spec.taskTemplate().equals(service.spec().taskTemplate())
            ? updated
            : updated.withSpecVersion(new Version(state.revision() + 1)));
  }

  public void scale(String name, int replicas) {
    update(name, spec -> spec.withMode(ServiceMode.replicated(replicas)));
  }

  public void template(String name, UnaryOperator<TaskSpec> change) {
    update(name, spec -> spec.withTaskTemplate(change.apply(spec.taskTemplate())));
  }

  public void image(String name, String image) {
    template(name, task -> task.withContainerSpec(task.containerSpec().withImage(image)));
  }

  public void nodeState(String id, NodeState nodeState) {
    var node = state.node(id).orElseThrow();
    put(node.withStatus(new NodeStatus(nodeState, "", node.status().addr())));
  }

  public void availability(String id, Availability availability) {
    var node = state.node(id).orElseThrow();
    put(node.withSpec(node.spec().withAvailability(availability)));
  }

  public void label(String id, String key, String value) {
    var node = state.node(id).orElseThrow();
    var labels = new TreeMap<>(node.spec().labels());
    labels.put(key, value);
    put(node.withSpec(node.spec().withLabels(labels)));
  }

  /// The agent reports of one task.
  public void report(String task, TaskState observed, String err) {
    var known = state.task(task).orElseThrow();
    var status = TaskStatus.of(now, observed, "").withErr(err);
    var next = known.withStatus(known.probe().map(status::withProbe).orElse(status));
    var draft = new Draft(state);
    draft.put(next.withUpdatedAt(now));
    new NodeFaultKeeper(draft, now).reported(known, next);
    commit(draft);
  }

  /// Makes the agents of these nodes reject every task, as on a full disk; those of all others
  /// work.
  public void broken(Collection<String> nodes) {
    brokenNodes.clear();
    brokenNodes.addAll(nodes);
  }

  /// All agents of nodes that are not down do at once what is asked of them.
  public void agentsAct() {
    for (var task : state.tasks().values()) {
      act(task);
    }
    probe();
  }

  /// What nodes measure of tasks from now on.
  public void measured(TaskProbe probe) {
    measured = probe;
  }

  /// The agents report the probes that they are asked for.
  public void probe() {
    for (var service : state.services().values()) {
      for (var handover : Handover.of(state, service)) {
        var old = handover.old();
        var status = old.status().withProbe(measured.forSuccessor(handover.successor().id()));
        if (handover.needsProbe() && !status.equals(old.status())) {
          put(old.withStatus(status));
        }
      }
    }
  }

  private void act(Task task) {
    var node = task.nodeId().flatMap(state::node);
    if (node.filter(found -> found.status().state() != NodeState.DOWN).isEmpty()
        || task.state().isTerminal()
        || task.state().compareTo(TaskState.ASSIGNED) < 0) {
      return;
    }
    var goal = task.desiredState() == TaskState.REMOVE ? TaskState.SHUTDOWN : task.desiredState();
    boolean isNew = task.state().compareTo(TaskState.READY) < 0;
    if (isNew && goal != TaskState.SHUTDOWN && brokenNodes.contains(node.get().id())) {
      report(task.id(), TaskState.REJECTED, "read-only file system");
    } else if (task.state().compareTo(goal) < 0) {
      report(task.id(), goal, "");
    }
  }

  /// Everybody acts until nothing moves; time stands still.
  public World run() {
    for (int i = 0; i < 50; i++) {
      var before = state.revision();
      settle();
      agentsAct();
      if (state.revision() == before) {
        return this;
      }
    }
    throw new AssertionError("never quiet:\n" + tasks());
  }

  /// One line per task, newest of each slot first: `web.1 n1 RUNNING -> RUNNING t1`.
  public String tasks() {
    return state.tasks().values().stream()
        .sorted(
            Comparator.comparing(Task::serviceName)
                .thenComparingInt(Task::slot)
                .thenComparingInt(task -> -Integer.parseInt(task.id().substring(1))))
        .map(task ->
            task.name()
                + " "
                + task.nodeId().orElse("-")
                + " "
                + task.state()
                + " -> "
                + task.desiredState()
                + " "
                + task.id())
        .reduce((one, other) -> one + "\n" + other)
        .orElse("");
  }
}
