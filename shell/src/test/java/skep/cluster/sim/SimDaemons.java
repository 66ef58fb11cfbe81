package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeNode;
import skep.cluster.api.server.Endpoints;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.services.BlameRecorder;
import skep.cluster.manager.StoreException;
import skep.cluster.manager.jobs.UrlChecker;
import skep.core.store.ClusterState;

/// The real API of each manager of a simulated swarm, without sockets. Reads and dry runs are
/// answered at once; only writes take virtual time.
final class SimDaemons implements Entrances {
  private final SimScheduler world;
  private final SimCluster cluster;
  private final Map<String, Daemon> daemons = new TreeMap<>();
  private final UrlChecker.UrlClient tasks;
  private int requests;
  private boolean recordsBlame;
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
    daemon.checkUrls(tasks, () -> String.valueOf(++requests));
    if (recordsBlame) {
      daemon.recordBlame();
    }
  }

  /// Lets the leaders store regularly what they blame. That slows a simulation, so it is optional.
  void recordBlame() {
    recordsBlame = true;
    daemons.values().forEach(Daemon::recordBlame);
  }

  Optional<Daemon> leader() {
    return cluster.group().leader().map(daemons::get).filter(Daemon::leads);
  }

  /// The managers that accept requests. One that replays its log does not listen yet.
  @Override
  public List<Daemon> listening() {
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

  @Override
  public long revision() {
    return cluster.committed().revision();
  }

  /// Writes take turns, so that each entry of the log belongs to at most one command.
  @Override
  public boolean isWriting() {
    return world.now().isBefore(writingUntil);
  }

  @Override
  public void writeFor(Duration atMost) {
    writingUntil = world.now().plus(atMost);
  }

  final class Daemon extends InstantManager implements Entrance {
    private final FakeNode node = new FakeNode();
    private final SwarmApi api;

    private Daemon(SimCluster.Manager manager) {
      super(world, cluster, manager);
      node.manager = Optional.of(this);
      this.api = Endpoints.alone(node, world::now);
    }

    private boolean leads() {
      return isAlive() && manager.leader().isReady();
    }

    private void recordBlame() {
      BlameRecorder.start(manager.loop(), this, this::leads);
    }

    @Override
    public CompletableFuture<ApiResponse> handle(ApiRequest request) {
      return api.handle(request);
    }

    @Override
    public Entrance answering(ApiRequest request) {
      return SimDaemons.this.answering(this);
    }

    @Override
    public CompletableFuture<ClusterState> readBarrier() {
      return cluster.group().leader().equals(Optional.of(manager.host()))
          ? CompletableFuture.completedFuture(cluster.committed())
          : CompletableFuture.failedFuture(new StoreException.NotLeader(manager.host()));
    }

    @Override
    public CompletableFuture<List<ReportedProblem>> reportedProblems() {
      return api.problems(this);
    }
  }
}
