package skep.shell.volume;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.model.BackupResult;
import skep.model.BackupResultBuilder;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.VolumeBackup;
import skep.project.volume.BackupClient;
import skep.project.volume.VolumeClient;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.ExportSpec;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.spec.BackupOptions;
import skep.spec.ProjectVolume;
import skep.text.Failures;

/// `skep volume backup`, `restore`, `verify` and `snapshots`.
public final class VolumeBackupCommands {
  private static final List<String> FILE_OPTIONS = List.of("command", "max-pause", "service");

  private VolumeBackupCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("volume backup", "Back up a volume to a tar file or a restic repository")
            .takes(new Positionals("VOLUME [FILE|-]", 1, 2, false))
            .flags(
                BackupFlags.with(
                    flag("--cancel", "", "End the running backup to a repository, or verification"),
                    OldCopyExport.COPY,
                    value(
                        "--command",
                        "string",
                        "Back up the output of this shell command in the task, not the files"),
                    value(
                        "--keep",
                        "RULES",
                        "Scheduled backups to keep, such as daily=7,weekly=4 (default: all)"),
                    value(
                        "--load-command",
                        "string",
                        "Shell command that loads that output from stdin, in a restore"),
                    value(
                        "--max-pause",
                        "duration",
                        "Give up rather than freeze the tasks for longer (default 5s)"),
                    flag(
                        "--resume-retention",
                        "",
                        "Accept that the data has shrunk or was replaced, and let --keep remove snapshots again"),
                    value(
                        "--schedule",
                        "CRON",
                        "Back up at these times, such as '0 3 * * *', and not now; off ends that"),
                    value("--service", "string", "Whose data or task, if there are several"),
                    value(
                        "--timeout",
                        "duration",
                        "Give up a backup to a repository after this time (default 12h)"),
                    value("--timezone", "string", "Time zone of the schedule (default UTC)")))
            .examples(
                "skep volume backup pgdata pgdata.tar",
                "skep volume backup --command 'pg_dumpall -U postgres' pgdata all.sql",
                "skep volume backup --repo /backup --password-secret pw --schedule @daily data",
                "skep volume backup pgdata")
            .changesProject()
            .runs(VolumeBackupCommands::runBackup),
        Command.of("volume restore", "Replace a volume's data with a backup; asks first")
            .takes(new Positionals("VOLUME [FILE|-]", 1, 2, false))
            .flags(
                BackupFlags.with(
                    Confirmation.confirm("volume"),
                    value(
                        "--from",
                        "VOLUME",
                        "Restore only this volume of the backup (default: all, under their names)"),
                    value("--node", "string", "Node that gets the data (default: the home)"),
                    value("--output", "-o", "FILE|-", "Write a dump here, and change nothing"),
                    value("--snapshot", "ID", "Snapshot of the repository (default: the newest)"),
                    Confirmation.YES_EXCEPT_DATA))
            .examples(
                "skep volume restore pgdata pgdata.tar",
                "skep volume restore --snapshot 1a2b3c4d pgdata",
                "skep volume restore --from pgdata --node n3 pgdata-test pgdata.tar")
            .changesProject()
            .runs((context, arguments) -> new VolumeRestore(context, arguments).run()),
        VolumeVerify.command(),
        ResticCommand.command(),
        Command.of("volume snapshots", "List the backups in a restic repository")
            .takes(Positionals.one("VOLUME"))
            .flags(
                BackupFlags.with(
                    flag("--all", "-a", "Also those of other volumes"),
                    OutputFlags.FORMAT,
                    value("--node", "string", "Node that reads the repository (default: the home)"),
                    flag("--quiet", "-q", "Only display IDs")))
            .examples("skep volume snapshots pgdata")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(VolumeBackupCommands::runSnapshots));
  }

  private static Exit runBackup(CommandContext context, Arguments arguments) {
    if (arguments.has(OldCopyExport.COPY.name()) && !arguments.isOn("--resume-retention")) {
      return new OldCopyExport(context, arguments).run();
    }
    var client = new BackupClient(context, arguments.positional(0));
    var options = BackupFlags.given(arguments, BackupOptions.NAMES);
    if (arguments.isOn("--resume-retention")) {
      return resumeRetention(client, arguments);
    }
    if (arguments.positionals().size() > 1) {
      var others = new ArrayList<>(BackupOptions.NAMES);
      others.removeAll(FILE_OPTIONS);
      others.add("cancel");
      BackupFlags.refuse(arguments, others, "with a FILE");
      return toFile(client, new BackupDownload(context, arguments.positional(1)), options);
    }
    boolean isOff = arguments.text("--schedule").equals("off");
    if (arguments.isOn("--cancel") || isOff) {
      var others = new ArrayList<>(BackupOptions.NAMES);
      others.remove(arguments.isOn("--cancel") ? "" : "schedule");
      BackupFlags.refuse(arguments, others, isOff ? "with --schedule off" : "with --cancel");
      client.stored();
      context.send(
          isOff ? BackupsApi.removePlan(client.volume()) : BackupsApi.cancel(client.volume()));
      context.line(
          (isOff
                  ? "%s has no backup schedule now; its snapshots stay"
                  : "cancelled the backup of %s")
              .formatted(client.volume()));
      return Exit.OK;
    }
    if (!options.isEmpty()) {
      if (!options.containsKey("repo")) {
        throw UserError.usage(
            "--%s needs a FILE or --repo".formatted(options.firstKey()),
            "without any flag, the stored plan runs; a new plan needs all of its flags");
      }
      BackupFlags.read(options, BackupOptions::plan);
    }
    client.stored();
    if (options.containsKey("schedule")) {
      return schedule(client, options);
    }
    toRepository(
        new BackupWait(options.isEmpty() ? client.planOwner() : client, "backup"), options);
    return Exit.OK;
  }

  private static Exit resumeRetention(BackupClient client, Arguments arguments) {
    if (arguments.positionals().size() > 1) {
      throw UserError.usage("--resume-retention cannot be used with a FILE", "");
    }
    BackupFlags.refuse(arguments, BackupOptions.NAMES, "with --resume-retention");
    BackupFlags.refuse(arguments, List.of("cancel", "copy"), "with --resume-retention");
    client.stored();
    var owner = client.planOwner();
    client.context().send(BackupsApi.resumeRetention(owner.volume()));
    client
        .context()
        .line("retention of %s resumes with its next scheduled backup".formatted(owner.volume()));
    return Exit.OK;
  }

  private static Exit schedule(BackupClient client, SortedMap<String, String> options) {
    var context = client.context();
    context.send(BackupsApi.storePlan(client.volume(), BackupRequest.of(options, "")));
    var stored = client.stored();
    var plan = stored.plan().orElseThrow();
    context.line(client.volume() + " is backed up " + BackupText.plan(plan, stored.nextRun()));
    warnOfDirectory(context, plan.repository().isDirectory());
    context.warn("Try it now with `skep volume backup %s`.".formatted(client.volume()));
    return Exit.OK;
  }

  private static void warnOfDirectory(ProjectContext context, boolean isDirectory) {
    if (isDirectory) {
      context.warn(
          "warning: the directory is on the volume's own node; unless it is a network mount, the"
              + " backups are lost with that host");
    }
  }

  /// Makes one backup, and prints its result.
  ///
  /// @param options empty: those of the volume's plan
  static BackupResult toRepository(BackupWait wait, SortedMap<String, String> options) {
    var client = wait.client();
    var context = client.context();
    var start = BackupsApi.run(client.volume(), BackupRequest.of(options, ""));
    var result = wait.run(start, VolumeBackup::lastResult);
    if (result.takenAt().isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "the backup of volume %s failed: %s"
              .formatted(client.volume(), SafeText.line(result.error())),
          result.misfitMillis().map(_ -> advice(wait, result)).orElse(""));
    }
    context.line(BackupText.summary(result));
    warnOfDirectory(context, result.isOnNode() && !options.isEmpty());
    if (!result.error().isEmpty()) {
      throw new UserError(Exit.PARTLY_FAILED, SafeText.line(result.error()), "");
    }
    return result;
  }

  private static String advice(BackupWait wait, BackupResult failed) {
    var client = wait.client();
    var users =
        new VolumeClient(client.context())
            .all().stream()
                .filter(it -> failed.volumes().contains(it.name()))
                .flatMap(it -> it.services().stream())
                .toList();
    var services =
        client.context().get(ServicesApi.list()).stream()
            .map(Service::spec)
            .filter(it -> users.contains(it.name()) && it.rules().usesProjectFiles())
            .toList();
    var stored = client.stored();
    boolean hasFlags = stored.schedule().isPresent() && !stored.isFromLabels();
    return new MisfitAdvice(failed, services).text(!services.isEmpty() && !hasFlags);
  }

  private static Exit toFile(
      BackupClient client, BackupDownload download, SortedMap<String, String> options) {
    var context = client.context();
    if (ProjectVolume.hostFile(client.volume()).isPresent()) {
      throw new UserError(
          Exit.CONFLICT, "a single file is backed up only to a repository", "run `skep backup`");
    }
    var command = BackupFlags.read(options, BackupOptions::command);
    var maxPause = BackupFlags.read(options, BackupOptions::maxPause);
    client.stored();
    var service = Optional.of(options.getOrDefault("service", ""));
    var source =
        context.get(BackupsApi.source(client.volume(), service, Optional.of(!command.isEmpty())));
    var request = new TransferRequest(source.nodeId(), VolumeBackups.EXPORT, Map.of());
    var manifests = new ArrayList<BackupManifest>();
    long size;
    try (var stream = context.api().transfer(request)) {
      size =
          download.write(
              () -> {
                stream.writeText(
                    ModelJson.write(new ExportSpec(source, maxPause.toMillis(), command, "")));
                manifests.add(ModelJson.read(BackupManifest.class, stream.readText()));
                return stream.in();
              },
              command.isEmpty());
    } catch (IOException e) {
      throw BackupClient.failed(
          "the backup of volume %s failed".formatted(client.volume()),
          e,
          download.isPipe() ? "discard the output: it is incomplete" : "no file was written");
    }
    if (!download.isPipe()) {
      var result =
          BackupResultBuilder.builder()
              .destination(String.valueOf(Path.of(download.target()).getFileName()))
              .node(source.node())
              .volumes(source.volumes())
              .takenAt(Optional.of(manifests.getFirst().takenAt()))
              .sizeBytes(size)
              .isDump(!command.isEmpty())
              .build();
      context.line(BackupText.summary(result.withDestination(download.target())));
      note(client, result);
    }
    return Exit.OK;
  }

  private static void note(BackupClient client, BackupResult result) {
    try {
      client.context().send(BackupsApi.noteFile(client.volume(), result));
    } catch (ApiException | UnreachableException e) {
      client
          .context()
          .warn(
              "warning: the file is complete, but the swarm did not note it: "
                  + Failures.message(e));
    }
  }

  private static Exit runSnapshots(CommandContext context, Arguments arguments) {
    var client = new BackupClient(context, arguments.positional(0));
    var options = VolumeRestore.repository(arguments);
    var node = VolumeRestore.reader(client, arguments, options);
    var snapshots =
        client.snapshots(node, options).stream()
            .filter(each -> arguments.isOn("--all") || each.volumes().contains(client.volume()))
            .toList();
    var now = context.pacer().now();
    var zone = context.pacer().zone().getId();
    OutputFlags.list(
        context,
        arguments,
        Listing.of(snapshots)
            .column("ID", each -> BackupSnapshot.shortId(each.id()))
            .column("Time", each -> ScheduleText.time(zone, each.takenAt()))
            .column("Age", each -> BackupText.ago(each.takenAt(), now))
            .column("Content", each -> each.isDump() ? "dump" : "files")
            .column("Volumes", each -> String.join(", ", each.volumes()))
            .column("Retention", each -> each.isPlanned() ? "plan" : "none")
            .column("Swarm", each -> BackupSnapshot.shortId(each.swarm()))
            .time("TakenAt", each -> Optional.of(each.takenAt())));
    return Exit.OK;
  }
}
