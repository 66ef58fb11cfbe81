package skep.cluster.data.backups;

import static skep.cluster.data.backups.IsolatedContainers.path;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers.ScratchMount;
import skep.model.BackupResult;
import skep.model.BackupVerification.VerifyJob;
import skep.model.Limits;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.text.Failures;

/// Verifies the newest snapshot. The scratch space is a copy that is never committed: the copier
/// deletes it when its lease ends, also by the daemon's death, or else at its own next start.
record TrialRestore(VolumeCopier copier, IsolatedContainers containers) {
  /// Blocks; an interrupt cancels it.
  ///
  /// @param steps hears what it is doing
  BackupResult run(BackupOrder order, VerifyJob job, Consumer<String> steps) {
    var restic = new Restic(copier, order.access(), steps);
    var result = order.run().failed("");
    try {
      steps.accept("opening the repository");
      var snapshot = restic.withSize(newest(restic.snapshots(), order));
      result =
          result
              .withTakenAt(Optional.of(snapshot.takenAt()))
              .withSnapshot(BackupSnapshot.shortId(snapshot.id()))
              .withVolumes(snapshot.volumes())
              .withIsDump(snapshot.isDump())
              .withSizeBytes(snapshot.sizeBytes().orElseThrow());
      try (var scratch = copier.create("verify-" + UUID.randomUUID(), result.sizeBytes())) {
        var model = order.access().model();
        boolean isLoaded = snapshot.isDump() && order.run().plan().loadCommand().isPresent();
        if (model.isEmpty() && (isLoaded || !job.plan().command().isEmpty())) {
          throw new IOException("its service is gone");
        }
        var verb = isLoaded ? "loading" : "restoring";
        steps.accept("%s snapshot %s into scratch space".formatted(verb, result.snapshot()));
        if (isLoaded) {
          containers.load(model.orElseThrow(), restic, snapshot, scratch);
        } else {
          restic.restore(snapshot, scratch);
        }
        boolean hasFiles = isLoaded || !snapshot.isDump();
        for (var name : hasFiles ? snapshot.volumes() : List.of(Restic.DUMP_FILE)) {
          var _ = path(scratch, name);
        }
        MountedFiles.requireWhole(scratch, order);
        if (!job.plan().command().isEmpty()) {
          steps.accept("running the command");
          var mounts = mounts(job, snapshot.volumes(), hasFiles, scratch);
          containers.check(model.orElseThrow(), job.plan(), mounts, scratch);
        }
      }
      return result;
    } catch (IOException | EngineException e) {
      var which = result.snapshot().isEmpty() ? "" : "snapshot " + result.snapshot() + ": ";
      return result.withError(Limits.shortened(which + Failures.message(e), Limits.TASK_TEXT_MAX));
    }
  }

  /// Another swarm's snapshot says nothing about this swarm's backups, and a plan's command fits
  /// only the plan's kind of content.
  private static BackupSnapshot newest(List<BackupSnapshot> all, BackupOrder order)
      throws IOException {
    boolean isDump = !order.run().plan().command().isEmpty();
    return all.reversed().stream()
        .filter(
            each -> each.swarm().equals(order.swarm()) && each.volumes().contains(order.volume()))
        .filter(each -> !order.run().isPlanned() || each.isDump() == isDump)
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                "repository %s has no backup of volume %s by this swarm"
                    .formatted(order.access().repository().location(), order.volume())));
  }

  /// Returns the mounts for the verification command. A dump without a load command is mounted at
  /// `/dump`, and the command gets an empty volume into which it can load the dump.
  private static List<ScratchMount> mounts(
      VerifyJob job, List<String> volumes, boolean hasFiles, CopyDirectory scratch)
      throws IOException {
    var mounts = new ArrayList<ScratchMount>();
    for (var mount : job.mounts()) {
      if (volumes.contains(mount.volume())) {
        var part = mount.volume() + (mount.subpath().isEmpty() ? "" : "/" + mount.subpath());
        var source = hasFiles ? Optional.of(path(scratch, part)) : Optional.<String>empty();
        mounts.add(new ScratchMount(source, mount.target(), false));
      }
    }
    if (!hasFiles) {
      var dump = Optional.of(path(scratch, Restic.DUMP_FILE));
      mounts.add(new ScratchMount(dump, "/" + Restic.DUMP_FILE, false));
      Programs.shell(scratch::run, "chmod a+r " + Restic.DUMP_FILE, InputStream.nullInputStream());
    }
    return mounts;
  }
}
