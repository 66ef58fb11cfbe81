package skep.cluster.manager.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.core.canary.SideCounts;
import skep.core.deployments.DownUrls;
import skep.core.deployments.OpenRelease;
import skep.core.deployments.ReleaseWatch;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.core.urls.UrlPacer.UrlProbe;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.Backend;
import skep.model.ClusterObject;
import skep.model.Deployment;
import skep.text.Failures;

/// The leader's part that watches open releases. It sends the requests that a [ReleaseWatch] asks
/// for, and stores its decisions. Afterwards it asks the [DownUrls] until they respond well. Runs
/// on the leader's loop.
public final class UrlChecker implements Store.Listener {
  private static final Duration TICK = Duration.ofMillis(250);

  /// After a longer time between two steps, the leader was suspended or its clock was set. The
  /// evidence and its deadlines then begin again.
  private static final Duration GAP = Duration.ofSeconds(5);

  private static final Duration RECHECK_PERIOD = Duration.ofSeconds(5);

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final UrlClient client;
  private final Supplier<String> ids;
  private final Supplier<IngressFacts> served;
  private final Supplier<List<SideCounts>> sides;

  /// By the key of the release, like `writing`.
  private final TreeMap<String, ReleaseWatch> watches = new TreeMap<>();

  private final TreeSet<String> writing = new TreeSet<>();
  private Instant lastStep = Instant.EPOCH;
  private boolean isPlanned;
  private boolean isTicking;
  private boolean isRecheckPlanned;
  private int rechecks;

  /// Sends one request to a task.
  @FunctionalInterface
  public interface UrlClient {
    /// Never blocks; any thread may complete it.
    CompletableFuture<ProbeReply> get(Backend task, ProbeRequest request, Duration timeout);
  }

  /// @param ids unique ids of requests
  public UrlChecker(
      EventLoop loop,
      Store store,
      LeaderLoop leader,
      UrlClient client,
      Supplier<String> ids,
      Supplier<IngressFacts> served,
      Supplier<List<SideCounts>> sides) {
    this.served = served;
    this.sides = sides;
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.client = client;
    this.ids = ids;
  }

  /// Starts; call on the loop.
  public void start() {
    store.addListener(this);
    plan();
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (leader.isReady()) {
      plan();
    }
  }

  @Override
  public void groupChanged(GroupView group) {
    plan();
  }

  private void plan() {
    if (!isPlanned) {
      isPlanned = true;
      loop.schedule(Duration.ZERO, this::step);
    }
  }

  private void step() {
    isPlanned = false;
    var now = loop.now();
    var releases = leader.isReady() ? OpenRelease.all(store.state()) : List.<OpenRelease>of();
    if (now.isBefore(lastStep) || now.isAfter(lastStep.plus(GAP))) {
      watches.clear();
    }
    lastStep = now;
    watches.keySet().retainAll(releases.stream().map(OpenRelease::key).toList());
    if (!isTicking && (!releases.isEmpty() || (store.group().isLeader() && !leader.isReady()))) {
      isTicking = true;
      loop.schedule(
          TICK,
          () -> {
            isTicking = false;
            plan();
          });
    }
    if (!isRecheckPlanned && leader.isReady() && !DownUrls.unwatched(store.state()).isEmpty()) {
      isRecheckPlanned = true;
      loop.schedule(RECHECK_PERIOD, this::recheck);
    }
    if (releases.isEmpty()) {
      return;
    }
    var facts = served.get();
    var counters = facts.outcomes();
    var counts = sides.get();
    for (var release : releases) {
      var key = release.key();
      var watch = watches.computeIfAbsent(key, _ -> new ReleaseWatch(counters, now));
      var step = watch.step(store.state(), release, counts, counters, facts.nodes(), now);
      step.probes().forEach(this::send);
      write(key, step.changes());
    }
  }

  private void recheck() {
    isRecheckPlanned = false;
    rechecks++;
    for (var down :
        leader.isReady() ? DownUrls.unwatched(store.state()) : List.<DownUrls.DownUrl>of()) {
      var target = down.target();
      if (target.isEmpty()) {
        recover(down);
      } else if (!target.get().backends().isEmpty() && !hasJustFailed(down)) {
        var tasks = target.get().backends();
        send(
            new UrlProbe(
                tasks.get(Math.floorMod(rechecks, tasks.size())),
                target.get().request(),
                target.get().requestTimeout(),
                (reply, _) -> {
                  if (down.worksWith(reply)) {
                    recover(down);
                  }
                }));
      }
    }
    plan();
  }

  /// A URL that fails only some requests must stay down until the command has read its advice, even
  /// if the check of another project was about to come.
  private boolean hasJustFailed(DownUrls.DownUrl down) {
    return store
        .state()
        .object(Deployment.KIND, down.deploymentId())
        .flatMap(Deployment::endedAt)
        .filter(end ->
            Duration.between(end, loop.now()).abs().compareTo(RECHECK_PERIOD.dividedBy(2)) < 0)
        .isPresent();
  }

  private void recover(DownUrls.DownUrl down) {
    write(
        down.deploymentId(),
        List.copyOf(DownUrls.recovered(store.state(), down).stream().toList()));
  }

  /// A write fails if one of its objects has changed. The next step then decides again.
  private void write(String key, List<ClusterObject> changes) {
    if (!changes.isEmpty() && writing.add(key)) {
      var _ =
          leader
              .submit("urls-" + ids.get(), new ControlRequest.StoreResult(changes))
              .whenCompleteAsync((_, _) -> writing.remove(key), loop);
    }
  }

  private void send(UrlProbe probe) {
    var _ =
        client
            .get(probe.task(), probe.request(), probe.timeout())
            .exceptionally(failure -> new ProbeReply.NoConnection(Failures.message(failure)))
            .thenAcceptAsync(
                reply -> {
                  probe.onReply().accept(reply, loop.now());
                  plan();
                },
                loop);
  }
}
