package skep.cluster.node.state;

import java.util.List;
import skep.cluster.raft.RaftStateMachine;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.core.store.StoreFsm;

/// State of the swarm in a manager's log, read while the manager does not run.
public final class ReplayedState implements RaftStateMachine {
  private ClusterState state = ClusterState.EMPTY;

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
