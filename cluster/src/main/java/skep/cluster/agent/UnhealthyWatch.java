package skep.cluster.agent;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.Engine;
import skep.cluster.loop.EventLoop;

/// Checks unhealthy tasks again and again for their [LaterHealth]: neither the end of a command nor
/// the passing of time is an event. Owned by the loop.
final class UnhealthyWatch {
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private final EventLoop loop;
  private final Engine engine;
  private final Consumer<AssignedTask> advance;

  /// Ids of the tasks whose check is planned or runs.
  private final Set<String> busy = new TreeSet<>();

  /// @param advance takes the task's next steps, and calls {@link #check} again
  UnhealthyWatch(EventLoop loop, Engine engine, Consumer<AssignedTask> advance) {
    this.loop = loop;
    this.engine = engine;
    this.advance = advance;
  }

  /// Plans a check if the task needs one.
  void check(AssignedTask task) {
    if (task.seen().status().unhealthy().isPresent() && !task.isLeaving() && busy.add(task.id())) {
      loop.schedule(PERIOD, () -> ask(task));
    }
  }

  /// The stop follows the Engine's response at once, so a new command has little time to get in
  /// between. Without a response the task stays.
  private void ask(AssignedTask task) {
    if (!task.health().mayGiveUp(task.seen())) {
      finish(task, Optional.empty());
      return;
    }
    var _ =
        engine
            .use(task.seen().container().orElseThrow())
            .thenApply(Optional::of)
            .exceptionally(_ -> Optional.empty())
            .thenAccept(use -> loop.execute(() -> finish(task, use)));
  }

  private void finish(AssignedTask task, Optional<ContainerUse> use) {
    busy.remove(task.id());
    if (use.isPresent() && task.assigned().isPresent()) {
      task.health().judge(task.assigned().get(), task.seen(), use.get(), loop.now());
    }
    advance.accept(task);
  }
}
