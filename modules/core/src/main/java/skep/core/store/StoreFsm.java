package skep.core.store;

import java.util.function.UnaryOperator;
import skep.model.ClusterObject;
import skep.model.Node;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;

/// The state machine of the managers' log: applies batches to states. Total and deterministic, so
/// all managers that apply the same batches have the same state.
public final class StoreFsm {

  private StoreFsm() {}

  /// Result of applying a batch.
  public sealed interface Outcome {
    /// The whole batch was applied.
    record Applied(ClusterState state) implements Outcome {}

    /// Nothing was applied: the batch is based on another state.
    record Conflict(long expectedRevision, long actualRevision) implements Outcome {}
  }

  /// Applies all of `batch` or nothing.
  public static Outcome apply(ClusterState before, Batch batch) {
    if (batch.baseRevision() != before.revision()) {
      return new Outcome.Conflict(batch.baseRevision(), before.revision());
    }
    var version = ClusterState.nextVersion(before);
    var state = before.withRevision(version.index()).withLevel(batch.level());
    for (var action : batch.actions()) {
      state =
          state.with(
              switch (action) {
                case StoreAction.Put(var object) ->
                    new StoreAction.Put(sharing(state, object).withVersion(version));
                case StoreAction.Remove remove -> remove;
              });
    }
    for (var outcome : batch.outcomes()) {
      state = state.with(outcome);
    }
    return new Outcome.Applied(state);
  }

  /// The same object, with its largest part taken from the state if it is equal there. Each object
  /// was read from JSON, and a manager keeps thousands of earlier ones for its events.
  private static ClusterObject sharing(ClusterState state, ClusterObject object) {
    return switch (object) {
      case Node node ->
          state
              .node(node.id())
              .map(Node::description)
              .filter(node.description()::equals)
              .map(node::withDescription)
              .orElse(node);
      case Service service ->
          state.service(service.id()).map(old -> sharing(old, service)).orElse(service);
      case Task task ->
          state
              .service(task.serviceId())
              .map(service -> service.spec().taskTemplate())
              .filter(task.spec()::equals)
              .or(() -> state.task(task.id()).map(Task::spec).filter(task.spec()::equals))
              .map(task::withSpec)
              .orElse(task);
      default -> object;
    };
  }

  /// Keeps the template that the service's tasks share.
  private static Service sharing(Service old, Service service) {
    var template = old.spec().taskTemplate();
    UnaryOperator<ServiceSpec> shared =
        spec -> spec.taskTemplate().equals(template) ? spec.withTaskTemplate(template) : spec;
    return service
        .withSpec(shared.apply(service.spec()))
        .withPreviousSpec(service.previousSpec().map(shared));
  }
}
