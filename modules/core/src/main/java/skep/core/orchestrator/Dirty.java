package skep.core.orchestrator;

import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.volumes.ServiceTie;
import skep.model.Canary;
import skep.model.Cluster;
import skep.model.Comparison;
import skep.model.ComposeOrder;
import skep.model.Deployment;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.Trial;
import skep.model.Volume;

/// The services and nodes that a pass must check. A service is dirty when it, one of its tasks, or
/// the node of one of its tasks has changed.
///
/// @param services ids, including those of removed services
/// @param nodes ids of nodes that changed, were removed, or have free resources again
/// @param volumes names of volumes whose record, copies or home nodes changed
public record Dirty(
    NavigableSet<String> services, NavigableSet<String> nodes, NavigableSet<String> volumes) {

  public Dirty {
    services = Collections.unmodifiableNavigableSet(new TreeSet<>(services));
    nodes = Collections.unmodifiableNavigableSet(new TreeSet<>(nodes));
    volumes = Collections.unmodifiableNavigableSet(new TreeSet<>(volumes));
  }

  public Dirty(NavigableSet<String> services, NavigableSet<String> nodes) {
    this(services, nodes, new TreeSet<>());
  }

  /// For a new leader, which knows nothing of earlier passes.
  public static Dirty everything(ClusterState state) {
    var services = new TreeSet<>(state.services().keySet());
    services.addAll(state.tasksOfService().keySet());
    services.addAll(state.all(RemovedService.KIND).keySet());
    Trials.canaries(state).forEach(canary -> services.add(canary.id()));
    Trials.all(state).forEach(trial -> services.add(trial.id()));
    var nodes = new TreeSet<>(state.nodes().keySet());
    nodes.addAll(state.tasksOfNode().keySet());
    nodes.addAll(state.all(NodeVolumes.KIND).keySet());
    return new Dirty(services, nodes, new TreeSet<>(state.all(Volume.KIND).keySet()));
  }

  public static Dirty nothing() {
    return new Dirty(new TreeSet<>(), new TreeSet<>());
  }

  public boolean isEmpty() {
    return services.isEmpty() && nodes.isEmpty() && volumes.isEmpty();
  }

  public Dirty plus(Dirty other) {
    var allServices = new TreeSet<>(services);
    allServices.addAll(other.services);
    var allNodes = new TreeSet<>(nodes);
    allNodes.addAll(other.nodes);
    var allVolumes = new TreeSet<>(volumes);
    allVolumes.addAll(other.volumes);
    return new Dirty(allServices, allNodes, allVolumes);
  }

  /// What the next pass must check because `batch` changed `before` to `after`. The work is
  /// proportional to the change: most reports of agents are steps of a task between assigned and
  /// running, which require no decision and make nothing dirty.
  ///
  /// A node also counts as changed when resources on it became free. Global services are dirty when
  /// any node is.
  public static Dirty of(ClusterState before, ClusterState after, Batch batch) {
    var services = new TreeSet<String>();
    var nodes = new TreeSet<String>();
    var data = new DirtyVolumes(before, after, services);
    boolean isNodeChanged = false;
    for (var action : batch.actions()) {
      var subject = after.subject(action, before);
      subject.ifPresent(data::add);
      switch (subject.orElse(null)) {
        case Cluster _ -> {
          services.addAll(after.services().keySet());
          services.addAll(after.tasksOfService().keySet());
          if (before.tunnelUse() != after.tunnelUse()) {
            nodes.addAll(after.nodes().keySet());
          }
        }
        case Node node -> {
          isNodeChanged = true;
          nodes.add(node.id());
          after.tasksOfNode(node.id()).values().forEach(task -> services.add(task.serviceId()));
        }
        case Service service -> services.add(service.id());
        case Canary canary -> services.add(canary.id());
        case Trial trial -> services.add(trial.id());
        case Task task -> {
          addTask(before.task(task.id()), after.task(task.id()), services, nodes);
          if (isAwaitedStep(before, after, task)
              || isAwaitedByHandover(after, task)
              || after.service(task.serviceId()).filter(ServiceCluster::isMember).isPresent()) {
            services.add(task.serviceId());
          }
        }
        case Network network when before.object(Network.KIND, network.id()).isEmpty() ->
            nodes.addAll(after.nodes().keySet());
        case Deployment deployment when isNewOrChecked(before, deployment) ->
            deployment.services().forEach(each -> services.add(each.id()));
        case null, default -> {}
      }
    }
    if (isNodeChanged) {
      addKept(after, services);
      for (var service : after.services().values()) {
        if (!service.spec().mode().isReplicated()) {
          services.add(service.id());
        }
      }
    }
    var volumes = data.finish();
    if (services.stream().anyMatch(id -> after.service(id).isEmpty())) {
      ServiceTie.addTied(before, services);
    }
    ServiceTie.addTied(after, services);
    addClusters(before, after, services);
    addDependents(before, after, services);
    if (!services.isEmpty()) {
      services.addAll(StopOrder.waiting(after));
      services.addAll(Wave.waiting(after));
    }
    return new Dirty(services, nodes, volumes);
  }

  private static boolean isNewOrChecked(ClusterState before, Deployment deployment) {
    return before
        .object(Deployment.KIND, deployment.id())
        .map(old ->
            deployment.isRunning()
                && (!old.urlCheck().equals(deployment.urlCheck())
                    || failures(old) != failures(deployment)))
        .orElse(true);
  }

  private static long failures(Deployment deployment) {
    return deployment.services().stream()
        .flatMap(it -> it.comparison().stream())
        .filter(Comparison::hasFailed)
        .count();
  }

  /// Adds the services with a task that was kept on a Down or stalled node: another node may take
  /// it now.
  private static void addKept(ClusterState state, Set<String> services) {
    for (var node : state.nodes().values()) {
      if (node.status().state() == NodeState.DOWN || Relocation.isStalled(node)) {
        state.tasksOfNode(node.id()).values().stream()
            .filter(Task::isLive)
            .forEach(task -> services.add(task.serviceId()));
      }
    }
  }

  /// The members of a cluster wait for each other.
  private static void addClusters(ClusterState before, ClusterState after, Set<String> services) {
    for (var id : List.copyOf(services)) {
      Stream.concat(before.service(id).stream(), after.service(id).stream())
          .flatMap(service -> ServiceCluster.services(after, service).stream())
          .forEach(other -> services.add(other.id()));
    }
  }

  /// Adds the services that depend on others of a changed stack.
  private static void addDependents(ClusterState before, ClusterState after, Set<String> services) {
    var stacks = new TreeSet<String>();
    for (var id : services) {
      after.service(id).or(() -> before.service(id)).map(Service::stack).ifPresent(stacks::add);
    }
    if (!stacks.isEmpty()) {
      after.services().values().stream()
          .filter(service -> ComposeOrder.hasDependencies(service.spec()))
          .filter(service -> stacks.contains(service.stack()))
          .forEach(service -> services.add(service.id()));
    }
  }

  private static void addTask(
      Optional<Task> before, Optional<Task> after, Set<String> services, Set<String> nodes) {
    if (before.isPresent() && after.isPresent() && isStep(before.get(), after.get())) {
      return;
    }
    before.ifPresent(task -> services.add(task.serviceId()));
    after.ifPresent(task -> services.add(task.serviceId()));
    boolean isOver = after.isEmpty() || !after.get().isLive() || after.get().isStoppedOnPurpose();
    before.filter(Task::isLive).filter(live -> isOver).flatMap(Task::nodeId).ifPresent(nodes::add);
  }

  /// Whether dependents may react to a task that is not healthy yet: it has started, or its cause
  /// has changed.
  private static boolean isAwaitedStep(ClusterState before, ClusterState after, Task task) {
    return task.state() == TaskState.STARTING
        && after.service(task.serviceId()).filter(own -> own.rules().deploysInOrder()).isPresent()
        && before
            .task(task.id())
            .filter(old ->
                old.state() == task.state() && old.status().cause().equals(task.status().cause()))
            .isEmpty();
  }

  /// Whether a {@link Handover} may wait for this report: of a successor's preparation, or of a
  /// probe.
  private static boolean isAwaitedByHandover(ClusterState state, Task task) {
    boolean isPrepared = task.state() == TaskState.READY || !task.status().err().isEmpty();
    return ((task.desiredState() == TaskState.READY && isPrepared) || task.probe().isPresent())
        && state.service(task.serviceId()).filter(Handover::appliesTo).isPresent();
  }

  /// Whether no reconciler reacts to this change.
  private static boolean isStep(Task before, Task after) {
    return before.desiredState() == after.desiredState()
        && !LostContact.isNoted(after)
        && !LostContact.isNoted(before)
        && before.status().cause().kind() != CauseKind.NOT_LISTENING
        && before.order().equals(after.order())
        && before.status().manual().equals(after.status().manual())
        && before.status().restarts().equals(after.status().restarts())
        && before.unhealthy().equals(after.unhealthy())
        && (before.state() == after.state()
            || (before.state().compareTo(TaskState.ASSIGNED) >= 0
                && after.state().compareTo(TaskState.RUNNING) < 0));
  }
}
