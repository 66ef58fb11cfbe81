package skep.shell.backup;

import static skep.shell.command.Command.Option.flag;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.project.env.DeployRights;
import skep.project.origin.OriginGuard;
import skep.project.stack.FileFaults;
import skep.project.volume.BackupClient;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandResult;
import skep.shell.command.Confirmation;
import skep.shell.project.CommandProject;
import skep.shell.project.ProjectFlags;
import skep.shell.volume.BackupFlags;
import skep.shell.volume.BackupRound;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// `skep backup`: `volume backup` and `volume verify` for all volumes of a project.
public final class ProjectBackupCommand {
  private static final Duration PLAN_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PLAN_POLL = Duration.ofMillis(250);

  /// The leader derives the plans from a project's settings within a second of `up`.
  private static final Duration PLAN_WAIT = Duration.ofSeconds(5);

  private static final Duration POLL = Duration.ofMillis(200);

  private ProjectBackupCommand() {}

  public static Command command() {
    var own =
        Stream.of(
            ProjectFlags.FILE,
            ProjectFlags.DIRECTORY,
            ProjectFlags.NAME,
            CommandResult.OF_BACKUP,
            flag("--no-wait", "", "Exit when the last volume's backup has begun"),
            flag("--setup", "", "Ask for a repository, try it, and print the Compose file's lines"),
            flag(
                "--write", "", "Setup: add the lines to the Compose file instead of printing them"),
            flag("--verify", "", "Then restore each backup into scratch space and check it"));
    return Command.of("backup", "Back up the project's volumes, or set that up")
        .takes(Positionals.any("[VOLUME...]"))
        .flags(
            Stream.concat(own, SetupAnswers.FLAGS.stream())
                .sorted(Comparator.comparing(Option::name))
                .toList())
        .examples("skep backup --setup --write", "skep backup", "skep backup --verify data")
        .changesProject()
        .runs(ProjectBackupCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    boolean isSetup = arguments.isOn("--setup");
    if (isSetup && !arguments.positionals().isEmpty()) {
      throw UserError.usage("--setup takes no VOLUME: it covers the whole project", "");
    }
    if (!isSetup) {
      var names = SetupAnswers.FLAGS.stream().map(each -> each.name().substring(2)).toList();
      BackupFlags.refuse(arguments, names, "without --setup");
      BackupFlags.refuse(arguments, List.of("write"), "without --setup");
    }
    if (arguments.isOn("--no-wait")) {
      BackupFlags.refuse(arguments, List.of("setup", "verify"), "with --no-wait");
    }
    var project = open(context, arguments);
    context.result().put("Project", Value.of(project.stack()));
    var user = DeployRights.deployer(context);
    if (user.isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "backups are for administrators, and %s is not one".formatted(user.get().name()),
          "`skep volume ls` shows the last backups");
    }
    var volumes = ProjectVolumes.read(context, project.stack());
    if (arguments.positionals().isEmpty()) {
      volumes.printOmissions(context);
    }
    if (isSetup) {
      if (arguments.isOn("--write") && project.guard().isEmpty()) {
        // With -p, the files here may be those of another project.
        var _ =
            OriginGuard.check(
                context,
                Confirmation.ofOrigin(context, arguments),
                project.stack(),
                project.given());
      }
      var file = new SetupFile(project.name().options());
      return new BackupSetup(context, volumes, file).run(arguments, inFiles(project));
    }
    var planned = withPlans(context, volumes);
    if (!planned.hasPlan()) {
      throw new UserError(
          Exit.CONFLICT,
          "project %s has no backup repository; %s"
              .formatted(
                  project.stack(),
                  hasSettings(inFiles(project))
                      ? "`skep up` applies its " + ProjectBackup.KEY
                      : "`skep backup --setup --write` sets one up"),
          "");
    }
    var round = new BackupRound(context, new TreeMap<>());
    round.backUpAll(
        planned.named(arguments.positionals()),
        volume -> planOwner(context, volume),
        !arguments.isOn("--no-wait"));
    if (arguments.isOn("--verify")) {
      round.verify();
    }
    return round.exit();
  }

  private static CommandProject open(CommandContext context, Arguments arguments) {
    try {
      var project = CommandProject.open(context, arguments, List.of());
      project.name().noteEarlierName();
      if (arguments.isOn("--setup")) {
        FileFaults.refuseHidingFile(project.given());
      }
      return project;
    } catch (ComposeException e) {
      FileFaults.refuseHidingFile(CommandProject.options(context, arguments, List.of()));
      throw new UserError(
          Exit.FAILED,
          String.valueOf(e.getMessage()),
          "outside the project's directory, name the project with -p; `skep swarm backup` backs up the swarm's own state");
    }
  }

  private static Value inFiles(CommandProject project) {
    return ComposeConfig.readLeniently(project.name().options()).complete().get(ProjectBackup.KEY);
  }

  /// A key that only excludes paths has no settings.
  static boolean hasSettings(Value key) {
    return !Set.of(ProjectBackup.EXCLUDE).containsAll(key.fields().keySet());
  }

  private static ProjectVolumes withPlans(CommandContext context, ProjectVolumes first) {
    var volumes = first;
    var deadline = context.pacer().now().plus(PLAN_WAIT);
    while (volumes.hasSettings()
        && !volumes.hasPlan()
        && context.pacer().now().isBefore(deadline)) {
      try {
        context.pacer().pause(POLL);
      } catch (InterruptedException e) {
        throw UserError.interrupted("interrupted", "");
      }
      volumes = ProjectVolumes.read(context, first.stack());
    }
    return volumes;
  }

  /// The volume whose plan covers this one. Before a plan's first backup, only the volumes that
  /// would be backed up together tell.
  private static String planOwner(CommandContext context, VolumeInfo volume) {
    var known = volume.backup().filter(backup -> backup.plan().isPresent());
    if (known.isPresent()) {
      return known.get().volume();
    }
    // The leader stores the plans of a deployment a moment after it.
    try {
      return new Wait(context.pacer(), PLAN_TIMEOUT, PLAN_POLL)
          .found(
              () -> storedOwner(context, volume),
              () -> {
                throw new UserError(
                    Exit.FAILED,
                    "volume %s has no backup repository".formatted(volume.name()),
                    "`skep backup --setup --write` sets one up for the rest of the project");
              });
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  private static Optional<String> storedOwner(CommandContext context, VolumeInfo volume) {
    var source = BackupsApi.source(volume.name(), Optional.empty(), Optional.empty());
    return context.get(source).volumes().stream()
        .filter(name ->
            new BackupClient(context, name)
                .stored()
                .plan()
                .filter(plan -> plan.command().isEmpty())
                .isPresent())
        .findFirst();
  }
}
