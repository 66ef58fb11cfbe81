package skep.cluster.manager;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.cluster.manager.LeaderInput.Asked;
import skep.core.access.Caller;
import skep.core.deployments.Deployments;
import skep.core.history.ChangeRecorder;
import skep.core.requests.CheckedRequests;
import skep.core.requests.ControlException;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.core.store.ClusterState.RequestOutcome;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.model.HistoryEntry.Author;
import skep.model.ModelJson;
import skep.protocol.StackDocument.StackChanges;

/// Applies API requests to a draft of the swarm's state.
///
/// The [LeaderLoop] calls [#applyAll] at the start of each pass. [CheckedRequests] checks the
/// caller's rights, and [ControlHandler] makes the changes that a request asks for.
///
/// - The results of recent requests are stored with their changes. A request that is repeated with
///   the same id gets its first result, and is not applied again.
/// - This class sends no response. It returns the responses as actions, which the leader loop runs
///   after the commit.
/// - [#applyAll] runs on the manager's event loop. Any thread may call [#preview].
final class RequestApplier {
  private final Store store;
  private final Supplier<String> ids;

  RequestApplier(Store store, Supplier<String> ids) {
    this.store = store;
    this.ids = ids;
  }

  /// Applies the requests among `inputs` in order, and returns the responses to send after the
  /// commit.
  List<Runnable> applyAll(Draft draft, Instant now, List<LeaderInput> inputs) {
    var replies = new ArrayList<Runnable>();
    for (var input : inputs) {
      if (input instanceof Asked asked) {
        replies.add(apply(draft, now, asked));
      }
    }
    return replies;
  }

  /// Applies `request` to a draft that will not be written, and returns the request's result.
  String preview(
      Draft draft, ControlRequest request, Optional<Author> author, GroupView group, Instant now) {
    var before = draft.state();
    return new CheckedRequests(before, caller(before, author, now), now)
        .preview(request, draft, own -> new ControlHandler(own, now, ids, group))
        .result();
  }

  private Runnable apply(Draft draft, Instant now, Asked asked) {
    var reply = asked.reply();
    var outcome = draft.state().outcomes().get(asked.requestId());
    if (outcome != null) {
      return () -> reply.complete(outcome.result());
    }
    var before = draft.state();
    var deployed =
        stackOf(asked.request())
            .flatMap(stack -> Deployments.begunBy(before, stack, asked.requestId()));
    if (deployed.isPresent()) {
      // This request has already begun a deployment, but its stored result has expired.
      var warning =
          "the first response was lost, so the changes are not listed; see `skep changes`";
      var changes = StackChanges.of(List.of(), 0, List.of(warning));
      return () -> reply.complete(ModelJson.write(changes.withDeployment(deployed.get().id())));
    }
    try {
      var handled =
          new CheckedRequests(before, caller(before, asked.author(), now), now)
              .handle(
                  asked.request(), draft, own -> new ControlHandler(own, now, ids, store.group()));
      var result = handled.result();
      asked
          .author()
          .ifPresent(
              author -> Deployments.sign(draft, handled.actions(), author, asked.requestId()));
      asked
          .author()
          .map(author -> new ChangeRecorder(before, asked.request().operation(), author, now))
          .ifPresent(recorder -> recorder.record(draft, handled.actions()));
      draft.answer(new RequestOutcome(asked.requestId(), result));
      return () -> reply.complete(result);
    } catch (ControlException refusal) {
      return () -> reply.completeExceptionally(refusal);
    }
  }

  private static Optional<String> stackOf(ControlRequest request) {
    return switch (request.plain()) {
      case ControlRequest.DeployStack deploy -> Optional.of(deploy.stack());
      case ControlRequest.RollBack back when back.isStack() -> Optional.of(back.name());
      default -> Optional.empty();
    };
  }

  /// Returns the caller whose rights apply. Refuses the request if its access key is unknown,
  /// because the key may have been removed while the request was waiting in the queue.
  private static Caller caller(ClusterState state, Optional<Author> author, Instant now) {
    return Caller.of(state, author, now).orElseThrow(ControlException::unknownKey);
  }
}
