package skep.shell.swarm;

import java.time.Duration;
import java.util.SortedMap;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.model.BackupResult;
import skep.model.VolumeBackup;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.VolumeBackups.BackupStarted;
import skep.shell.command.CommandContext;
import skep.shell.volume.BackupFlags;
import skep.spec.BackupOptions;
import skep.text.ByteSize;

/// `skep swarm backup` without a file. A manager makes the backup, like the dump of a volume.
record RepositoryPlan(CommandContext context) {
  private static final Duration POLL = Duration.ofMillis(300);

  /// @param options the flags without dashes; empty: run the stored plan
  Exit run(SortedMap<String, String> options) {
    if ("off".equals(options.get("schedule"))) {
      if (options.size() > 1 || stored().schedule().isEmpty()) {
        throw UserError.usage("--schedule off needs a schedule to end, and no other flag", "");
      }
      context.send(BackupsApi.removePlan(VolumeBackup.OF_SWARM));
      context.line("the swarm is no longer backed up on a schedule");
      return Exit.OK;
    }
    if (options.isEmpty() && stored().plan().isEmpty()) {
      throw UserError.usage(
          "the swarm has no backup plan", "name a FILE, or a repository with --repo");
    }
    if (!options.isEmpty()) {
      if (BackupFlags.read(options, BackupOptions::plan).repository().isDirectory()) {
        context.warn(
            "warning: the directory is on one of the managers; unless it is a network mount, the backups are lost with that host");
      }
      // It marks the snapshots as dumps.
      options.put("command", "skep swarm backup");
    }
    var request = BackupRequest.of(options, "");
    if (options.containsKey("schedule")) {
      context.send(BackupsApi.storePlan(VolumeBackup.OF_SWARM, request));
      var stored = stored();
      context.line(
          "the swarm is backed up "
              + BackupText.plan(stored.plan().orElseThrow(), stored.nextRun()));
      context.warn("Try it now with `skep swarm backup`.");
      return Exit.OK;
    }
    return await(context.send(BackupsApi.run(VolumeBackup.OF_SWARM, request)));
  }

  Exit resumeRetention() {
    context.send(BackupsApi.resumeRetention(VolumeBackup.OF_SWARM));
    context.line("retention of the swarm's backups resumes with the next scheduled one");
    return Exit.OK;
  }

  private VolumeBackup stored() {
    return context.get(BackupsApi.get(VolumeBackup.OF_SWARM));
  }

  private Exit await(BackupStarted started) {
    var continues = "the backup continues";
    return new Wait(context.pacer(), BackupOptions.DEFAULT_TIMEOUT, POLL)
        .until(
            context,
            continues,
            () -> {
              var stored = stored();
              var result = stored.lastResult().filter(it -> it.runId().equals(started.runId()));
              result.ifPresent(this::show);
              return result.isPresent();
            },
            () -> {
              throw new UserError(Exit.TIMED_OUT, "the backup has not ended", continues);
            });
  }

  private void show(BackupResult result) {
    if (result.takenAt().isEmpty()) {
      throw new UserError(
          Exit.FAILED, "the backup of the swarm failed: " + SafeText.line(result.error()), "");
    }
    context.line(
        "snapshot %s: the swarm's state (%s) in %s"
            .formatted(
                result.snapshot(),
                ByteSize.format(result.sizeBytes()),
                BackupText.destination(result)));
    if (!result.error().isEmpty()) {
      throw new UserError(Exit.PARTLY_FAILED, SafeText.line(result.error()), "");
    }
  }
}
