package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeNode;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.api.server.Endpoints;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.containers.MountCalls;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.manager.StoreException;
import skep.cluster.manager.jobs.UrlChecker;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.Backend;
import skep.model.HistoryEntry.Author;

/// The real API of each manager of a simulated swarm, without sockets. Reads and dry runs are
/// answered at once; only writes take virtual time.
final class SimDaemons {
  private final SimScheduler world;
  private final SimCluster cluster;
  private final Map<String, Daemon> daemons = new TreeMap<>();
  private final UrlChecker.UrlClient tasks;
  private int requests;
  private Instant writingUntil = Instant.MIN;

  /// @param tasks gets the requests of the leader that reach a task
  SimDaemons(SimScheduler world, SimCluster cluster, UrlChecker.UrlClient tasks) {
    this.world = world;
    this.cluster = cluster;
    this.tasks = tasks;
    cluster.onManagerStart(this::started);
  }

  private void started(SimCluster.Manager manager) {
    var daemon = new Daemon(manager);
    var before = daemons.put(manager.host(), daemon);
    if (before != null) {
      // After a recovery, the streams of the old manager are still open.
      before.node.manager = Optional.of(daemon);
    }
    new UrlChecker(
            manager.loop(),
            manager.store(),
            manager.leader(),
            (task, request, timeout) -> reply(manager.host(), task, request, timeout),
            () -> String.valueOf(++requests),
            manager.dispatcher()::ingressServed,
            manager.dispatcher()::sideCounts)
        .start();
  }

  private CompletableFuture<ProbeReply> reply(
      String from, Backend task, ProbeRequest request, Duration timeout) {
    var arrived = new CompletableFuture<Void>();
    boolean isReached = cluster.network().areConnected(from, task.address());
    world.schedule(Duration.ofMillis(isReached ? 10 : 5_000), () -> arrived.complete(null));
    return arrived.thenCompose(
        _ ->
            isReached
                ? tasks.get(task, request, timeout)
                : CompletableFuture.completedFuture(
                    new ProbeReply.NoConnection("Connect timed out")));
  }

  /// The managers that accept requests. One that replays its log does not listen yet.
  List<Daemon> listening() {
    return daemons.values().stream()
        .filter(daemon -> daemon.isAlive() && daemon.state().revision() > 0)
        .toList();
  }

  /// The manager that answers a request to `entry`: the leader if it can be reached.
  Daemon answering(Daemon entry) {
    return cluster
        .group()
        .leader()
        .filter(leader -> cluster.network().areConnected(entry.manager.host(), leader))
        .map(daemons::get)
        .filter(Daemon::isAlive)
        .orElse(entry);
  }

  long revision() {
    return cluster.committed().revision();
  }

  /// Writes take turns, so that each entry of the log belongs to at most one command.
  boolean isWriting() {
    return world.now().isBefore(writingUntil);
  }

  void writeFor(Duration atMost) {
    writingUntil = world.now().plus(atMost);
  }

  final class Daemon extends SimManager {
    private final FakeNode node = new FakeNode();
    private final SwarmApi api;

    private Daemon(SimCluster.Manager manager) {
      super(manager);
      node.manager = Optional.of(this);
      this.api = Endpoints.alone(node, world::now);
    }

    CompletableFuture<ApiResponse> handle(ApiRequest request) {
      return api.handle(request);
    }

    @Override
    public CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author) {
      return manager.loop().inline(() -> manager.leader().preview(request, author, Runnable::run));
    }

    @Override
    public CompletableFuture<ClusterState> readBarrier() {
      return cluster.group().leader().equals(Optional.of(manager.host()))
          ? CompletableFuture.completedFuture(cluster.committed())
          : CompletableFuture.failedFuture(new StoreException.NotLeader(manager.host()));
    }

    @Override
    public CompletableFuture<IngressFacts> ingress() {
      return manager.loop().inline(manager.dispatcher()::ingress);
    }

    @Override
    public CompletableFuture<SortedMap<String, SortedMap<String, String>>> networkProblems() {
      return manager.loop().inline(manager.dispatcher()::networkProblems);
    }

    @Override
    public CompletableFuture<List<ReportedProblem>> reportedProblems() {
      return api.problems(this);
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
              .orElseGet(
                  () ->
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
}
