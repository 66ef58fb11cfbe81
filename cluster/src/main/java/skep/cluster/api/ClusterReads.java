package skep.cluster.api;

import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;

/// A state for handlers that read, and the reads that are the same for every kind of object.
///
/// @param group for leadership and reachability, which are not in the state
/// @param now time at which the state is known to be current
public record ClusterReads(
    ClusterState state, GroupView group, Instant now, boolean isLinearizable) {

  /// Lists the objects of a kind that match the request's filters.
  public <T extends ClusterObject> ApiResponse list(ObjectKind<T> kind, Call call) {
    return call.answer(matching(kind, call).toList());
  }

  /// The objects that match the request's filters, without their secrets.
  public <T extends ClusterObject> Stream<T> matching(ObjectKind<T> kind, Call call) {
    var filters = Filters.of(call.request(), kind, List.of());
    return state.all(kind).values().stream()
        .filter(object -> filters.match(kind, object, object.labels()))
        .map(object -> redacted(kind, object));
  }

  public <T extends ClusterObject> ApiResponse one(ObjectKind<T> kind, Call call) {
    return one(kind, call, UnaryOperator.identity());
  }

  /// @param shown adds values that are not stored
  public <T extends ClusterObject> ApiResponse one(
      ObjectKind<T> kind, Call call, UnaryOperator<T> shown) {
    return call.answer(shown.apply(redacted(kind, Lookup.find(state, kind, call.id()))));
  }

  /// The object without its secrets.
  public static <T extends ClusterObject> T redacted(ObjectKind<T> kind, T object) {
    return kind.type().cast(object.redacted());
  }
}
