package skep.shell.backup;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.UserError;
import skep.core.volumes.BackupLabels;
import skep.project.volume.BackupClient;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.shell.backup.SetupAnswers.RepositoryCredential;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.terminal.Console;
import skep.shell.volume.BackupFlags;
import skep.shell.volume.BackupRound;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.text.Failures;
import skep.text.Value;

/// `skep backup --setup`. It stores no plan: the Compose file is to be the only place that has one.
/// That file's lines are written or printed only once the repository has worked, and nothing else
/// goes to stdout.
record BackupSetup(CommandContext context, ProjectVolumes project, SetupFile file) {
  private static final String MAX_PAUSE = "max-pause";

  /// @param inFiles the backup settings that the project's files have
  Exit run(Arguments arguments, Value inFiles) {
    boolean isRepeated = inFiles.get("repo").isPresent() && !project.hasSettings() && hasMisfit();
    var volumes = unscheduled(ProjectBackupCommand.hasSettings(inFiles) && !isRepeated);
    boolean isWrite = arguments.isOn("--write");
    if (isWrite && !isRepeated) {
      file.check();
    }
    var answers = new SetupAnswers(context, arguments);
    var settings = settings(arguments, answers.repository());
    if (isRepeated && !inFiles.get("repo").text().equals(settings.get("repo"))) {
      throw new UserError(
          Exit.CONFLICT,
          "the Compose file names another repository; nothing was changed",
          "name that one, or remove %s from the file".formatted(ProjectBackup.KEY));
    }
    var needed = RepositoryCredential.of(settings.firstEntry().getValue());
    answers.check(needed);
    var values = new LinkedHashMap<RepositoryCredential, String>();
    needed.forEach(credential -> values.put(credential, answers.credential(credential)));
    if (context.get(NodesApi.list()).size() > 1) {
      settings.put(ProjectBackup.STANDBY, "5m");
    }
    var secrets = new SetupSecrets(context);
    BackupRound round;
    try (var _ = context.pacer().onInterrupt(secrets::close);
        secrets) {
      values.forEach((credential, value) ->
          settings.put(credential.option(), secrets.store(secretName(credential), value)));
      round = backUp(volumes, settings, secrets);
    }
    if (!round.hasRepository()) {
      throw new UserError(
          Exit.FAILED,
          "no backup was made, so nothing is set up",
          "correct the cause and repeat the command; a repository that exists needs its own password");
    }
    round.verify();
    settings.keySet().removeIf(key -> inFiles.get(key).isPresent() && !key.equals(MAX_PAUSE));
    return conclude(BackupSnippet.of(settings), isWrite, round.exit() == Exit.OK);
  }

  private boolean hasMisfit() {
    return project.volumes().stream()
        .anyMatch(it -> new BackupClient(context, it.name()).hasMisfit());
  }

  /// A volume with a schedule of its own keeps it also under the project's settings.
  private List<String> unscheduled(boolean isInFiles) {
    if (isInFiles || project.hasSettings()) {
      throw new UserError(
          Exit.CONFLICT,
          "project %s has %s already; nothing was changed"
              .formatted(project.stack(), ProjectBackup.KEY),
          (project.hasSettings() ? "`skep backup --verify` tries it" : "`skep up` applies it")
              + "; to change it, edit the key in the Compose file and run `skep up`");
    }
    var names =
        project.volumes().stream()
            .filter(volume -> volume.backup().flatMap(BackupInfo::nextRun).isEmpty())
            .map(VolumeInfo::name)
            .toList();
    if (names.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "each volume of project %s has a backup schedule already; nothing was changed"
              .formatted(project.stack()),
          "`skep backup --verify` tries them");
    }
    project.volumes().stream()
        .filter(volume -> !names.contains(volume.name()))
        .forEach(
            volume -> context.warn("note: %s keeps its own schedule".formatted(volume.name())));
    return names;
  }

  private String secretName(RepositoryCredential credential) {
    return ProjectBackup.credentialName(project.stack(), credential.word);
  }

  /// Checked as the leader will check them at `up`. The repository comes first.
  private SequencedMap<String, String> settings(Arguments arguments, String given) {
    var settings = repository(given.replace(BackupSnippet.PROJECT, project.stack()));
    settings.putAll(BackupFlags.given(arguments, List.of("s3-region")));
    settings.put("schedule", "0 3 * * *");
    settings.put("keep", "daily=7,weekly=4");
    settings.putAll(BackupFlags.given(arguments, List.of("schedule", "keep", MAX_PAUSE)));
    settings.put("verify-schedule", "@weekly");
    BackupFlags.read(new TreeMap<>(settings), BackupLabels::checked);
    settings.compute(
        "repo", (_, valid) -> BackupSnippet.location(valid, project.stack(), this::isRepository));
    BackupFlags.read(new TreeMap<>(settings), BackupOptions::repository);
    return settings;
  }

  private SequencedMap<String, String> repository(String location) {
    var settings = new LinkedHashMap<String, String>();
    settings.put("repo", location);
    RepositoryCredential.of(location).forEach(it -> settings.put(it.option(), secretName(it)));
    return settings;
  }

  private boolean isRepository(String location) {
    try {
      BackupOptions.ofFlags(repository(location)).repository();
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private BackupRound backUp(
      List<String> volumes, SequencedMap<String, String> settings, SetupSecrets secrets) {
    var options = new TreeMap<>(settings);
    options.keySet().retainAll(BackupOptions.REPOSITORY_NAMES);
    options.computeIfAbsent(MAX_PAUSE, settings::get);
    var console = context.console();
    var toStderr =
        new Console(console.err(), console.err(), false, console.environment(), console.keyboard());
    var round = new BackupRound(context.with(toStderr), options);
    for (var volume : volumes) {
      if (!round.holds(volume)) {
        secrets.tryOn(volume);
        round.backUp(volume, round.hasRepository());
      }
      if (round.hasRepository()) {
        secrets.keep();
      }
    }
    return round;
  }

  private Exit conclude(String lines, boolean isWrite, boolean isComplete) {
    context.warn(
        "\nKeep the repository's address, password and keys in a password manager: without them,"
            + " nobody can read the backups.");
    if (isWrite) {
      write(lines);
    } else {
      print(lines);
    }
    if (!isComplete) {
      context.warn(
          "warning: not every volume has a verified backup; after `skep up`, correct the errors"
              + " above and run `skep backup --verify`");
    }
    return isComplete ? Exit.OK : Exit.PARTLY_FAILED;
  }

  private void write(String lines) {
    try {
      file.add(lines);
    } catch (UserError e) {
      // The file has changed since the check, or the disk is full. The secrets and backups stay.
      context.console().out().print(lines);
      throw new UserError(
          e.exit(),
          Failures.message(e),
          "the first backup is made; add the printed lines to the Compose file, then run `skep up`");
    }
    context.warn(
        "Added %s to %s. Commit it, and run `skep up` to apply it."
            .formatted(ProjectBackup.KEY, file.name()));
  }

  private void print(String lines) {
    // Before the lines are printed, because stdout may be that file.
    boolean wouldBreak = file.wouldBreakWith(lines);
    context.console().out().print(lines);
    if (wouldBreak) {
      context.warn(
          ("warning: these lines cannot be appended to %s as they are; fit them into the file as"
                  + " a top-level key, then run `skep up`")
              .formatted(file.name()));
    } else if (context.console().isTerminal()) {
      context.warn("\nAdd these lines to the Compose file, then run `skep up`.");
    } else {
      context.warn(
          "Printed %s. Copy these lines into the Compose file, then run `skep up`."
              .formatted(ProjectBackup.KEY));
    }
  }
}
