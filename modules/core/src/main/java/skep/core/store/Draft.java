package skep.core.store;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import skep.core.store.ClusterState.RequestOutcome;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Feature;

/// A batch under construction: each step sees the state with all earlier steps applied. Not
/// thread-safe; used for one pass of the leader loop.
public final class Draft {
  private record Key(ObjectKind<?> kind, String id) {}

  private final ClusterState base;
  private ClusterState state;

  /// At least [Feature#OLDEST_LEVEL], so that a manager of an older release stops at the batch and
  /// does not drop the fields that it does not know.
  private int level;

  private final SequencedMap<Key, StoreAction> actions = new LinkedHashMap<>();
  private final List<RequestOutcome> outcomes = new ArrayList<>();

  public Draft(ClusterState base) {
    this.base = base;
    this.state = base;
    this.level = Math.max(base.level(), Feature.OLDEST_LEVEL);
  }

  /// The state with all changes so far. Objects written in this draft have their future version.
  public ClusterState state() {
    return state;
  }

  /// The version of objects written in this draft.
  public Version nextVersion() {
    return ClusterState.nextVersion(base);
  }

  /// An object with a {@link ClusterObject#feature} makes the whole batch require it. The caller
  /// must check {@link ClusterState#managersWithout} first.
  public void put(ClusterObject object) {
    add(new StoreAction.Put(object));
  }

  public void remove(ObjectKind<?> kind, String id) {
    add(new StoreAction.Remove(kind, id));
  }

  /// Replaces an earlier action on the same object, at the same position.
  public void add(StoreAction action) {
    var versioned =
        switch (action) {
          case StoreAction.Put(var object) -> {
            level = Math.max(level, object.feature().level());
            yield new StoreAction.Put(object.withVersion(nextVersion()));
          }
          case StoreAction.Remove remove -> remove;
        };
    actions.put(new Key(action.kind(), action.id()), versioned);
    state = state.with(versioned);
  }

  /// Like {@link #add}, but after all other actions.
  public void addLast(StoreAction action) {
    actions.remove(new Key(action.kind(), action.id()));
    add(action);
  }

  public void answer(RequestOutcome outcome) {
    outcomes.add(outcome);
    state = state.with(outcome);
  }

  public Batch batch() {
    return new Batch(base.revision(), List.copyOf(actions.values()), outcomes, level);
  }
}
