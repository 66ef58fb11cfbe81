package skep.shell.project;

import static skep.shell.command.Command.Option.flag;

import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.project.up.UpOptions;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpResult;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandResult;
import skep.shell.service.ConvergenceWait;
import skep.shell.service.KeptContainers;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.shell.waits.ClusterWaits;

/// Defines `skep up`, which builds a Compose project, sends its images and files to the swarm,
/// deploys the project and prints its URLs.
///
/// The shell finds [#command] in its command table, parses the command line and calls [#run]. This
/// class turns the flags into [UpOptions] and passes them to [UpRun], which does the work.
///
/// Rules:
///
/// - This class contains only what is particular to `skep up`. Code that `skep compose up` needs
///   too belongs in [UpRun].
/// - After the leader has accepted the deployment, the command waits for the deployment's verdict.
///   With `--no-wait` the command exits at once, and the rollout continues on the leader.
/// - The command prints the URLs only after a successful wait.
public final class UpCommand {
  private UpCommand() {}

  /// Returns the entry of `skep up` in the command table. The parser, the help page, the manual
  /// page and the completions are all derived from this entry. `compose up` and `compose create`
  /// inherit each of its flags, unless their calls of `ComposeUp.withFlagsOfUp` leave the flag out.
  public static Command command() {
    return Command.of("up", "Build and deploy the Compose project in this directory")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            UpFlags.BUILD_ON,
            UpFlags.CANARY,
            flag("--dry-run", "", "Show the plan, and build and change nothing"),
            ComposeFlags.ENV_FILE,
            flag(
                "--exit-code", "", "With --dry-run: exit with 10 if something would or may change"),
            ProjectFlags.FILE,
            flag("--force-recreate", "", "Replace the tasks of unchanged services too"),
            CommandResult.OF_UP,
            flag("--no-build", "", "Build nothing, and use the existing images"),
            flag("--no-deps", "", "Leave out the dependencies of the named services"),
            flag("--no-wait", "", "Exit without waiting for the services"),
            ComposeFlags.PROFILE,
            ProjectFlags.NAME,
            Option.value(
                "--pull",
                "string",
                "Ask registries for newer images (always, missing, never; default missing)"),
            ConvergenceWait.QUIET,
            flag("--remove-orphans", "", "Remove services that are no longer in the files"),
            UpFlags.TIMEOUT,
            flag(
                "--yes",
                "-y",
                "Do not ask about the directory, the files or the commits to deploy; answers no question about a value or data"))
        .group("Options that answer questions about values", UpFlags.VALUES.toArray(Option[]::new))
        .group(
            "Options for previews and renames",
            Option.value(
                "--images-from",
                "project",
                "Release the images that this project runs; build nothing"),
            UpFlags.KEEP_DATA,
            UpFlags.NO_BACKUPS,
            flag(
                "--share-data",
                "",
                "Let this copy of a project write another copy's volumes and paths"),
            UpFlags.START_EMPTY)
        .group(
            "Options for projects that run in place",
            UpFlags.IN_PLACE,
            UpFlags.MOVABLE,
            UpFlags.NO_IN_PLACE,
            UpFlags.USE_DIRECTORY)
        .group(
            "Options for restoring from backups",
            UpFlags.EMPTY_VOLUME,
            flag(
                "--restore",
                "",
                "First restore the volumes, secrets and variables that the swarm lacks"),
            Option.value(
                "--restore-at",
                "string",
                "With --restore: use the last snapshots up to a time, or a duration ago (36h)"),
            Option.value(
                "--restore-from",
                "string",
                "With --restore: ID of the swarm that made the backups"),
            Option.many(
                "--restore-member",
                "With --restore: fill this service of a cluster; it must become the primary"),
            Option.many("--restore-skip", "With --restore: leave this volume or value as it is"))
        .group(
            "Other options",
            flag("--build", "", "Build images (the default)").withoutEffect(),
            UpFlags.CANARY_SHARE,
            flag("--detach", "-d", "Do not follow the logs (the default)").withoutEffect(),
            ClusterWaits.FLAG,
            StackDeploy.INTERRUPT,
            Option.value(
                "--progress",
                "string",
                "auto: a live table on a terminal; plain: a line for each change, and all output of builds"),
            ProjectFlags.DIRECTORY,
            flag(
                "--reset",
                "",
                "Drop the services' settings that were set by command and are not in the files"),
            Option.many(
                "--send", "Send this path as it is here, with the files that git does not track"),
            flag("--wait", "", "Wait until the services run (the default)").withoutEffect(),
            StackDeploy.REGISTRY_AUTH)
        .lacks("--abort-on-container-exit! --renew-anon-volumes! --scale --watch!")
        .examples(
            "skep up",
            "skep up --dry-run",
            "skep up --build-on worker1",
            "skep up --canary 2m",
            "skep up -f compose.yaml -f production.yaml -p shop")
        .deploysProject()
        .runs(UpCommand::run);
  }

  /// Deploys the project with the output style that `--progress` selects.
  private static Exit run(CommandContext context, Arguments arguments) {
    var style = arguments.text("--progress");
    return switch (style) {
      case "", "auto" -> context.withLiveTable(arguments, live -> deploy(live, arguments));
      case "plain" -> deploy(context.with(context.console().plain()), arguments);
      default ->
          throw UserError.usage(
              "invalid value \"%s\" for --progress".formatted(style), "use auto or plain");
    };
  }

  /// Deploys the project and, unless `--no-wait` is given, waits for the result.
  private static Exit deploy(CommandContext context, Arguments arguments) {
    var flags =
        new UpFlags(
            arguments, context.pacer(), arguments.duration("--timeout"), arguments.isOn("--quiet"));
    var options =
        flags.options(
            context.environment(),
            arguments.positionals(),
            arguments.isOn("--remove-orphans"),
            false,
            ServiceOverrides.none(),
            UpFlags.strictly(arguments));
    var run = UpRun.open(context, flags, arguments.positionals());
    var target = run.target();
    // If the project runs in place (in its own directory on one host), a script may just have
    // changed its containers with plain `docker` commands. Wait until the node has reported those
    // changes, so that the plan is not based on an outdated state.
    new KeptContainers(context)
        .requireReports(
            target.context().get(ServicesApi.ofStack(CommandProject.of(target).stack())));
    boolean isDetached = arguments.isOn("--no-wait");
    if (isDetached && arguments.isOn("--wait")) {
      context.warn("warning: --wait has no effect with --no-wait");
    }
    return run.deploy(options, result -> isDetached ? Exit.OK : awaitRelease(run, options, result));
  }

  /// Waits for the deployment's verdict and, after a success, prints the project's URLs.
  private static Exit awaitRelease(UpRun run, UpOptions options, UpResult result) {
    var exit = run.await(result, WaitGoal.verdict());
    if (exit != Exit.OK) {
      return exit;
    }
    run.target().afterRollout(result.changes());
    return ProjectUrls.print(
        run.context().through(run.target().context()),
        run.waitArguments(),
        result.specs(),
        result.changes().deployment(),
        options.visitors().urlTimeout());
  }
}
