package skep.core.scheduler;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.core.volumes.TiedGroup;
import skep.core.volumes.VolumeFacts;
import skep.model.RolloutState;
import skep.model.Service;
import skep.model.SharedHost;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.StartTimeout;

/// Finds the services whose replicas share a node, as after a drain or a failover, and which a
/// restart would spread. skep does not move them by itself.
public final class SharedHosts {
  private SharedHosts() {}

  /// By the services' names.
  public static List<SharedHost> of(ClusterState state, Instant now) {
    var facts = new VolumeFacts(state);
    var crowded =
        state.services().values().stream()
            .filter(service -> isOnOneNode(state, service) && isFree(facts, service))
            .sorted(Comparator.comparing(Service::name))
            .map(service -> live(state, service))
            .toList();
    if (crowded.isEmpty()) {
      return List.of();
    }
    var nodes = new SchedulerNodes(state);
    return crowded.stream()
        .filter(tasks -> fitsElsewhere(state, nodes, tasks, now))
        .flatMap(tasks ->
            tasks.getFirst().nodeId().flatMap(state::node).stream()
                .map(node ->
                    new SharedHost(tasks.getFirst().serviceName(), node.name(), tasks.size())))
        .toList();
  }

  private static List<Task> live(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream().filter(Task::isLive).toList();
  }

  /// Not during a rollout, which places the tasks again, or after one that has failed.
  private static boolean isOnOneNode(ClusterState state, Service service) {
    var mode = service.spec().mode();
    if (mode.replicated().isEmpty()
        || mode.replicas() < 2
        || !(service.rollout() instanceof RolloutState.Settled)) {
      return false;
    }
    var tasks = live(state, service);
    var node = tasks.stream().findFirst().flatMap(Task::nodeId);
    return tasks.size() == mode.replicas()
        && tasks.stream()
            .allMatch(task -> task.state() == TaskState.RUNNING && task.nodeId().equals(node));
  }

  /// Whether neither data nor another service keeps the replicas on their node.
  private static boolean isFree(VolumeFacts facts, Service service) {
    return !service.rules().keepsContainer()
        && !ServiceCluster.isMember(service)
        && !StartTimeout.hasData(service.taskSpec())
        && facts.mounts(service, 1).stream().noneMatch(facts::needsHome)
        && TiedGroup.of(facts, service).isEmpty();
  }

  /// Returns whether the scheduler would use another node, which it does not for one that ranks
  /// last.
  private static boolean fitsElsewhere(
      ClusterState state, SchedulerNodes nodes, List<Task> tasks, Instant now) {
    var sample = tasks.getFirst();
    var filters = NodeFilter.of(state, sample);
    nodes.count(tasks);
    var history = state.tasksOfService(sample.serviceId()).values();
    var penalties = new NodePenalties(nodes, history, sample, now).of(Retry.NONE);
    int own = sample.nodeId().flatMap(nodes::index).orElse(-1);
    return IntStream.range(0, nodes.size())
        .filter(index -> own >= 0 && index != own && penalties[index] <= penalties[own])
        .mapToObj(nodes::load)
        .anyMatch(load -> filters.stream().allMatch(filter -> filter.check(load)));
  }
}
