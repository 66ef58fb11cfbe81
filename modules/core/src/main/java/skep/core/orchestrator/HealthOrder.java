package skep.core.orchestrator;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// What a node does with a running task of `skep up` that turns unhealthy. Without an order, the
/// node stops the task at once.
public enum HealthOrder {
  /// Report it. The task is never replaced, a service that it depends on is away, or its cluster
  /// has no healthy majority.
  KEEP,
  /// Report it, and wait for the leader's order.
  REPORT,
  /// Stop it, unless it is in use or still has time to recover.
  REPLACE;

  /// The order that the state calls for. Only a report that is in the log leads to [#REPLACE], so a
  /// node that has no leader stops nothing.
  public static Optional<HealthOrder> of(ClusterState state, Service service, Task task) {
    return ofService(state, service)
        .map(order -> order == REPORT && task.unhealthy().isPresent() ? REPLACE : order);
  }

  /// The services whose order `batch` has changed.
  public static List<Service> changed(ClusterState before, ClusterState after, Batch batch) {
    var stacks = new TreeSet<String>();
    for (var action : batch.actions()) {
      var subject = after.subject(action, before).orElse(null);
      if (subject instanceof Task task) {
        after.service(task.serviceId()).ifPresent(service -> stacks.add(service.stack()));
      } else if (subject instanceof Service service) {
        stacks.add(service.stack());
      }
    }
    boolean isAboutNodes = batch.isAbout(Node.KIND);
    return after.services().values().stream()
        .filter(service -> isAboutNodes || stacks.contains(service.stack()))
        .filter(service -> !ofService(before, service).equals(ofService(after, service)))
        .toList();
  }

  private static Optional<HealthOrder> ofService(ClusterState state, Service service) {
    if (!service.rules().waitsForHealth()) {
      return Optional.empty();
    }
    boolean isKept =
        ComposeLabels.keepsUnhealthy(service.labels())
            || lacksDependency(state, service)
            || ServiceCluster.of(state, service).filter(it -> !it.allowsRestarts()).isPresent();
    return Optional.of(isKept ? KEEP : REPORT);
  }

  private static boolean lacksDependency(ClusterState state, Service service) {
    if (!ComposeOrder.hasDependencies(service.spec())) {
      return false;
    }
    var dependencies = Dependencies.allOf(state, service);
    return dependencies.stream().anyMatch(other -> isAway(state, other))
        || Stream.concat(Stream.of(service), dependencies.stream())
            .flatMap(each -> Dependencies.of(state, each).entrySet().stream())
            .anyMatch(need ->
                need.getValue().isRequired() && !state.serviceIds().containsKey(need.getKey()));
  }

  /// A service that has done its work is not missed. A node whose session broke counts as away
  /// before it is Down, because the checks of its clients fail sooner.
  private static boolean isAway(ClusterState state, Service dependency) {
    var tasks = state.tasksOfService(dependency.id()).values().stream().map(Task::asEnded).toList();
    boolean isDone =
        tasks.stream().noneMatch(Task::isLive)
            && tasks.stream()
                .max(Comparator.comparing(Task::createdAt))
                .filter(last -> last.state() == TaskState.COMPLETE)
                .filter(last -> last.desiredState() != TaskState.REMOVE)
                .isPresent();
    return !isDone
        && tasks.stream()
            .filter(task -> NodeFitness.isHealthy(state, task))
            .flatMap(task -> task.nodeId().flatMap(state::node).stream())
            .noneMatch(VolumeFacts::isReady);
  }
}
