package skep.cluster.session;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.orchestrator.AwaitedPorts;
import skep.model.Task;

/// What a node has to do for a task's handover. It travels among the task's service labels, which
/// are not stored, and which earlier versions pass over.
///
/// @param probeFor id of the successor for which the running task is to be probed
/// @param awaited what makes the starting task ready
/// @param early present if the starting task gets early health checks, once it listens there
public record HandoverOrders(
    Optional<String> probeFor, AwaitedPorts awaited, Optional<AwaitedPorts> early) {
  private static final String PROBE_FOR = "skep.handover.probe-for";
  private static final String AWAITED = "skep.handover.awaited-ports";
  private static final String EARLY = "skep.handover.early-check-ports";

  public static HandoverOrders of(Task task) {
    var labels = task.serviceLabels();
    return new HandoverOrders(
        Optional.ofNullable(labels.get(PROBE_FOR)),
        ports(labels.getOrDefault(AWAITED, "")),
        Optional.ofNullable(labels.get(EARLY)).map(HandoverOrders::ports));
  }

  private static AwaitedPorts ports(String list) {
    return list.isEmpty() ? AwaitedPorts.NONE : new AwaitedPorts(List.of(list.split(",", -1)));
  }

  /// `task` with these orders.
  public Task in(Task task) {
    if (equals(of(task))) {
      return task;
    }
    var labels = new TreeMap<>(task.serviceLabels());
    labels.remove(PROBE_FOR);
    labels.remove(AWAITED);
    labels.remove(EARLY);
    early.ifPresent(it -> labels.put(EARLY, String.join(",", it.ports())));
    probeFor.ifPresent(id -> labels.put(PROBE_FOR, id));
    if (!awaited.isEmpty()) {
      labels.put(AWAITED, String.join(",", awaited.ports()));
    }
    return task.withServiceLabels(labels);
  }
}
