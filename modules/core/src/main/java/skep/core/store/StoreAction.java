package skep.core.store;

import io.avaje.jsonb.Json;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;

/// One change in the log: the result of a decision, never a request. Policy lives in the
/// reconcilers, so managers of different versions compute the same state from one log.
public sealed interface StoreAction {

  ObjectKind<?> kind();

  String id();

  /// Stores the object; its version becomes the revision of the batch.
  @Json
  record Put(@Json.Property("Object") ClusterObject object) implements StoreAction {
    @Override
    public ObjectKind<?> kind() {
      return object.kind();
    }

    @Override
    public String id() {
      return object.id();
    }
  }

  /// Deletes the object; has no effect if it does not exist.
  @Json
  record Remove(@Json.Property("Kind") ObjectKind<?> kind, @Json.Property("ID") String id)
      implements StoreAction {}
}
