package skep.data.backups;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import skep.base.Failures;
import skep.client.BackupCalls.BackupOrder;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.data.copier.VolumeCopier;
import skep.data.copier.VolumeCopier.CopyDirectory;
import skep.engine.TaskStreams;
import skep.model.BackupResult;

/// Makes backups to restic repositories.
record RepositoryBackup(
    VolumeCopier copier, TemporaryCopies copies, TaskStreams streams, InstantSource clock) {

  /// Blocks; an interrupt cancels it.
  ///
  /// @param steps hears what it is doing
  BackupResult run(BackupOrder order, Consumer<String> steps) {
    var run = order.run();
    var restic = new Restic(copier, order.access(), steps);
    BackupResult result;
    try {
      // First, so that wrong credentials freeze nothing.
      steps.accept("opening the repository");
      restic.prepare(order.mayCreate());
      result =
          run.plan().command().isEmpty() ? files(order, restic, steps) : dump(order, restic, steps);
    } catch (IOException e) {
      return run.failed(Failures.message(e));
    }
    try {
      if (run.isPlanned() && !run.plan().keep().isEmpty()) {
        steps.accept("removing old snapshots");
        restic.forget(order);
      }
      return result;
    } catch (IOException e) {
      return result.withError(Failures.message(e));
    }
  }

  private BackupResult files(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    steps.accept("copying the data");
    return copies.withFrozen(
        TemporaryCopies.BACKUP,
        order.run().source(),
        order.run().plan().maxPause(),
        held -> upload(order, restic, held, held.copy().instant(), steps));
  }

  /// The output goes to a file first: restic would take any end of its input, even by a crash, for
  /// the end of the dump.
  private BackupResult dump(BackupOrder order, Restic restic, Consumer<String> steps)
      throws IOException {
    var run = order.run();
    steps.accept("running the command");
    try (var spool = copier.create(TemporaryCopies.BACKUP + UUID.randomUUID(), 0)) {
      var takenAt = clock.instant();
      try (var output = DumpOutput.start(streams, run.source().taskId(), run.plan().command())) {
        Programs.shell(spool::run, "umask 077 && cat >" + Restic.DUMP_FILE, output);
        output.requireComplete();
      }
      return upload(order, restic, spool, takenAt, steps);
    }
  }

  private static BackupResult upload(
      BackupOrder order,
      Restic restic,
      CopyDirectory directory,
      Instant takenAt,
      Consumer<String> steps)
      throws IOException {
    steps.accept("uploading");
    var summary = restic.backUp(directory, order, takenAt);
    return order
        .run()
        .failed("")
        .withTakenAt(Optional.of(takenAt))
        .withSnapshot(BackupSnapshot.shortId(summary.snapshot()))
        .withSizeBytes(summary.bytes());
  }
}
