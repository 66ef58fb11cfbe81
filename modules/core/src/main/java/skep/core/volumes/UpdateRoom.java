package skep.core.volumes;

import java.util.List;
import java.util.function.ToLongFunction;
import skep.model.GenericResource;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.spec.DataMounts;

/// Finds tasks that keep their own replacement off the node with their data. They must stop first:
/// the replacement would wait forever for its home, or leave its bind-mounted files behind.
public final class UpdateRoom {
  private UpdateRoom() {}

  /// Whether the spec alone shows that two tasks never fit on the node with their data.
  static boolean isAlwaysLacking(VolumeFacts facts, Service service) {
    return isTiedToNode(facts, service)
        && (service.taskSpec().placement().maxReplicas() == 1
            || !hostPorts(service.spec().endpointSpec().ports()).isEmpty());
  }

  /// Whether the replacement of `old` needs its node, and does not fit there while `old` runs.
  public static boolean isLacking(VolumeFacts facts, Service service, Task old) {
    return isTiedToNode(facts, service)
        && old.nodeId()
            .flatMap(facts.state()::node)
            .filter(node -> isFull(facts, service, old, node))
            .isPresent();
  }

  private static boolean isTiedToNode(VolumeFacts facts, Service service) {
    return service.spec().mode().isReplicated()
        && (!DataMounts.writableBinds(service.taskSpec().containerSpec()).isEmpty()
            || facts.mounts(service, 1).stream().anyMatch(facts::needsHome));
  }

  /// Whether the replacement of `old` does not fit on `node` while `old` runs there.
  public static boolean isFull(VolumeFacts facts, Service service, Task old, Node node) {
    // Without the replacement, which may be there already.
    var tasks =
        facts.state().tasksOfNode(node.id()).values().stream()
            .filter(Task::isLive)
            .filter(task ->
                task.id().equals(old.id())
                    || task.slot() != old.slot()
                    || !task.serviceId().equals(service.id()))
            .toList();
    long limit = service.taskSpec().placement().maxReplicas();
    long replicas = tasks.stream().filter(task -> task.serviceId().equals(service.id())).count();
    var wanted = service.taskSpec().resources().reservations();
    var total = node.description().resources();
    return (limit > 0 && replicas >= limit)
        || hostPorts(old.endpoint().ports()).stream()
            .anyMatch(hostPorts(service.spec().endpointSpec().ports())::contains)
        || wanted.nanoCpus() > free(total.nanoCpus(), tasks, ResourceLimits::nanoCpus)
        || wanted.memoryBytes() > free(total.memoryBytes(), tasks, ResourceLimits::memoryBytes)
        || GenericResource.take(
                GenericResource.without(
                    total.generic(),
                    tasks.stream().flatMap(task -> task.genericResources().stream()).toList()),
                wanted.generic())
            .isEmpty();
  }

  private static long free(long total, List<Task> tasks, ToLongFunction<ResourceLimits> amount) {
    return Math.max(
        0,
        total
            - tasks.stream()
                .map(task -> task.spec().resources().reservations())
                .mapToLong(amount)
                .sum());
  }

  private static List<String> hostPorts(List<PortConfig> ports) {
    return ports.stream()
        .filter(port -> port.isHostMode() && port.publishedPort() != 0)
        .map(PortConfig::published)
        .toList();
  }
}
