package skep.cluster.data.backups;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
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
import skep.base.Failures;
import skep.client.BackupCalls.BackupOrder;
import skep.client.BackupCalls.BackupProgress;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.engine.TaskStreams;
import skep.core.volumes.RetentionGuard;
import skep.model.Backup;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupRetention.BackedUpVolume;
import skep.model.Volume.Marker;
import skep.model.VolumeBackup;
import skep.spec.ProjectVolume;

/// Makes backups to restic repositories.
record RepositoryBackup(
    VolumeCopier copier,
    TemporaryCopies copies,
    TaskStreams streams,
    InstantSource clock,
    Supplier<CompletableFuture<Backup>> state) {
  private static final System.Logger LOG = System.getLogger(RepositoryBackup.class.getName());
  private static final int REMOVED_NAMED_MAX = 20;
  private static final String SPOOL =
      "umask 077 && cat >%1$s && wc -c <%1$s".formatted(Restic.DUMP_FILE);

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
        new SecretSnapshots(restic).store(order.secrets().get(), order.swarm());
      }
      uploaded =
          run.plan().command().isEmpty() ? files(order, restic, steps) : dump(order, restic, steps);
    } catch (IOException e) {
      return BackupProgress.of(run.failed(Failures.message(e)));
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
    removed.forEach(
        each ->
            LOG.log(
                Level.INFO, "retention of volume " + order.volume() + " removed snapshot " + each));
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

  /// The output goes to a file first: restic would take any end of its input, even by a crash, for
  /// the end of the dump. `--stdin-from-command` needs restic 0.17, and Debian 12 has 0.14.
  private Uploaded dump(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    var run = order.run();
    steps.accept("running the command");
    try (var spool = copier.create(TemporaryCopies.BACKUP + UUID.randomUUID(), 0)) {
      var takenAt = clock.instant();
      if (order.volume().equals(VolumeBackup.OF_SWARM)) {
        var sealed = SealedState.of(state, order.access());
        long bytes = spool(spool, new ByteArrayInputStream(sealed.bytes()));
        var uploaded = upload(order, restic, spool, takenAt, _ -> bytes, steps);
        return new Uploaded(uploaded.result().withError(sealed.warning()), uploaded.volumes());
      }
      long bytes;
      try (var output = DumpOutput.start(streams, run.source().taskId(), run.plan().command())) {
        bytes = spool(spool, output);
        output.requireComplete();
      }
      return upload(order, restic, spool, takenAt, _ -> bytes, steps);
    }
  }

  /// @return the dump's length
  private static long spool(CopyDirectory directory, InputStream dump) throws IOException {
    return Long.parseLong(Programs.shell(directory::run, SPOOL, dump).strip());
  }

  /// A snapshot that may lack data gets a tag, for a restore that no longer has this swarm to ask.
  ///
  /// @param diskBytes by volume: of its copy, or of the dump
  private static Uploaded upload(
      BackupOrder order,
      Restic restic,
      CopyDirectory directory,
      Instant takenAt,
      ToLongFunction<String> diskBytes,
      Consumer<String> steps)
      throws IOException {
    steps.accept("uploading");
    var run = order.run();
    var volumes = new TreeMap<String, BackedUpVolume>();
    for (var name : run.source().volumes()) {
      var marker = Optional.ofNullable(run.source().markers().get(name)).map(Marker::id).orElse("");
      volumes.put(name, new BackedUpVolume(marker, diskBytes.applyAsLong(name)));
    }
    // Only restic knows the total size, and only after the upload.
    var expected = new BackupRetention("", Long.MAX_VALUE, volumes, "", List.of());
    var lastGood =
        order.previous().flatMap(previous -> RetentionGuard.lastGood(run, previous, expected));
    var gap = Optional.<IOException>empty();
    try {
      MountedFiles.requireWhole(directory, order);
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      gap = Optional.of(e);
    }
    // One incomplete file does not cost the other data its backup.
    var summary = restic.backUp(directory, order, takenAt, lastGood, gap.isPresent());
    if (gap.isPresent()) {
      throw gap.get();
    }
    var result =
        run.failed("")
            .withTakenAt(Optional.of(takenAt))
            .withSnapshot(BackupSnapshot.shortId(summary.snapshot()))
            .withSizeBytes(summary.bytes());
    return new Uploaded(result, volumes);
  }
}
