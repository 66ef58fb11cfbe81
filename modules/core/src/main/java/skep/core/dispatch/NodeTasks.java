package skep.core.dispatch;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.images.RegistryLogins;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.ContainerLabels;
import skep.core.orchestrator.ContainerNames;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.EarlyChecks;
import skep.core.orchestrator.Handover;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.orchestrator.RestartOrder;
import skep.core.orchestrator.StopOrder;
import skep.core.orchestrator.TaskOrders;
import skep.core.routing.SourceAddresses;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.TaskHostnames;
import skep.core.volumes.DataOrder;
import skep.core.volumes.NodeOrders;
import skep.model.Node;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Derives tasks as their nodes get them, with their [TaskOrders].
///
/// An instance serves one state. Not thread-safe.
public final class NodeTasks {
  private final ClusterState state;

  /// The handovers that need a probe, by service id; filled on demand.
  private final SortedMap<String, List<Handover>> probed = new TreeMap<>();

  /// The id of the crashed task that causes a probe, by stack and then by the id of the task to
  /// probe; filled on demand.
  private final SortedMap<String, SortedMap<String, String>> afterCrashes = new TreeMap<>();

  public NodeTasks(ClusterState state) {
    this.state = state;
  }

  /// The task with its host name, volume settings, registry login, service labels and orders.
  public Task shown(Task stored) {
    var task = TaskHostnames.applied(state, stored);
    var service = state.service(task.serviceId());
    if (service.isEmpty()) {
      return OrdersCodec.write(
          task, TaskOrders.NONE.withIsLeaving(StopOrder.isMarked(state, task)));
    }
    var complete =
        RegistryLogins.forNode(state, NodeOrders.withVolumeSettings(state, task))
            .withServiceLabels(state.socketAccess().labelsFor(service.get().spec()));
    return OrdersCodec.write(complete, orders(service.get(), complete));
  }

  private TaskOrders orders(Service service, Task task) {
    boolean isStarting = task.isLive() && task.state() != TaskState.RUNNING;
    return new TaskOrders(
        StopOrder.isMarked(state, task),
        HealthOrder.of(state, service, task),
        ContainerOrders.appliesTo(service),
        ContainerNames.of(state, service, task),
        ContainerLabels.files(task, state.object(StackOrigin.KIND, service.stack())),
        SourceAddresses.maskedTargets(service, task),
        probeFor(service, task),
        isStarting ? AwaitedPorts.of(state, service, task) : AwaitedPorts.NONE,
        AwaitedPorts.beforeConnections(state, service, task),
        EarlyChecks.of(state, service, task),
        state.task(task.id()).flatMap(stored -> RestartOrder.of(state, service, stored)),
        service.replacedImage(task.spec()),
        DataOrder.of(service));
  }

  private Optional<String> probeFor(Service service, Task task) {
    if (task.state() != TaskState.RUNNING) {
      return Optional.empty();
    } else if (task.specVersion().equals(service.specVersion())
        && !Handover.mayMove(state, service, task)) {
      return Optional.ofNullable(afterCrashes(service.stack()).get(task.id()));
    }
    return probed(service).stream()
        .filter(handover -> handover.old().id().equals(task.id()))
        .map(handover -> handover.successor().id())
        .findFirst();
  }

  /// The tasks whose nodes may need a new order to probe them, after `batch` has led to this state.
  public List<Task> toProbe(ClusterState before, Batch batch) {
    var ids = new TreeSet<String>();
    for (var action : batch.actions()) {
      switch (state.subject(action, before).orElse(null)) {
        case Task task -> ids.add(task.serviceId());
        case Service service -> ids.add(service.id());
        case null, default -> {}
      }
    }
    if (batch.isAbout(Node.KIND)) {
      ids.addAll(state.services().keySet());
    }
    return ids.stream()
        .flatMap(id -> state.service(id).stream())
        .flatMap(service ->
            Stream.concat(
                probed(service).stream().map(Handover::old),
                afterCrashes(service.stack()).keySet().stream()
                    .flatMap(id -> state.task(id).stream())))
        .toList();
  }

  private SortedMap<String, String> afterCrashes(String stack) {
    return afterCrashes.computeIfAbsent(stack, _ -> ReleaseCrashes.toProbe(state, stack));
  }

  private List<Handover> probed(Service service) {
    return probed.computeIfAbsent(
        service.id(),
        _ -> Handover.of(state, service).stream().filter(Handover::needsProbe).toList());
  }
}
