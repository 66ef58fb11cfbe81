package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.cluster.session.HandoverOrders;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.EarlyChecks;
import skep.core.orchestrator.Handover;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Gives tasks their {@link HandoverOrders}. Runs on the dispatcher's loop.
final class HandoverFeed {
  private long revision = -1;

  /// The handovers that need a probe at that revision, by service id; filled on demand.
  private final SortedMap<String, List<Handover>> probed = new TreeMap<>();

  /// `task` with the orders for its node.
  Task shown(ClusterState state, Service service, Task task) {
    boolean isOld = task.state() == TaskState.RUNNING;
    var probeFor =
        isOld && !task.specVersion().equals(service.specVersion())
            ? probed(state, service).stream()
                .filter(handover -> handover.old().id().equals(task.id()))
                .map(handover -> handover.successor().id())
                .findFirst()
            : Optional.<String>empty();
    var awaited =
        task.isLive() && !isOld ? AwaitedPorts.of(state, service, task) : AwaitedPorts.NONE;
    return new HandoverOrders(probeFor, awaited, EarlyChecks.of(state, service, task)).in(task);
  }

  /// The tasks whose nodes may need a new order to probe them after `batch`.
  List<Task> affected(ClusterState before, ClusterState after, Batch batch) {
    var ids = new TreeSet<String>();
    for (var action : batch.actions()) {
      switch (after.subject(action, before).orElse(null)) {
        case Task task -> ids.add(task.serviceId());
        case Service service -> ids.add(service.id());
        case null, default -> {}
      }
    }
    if (batch.isAbout(Node.KIND)) {
      ids.addAll(after.services().keySet());
    }
    var tasks = new ArrayList<Task>();
    for (var id : ids) {
      after.service(id).stream()
          .flatMap(service -> probed(after, service).stream())
          .forEach(handover -> tasks.add(handover.old()));
    }
    return tasks;
  }

  private List<Handover> probed(ClusterState state, Service service) {
    if (state.revision() != revision) {
      revision = state.revision();
      probed.clear();
    }
    return probed.computeIfAbsent(
        service.id(),
        _ -> Handover.of(state, service).stream().filter(Handover::needsProbe).toList());
  }
}
