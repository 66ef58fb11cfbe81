package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.TaskMounts;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.core.store.TaskReason;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;
import skep.protocol.model.VolumeClaim;
import skep.text.Failures;

/// Marks the volumes whose home this node is, reports all volumes to the leader, and checks them
/// for tasks. One scan of the engine runs at a time, so reports are in order. Owned by the loop.
final class VolumeTracker {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often volumes are listed, in case an event was lost.
  private static final Duration SCAN_PERIOD = Duration.ofSeconds(20);

  private static final Duration SCAN_RETRY = Duration.ofSeconds(1);
  private static final int STORE_ATTEMPTS_MAX = 3;

  private final EventLoop loop;
  private final EngineVolumes engine;
  private final CopyWorker copier;
  private final Consumer<AgentMessage.FromAgent> sender;
  private SortedMap<String, VolumeClaim> claims = new TreeMap<>();

  /// Claims that the leader withdrew since its last assignments. They still hold, because the
  /// message that stops their tasks may be on its way, or lost.
  private final SortedMap<String, VolumeClaim> withdrawn = new TreeMap<>();

  /// Callers that wait for the next scan.
  private final List<CompletableFuture<SortedMap<String, VolumeCopy>>> waiting = new ArrayList<>();

  private Optional<SortedMap<String, VolumeCopy>> reported = Optional.empty();
  private Optional<String> engineId = Optional.empty();
  private Optional<EventLoop.Timer> timer = Optional.empty();
  private Optional<AutoCloseable> watch = Optional.empty();
  private Optional<List<VolumeRound>> rounds = Optional.empty();
  private long storeReads;
  private long newestEndedRead;
  private int storeFailures;
  private long reportsSent;
  private boolean hasConnected;
  private boolean isScanning;
  private boolean isFailing;
  private boolean isStopped;

  VolumeTracker(
      EventLoop loop,
      EngineVolumes engine,
      CopyWorker copier,
      Consumer<AgentMessage.FromAgent> sender) {
    this.loop = loop;
    this.engine = engine;
    this.copier = copier;
    this.sender = sender;
  }

  void start() {
    watch = Optional.of(engine.watch(() -> loop.execute(this::scanSoon)));
  }

  void stop() {
    isStopped = true;
    timer.ifPresent(EventLoop.Timer::cancel);
    watch.ifPresent(TaskRunner::close);
  }

  void connected() {
    hasConnected = true;
    reported = Optional.empty();
    if (rounds.isEmpty() || storeFailures > 0) {
      readCopyStore();
    }
    scanSoon();
  }

  /// Reports the rounds of this node's copies, at the start and after a change. Scans do not wait
  /// for this, because it needs the copier where the daemon cannot see the data root.
  void readCopyStore() {
    var _ = readRounds();
  }

  /// Reads the copy store again. The future completes once a scan has reported the result.
  CompletableFuture<?> reportCopyStore() {
    return readRounds().thenComposeAsync(_ -> scan(), loop);
  }

  private CompletableFuture<?> readRounds() {
    long read = ++storeReads;

    return copier
        .rounds()
        .whenCompleteAsync(
            (found, error) -> {
              storeFailures = error == null ? 0 : storeFailures + 1;
              newestEndedRead = Math.max(newestEndedRead, error == null ? read : 0);
              if (read == newestEndedRead && !rounds.equals(Optional.of(found))) {
                rounds = Optional.of(found);
                reported = Optional.empty();
                scanSoon();
              }
            },
            loop);
  }

  /// Replaces all claims. One that was seen with its marker stays MARKED even if the leader has not
  /// learned that yet, because the volume may have data by now.
  void claimed(List<VolumeClaim> all) {
    var before = claims;
    claims = new TreeMap<>();
    for (var claim : all) {
      var old = before.get(claim.name());
      boolean wasMarked =
          old != null && old.state() == HomeState.MARKED && old.marker().equals(claim.marker());
      claims.put(claim.name(), wasMarked ? asMarked(claim) : claim);
    }
    before.values().stream()
        .filter(claim -> claim.state() != HomeState.NEW)
        .forEach(claim -> withdrawn.put(claim.name(), claim));
    withdrawn.keySet().removeAll(claims.keySet());
    if (!claims.equals(before)) {
      scanSoon();
    }
  }

  /// Assignments have arrived that agree with the claims.
  void assigned() {
    withdrawn.clear();
  }

  private static VolumeClaim asMarked(VolumeClaim claim) {
    return new VolumeClaim(
        claim.name(), claim.marker(), HomeState.MARKED, claim.rounds(), claim.waitsIfBehind());
  }

  /// Why a task must not use its volumes. The leader gives a deployer only names that no node has
  /// reported, and this node may have joined or got the volume since.
  CompletableFuture<Optional<TaskReason>> check(TaskMounts mounts) {
    var names = mounts.volumes().keySet();
    var claimants = new TreeMap<>(mounts.claimants());
    claimants.keySet().removeIf(name -> claimsOn(List.of(name)).anyMatch(VolumeCheck::isChosen));
    if (claimants.isEmpty()) {
      return check(names);
    }
    return engine
        .unclaimed(claimants)
        .thenComposeAsync(
            found ->
                found.isEmpty()
                    ? check(names)
                    : CompletableFuture.completedFuture(
                        Optional.of(VolumeCheck.unclaimed(found.getFirst()))),
            loop);
  }

