package skep.cluster.node.state;

import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import skep.cluster.raft.RaftStateMachine;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.core.store.StoreFsm;

/// State of the swarm in a manager's log, read without its group.
public final class ReplayedState implements RaftStateMachine {
  private ClusterState state = ClusterState.EMPTY;

  /// Applies `commands` to `base` at the first call. The result shares the unchanged objects with
  /// `base`, and ends before a command that cannot be read. Thread-safe.
  public static Supplier<ClusterState> lazily(ClusterState base, List<byte[]> commands) {
    var replayed = new ReplayedState();
    replayed.state = base;
    var replay = new FutureTask<>(() -> commands.forEach(it -> replayed.apply(0, it)), true);
    return () -> {
      synchronized (replayed) {
        replay.run();
        return replayed.state;
      }
    };
  }

  public ClusterState state() {
    return state;
  }

  @Override
  public byte[] apply(long index, byte[] command) {
    switch (StoreFsm.apply(state, StoreCodec.decode(command, state))) {
      case StoreFsm.Outcome.Applied(var after) -> state = after;
      case StoreFsm.Outcome.Conflict _ -> {}
    }
    return new byte[0];
  }

  @Override
  public List<byte[]> snapshot() {
    return StoreCodec.snapshot(state);
  }

  @Override
  public void install(long index, List<byte[]> chunks) {
    state = StoreCodec.restore(chunks);
  }
}
