package skep.shell.volume;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.BackupResult;
import skep.project.volume.BackupClient;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Failure;

/// Backs up and verifies several volumes, one after the other. A failure is shown at once, and does
/// not stop the others. Used for one command.
public final class BackupRound {
  private final CommandContext context;
  private final SortedMap<String, String> options;
  private final Set<String> tried = new TreeSet<>();
  private final Set<String> failed = new TreeSet<>();
  private final Map<String, BackupResult> made = new LinkedHashMap<>();

  /// @param options of the repository; empty: each volume's plan
  public BackupRound(CommandContext context, SortedMap<String, String> options) {
    this.context = context;
    this.options = options;
  }

  /// @param owner finds the volume whose backup holds this one; each is backed up once
  /// @param outlastsInterrupt false if the caller cancels the backup then
  public void backUp(String volume, Supplier<String> owner, boolean outlastsInterrupt) {
    attempt(
        "back up",
        volume,
        () -> {
          var client = new BackupClient(context, owner.get());
          if (tried.add(client.volume())) {
            context.warn("Backing up " + client.volume());
            var wait =
                outlastsInterrupt
                    ? new BackupWait(client, "backup")
                    : new BackupWait(client, "backup", Optional.empty());
            made.put(client.volume(), VolumeBackupCommands.toRepository(wait, options));
          }
        });
  }

  /// Verifies the backups that were made.
  public void verify() {
    for (var volume : made.keySet()) {
      context.warn("Verifying " + volume);
      attempt(
          "verify", volume, () -> VolumeVerify.verify(new BackupClient(context, volume), options));
    }
  }

  public boolean hasBackup() {
    return !made.isEmpty();
  }

  /// Whether one of the backups that were made holds the volume.
  public boolean holds(String volume) {
    return made.values().stream().anyMatch(result -> result.volumes().contains(volume));
  }

  public Exit exit() {
    if (failed.isEmpty()) {
      return Exit.OK;
    }
    return failed.containsAll(made.keySet()) ? Exit.FAILED : Exit.PARTLY_FAILED;
  }

  private void attempt(String verb, String volume, Runnable step) {
    try {
      step.run();
    } catch (UserError e) {
      if (e.exit() == Exit.INTERRUPTED) {
        throw e;
      }
      fail(volume, Failure.of(e));
    } catch (ApiException e) {
      if (Exit.of(e) == Exit.NO_LEADER) {
        throw e;
      }
      var text = "cannot %s volume %s: %s".formatted(verb, volume, ApiException.reason(e));
      fail(volume, new Failure(Exit.FAILED, text, e.hint().orElse(""), false));
    }
  }

  private void fail(String volume, Failure failure) {
    failed.add(volume);
    failure.show(context.console(), false);
  }
}
