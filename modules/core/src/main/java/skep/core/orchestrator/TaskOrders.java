package skep.core.orchestrator;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import skep.core.volumes.DataOrder;
import skep.model.PortConfig;
import skep.model.Task;

/// What the leader tells a node about a task, besides the task's own fields. The orders are derived
/// for each message and never stored, so they make no task outdated. [OrdersCodec] encodes them.
///
/// @param isLeaving whether the task's service leaves although the node is to keep the task running
///   for now, see [StopOrder]. The node then starts no other writer of its data.
/// @param health what to do if the running task turns unhealthy; empty: stop it at once
/// @param outlivesStop whether the task lives on while its container is stopped
/// @param containerName the name that the container should have, see [ContainerNames]
/// @param files for the [ContainerLabels] of a stack in place
/// @param maskedTargets the [#maskedPorts], as `25/tcp`
/// @param probeFor id of the successor, or of the crashed task, for which the running task is to be
///   probed
/// @param awaitedPorts what makes the starting task ready
/// @param connectionPorts see [AwaitedPorts#beforeConnections]
/// @param earlyCheckPorts present if the starting task gets [EarlyChecks], once it listens there
/// @param restart present if the node may restart the task's container while it has no leader
/// @param imageId of the image for a new container, if an updater has replaced that of the spec
/// @param data what the node must report before it creates the container
@RecordBuilder
public record TaskOrders(
    boolean isLeaving,
    Optional<HealthOrder> health,
    boolean outlivesStop,
    Optional<String> containerName,
    Optional<OriginFiles> files,
    Optional<List<String>> maskedTargets,
    Optional<String> probeFor,
    AwaitedPorts awaitedPorts,
    AwaitedPorts connectionPorts,
    Optional<AwaitedPorts> earlyCheckPorts,
    Optional<RestartOrder> restart,
    Optional<String> imageId,
    Optional<DataOrder> data)
    implements TaskOrdersBuilder.With {
  public static final TaskOrders NONE =
      TaskOrdersBuilder.builder()
          .awaitedPorts(AwaitedPorts.NONE)
          .connectionPorts(AwaitedPorts.NONE)
          .build();

  /// The files that a stack was deployed from, as the values of Docker Compose's labels.
  public record OriginFiles(String configFiles, String envFiles) {}

  /// The ports of `task` on which no connection of its node may come from the gateway.
  public List<PortConfig> maskedPorts(Task task) {
    var targets = maskedTargets.orElse(List.of());
    return task.endpoint().ports().stream().filter(it -> targets.contains(it.target())).toList();
  }
}
