package skep.cluster.engine.embedded;

import java.time.InstantSource;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.model.NodeVolumes.VolumeCopy;

/// An engine whose containers have no server, and so need neither a port nor a thread. It serves
/// tests that run in virtual time or with thousands of tasks. Its container ids are the same in
/// each run.
public final class ServerlessEngine extends EmbeddedEngine {
  /// The results of [#recordCheck] by task id.
  private final Map<String, CheckResult> checks = new ConcurrentHashMap<>();

  private record CheckResult(Health health, String output) {}

  /// @param disk the node's volumes; a direct change causes no event
  /// @param events calls the listeners
  public ServerlessEngine(
      String node, SortedMap<String, VolumeCopy> disk, InstantSource clock, Executor events) {
    super(node, "test", new ConcurrentHashMap<>(), disk, Timing.inRealTime(clock, events), false);
  }

  /// Sets the health that the task's container shows once it has started. No listener is called.
  ///
  /// @param output of the last failed check
  public void recordCheck(String taskId, Health health, String output) {
    checks.put(taskId, new CheckResult(health, output));
  }

  @Override
  TaskContainer seen(EmbeddedContainer container) {
    var seen = super.seen(container);
    var check = checks.get(container.task().id());
    return check == null || container.phase() == Phase.CREATED
        ? seen
        : seen.withHealth(check.health()).withFailedCheck(check.output());
  }
}
