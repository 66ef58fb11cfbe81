package skep.cluster.manager;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.core.SampleGroup;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;

/// A store of one manager, in memory, whose proposals fail as told.
public final class MemoryStore implements Store {
  private final EventLoop loop;
  private final List<Listener> listeners = new ArrayList<>();
  public final ArrayDeque<StoreException> failures = new ArrayDeque<>();
  public final List<Batch> written = new ArrayList<>();
  public int actionsMax = Integer.MAX_VALUE;

  /// Batches that find a place before the next failure.
  public int successesBeforeFailure;

  /// How the group is seen; a group of one unless the test has its own.
  public Supplier<GroupView> seen = this::alone;

  private ClusterState state;

  public MemoryStore(EventLoop loop, ClusterState state) {
    this.loop = loop;
    this.state = state;
  }

  public void lead() {
    listeners.forEach(listener -> listener.groupChanged(group()));
  }

  /// Writes past the leader loop.
  public void write(Consumer<Draft> change) {
    var draft = new Draft(state);
    change.accept(draft);
    var _ = propose(draft.batch());
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public CompletableFuture<ClusterState> propose(Batch batch) {
    if (batch.actions().size() > actionsMax) {
      return CompletableFuture.failedFuture(
          new StoreException.TooLarge(batch.actions().size() + " actions"));
    }
    if (successesBeforeFailure-- <= 0 && !failures.isEmpty()) {
      return CompletableFuture.failedFuture(failures.remove());
    }
    return switch (StoreFsm.apply(state, batch)) {
      case StoreFsm.Outcome.Applied(var after) -> {
        var before = state;
        state = after;
        written.add(batch);
        loop.execute(() -> listeners.forEach(l -> l.applied(before, after, batch)));
        yield CompletableFuture.completedFuture(after);
      }
      case StoreFsm.Outcome.Conflict(var expected, var actual) ->
          CompletableFuture.failedFuture(
              new StoreException.Conflict(expected + " is not " + actual));
    };
  }

  @Override
  public CompletableFuture<Void> probe() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return CompletableFuture.completedFuture(state);
  }

  @Override
  public GroupView group() {
    return seen.get();
  }

  private GroupView alone() {
    return SampleGroup.group(
        "n1",
        RaftRole.LEADER,
        1,
        Optional.of("n1"),
        state.revision(),
        List.of(SampleGroup.member("n1", true, true)));
  }

  @Override
  public void addListener(Listener listener) {
    listeners.add(listener);
  }
}
