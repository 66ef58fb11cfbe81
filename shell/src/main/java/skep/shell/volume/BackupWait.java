package skep.shell.volume;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.StaleReads;
import skep.common.UserError;
import skep.model.BackupResult;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.project.volume.BackupClient;
import skep.protocol.VolumeBackups.BackupStarted;

/// Starts a run on a volume's node, and shows its steps until it ends.
///
/// @param noun `backup` or `verification`
/// @param ifInterrupted what to tell the user then; empty: the caller does
record BackupWait(BackupClient client, String noun, Optional<String> ifInterrupted) {
  private static final Duration POLL = Duration.ofMillis(300);

  /// An election takes seconds, and the backup continues meanwhile.
  private static final Duration LEADER_WAIT = Duration.ofMinutes(1);

  /// For a run that outlasts an interrupt of the command.
  BackupWait(BackupClient client, String noun) {
    this(
        client,
        noun,
        Optional.of(
            "the %s continues; see `skep volume inspect --pretty %s`"
                .formatted(noun, client.volume())));
  }

  BackupResult run(
      ApiWrite<BackupStarted> start, Function<VolumeBackup, Optional<BackupResult>> lastResult) {
    var context = client.context();
    var started = context.send(start);
    try (var _ = context.pacer().onInterrupt(() -> ifInterrupted.ifPresent(context::warn))) {
      return await(started.runId(), lastResult);
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", ifInterrupted.orElse(""));
    }
  }

  private BackupResult await(
      String runId, Function<VolumeBackup, Optional<BackupResult>> lastResult)
      throws InterruptedException {
    var context = client.context();
    var step = "";
    var answered = context.pacer().now();
    while (true) {
      try {
        VolumeBackup stored = StaleReads.refused(client::stored);
        var result = lastResult.apply(stored).filter(last -> last.runId().equals(runId));
        if (result.isPresent()) {
          return result.get();
        }
        var run = stored.run().filter(each -> each.id().equals(runId));
        var current = run.map(BackupRun::step).orElse(step);
        if (!current.equals(step)) {
          step = current;
          context.warn(step);
        }
        if (run.isPresent()) {
          answered = context.pacer().now();
        }
      } catch (ApiException | UnreachableException _) {
        // Until LEADER_WAIT has passed.
      }
      if (answered.plus(LEADER_WAIT).isBefore(context.pacer().now())) {
        throw new UserError(
            Exit.TIMED_OUT,
            "lost sight of the %s of volume %s".formatted(noun, client.volume()),
            "see `skep volume inspect --pretty %s`".formatted(client.volume()));
      }
      context.pacer().pause(POLL);
    }
  }
}