  /// Why a container must not use these volumes, by a new scan. Fails as UNREACHABLE if the check
  /// must be repeated.
  CompletableFuture<Optional<TaskReason>> check(Collection<String> names) {
    var expected = markers(names);
    if (expected.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return scan()
        .thenApply(copies -> {
          if (!markers(names).equals(expected)) {
            throw EngineException.unreachable("the home of a volume changed");
          }
          return claimsOn(names)
              .map(claim -> VolumeCheck.of(claim, copies))
              .flatMap(check -> check.problem().stream())
              .findFirst();
        });
  }

  private List<Marker> markers(Collection<String> names) {
    return claimsOn(names).map(VolumeClaim::marker).toList();
  }

  private Stream<VolumeClaim> claimsOn(Collection<String> names) {
    return names.stream()
        .flatMap(name -> Stream.ofNullable(claims.getOrDefault(name, withdrawn.get(name))));
  }

  private List<VolumeCheck> checks(SortedMap<String, VolumeCopy> copies) {
    return claims.values().stream().map(claim -> VolumeCheck.of(claim, copies)).toList();
  }

  /// Completes on the loop, when a scan that began after this call has been reported.
  CompletableFuture<SortedMap<String, VolumeCopy>> scan() {
    var result = new CompletableFuture<SortedMap<String, VolumeCopy>>();
    waiting.add(result);
    beginScan();
    return result;
  }

  private void scanSoon() {
    if (waiting.isEmpty()) {
      var _ = scan();
    }
  }

  private void beginScan() {
    if (isScanning || isStopped || waiting.isEmpty()) {
      return;
    }
    isScanning = true;
    timer.ifPresent(EventLoop.Timer::cancel);
    var callers = List.copyOf(waiting);
    waiting.clear();
    // A later claim may name a round that was recorded after the engine made its list.
    var known = List.copyOf(claims.values());
    var _ =
        engine
            .list()
            .thenComposeAsync(copies -> marked(known, copies), loop)
            .thenApply(copies -> VolumeCheck.compared(known, copies))
            .thenComposeAsync(this::identified, loop)
            .whenCompleteAsync(
                (copies, error) -> {
                  isScanning = false;
                  if (!isStopped) {
                    if (error == null) {
                      scanned(copies, callers);
                    } else {
                      failed(EngineCalls.cause(error), callers);
                    }
                    beginScan();
                  }
                },
                loop);
  }

  private void failed(EngineException error, List<? extends CompletableFuture<?>> callers) {
    timer = Optional.of(loop.schedule(SCAN_RETRY, this::scanSoon));
    var message = "cannot list volumes: " + error.getMessage();
    LOG.log(isFailing ? Level.DEBUG : Level.WARNING, message);
    isFailing = true;
    var failure = EngineException.unreachable(message);
    callers.forEach(caller -> caller.completeExceptionally(failure));
  }

  /// Asks for the engine's id after each list that is to be reported, so that a list of an engine
  /// that has lost its data never comes with the earlier id.
  private CompletableFuture<SortedMap<String, VolumeCopy>> identified(
      SortedMap<String, VolumeCopy> copies) {
    if (reported.equals(Optional.of(copies))) {
      return CompletableFuture.completedFuture(copies);
    }
    return engine
        .engineId()
        .thenApplyAsync(
            id -> {
              engineId = id;
              return copies;
            },
            loop);
  }

  /// Writes the markers that are due, and lists again if there were any.
  ///
  /// @param known the claims from before the list; a later one has its own scan
  private CompletableFuture<SortedMap<String, VolumeCopy>> marked(
      List<VolumeClaim> known, SortedMap<String, VolumeCopy> copies) {
    var writes =
        checks(copies).stream()
            .filter(check -> check.needsMarker() && known.contains(check.claim()))
            .map(check -> mark(check.claim(), check.copy().orElseThrow()))
            .toArray(CompletableFuture<?>[]::new);
    return writes.length == 0
        ? CompletableFuture.completedFuture(copies)
        : CompletableFuture.allOf(writes).thenCompose(_ -> engine.list());
  }

  /// A volume that cannot be marked, as on a full disk, is still used. The next scan tries again.
  private CompletableFuture<Void> mark(VolumeClaim claim, VolumeCopy own) {
    return engine
        .mark(claim.name(), claim.marker(), RoundRules.marked(claim, own))
        .exceptionally(error -> {
          var cause = EngineCalls.cause(error);
          if (cause.kind() == EngineException.Kind.UNREACHABLE) {
            throw cause;
          }
          LOG.log(
              Level.WARNING, "cannot mark volume " + claim.name() + ": " + Failures.message(cause));
          return null;
        });
  }

  private void scanned(
      SortedMap<String, VolumeCopy> copies,
      List<CompletableFuture<SortedMap<String, VolumeCopy>>> callers) {
    timer = Optional.of(loop.schedule(SCAN_PERIOD, this::scanSoon));
    isFailing = false;
    if (storeFailures > 0 && storeFailures < STORE_ATTEMPTS_MAX) {
      readCopyStore();
    }
    for (var check : checks(copies)) {
      if (check.isMarked()) {
        claims.put(check.claim().name(), asMarked(check.claim()));
      }
    }
    if (hasConnected && !reported.equals(Optional.of(copies))) {
      reported = Optional.of(copies);
      sender.accept(
          new AgentMessage.Volumes(
              ++reportsSent, copies, engineId, rounds.orElse(List.of()), rounds.isPresent()));
    }
    callers.forEach(caller -> caller.complete(copies));
  }
}
