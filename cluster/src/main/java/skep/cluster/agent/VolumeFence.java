package skep.cluster.agent;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.cluster.loop.EventLoop;
import skep.core.requests.ControlException;

/// Keeps the tasks of some volumes stopped on a node that has no leader, because an operator is
/// giving those volumes another home.
///
/// - A node that has a leader takes no fence, because that leader decides about its tasks. That
///   also protects a working swarm from commands in a drill that was restored from its backup. So
///   every assignment that meets a fence comes from a later session, and ends the fence.
/// - The fence is stored before any task is stopped, and a restarted agent loads it.
/// - When the fence ends, the tasks that are still meant to run start again.
/// - Any thread may call the public methods. The state belongs to the agent's loop.
public final class VolumeFence {
  private static final Duration POLL = Duration.ofMillis(100);

  private final EventLoop loop;
  private final AgentSession session;
  private final TaskRunner runner;
  private Consumer<List<String>> store = _ -> {};
  private List<String> volumes = List.of();

  VolumeFence(EventLoop loop, AgentSession session, TaskRunner runner) {
    this.loop = loop;
    this.session = session;
    this.runner = runner;
  }

  /// Continues with the fence of an earlier agent. Call this method before [Agent#start].
  ///
  /// @param store receives all fenced volumes after each change, and makes them durable
  public void load(List<String> stored, Consumer<List<String>> store) {
    loop.execute(() -> {
      change(stored);
      this.store = store;
    });
  }

  /// Adds volumes to the fence. The future completes when their tasks have stopped, or fails with a
  /// [ControlException].
  public CompletableFuture<Void> raise(List<String> names, boolean isDry) {
    var stopped = new CompletableFuture<Void>();
    loop.execute(() -> {
      if (session.isEstablished()) {
        refuse(stopped, "its node has a leader");
      } else if (!runner.isEngineReachable()) {
        refuse(stopped, "its Docker Engine does not respond");
      } else if (isDry) {
        stopped.complete(null);
      } else {
        change(Stream.concat(volumes.stream(), names.stream()).distinct().toList());
        await(names, stopped);
      }
    });
    return stopped;
  }

  /// Takes volumes out of the fence.
  public CompletableFuture<Void> lift(List<String> names) {
    return CompletableFuture.runAsync(
        () -> change(volumes.stream().filter(name -> !names.contains(name)).toList()), loop);
  }

  /// Ends the fence, after the runner has received an assignment.
  void end() {
    change(List.of());
  }

  private void change(List<String> next) {
    if (!next.equals(volumes)) {
      store.accept(next);
      volumes = next;
      runner.fence(next);
    }
  }

  private void await(List<String> names, CompletableFuture<Void> stopped) {
    if (!volumes.containsAll(names)) {
      refuse(stopped, "its node has found a leader, or another command has started them");
    } else if (runner.hasStoppedFencedTasks()) {
      stopped.complete(null);
    } else {
      var _ = loop.schedule(POLL, () -> await(names, stopped));
    }
  }

  private static void refuse(CompletableFuture<Void> result, String reason) {
    result.completeExceptionally(new ControlException(ControlException.Kind.PRECONDITION, reason));
  }
}
