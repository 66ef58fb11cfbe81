package skep.core.store;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.core.store.ClusterState.RequestOutcome;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Feature;

/// A log entry: changes that take effect together, based on one known state.
///
/// @param baseRevision revision of that state. The batch applies to no other state, so a replaced
///   leader that does not know it yet cannot overwrite its successor's changes
/// @param actions at most one per object, in order
/// @param outcomes results of the client requests that caused the batch
/// @param level lowest {@link Feature} level that can read it
@Json
public record Batch(
    @Json.Property("BaseRevision") long baseRevision,
    @Json.Property("Actions") List<StoreAction> actions,
    @Json.Property("Outcomes") List<RequestOutcome> outcomes,
    @Json.Property("Level") int level) {

  @Json.Creator
  public Batch {
    actions = List.copyOf(actions);
    outcomes = List.copyOf(outcomes);
  }

  /// A batch that every manager of a running swarm can read.
  public Batch(long baseRevision, List<StoreAction> actions, List<RequestOutcome> outcomes) {
    this(baseRevision, actions, outcomes, Feature.OLDEST_LEVEL);
  }

  /// Whether objects of a kind may have changed. A batch without actions stands for a snapshot.
  public boolean isAbout(ObjectKind<?> kind) {
    return actions.isEmpty() || actions.stream().anyMatch(action -> action.kind().equals(kind));
  }

  public boolean isEmpty() {
    return actions.isEmpty() && outcomes.isEmpty();
  }
}
