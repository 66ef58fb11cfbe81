package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import skep.base.Failures;
import skep.client.BackupCalls.BackupOrder;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.ScratchContainers.ScratchMount;
import skep.cluster.engine.ScratchContainers.ScratchSpec;
import skep.model.BackupResult;
import skep.model.BackupVerification.VerifyJob;
import skep.model.Limits;
import skep.text.GoDuration;

/// Verifies the newest snapshot. The scratch space is a copy that is never committed: the copier
/// deletes it when its lease ends, also by the daemon's death, or else at its own next start.
record TrialRestore(
    VolumeCopier copier, Optional<ScratchContainers> containers, InstantSource clock) {
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final int OUTPUT_CHARS_MAX = 400;

  /// Prints the absolute form of a path. A symbolic link in it could lead to the live data.
  private static final String REAL_PATH =
      "path=$(realpath -e -- \"$1\") && test \"$path\" = \"$(realpath -s -- \"$(pwd -P)/$1\")\""
          + " && case $path in \"$(pwd -P)\"/*) printf %s \"$path\" ;; *) exit 1 ;; esac";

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
        steps.accept("restoring snapshot " + result.snapshot() + " into scratch space");
        restic.restore(snapshot.id(), scratch);
        for (var name : snapshot.isDump() ? List.of(Restic.DUMP_FILE) : snapshot.volumes()) {
          var _ = path(scratch, name);
        }
        MountedFiles.requireWhole(scratch, order);
        if (!job.plan().command().isEmpty()) {
          steps.accept("running the command");
          check(job, mounts(job, snapshot, scratch), scratch);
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
        .orElseThrow(
            () ->
                new IOException(
                    "repository %s has no backup of volume %s by this swarm"
                        .formatted(order.access().repository().location(), order.volume())));
  }

  /// A dump is at `/dump`, beside an empty volume to load it into.
  private static List<ScratchMount> mounts(
      VerifyJob job, BackupSnapshot snapshot, CopyDirectory scratch) throws IOException {
    var mounts = new ArrayList<ScratchMount>();
    for (var mount : job.mounts()) {
      if (snapshot.volumes().contains(mount.volume())) {
        var source =
            snapshot.isDump()
                ? Optional.<String>empty()
                : Optional.of(
                    path(
                        scratch,
                        mount.volume() + (mount.subpath().isEmpty() ? "" : "/" + mount.subpath())));
        mounts.add(new ScratchMount(source, mount.target()));
      }
    }
    if (snapshot.isDump()) {
      mounts.add(
          new ScratchMount(Optional.of(path(scratch, Restic.DUMP_FILE)), "/" + Restic.DUMP_FILE));
      Programs.shell(scratch::run, "chmod a+r " + Restic.DUMP_FILE, InputStream.nullInputStream());
    }
    return mounts;
  }

  private static String path(CopyDirectory scratch, String relative) throws IOException {
    var output = new Programs.BoundedOutput();
    var program = Programs.program(Tool.SH, List.of("-c", REAL_PATH, "sh", relative));
    if (scratch.run(program, InputStream.nullInputStream(), output).code() != 0) {
      throw new IOException(relative + " is missing, or a symbolic link");
    }
    return output.text();
  }

  private void check(VerifyJob job, List<ScratchMount> mounts, CopyDirectory scratch)
      throws IOException {
    var engine =
        containers.orElseThrow(() -> new IOException("this node's engine cannot run a command"));
    var command = List.of("sh", "-c", DumpOutput.SHELL, "sh", job.plan().command());
    var spec = new ScratchSpec(job.taskId(), job.serviceId(), command, mounts, job.keptTargets());
    try (var container = engine.start(spec)) {
      var deadline = clock.instant().plus(job.plan().timeout());
      var exit = container.exit();
      while (exit.isEmpty()) {
        if (clock.instant().isAfter(deadline)) {
          throw new IOException(
              "the command did not end within " + GoDuration.format(job.plan().timeout()));
        }
        // The copier refuses to run anything once the disk's reserve is reached.
        Programs.shell(scratch::run, ":", InputStream.nullInputStream());
        Thread.sleep(POLL);
        exit = container.exit();
      }
      if (exit.get().code() != 0) {
        var output = exit.get().output().strip().replaceAll("[\\s\\p{Cc}]+", " ");
        var end = output.substring(Math.max(0, output.length() - OUTPUT_CHARS_MAX));
        throw new IOException(
            "the command exited with code "
                + exit.get().code()
                + (end.isEmpty() ? "" : ": " + end));
      }
    } catch (InterruptedException e) {
      throw Failures.interrupted("the command was cancelled");
    }
  }
}
