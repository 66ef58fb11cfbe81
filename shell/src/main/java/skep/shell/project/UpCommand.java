package skep.shell.project;

import static skep.shell.command.Command.Option.flag;

import java.util.ArrayList;
import java.util.List;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.project.stack.FileFaults;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpPlan;
import skep.project.up.UpStep;
import skep.project.up.UpTarget;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandResult;
import skep.shell.command.ReleaseReport;
import skep.shell.service.ConvergenceWait;
import skep.shell.service.KeptContainers;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.shell.waits.ClusterWaits;
import skep.text.Value;

/// `skep up`: builds a Compose project, sends its images and files, deploys it and prints its URLs.
public final class UpCommand {
  private UpCommand() {}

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
                "Do not ask about the files to deploy, or about a failed release's images"))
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
            flag("--build", "", "Build images (the default)"),
            UpFlags.CANARY_SHARE,
            flag("--detach", "-d", "Do not follow the logs (the default)"),
            ClusterWaits.FLAG,
            StackDeploy.INTERRUPT,
            Option.value(
                "--progress",
                "string",
                "auto: a live table on a terminal; plain: a line for each change, and all output of builds"),
            ProjectFlags.DIRECTORY,
            flag("--reset", "", "Drop what was set by command and is not in the files"),
            Option.many("--send", "Also send the files at this path that git does not track"),
            flag("--wait", "", "Wait until the services run (the default)"),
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

  private static Exit run(CommandContext context, Arguments arguments) {
    if (arguments.isOn("--exit-code") && !arguments.isOn("--dry-run")) {
      throw UserError.usage("--exit-code needs --dry-run", "add --dry-run; nothing was changed");
    }
    var style = arguments.text("--progress");
    return switch (style) {
      case "", "auto" -> context.withLiveTable(arguments, live -> deploy(live, arguments));
      case "plain" -> deploy(context.with(context.console().plain()), arguments);
      default ->
          throw UserError.usage(
              "invalid value \"%s\" for --progress".formatted(style), "use auto or plain");
    };
  }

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
    var run = new UpRun(context, flags);
    var target = open(context, arguments);
    context.result().put("Project", Value.of(target.name().stack()));
    new KeptContainers(context)
        .requireReports(
            target.context().get(ServicesApi.ofStack(CommandProject.of(target).stack())));
    var plans = new ArrayList<UpPlan>();
    var result = run.deploy(target, options, plans::add);
    // The rows of the builds end here. The rollout has rows only for services that change.
    context.console().table().ifPresent(table -> table.show(List.of()));
    result.ifPresent(
        it ->
            ClusterWaits.ofServices(context.api(), it.specs().services().keySet())
                .ignoreIfAsked(arguments));
    if (result.isEmpty()) {
      return endDryRun(context, arguments, plans.getLast());
    } else if (arguments.isOn("--no-wait")) {
      return Exit.OK;
    }
    var exit = run.await(result.get(), WaitGoal.verdict());
    if (exit != Exit.OK) {
      return exit;
    }
    target.afterRollout(result.get().changes());
    return ProjectUrls.print(
        context.through(target.context()),
        UpRun.withTimeout(arguments, flags.timeout()),
        result.get().specs(),
        result.get().changes().deployment(),
        options.visitors().urlTimeout());
  }

  /// A dry run builds, pulls and restores nothing, so such a step counts as a change.
  private static Exit endDryRun(CommandContext context, Arguments arguments, UpPlan plan) {
    var changes = plan.stack().map(stack -> stack.changes().changes());
    var services = new ArrayList<>(changes.stream().flatMap(ReleaseReport::services).toList());
    boolean mayChange = changes.map(ReleaseReport::hasChanges).orElse(true);
    for (var step : plan.steps()) {
      switch (step) {
        case UpStep.Restart(var restarts, _) -> services.addAll(restarts.services().keySet());
        case UpStep.TakeDown down -> down.services().forEach(it -> services.add(it.name()));
        case UpStep.BuildImages _,
            UpStep.FetchImages _,
            UpStep.ChangeSite _,
            UpStep.RemoveNetwork _ ->
            mayChange = true;
        default -> {}
      }
    }
    new ReleaseReport(context).dryRun(services.stream());
    boolean isPending = mayChange || !services.isEmpty();
    return isPending && arguments.isOn("--exit-code") ? Exit.CHANGES_PENDING : Exit.OK;
  }

  private static UpTarget open(CommandContext context, Arguments arguments) {
    var given = CommandProject.options(context, arguments, arguments.positionals());
    try {
      try {
        return CommandProject.target(context, arguments, given);
      } catch (ApiException | UnreachableException e) {
        // Faults of the files are reported also without a swarm.
        var _ = ComposeApp.read(given, !arguments.isOn("--no-deps"));
        throw e;
      }
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }
}
