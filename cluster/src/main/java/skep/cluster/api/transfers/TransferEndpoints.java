package skep.cluster.api.transfers;

import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.WorkerRules;
import skep.cluster.api.users.AccessLog;
import skep.cluster.transfer.TransferRules;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;

/// The leader grants a transfer and announces it to the nodes that take part.
public final class TransferEndpoints {
  /// Below the time limit of a forwarded request.
  private static final Duration TIMEOUT = RequestLimits.ON_LEADER;

  /// A grant is one message in a session.
  private static final int REQUEST_CHARS_MAX = 16_000;

  private TransferEndpoints() {}

  /// Open to every worker, because {@link #grant} checks the access.
  public static Route route(AccessLog log) {
    return Route.of(
        "POST",
        TransferGrant.PATH,
        WorkerAccess.NONE,
        new Answerer.Leader((manager, call) -> recorded(manager, call, log)));
  }

  private static CompletableFuture<ApiResponse> recorded(
      ManagerAccess manager, Call call, AccessLog log) {
    if (call.request().body().length() > REQUEST_CHARS_MAX) {
      throw new ControlException(
          Kind.INVALID,
          "a transfer's parameters are limited to " + REQUEST_CHARS_MAX + " characters");
    }
    var request = call.body(TransferRequest.class);
    return log.opening(manager, call, request).thenCompose(_ -> grant(manager, call, request));
  }

  private static CompletableFuture<ApiResponse> grant(
      ManagerAccess manager, Call call, TransferRequest request) {
    var state = manager.state();
    var group = manager.group();
    var leader = state.manager(group.self()).orElseThrow(ControlException::noLeader);
    var source = call.sender(manager);
    var access = WorkerRules.accessOf(call, state);
    if (access != WorkerAccess.FULL && !TransferRules.isOwnNeed(state, source.id(), request)) {
      throw WorkerRules.refused(access, state);
    }
    var target =
        switch (request.node()) {
          case "" -> source;
          case TransferRequest.LEADER -> leader;
          default -> Lookup.node(state, request.node());
        };
    var id = UUID.randomUUID().toString();
    var via =
        TransferRules.via(
            state,
            source,
            target,
            leader,
            node -> group.member(node).filter(group::answers).isPresent(),
            id.hashCode());
    var grant =
        new TransferGrant(
            id,
            source.id(),
            nameOf(source),
            nameOf(target),
            new TransferRequest(target.id(), request.kind(), request.params()),
            via.id(),
            via.managerStatus().map(ManagerStatus::addr).orElse(""));
    var granted = ApiResponse.json(200, grant);
    if (source.id().equals(target.id())) {
      return CompletableFuture.completedFuture(granted);
    }
    // The manager first: the target connects to it as soon as it has the grant.
    var ready =
        via.id().equals(target.id())
            ? CompletableFuture.<Void>completedFuture(null)
            : announce(manager, via, grant);
    return ready.thenCompose(_ -> announce(manager, target, grant)).thenApply(_ -> granted);
  }

  private static CompletableFuture<Void> announce(
      ManagerAccess manager, Node node, TransferGrant grant) {
    var request =
        NodeRequests.post(TransferGrant.ANNOUNCE_PATH, new TreeMap<>(), ModelJson.write(grant));
    return manager
        .nodeCalls()
        .call(node.id(), request, TIMEOUT)
        .thenApply(TransferEndpoints::refusal)
        .exceptionally(failure -> Optional.of(NodeRequests.reason(failure)))
        .thenAccept(refusal -> {
          if (refusal.isPresent()) {
            throw new ControlException(
                Kind.PRECONDITION,
                "cannot open a transfer with node %s: %s".formatted(nameOf(node), refusal.get()));
          }
        });
  }

  private static Optional<String> refusal(ApiResponse response) {
    return response.status() == 204
        ? Optional.empty()
        : Optional.of(ErrorBody.parse(response.status(), response.text()).message());
  }

  private static String nameOf(Node node) {
    return node.hostname().isEmpty() ? node.id() : node.hostname();
  }
}
