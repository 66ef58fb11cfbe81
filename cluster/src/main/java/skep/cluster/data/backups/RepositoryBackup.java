package skep.cluster.data.backups;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import skep.cluster.data.backups.Programs.ProgramSite;
import skep.cluster.data.backups.Restic.ResticSummary;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.engine.TaskStreams;
import skep.core.volumes.RetentionGuard;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupRetention.BackedUpVolume;
import skep.model.Volume.Marker;
import skep.model.VolumeBackup;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.BackupProgress;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.model.Backup;
import skep.spec.ProjectVolume;
import skep.text.Failures;

/// Makes backups to restic repositories.
record RepositoryBackup(
    VolumeCopier copier,
    TemporaryCopies copies,
    TaskStreams streams,
    InstantSource clock,
    Supplier<CompletableFuture<Backup>> state) {
  private static final System.Logger LOG = System.getLogger(RepositoryBackup.class.getName());
  private static final int REMOVED_NAMED_MAX = 20;

  /// Blocks; an interrupt cancels it.
  ///
  /// @param steps hears what it is doing
  BackupProgress run(BackupOrder order, Consumer<String> steps) {
    var run = order.run();
    var restic = new Restic(copier, order.access(), steps);
    Uploaded uploaded;
    try {
      // First, so that wrong credentials freeze nothing.
      steps.accept("opening the repository");
      restic.prepare(order.mayCreate());
      if (order.secrets().isPresent()) {
        steps.accept("storing the project's secrets");
        new SecretSnapshots(restic).store(order.secrets().get(), order);
      }
      uploaded =
          switch (run.plan().method()) {
            case FROZEN -> files(order, restic, steps);
            case LIVE -> live(order, restic, steps);
            case DUMP -> dump(order, restic, steps);
          };
    } catch (PauseExceededException e) {
      return BackupProgress.of(
          run.failed(e.reason()).withMisfitMillis(Optional.of(e.needed().toMillis())));
    } catch (IOException e) {
      var message = Failures.message(e);
      var misfit = Optional.of(0L).filter(_ -> message.contains(VolumeCopier.NO_ROOM));
      return BackupProgress.of(run.failed(message).withMisfitMillis(misfit));
    }
    return run.hasSchedule()
        ? retain(order, restic, uploaded, steps)
        : BackupProgress.of(uploaded.result());
  }

  /// @param volumes as retention compares them
  private record Uploaded(BackupResult result, SortedMap<String, BackedUpVolume> volumes) {
    BackupRetention described() {
      return new BackupRetention(result.snapshot(), result.sizeBytes(), volumes, "", List.of());
    }
  }

  private static BackupProgress retain(
      BackupOrder order, Restic restic, Uploaded uploaded, Consumer<String> steps) {
    var result = uploaded.result();
    var now = uploaded.described();
    var hold = order.previous().flatMap(previous -> RetentionGuard.objection(previous, now));
    var removed = new ArrayList<String>();
    if (hold.isEmpty() && !order.run().plan().keep().isEmpty()) {
      steps.accept("removing old snapshots");
      try {
        restic.forget(
            order,
            each ->
                removed.add(
                    "%s (%s)".formatted(BackupSnapshot.shortId(each.id()), each.takenAt())));
      } catch (IOException e) {
        result = result.withError(Failures.message(e));
      }
    }
    removed.forEach(each ->
        LOG.log(Level.INFO, "retention of volume " + order.volume() + " removed snapshot " + each));
    var named = new ArrayList<>(removed.subList(0, Math.min(removed.size(), REMOVED_NAMED_MAX)));
    if (removed.size() > named.size()) {
      named.add("%d more, named in the node's log".formatted(removed.size() - named.size()));
    }
    return new BackupProgress(
        "", Optional.of(result), Optional.of(now.withHold(hold.orElse("")).withRemoved(named)));
  }

  private Uploaded files(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    steps.accept("copying the data");
    var file = ProjectVolume.hostFile(order.volume());
    if (file.isPresent()) {
      try (var copy = copier.create(TemporaryCopies.BACKUP + UUID.randomUUID(), 0)) {
        var copied = copy.addHostFile(file.get(), order.volume(), order.run().plan().maxPause());
        return upload(order, restic, copy, copied.instant(), _ -> copied.bytes(), steps);
      }
    }
    return copies.withFrozen(
        TemporaryCopies.BACKUP,
        order.run().source(),
        order.run().plan().maxPause(),
        held -> {
          var sizes =
              held.copy().volumes().stream()
                  .collect(Collectors.toMap(CopiedVolume::name, CopiedVolume::bytes));
          return upload(
              order,
              restic,
              held,
              held.copy().instant(),
              name -> sizes.getOrDefault(name, 0L),
              steps);
        });
  }

  /// Backs up a volume in place. The volume's last snapshot is the parent, so that restic reads
  /// only the files that have changed.
  private Uploaded live(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    steps.accept("uploading");
    var markers = order.run().source().markers();
    var site = LiveBackup.site(copier, order.volume(), copier.files(order.volume(), markers));
    var parent =
        restic.snapshots().reversed().stream()
            .filter(it -> it.swarm().equals(order.swarm()) && it.volumes().contains(order.volume()))
            .limit(1)
            .map(it -> "--parent=" + it.id())
            .toList();
    var takenAt = clock.instant();
    ResticSummary draft;
    try {
      draft = restic.draft(site, parent, order.swarm(), takenAt);
    } catch (IOException e) {
      if (parent.isEmpty() || e instanceof InterruptedIOException) {
        throw e;
      }
      // Retry without the parent snapshot, because a damaged parent would fail every later backup.
      draft = restic.draft(site, List.of(), order.swarm(), takenAt);
    }
    // Check the marker again, because a restore or a move may have replaced the files meanwhile.
    var _ = copier.files(order.volume(), markers);
    return published(order, restic, draft, takenAt);
  }

  /// Pipes a dump into restic. restic treats any end of its input as the end of the dump, even
  /// after a crash, so the snapshot stays a draft until the dump is known to be complete.
  /// `--stdin-from-command` needs restic 0.17, and Debian 12 has 0.14.
  private Uploaded dump(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    var run = order.run();
    steps.accept("running the command");
    var takenAt = clock.instant();
    var sealed =
        order.volume().equals(VolumeBackup.OF_SWARM)
            ? Optional.of(SealedState.of(state, order.access()))
            : Optional.<SealedState>empty();
    ProgramSite fed =
        (program, _, out) -> {
          if (sealed.isPresent()) {
            return copier.run(program, new ByteArrayInputStream(sealed.get().bytes()), out);
          }
          try (var output =
              DumpOutput.start(streams, run.source().taskId(), run.plan().command())) {
            var exit = copier.run(program, output, out);
            if (exit.code() == 0) {
              output.requireComplete();
            }
            return exit;
          }
        };
    var draft = restic.draft(fed, Restic.FROM_STDIN, order.swarm(), takenAt);
    var uploaded = published(order, restic, draft, takenAt);
    var warning = sealed.map(SealedState::warning).orElse("");
    return new Uploaded(uploaded.result().withError(warning), uploaded.volumes());
  }

  private static Uploaded published(
      BackupOrder order, Restic restic, ResticSummary draft, Instant takenAt) throws IOException {
    var volumes = volumes(order, _ -> draft.bytes());
    var id = restic.publish(draft, Restic.tags(order, lastGood(order, volumes), false));
    return uploaded(order, takenAt, new ResticSummary(id, draft.bytes()), volumes);
  }

  /// @param diskBytes returns the size of a volume's copy, or of the data that restic has read
  private static SortedMap<String, BackedUpVolume> volumes(
      BackupOrder order, ToLongFunction<String> diskBytes) {
    var source = order.run().source();
    var volumes = new TreeMap<String, BackedUpVolume>();
    for (var name : source.volumes()) {
      var marker = Optional.ofNullable(source.markers().get(name)).map(Marker::id).orElse("");
      volumes.put(name, new BackedUpVolume(marker, diskBytes.applyAsLong(name)));
    }
    return volumes;
  }

  /// A snapshot that may lack data gets a tag, for a restore that no longer has this swarm to ask.
  private static Optional<String> lastGood(
      BackupOrder order, SortedMap<String, BackedUpVolume> volumes) {
    // Only restic knows the total size, and only after the upload.
    var expected = new BackupRetention("", Long.MAX_VALUE, volumes, "", List.of());
    return order
        .previous()
        .flatMap(previous -> RetentionGuard.lastGood(order.run(), previous, expected));
  }

  private static Uploaded upload(
      BackupOrder order,
      Restic restic,
      CopyDirectory directory,
      Instant takenAt,
      ToLongFunction<String> diskBytes,
      Consumer<String> steps)
      throws IOException {
    steps.accept("uploading");
    var volumes = volumes(order, diskBytes);
    var gap = Optional.<IOException>empty();
    try {
      MountedFiles.requireWhole(directory, order);
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      gap = Optional.of(e);
    }
    // One incomplete file does not cost the other data its backup.
    var tags = Restic.tags(order, lastGood(order, volumes), gap.isPresent());
    var summary = restic.backUp(directory::run, List.of("."), order.swarm(), takenAt, tags);
    if (gap.isPresent()) {
      throw gap.get();
    }
    return uploaded(order, takenAt, summary, volumes);
  }

  private static Uploaded uploaded(
      BackupOrder order,
      Instant takenAt,
      ResticSummary summary,
      SortedMap<String, BackedUpVolume> volumes) {
    var run = order.run();
    var result =
        run.failed("")
            .withTakenAt(Optional.of(takenAt))
            .withSnapshot(BackupSnapshot.shortId(summary.snapshot()))
            .withSizeBytes(summary.bytes());
    return new Uploaded(result, volumes);
  }
}
