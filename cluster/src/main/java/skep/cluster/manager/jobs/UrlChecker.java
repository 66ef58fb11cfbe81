package skep.cluster.manager.jobs;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.base.Failures;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.core.canary.Trials;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.core.urls.RouteRegression;
import skep.core.urls.RouteRegression.RouteTrend;
import skep.core.urls.UrlJudge;
import skep.core.urls.UrlJudge.Sampled;
import skep.core.urls.UrlSample;
import skep.core.urls.UrlTargets;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.Backend;
import skep.model.ClusterObject;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Service;
import skep.model.Task;
import skep.model.Trial;
import skep.model.UrlCheck;
import skep.view.GroupView;

/// The leader's part that sends requests to the URLs of new versions: beside their old tasks, and
/// at the end of a deployment. [UrlJudge] decides, and the result is stored in the trial or the
/// deployment. A new leader starts an open check again. Runs on the leader's loop.
public final class UrlChecker implements Store.Listener {
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final UrlClient client;
  private final Supplier<String> ids;
  private final Supplier<IngressFacts> served;

  /// By the id of each running deployment that changes services.
  private final TreeMap<String, RouteRegression> regressions = new TreeMap<>();

  /// The checks that are under way, by the id of the deployment or by service and version.
  private final TreeMap<String, Check> checks = new TreeMap<>();

