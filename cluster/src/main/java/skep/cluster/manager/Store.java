package skep.cluster.manager;

import java.util.concurrent.CompletableFuture;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.health.GroupView;

/// The replicated state, as one manager has it. Adapters: the raft group, and the simulation's.
///
/// Any thread may call it; listeners are called in order on the manager's event loop.
public interface Store {

  /// The state as last applied on this manager. A follower may be behind the leader.
  ClusterState state();

  /// Appends `batch` to the log; completes with the state after it. Only for the leader loop.
  ///
  /// Fails with {@link StoreException.NotLeader}, {@link StoreException.Conflict} (the batch is
  /// based on an old state), {@link StoreException.TooLarge} (nothing was sent), or {@link
  /// StoreException.OutcomeUnknown} (the batch may still be committed).
  CompletableFuture<ClusterState> propose(Batch batch);

  /// Completes with a state that includes every write acknowledged before the call, on any manager.
  /// Works on the leader only; fails like {@link #propose}.
  CompletableFuture<ClusterState> readBarrier();

  /// Writes an entry without any change, not even of the revision; completes when a majority has
  /// it. Only for the leader loop; fails like {@link #propose}.
  CompletableFuture<Void> probe();

  GroupView group();

  void addListener(Listener listener);

  /// Receives changes of the store.
  interface Listener {
    /// `batch` changed `before` to `after`. When a snapshot was installed instead, `batch` is empty
    /// and everything may differ.
    void applied(ClusterState before, ClusterState after, Batch batch);

    /// The group's leader or membership changed.
    default void groupChanged(GroupView group) {}
  }
}
