package skep.cluster.sim;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import skep.base.testing.Await;
import skep.client.ReportedProblem;
import skep.cluster.acme.AcmeWorker;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.api.backups.BackupScheduler;
import skep.cluster.api.images.LoginScheduler;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.services.BlameRecorder;
import skep.cluster.ca.RandomIds;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.manager.Store;
import skep.cluster.manager.jobs.CertificateIssuer;
import skep.cluster.manager.jobs.Notifier;
import skep.cluster.manager.jobs.UrlChecker;
import skep.cluster.probe.TaskClient;
import skep.cluster.stats.StatsStore;
import skep.cluster.webhook.WebhookSender;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.Backend;
import skep.model.HistoryEntry.Author;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.NetworkProblem;
import skep.spec.ClientAddress;

/// A manager of a [VirtualSwarm] with the leader's jobs. Any thread may call it.
final class VirtualManager extends SimManager implements Store.Listener {
  static final ThreadPoolExecutor PREVIEWS =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("skep-preview").factory());

  private final SwarmApi api;
  private final VirtualNetwork network;
  private final StatsStore stats;
  private volatile ClusterState state;

  VirtualManager(
      SimCluster.Manager manager, SwarmApi api, VirtualNetwork network, StatsStore stats) {
    super(manager);
    this.api = api;
    this.network = network;
    this.stats = stats;
    this.state = manager.store().state();
  }

  void start(VirtualClock clock) {
    var loop = manager.loop();
    var store = manager.store();
    var leader = manager.leader();
    var dispatcher = manager.dispatcher();
    var random = new SecureRandom();
    var ids = new RandomIds(random);
    store.addListener(this);
    var acme =
        clock.holding(CertificateIssuer.CertificateWorker.class, new AcmeWorker(random, clock));
    new CertificateIssuer(
            loop,
            store,
            leader,
            dispatcher::certificatesServed,
            dispatcher::ingressServed,
            acme,
            ids)
        .start();
    var webhook = clock.holding(Notifier.NoticeSender.class, new WebhookSender(Await.LIMIT));
    new Notifier(loop, store, leader, webhook, ids, () -> LeaderReports.read(this, loop.now()))
        .start();
    var tasks = clock.holding(UrlChecker.UrlClient.class, VirtualManager::askContainer);
    new UrlChecker(
            loop, store, leader, tasks, ids, dispatcher::ingressServed, dispatcher::sideCounts)
        .start();
    dispatcher.contacts().start(api::reportOf);
    BlameRecorder.start(loop, this, leader::isReady);
    new BackupScheduler(loop, this, leader::isReady, ids).start();
    new LoginScheduler(loop, this, leader::isReady, ids).start();
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    state = after;
  }

  @Override
  public void groupChanged(GroupView group) {}

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author) {
    return manager.leader().preview(request, author, PREVIEWS);
  }

  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return manager.store().readBarrier();
  }

  @Override
  public CompletableFuture<IngressFacts> ingress() {
    return manager.dispatcher().ingress();
  }

  @Override
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    return manager.dispatcher().networkProblems();
  }

  @Override
  public CompletableFuture<List<ReportedProblem>> reportedProblems() {
    return api.problems(this);
  }

  /// No node records numbers, so the store stays empty.
  @Override
  public Optional<StatsStore> stats() {
    return Optional.of(stats);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    return CompletableFuture.runAsync(() -> network.transferLeadership(raftId), manager.loop());
  }

  @Override
  public HeardNodes contacts() {
    return manager.dispatcher().contacts().report();
  }

  @Override
  public NodeCalls nodeCalls() {
    return network;
  }

  /// The containers of all nodes listen at 127.0.0.1.
  private static CompletableFuture<ProbeReply> askContainer(
      Backend task, ProbeRequest request, Duration timeout) {
    var local =
        new Backend(
            task.taskId(),
            task.nodeId(),
            "127.0.0.1",
            task.port(),
            "",
            task.localPort(),
            ClientAddress.GATEWAY);
    return new TaskClient("").get(local, request, timeout);
  }
}