  private boolean isPlanned;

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
      Supplier<IngressFacts> served) {
    this.served = served;
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.client = client;
    this.ids = ids;
  }

  /// Starts; call on the loop.
  public void start() {
    store.addListener(this);
    plan(PAUSE);
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (leader.isReady() && (batch.isAbout(Deployment.KIND) || !Trials.all(after).isEmpty())) {
      plan(Duration.ZERO);
    }
  }

  @Override
  public void groupChanged(GroupView group) {
    if (group.isLeader()) {
      plan(Duration.ZERO);
    }
  }

  private void plan(Duration delay) {
    if (!isPlanned) {
      isPlanned = true;
      loop.schedule(delay, this::startChecks);
    }
  }

  private void startChecks() {
    isPlanned = false;
    if (!leader.isReady()) {
      if (store.group().isLeader()) {
        plan(PAUSE);
      }
      return;
    }
    var state = store.state();
    regressions
        .keySet()
        .removeIf(id -> state.object(Deployment.KIND, id).filter(Deployment::isRunning).isEmpty());
    for (var deployment : state.all(Deployment.KIND).values()) {
      if (deployment.isRunning() && deployment.changesServices()) {
        regressions.computeIfAbsent(
            deployment.id(), _ -> new RouteRegression(served.get().outcomes(), loop.now()));
      }
      if (isChecking(deployment)) {
        start(deployment.id(), check -> check.ofDeployment(deployment.id()));
      }
    }
    for (var trial : Trials.all(state)) {
      if (awaiting(trial).isPresent()) {
        start(trial.id() + " " + trial.specVersion().index(), check -> check.ofTrial(trial));
      }
    }
  }

  private static boolean isChecking(Deployment deployment) {
    return deployment.isRunning() && deployment.urlCheck().filter(UrlCheck::isRunning).isPresent();
  }

  /// The trial's service, if its old tasks wait for this check and a new task serves.
  private Optional<Service> awaiting(Trial trial) {
    var state = store.state();
    return state
        .service(trial.id())
        .filter(service -> service.specVersion().equals(trial.specVersion()))
        .filter(it -> Trials.of(state, it).comparison().filter(Comparison::awaitsUrl).isPresent())
        .filter(
            service ->
                state.tasksOfService(service.id()).values().stream()
                    .filter(task -> IngressRouter.isServing(state, task))
                    .anyMatch(task -> !service.isOutdated(task, state::node)));
  }

  /// @param round empty if the check is over
  private void start(String key, Function<Check, Optional<CompletableFuture<?>>> round) {
    if (!checks.containsKey(key)) {
      checks.put(key, new Check());
      repeat(key, checks.get(key), round);
    }
  }

  private void repeat(
      String key, Check check, Function<Check, Optional<CompletableFuture<?>>> round) {
    var work = leader.isReady() ? round.apply(check) : Optional.<CompletableFuture<?>>empty();
    if (work.isEmpty()) {
      checks.remove(key);
      return;
    }
    check.rounds++;
    var _ =
        work.get().whenComplete((_, _) -> loop.schedule(PAUSE, () -> repeat(key, check, round)));
  }

  /// What the rounds of one check have in common.
  private final class Check {
    /// A URL that works gets no more requests.
    private final TreeMap<String, Sampled> settled = new TreeMap<>();

    private int rounds;

    /// Whether the old tasks have passed in the last round in which the new version was worse.
    private boolean wasWorse;

    Optional<CompletableFuture<?>> ofDeployment(String id) {
      return deployment(id)
          .map(it -> UrlTargets.of(store.state(), it.urlCheck().orElseThrow().services()))
          .map(
              targets ->
                  unsettled(targets, _ -> true)
                      .thenCompose(
                          samples -> write(deployment(id).flatMap(it -> judged(it, samples)))));
    }

    private Optional<Deployment> judged(Deployment deployment, List<Sampled> samples) {
      var regression = regressions.get(deployment.id());
      var finding =
          regression == null || UrlJudge.worst(samples).isPresent()
              ? new RouteTrend.Fine()
              : regression.judge(store.state(), deployment, served.get().outcomes(), loop.now());
      return switch (finding) {
        case RouteTrend.Fine _ -> UrlJudge.judged(deployment, samples, loop.now());
        case RouteTrend.InDoubt _ -> Optional.empty();
        case RouteTrend.Regressed(var why) -> Optional.of(UrlJudge.regressed(deployment, why));
      };
    }

    private Optional<Deployment> deployment(String id) {
      return store.state().object(Deployment.KIND, id).filter(UrlChecker::isChecking);
    }

    Optional<CompletableFuture<?>> ofTrial(Trial trial) {
      return awaiting(trial).map(service -> compare(trial, service));
    }

    private CompletableFuture<?> compare(Trial trial, Service service) {
      var state = store.state();
      var old = Trials.oldTasks(state, service).stream().map(Task::id).toList();
      var targets =
          UrlTargets.of(state, List.of(service.name())).stream()
              .filter(it -> it.backends().stream().anyMatch(task -> !old.contains(task.taskId())))
              .toList();
      return unsettled(targets, task -> !old.contains(task.taskId()))
          .thenCompose(
              samples -> {
                var bad = UrlJudge.worst(samples);
                var comparison = comparison(trial);
                if (bad.isEmpty() || comparison.isEmpty()) {
                  return update(trial, comparison.map(Comparison::withoutUrlWait));
                }
                boolean isFinal = UrlJudge.isFinal(bad.get(), comparison.get(), loop.now());
                if (!isFinal && comparison.get().urlDeadline().isPresent()) {
                  return CompletableFuture.completedFuture("");
                }
                return sample(bad.get().target(), task -> old.contains(task.taskId()))
                    .thenCompose(ofOld -> compared(trial, bad.get(), ofOld, isFinal));
              });
    }

    /// The new version has to be worse in two rounds, so a short outage of a database does not take
    /// it back.
    private CompletableFuture<String> compared(
        Trial trial, Sampled bad, Sampled ofOld, boolean isFinal) {
      boolean isProven = isFinal && wasWorse;
      wasWorse |= isFinal;
      return update(
          trial,
          comparison(trial).map(it -> UrlJudge.compared(it, bad, ofOld, isProven, loop.now())));
    }

    private Optional<Comparison> comparison(Trial trial) {
      return awaiting(trial).flatMap(service -> Trials.of(store.state(), service).comparison());
    }

    private CompletableFuture<String> update(Trial trial, Optional<Comparison> next) {
      var current = awaiting(trial).flatMap(service -> Trials.of(store.state(), service).trial());
      return write(
          next.filter(it -> !next.equals(comparison(trial)))
              .flatMap(it -> current.map(stored -> stored.with(it, loop.now()))));
    }

    /// The samples of all targets, of which only those are taken again that were bad.
    private CompletableFuture<List<Sampled>> unsettled(
        List<UrlTarget> targets, Predicate<Backend> isWanted) {
      var samples =
          targets.stream()
              .map(
                  target ->
                      Optional.ofNullable(settled.get(target.name()))
                          .map(CompletableFuture::completedFuture)
                          .orElseGet(() -> sample(target, isWanted)))
              .toList();
      return CompletableFuture.allOf(samples.toArray(CompletableFuture<?>[]::new))
          .thenApply(
              _ -> {
                var all = samples.stream().map(CompletableFuture::join).toList();
                all.stream()
                    .filter(each -> !each.result().isBad())
                    .forEach(each -> settled.put(each.target().name(), each));
                return all;
              });
    }

    /// All requests of a round go to one task, because another may still be starting.
    private CompletableFuture<Sampled> sample(UrlTarget target, Predicate<Backend> isWanted) {
      var tasks = target.backends().stream().filter(isWanted).toList();
      var result = new CompletableFuture<UrlSample>();
      if (tasks.isEmpty()) {
        result.complete(UrlSample.NONE);
      } else {
        ask(target, tasks.get(rounds % tasks.size()), UrlSample.NONE, 0, result);
      }
      return result.thenApply(sample -> new Sampled(target, sample));
    }
  }

  /// @param goodSince [EventLoop#nanoTime] of the first good response
  private void ask(
      UrlTarget target,
      Backend task,
      UrlSample before,
      long goodSince,
      CompletableFuture<UrlSample> result) {
    var _ =
        client
            .get(task, target.request(), target.requestTimeout())
            .exceptionally(failure -> new ProbeReply.NoConnection(Failures.message(failure)))
            .thenAcceptAsync(
                reply -> {
                  var sample = before.with(reply);
                  long since = before.requests() == 0 ? loop.nanoTime() : goodSince;
                  if (sample.isComplete(Duration.ofNanos(loop.nanoTime() - since))) {
                    result.complete(sample);
                  } else {
                    ask(target, task, sample, since, result);
                  }
                },
                loop);
  }

  /// When this fails because the object has changed, the next round comes to the same result.
  private CompletableFuture<String> write(Optional<? extends ClusterObject> object) {
    return object
        .map(it -> leader.submit("urls-" + ids.get(), new ControlRequest.StoreResult(List.of(it))))
        .orElse(CompletableFuture.completedFuture(""));
  }
}
