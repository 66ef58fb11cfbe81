package skep.cluster.engine;

import java.util.List;
import java.util.stream.Stream;
import skep.core.orchestrator.ContainerNames;
import skep.core.orchestrator.OrdersCodec;
import skep.model.ClusterObject;
import skep.model.Task;

/// The names by which the Engine's own resolver finds a task's container. Pure.
public final class EngineNames {
  private EngineNames() {}

  /// Compose's names. The task has the labels of its service.
  ///
  /// @param network as the task's spec names it
  public static List<String> of(Task task, String network) {
    var stack = task.serviceLabels().getOrDefault(ClusterObject.STACK_LABEL, "");
    return Stream.concat(
            task.spec().networks().stream()
                .filter(use -> use.target().equals(network))
                .flatMap(use -> use.aliases().stream()),
            ContainerNames.numbered(stack, task.serviceName(), String.valueOf(task.slot()))
                .stream())
        .distinct()
        .toList();
  }

  /// Only the one container of a service in place has any. For other services, the Engine would
  /// bypass the virtual address and the health of the tasks.
  public static List<String> inSwarmNetwork(Task task, String networkId) {
    return task.rules().usesEngineNetworks() && OrdersCodec.read(task).containerName().isPresent()
        ? of(task, networkId)
        : List.of();
  }
}
