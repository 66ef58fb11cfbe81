package skep.cluster.api.volumes;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.health.NodeHealth;
import skep.health.VolumeText;
import skep.model.Node;
import skep.model.Volume;
import skep.protocol.DryRun;
import skep.protocol.VolumeChanges.VolumeDeleting;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;

/// `DELETE /skep/volumes/{name}`: deletes a volume's data on the nodes, then its record. With
/// `node` it deletes one copy, and with `setAside=1` only if that copy may be pruned; a diverged
/// one needs `diverged=1` too.
///
/// Homes go last, so a failure leaves the current data. After 202 a node is still deleting, and the
/// client repeats the request.
record VolumeRemoval(ManagerAccess manager, Call call) {
  /// Shorter than a client's timeout.
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  CompletableFuture<ApiResponse> run() {
    // A deposed leader must not delete by an outdated state.
    return Managers.barrier(manager)
        .thenCompose(this::run)
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private CompletableFuture<ApiResponse> run(ClusterState state) {
    var volume = new VolumeView(state).find(call.id());
    if (volume.move().filter(move -> !move.phase().isOver()).isPresent()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s is being moved".formatted(volume.name()),
          "wait for the end, or run `skep volume mv --cancel %s`".formatted(volume.name()));
    }
    var node = call.request().query("node");
    if (node.isPresent() || call.flag("setAside")) {
      var copy = deletableCopy(state, volume, Lookup.node(state, node.orElse("")));
      return delete(state, List.of(copy), () -> CompletableFuture.completedFuture(""));
    }
    var request = new ControlRequest.RemoveVolume(volume.name());
    var copies =
        volume.copies().stream().filter(copy -> state.node(copy.nodeId()).isPresent()).toList();
    return manager
        .preview(call, request)
        .thenCompose(_ -> delete(state, copies, () -> manager.submit(call, request)));
  }

  private CopyInfo deletableCopy(ClusterState state, VolumeInfo volume, Node node) {
    var name = volume.name();
    var copy =
        volume
            .copyOn(node.id())
            .orElseThrow(() ->
                new ControlException(
                    Kind.NOT_FOUND,
                    "node %s has no copy of volume %s".formatted(node.name(), name)));
    if (copy.role() == CopyRole.HOME) {
      throw new ControlException(
          Kind.PRECONDITION,
          "%s is the home of volume %s".formatted(node.name(), name),
          "choose another home first, or delete the whole volume: `skep volume rm %s`"
              .formatted(name));
    }
    if (volume.type() == VolumeType.SHARED || new VolumeFacts(state).isSharedOn(node.id(), name)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s is on shared storage, so %s has no copy of its own"
              .formatted(name, node.name()));
    }
    requireReachable(node);
    if (new VolumeFacts(state).isInUseOn(node.id(), name)) {
      throw new ControlException(
          Kind.PRECONDITION, "volume %s is in use by a task on %s".formatted(name, node.name()));
    }
    boolean isNamed =
        call.flag("diverged")
            && volume.problem().isEmpty()
            && new VolumeFacts(state)
                .prunable(name).stream().anyMatch(each -> each.nodeId().equals(node.id()));
    if (call.flag("setAside") && !copy.isPrunable() && !isNamed) {
      throw new ControlException(
          Kind.PRECONDITION,
          "the copy of volume %s on %s cannot be pruned now".formatted(name, node.name()),
          "see `skep volume inspect --pretty %s`".formatted(name));
    }
    return copy;
  }

  /// @param finish runs when all copies are gone
  private CompletableFuture<ApiResponse> delete(
      ClusterState state, List<CopyInfo> copies, Supplier<CompletableFuture<String>> finish) {
    copies.forEach(copy -> requireReachable(state.node(copy.nodeId()).orElseThrow()));
    if (call.flag("dryRun")) {
      var detail =
          copies.isEmpty() ? "no node has data" : "deletes its data on " + VolumeText.nodes(copies);
      var change = new DryRun.Change("remove", Volume.KIND.word(), call.id(), call.id(), detail);
      return CompletableFuture.completedFuture(ApiResponse.json(200, DryRun.of(List.of(change))));
    }
    var homes = copies.stream().filter(copy -> copy.role() == CopyRole.HOME).toList();
    var others = copies.stream().filter(copy -> !homes.contains(copy)).toList();
    return deleteAll(others)
        .thenCompose(isDone -> isDone ? deleteAll(homes) : CompletableFuture.completedFuture(false))
        .thenCompose(isDone ->
            isDone && copies.stream().noneMatch(this::isReported)
                ? finish.get().thenApply(_ -> ApiResponse.empty(200))
                : CompletableFuture.completedFuture(
                    ApiResponse.json(202, new VolumeDeleting(true))));
  }

  /// While the log still lists a deleted copy, a new service would take it for its data.
  private boolean isReported(CopyInfo copy) {
    return new VolumeFacts(manager.state()).copy(copy.nodeId(), call.id()).isPresent();
  }

  /// A copy that stayed behind would be adopted by the next service with this volume.
  private void requireReachable(Node node) {
    if (!VolumeFacts.isReady(node)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s cannot be deleted on %s, which is %s"
              .formatted(call.id(), node.name(), node.status().state().wire()),
          NodeHealth.linkAdvice(node)
              .orElse(
                  "try again when it is back; if it is gone for good, first `skep node rm --force %s`"
                      .formatted(node.name())));
    }
  }

  /// @return whether all copies are gone
  private CompletableFuture<Boolean> deleteAll(List<CopyInfo> copies) {
    var calls = copies.stream().map(this::deleteCopy).toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(_ -> calls.stream().allMatch(CompletableFuture::join));
  }

  private CompletableFuture<Boolean> deleteCopy(CopyInfo copy) {
    var query = new TreeMap<String, String>();
    query.put("name", call.id());
    return manager
        .nodeCalls()
        .call(copy.nodeId(), NodeRequests.delete(VolumeEndpoints.NODE_PATH, query), TIMEOUT)
        .thenApply(response ->
            switch (response.status()) {
              case 200, 404 -> true;
              case 202 -> false;
              default ->
                  throw new ControlException(
                      Kind.PRECONDITION,
                      "volume %s was not deleted on %s: %s"
                          .formatted(
                              call.id(),
                              copy.node(),
                              ErrorBody.parse(response.status(), response.text()).message()));
            });
  }
}
