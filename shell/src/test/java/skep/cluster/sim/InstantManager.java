package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.containers.MountCalls;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.manager.jobs.UrlChecker;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.Backend;
import skep.model.HistoryEntry.Author;
import skep.protocol.NetworkProblem;

/// A manager of a simulation, which answers reads and dry runs without an event.
abstract class InstantManager extends SimManager {
  private final SimScheduler world;
  private final SimCluster cluster;

  InstantManager(SimScheduler world, SimCluster cluster, SimCluster.Manager manager) {
    super(manager);
    this.world = world;
    this.cluster = cluster;
  }

  /// @param tasks gets the requests of the leader that reach a task
  void checkUrls(UrlChecker.UrlClient tasks, Supplier<String> ids) {
    new UrlChecker(
            manager.loop(),
            manager.store(),
            manager.leader(),
            (task, request, timeout) -> reply(tasks, task, request, timeout),
            ids,
            manager.dispatcher()::ingressServed,
            manager.dispatcher()::sideCounts)
        .start();
  }

  private CompletableFuture<ProbeReply> reply(
      UrlChecker.UrlClient tasks, Backend task, ProbeRequest request, Duration timeout) {
    var arrived = new CompletableFuture<Void>();
    boolean isReached = cluster.network().areConnected(manager.host(), task.address());
    world.schedule(Duration.ofMillis(isReached ? 10 : 5_000), () -> arrived.complete(null));
    return arrived.thenCompose(_ ->
        isReached
            ? tasks.get(task, request, timeout)
            : CompletableFuture.completedFuture(new ProbeReply.NoConnection("Connect timed out")));
  }

  @Override
  public CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author) {
    return manager.loop().inline(() -> manager.leader().preview(request, author, Runnable::run));
  }

  @Override
  public CompletableFuture<IngressFacts> ingress() {
    return manager.loop().inline(manager.dispatcher()::ingress);
  }

  @Override
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    return manager.loop().inline(manager.dispatcher()::networkProblems);
  }

  /// Simulated nodes answer questions about mounts. They have no logs or files.
  @Override
  public NodeCalls nodeCalls() {
    return (nodeId, request, _) ->
        cluster.hosts().values().stream()
            .filter(host -> SimCluster.nodeId(host.name).equals(nodeId) && host.isRunning())
            .filter(host -> cluster.network().areConnected(host.name, manager.host()))
            .findFirst()
            .map(host -> CompletableFuture.completedFuture(answer(host, request)))
            .orElseGet(() ->
                CompletableFuture.failedFuture(
                    new ControlException(
                        ControlException.Kind.PRECONDITION,
                        "the node is not connected to the leader")));
  }

  private static ApiResponse answer(SimCluster.Host host, ApiRequest request) {
    return request.path().equals(MountCalls.PATH)
        ? new MountCalls(host.engine).respond(request.body())
        : ApiResponse.error(404, "page not found");
  }
}
