package skep.shell.volume;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import skep.client.ApiException;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.BackupResult;
import skep.project.volume.BackupClient;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.text.Value;

/// Backs up and verifies several volumes, one after the other. A failure is shown at once, and does
/// not stop the others. Used for one command.
public final class BackupRound {
  private final CommandContext context;
  private final SortedMap<String, String> options;
  private final Set<String> tried = new TreeSet<>();
  private final Set<String> failed = new TreeSet<>();
  private final Map<String, BackupResult> made = new LinkedHashMap<>();
  private boolean hasRunning;

  /// The elements of `Volumes` in the command's result, by name.
  private final Map<String, Value> rows = new LinkedHashMap<>();

  private enum BackupVerdict {
    UNKNOWN,
    RUNNING,
    SUCCEEDED,
    FAILED
  }

  /// @param options of the repository; empty: each volume's plan
  public BackupRound(CommandContext context, SortedMap<String, String> options) {
    this.context = context;
    this.options = options;
  }

  /// @param outlastsInterrupt false if the caller cancels the backup then
  public void backUp(String volume, boolean outlastsInterrupt) {
    attempt(
        "back up",
        volume,
        () -> {
          var client = new BackupClient(context, volume);
          if (tried.add(client.volume())) {
            context.warn("Backing up " + client.volume());
            report(client.volume(), BackupVerdict.UNKNOWN, row -> row);
            var wait =
                outlastsInterrupt
                    ? new BackupWait(client, "backup")
                    : new BackupWait(client, "backup", Optional.empty());
            var backup = VolumeBackupCommands.toRepository(wait, options);
            made.put(client.volume(), backup);
            report(client.volume(), BackupVerdict.SUCCEEDED, row -> withSnapshot(row, backup));
          }
        });
  }

  /// @param owner finds the volume whose backup holds a given one; each owner is backed up once
  /// @param awaitsLast false to leave the last backup running. The others are always awaited,
  ///   because two at once would block each other's clean-up, or both create the repository
  public void backUpAll(
      List<VolumeInfo> volumes, Function<VolumeInfo, String> owner, boolean awaitsLast) {
    var owners = new LinkedHashSet<String>();
    volumes.forEach(it -> attempt("back up", it.name(), () -> owners.add(owner.apply(it))));
    for (var name : owners) {
      if (awaitsLast || !name.equals(owners.getLast())) {
        backUp(name, true);
      } else {
        attempt("back up", name, () -> begin(new BackupClient(context, name)));
      }
    }
  }

  private void begin(BackupClient client) {
    report(client.volume(), BackupVerdict.UNKNOWN, row -> row);
    context.send(BackupsApi.run(client.volume(), BackupRequest.of(options, "")));
    hasRunning = true;
    report(client.volume(), BackupVerdict.RUNNING, row -> row);
    context.line(
        "the backup of %1$s has begun; see `skep volume inspect --pretty %1$s`"
            .formatted(client.volume()));
  }

  private static Value withSnapshot(Value row, BackupResult backup) {
    return row.with("Includes", Value.ofTexts(backup.volumes()))
        .with("Snapshot", backup.snapshot())
        .with("SizeBytes", backup.sizeBytes())
        .with("TakenAt", backup.takenAt().orElseThrow().toString());
  }

  private void report(String volume, BackupVerdict verdict, UnaryOperator<Value> facts) {
    var first = Value.noFields().with("Name", volume).with("Verified", false);
    var word = verdict.name().toLowerCase(Locale.ROOT);
    rows.put(volume, facts.apply(rows.getOrDefault(volume, first)).with("Verdict", word));
    context.result().put("Volumes", new Value.Items(List.copyOf(rows.values())));
  }

  /// Verifies the backups that were made.
  public void verify() {
    for (var volume : made.keySet()) {
      context.warn("Verifying " + volume);
      attempt(
          "verify",
          volume,
          () -> {
            VolumeVerify.verify(new BackupClient(context, volume), options);
            report(volume, BackupVerdict.SUCCEEDED, row -> row.with("Verified", true));
          });
    }
  }

  /// Whether the repository is known to work: a backup was made, or one failed only because the
  /// data is too large.
  public boolean hasRepository() {
    return !made.isEmpty()
        || tried.stream().anyMatch(it -> new BackupClient(context, it).hasMisfit());
  }

  /// Whether one of the backups that were made holds the volume.
  public boolean holds(String volume) {
    return made.values().stream().anyMatch(result -> result.volumes().contains(volume));
  }

  public Exit exit() {
    if (failed.isEmpty()) {
      return Exit.OK;
    }
    return failed.containsAll(made.keySet()) && !hasRunning ? Exit.FAILED : Exit.PARTLY_FAILED;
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
      fail(volume, new Failure(Exit.of(e), text, e.hint().orElse(""), false));
    }
  }

  private void fail(String volume, Failure failure) {
    failed.add(volume);
    var verdict = failure.exit() == Exit.TIMED_OUT ? BackupVerdict.UNKNOWN : BackupVerdict.FAILED;
    report(volume, verdict, row -> row.with("Error", failure.fullMessage()));
    context.result().fail(failure);
    failure.show(context.console(), false);
  }
}
