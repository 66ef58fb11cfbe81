package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import skep.cluster.agent.CopyWorker;
import skep.core.SampleRecords;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.CopyJob.CopyOutcome;
import skep.protocol.model.CopyJob.ReplacedData;

/// The copier of one daemon. Each job has two steps, between which its host may die. Unlike the
/// real one it does not refuse while containers run, so that the leader's and the agent's own
/// checks are tested.
record SimCopier(SimCluster cluster, SimCluster.Host host, SimLoop loop, Random random)
    implements CopyWorker {
  static final Duration STEADY_STEP = Duration.ofMillis(400);
  private static final String ASIDE = "aside-";

  /// @param records of the source, by volume
  /// @param isFinal whether a move's last round has made the copy
  record Manifest(SortedMap<String, List<VolumeRound>> records, boolean isFinal) {}

  @Override
  public CompletableFuture<List<VolumeRound>> rounds() {
    return CompletableFuture.completedFuture(
        host.manifests.keySet().stream().flatMap(id -> rounds(host, id).stream()).toList());
  }

  private static List<VolumeRound> rounds(SimCluster.Host on, String id) {
    return Optional.ofNullable(on.copyStore.containsKey(id) ? on.manifests.get(id) : null).stream()
        .flatMap(it -> it.records().values().stream())
        .flatMap(record -> RoundRules.last(record, id).stream())
        .toList();
  }

  @Override
  public CopyAttempt start(CopyJob job) {
    var outcome = new CompletableFuture<CopyOutcome>();
    var isCancelled = new AtomicBoolean();
    later(() -> {
      var error = refusal(job);
      if (error.isPresent()) {
        outcome.complete(CopyOutcome.failed(job, error.get()));
        return;
      }
      var instant = loop.now();
      var read = begin(job);
      var manifest = record(job);
      later(() -> {
        var late = isCancelled.get() ? Optional.of("cancelled") : refusal(job);
        if (late.isEmpty()) {
          finish(job, read, manifest);
        }
        outcome.complete(
            new CopyOutcome(job.id(), late.orElse(""), Optional.of(instant), replaced(job)));
      });
    });
    return new CopyAttempt(outcome, () -> isCancelled.set(true));
  }

  private void later(Runnable step) {
    var delay = Duration.ofMillis(random.nextInt(random.nextInt(6) == 0 ? 15_000 : 1_500));
    loop.schedule(host.isCopierSteady ? STEADY_STEP : delay, step);
  }

  private SimCluster.Host target(CopyJob job) {
    return cluster.hosts().values().stream()
        .filter(each -> SimCluster.nodeId(each.name).equals(job.copy().nodeId()))
        .findFirst()
        .orElseThrow();
  }

  private Optional<String> refusal(CopyJob job) {
    var target = target(job);
    if (!host.isCopierSteady && random.nextInt(6) == 0) {
      return Optional.of("input/output error");
    }
    if (target.isCopyStoreFull && job.action() != CopyAction.DROP) {
      return Optional.of("no space left on device");
    }
    if (job.action() == CopyAction.INSTALL) {
      return host.copyStore.containsKey(job.copy().id()) || hasMarkers(job)
          ? Optional.empty()
          : Optional.of("no such copy");
    }
    if (job.action().isRound() && !hasMarkers(job)) {
      return Optional.of("not the current data");
    }
    if (!target.isRunning() || !cluster.network().areConnected(host.name, target.name)) {
      return Optional.of("connection lost");
    }
    var stored = rounds(target, job.copy().id());
    return job.action().isRound()
        ? job.volumes().keySet().stream()
            .flatMap(name ->
                RoundRules.refusal(stored, name, volume(name), RoundRules.known(job)).stream())
            .findFirst()
        : RoundRules.dropRefusal(job, stored);
  }

  private VolumeCopy volume(String name) {
    return Objects.requireNonNull(host.engine.disk.get(name));
  }

  private void mark(String name, Marker marker, List<VolumeRound> record) {
    host.engine.disk.put(
        name, new VolumeCopy(Storage.LOCAL, Optional.of(marker), false, record, false));
  }

  /// The home records a round in the first step, and the copy commits it in the second.
  private Manifest record(CopyJob job) {
    var records = new TreeMap<String, List<VolumeRound>>();
    if (job.action().isRound() && job.action() != CopyAction.LIVE_ROUND) {
      job.volumes()
          .forEach((name, marker) -> {
            var next = RoundRules.counted(name, volume(name), job.copy().id(), loop.now());
            mark(name, marker, next);
            records.put(name, next);
          });
    }
    return new Manifest(records, job.action() == CopyAction.FINAL_ROUND);
  }

  private List<ReplacedData> replaced(CopyJob job) {
    return host.copyStore.entrySet().stream()
        .filter(copy -> job.action() == CopyAction.INSTALL && copy.getKey().startsWith(ASIDE))
        .map(copy -> new ReplacedData(copy.getKey(), List.copyOf(copy.getValue().keySet())))
        .toList();
  }

  private boolean hasMarkers(CopyJob job) {
    return job.volumes().entrySet().stream()
        .allMatch(each ->
            Optional.ofNullable(host.engine.disk.get(each.getKey()))
                .flatMap(VolumeCopy::marker)
                .equals(Optional.of(each.getValue())));
  }

  /// @return what a round has read
  private SortedMap<String, Long> begin(CopyJob job) {
    var old = new TreeMap<>(host.content);
    old.keySet().retainAll(job.volumes().keySet());
    if (job.action() == CopyAction.INSTALL
        && host.copyStore.containsKey(job.copy().id())
        && !old.isEmpty()) {
      host.copyStore.put(ASIDE + job.id(), old);
    }
    var read = new TreeMap<String, Long>();
    for (var name : job.volumes().keySet()) {
      read.put(name, host.content.getOrDefault(name, 0L));
      if (job.action() == CopyAction.INSTALL && host.copyStore.containsKey(job.copy().id())) {
        host.engine.disk.put(name, SampleRecords.volumeCopy(Storage.LOCAL));
        host.content.remove(name);
      }
    }
    return read;
  }

  private void finish(CopyJob job, SortedMap<String, Long> read, Manifest manifest) {
    var id = job.copy().id();
    switch (job.action()) {
      case LIVE_ROUND, PULL -> {}
      case FROZEN_ROUND, FINAL_ROUND -> {
        target(job).copyStore.put(id, read);
        target(job).manifests.put(id, manifest);
        target(job).onCopy.run();
      }
      case DROP -> host.copyStore.remove(id);
      case INSTALL ->
          Objects.<Map<String, Long>>requireNonNullElse(host.copyStore.remove(id), Map.of())
              .forEach((name, value) -> {
                var marker = Objects.requireNonNull(job.volumes().get(name));
                host.content.put(name, value);
                var moved =
                    Optional.ofNullable(host.manifests.get(id))
                        .filter(Manifest::isFinal)
                        .map(it -> it.records().get(name));
                mark(name, marker, RoundRules.begun(name, marker, moved.orElse(List.of())));
              });
    }
  }
}
