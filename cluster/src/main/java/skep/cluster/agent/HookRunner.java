package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import skep.cluster.agent.HookSteps.HookCall;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.loop.EventLoop;

/// Makes the calls that [HookSteps] asks for. They run beside a task's other engine calls, so that
/// a slow `post_start` delays no stop. Owned by the loop.
///
/// @param changed inspects the container of the task with this id, and takes its next steps
record HookRunner(EventLoop loop, Engine engine, Consumer<String> changed) {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// A container that exits kills its hook, and the engine tells of that exit a little later.
  private static final Duration SETTLE = Duration.ofSeconds(1);

  void check(AssignedTask task) {
    task.hooks().takeDue().ifPresent(call -> run(task, call));
  }

  private void run(AssignedTask task, HookCall call) {
    var _ =
        engine
            .runHooks(call.containerId(), call.hooks(), call.limit())
            .thenAccept(error -> loop.execute(() -> ended(task, call, error, false)))
            .exceptionally(error -> {
              var cause = EngineCalls.cause(error);
              var text = Optional.of("hook could not run: " + cause.getMessage());
              boolean isUnknown = cause.kind() == EngineException.Kind.UNREACHABLE;
              loop.execute(() -> ended(task, call, text, isUnknown));
              return null;
            });
  }

  private void ended(AssignedTask task, HookCall call, Optional<String> error, boolean isUnknown) {
    error.ifPresent(
        text -> LOG.log(Level.WARNING, "task %s: %s %s".formatted(task.title(), call.key(), text)));
    var _ =
        loop.schedule(
            error.isPresent() && call.isPostStart() ? SETTLE : Duration.ZERO,
            () -> {
              task.hooks().ended(call, error, isUnknown);
              changed.accept(task.id());
            });
  }
}
