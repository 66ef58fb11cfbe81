package skep.shell.project;

import static skep.shell.command.Command.Option.flag;

import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.StackSpecs;
import skep.core.volumes.InPlaceVolumes;
import skep.model.Service;
import skep.project.data.MountRecorder;
import skep.project.data.VolumeCensus;
import skep.project.env.DeployRights;
import skep.project.origin.OriginGuard;
import skep.project.stack.FileFaults;
import skep.project.up.KeptChanges;
import skep.project.up.StepExecutor;
import skep.project.up.UpStep;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.service.ConvergenceWait;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.StackRemoval;
import skep.spec.ProjectMount;

/// `skep down`: removes the stack of a Compose project, and keeps its data.
public final class DownCommand {
  /// Its `--timeout` limits the wait, as in skep's other commands.
  public static final Option STOP_TIMEOUT =
      Option.value(
          "--stop-timeout", "-t", "int", "Seconds until SIGKILL, in place of stop_grace_period");

  private DownCommand() {}

  public static Command command() {
    return Command.of("down", "Remove the Compose project in this directory, and keep its data")
        .flags(
            flag("--dry-run", "", "Show what would be removed, and change nothing"),
            ComposeFlags.ENV_FILE,
            ProjectFlags.FILE,
            flag("--no-wait", "", "Exit without waiting for the tasks to end"),
            ComposeFlags.PROFILE,
            ProjectFlags.DIRECTORY,
            ProjectFlags.NAME,
            flag("--remove-orphans", "", "Remove services that are in no file too (default true)")
                .situational(),
            STOP_TIMEOUT,
            ConvergenceWait.TIMEOUT,
            flag("--volumes", "-v", "Refused: delete data with `skep volume rm`"))
        .lacks("--rmi")
        .examples("skep down", "skep down -p shop")
        .deploysProject()
        .runs(DownCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    if (arguments.isOn("--volumes")) {
      throw UserError.usage(
          "skep down never deletes data",
          "run `skep down` without --volumes, then delete the volumes that it lists with `skep volume rm`");
    }
    var timed = StopTimeout.of(arguments, STOP_TIMEOUT.name()).map(it -> it.appliedTo(context));
    try {
      var project = CommandProject.open(context, arguments, List.of());
      var staying = keptOrphans(context, arguments, project);
      requireRights(context, project.stack(), staying, List.of());
      return remove(timed.orElse(context), arguments, project, staying, List.of());
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  /// Returns the names of the deployed services that `--remove-orphans=false` keeps.
  ///
  /// @throws UserError if there are no files that tell which services are orphans
  public static List<String> keptOrphans(
      CommandContext context, Arguments arguments, CommandProject project) {
    if (!arguments.text("--remove-orphans").equals("false")) {
      return List.of();
    }
    var files = ComposeConfig.readLeniently(project.name().options()).complete();
    var keys = files.get("services").fields().keySet();
    if (keys.isEmpty() || arguments.isOn("--purge")) {
      throw UserError.usage(
          "--remove-orphans=false needs the project's files, and excludes --purge",
          "name the files with -f, or leave the flag out; nothing was changed");
    }
    var known = keys.stream().map(key -> StackSpecs.serviceName(project.stack(), key)).toList();
    var deployed = context.get(ServicesApi.ofStack(project.stack())).stream().map(Service::name);
    return deployed.filter(name -> !known.contains(name)).toList();
  }

  /// Checks with dry runs that a deployer may perform the whole removal, before any part is
  /// announced or performed.
  ///
  /// @param staying as for [#remove]
  /// @param deleted as for [#remove]
  public static void requireRights(
      CommandContext context, String stack, List<String> staying, List<String> deleted) {
    if (DeployRights.deployer(context).isEmpty()) {
      return;
    }
    requireRight(() -> StackRemoval.send(context, stack, staying, true), "");
    for (var volume : deleted) {
      requireRight(
          () -> context.send(VolumesApi.remove(volume, Optional.empty()).dryRun()),
          "without --volumes and --purge the data stays; ");
    }
  }

  /// Fails only for a lack of rights or a server error. Other refusals, such as for a volume in
  /// use, are resolved by the earlier steps of the removal.
  private static void requireRight(Runnable dryRun, String advice) {
    try {
      dryRun.run();
    } catch (ApiException e) {
      if (e.status() == 403) {
        throw new UserError(Exit.FAILED, ApiException.reason(e), advice + "nothing was changed");
      } else if (e.status() >= 500) {
        throw e;
      }
    }
  }

  /// @param arguments with the flags of [#command]; `--volumes` only leaves out the hint
  /// @param staying names of the services that are not removed, with all that they use
  /// @param deleted names of the volumes that the caller deletes next
  public static Exit remove(
      CommandContext context,
      Arguments arguments,
      CommandProject project,
      List<String> staying,
      List<String> deleted) {
    project.name().noteEarlierName();
    var name = project.stack();
    var services =
        context.get(ServicesApi.ofStack(name)).stream()
            .filter(service -> !staying.contains(service.name()))
            .toList();
    var leaving = services.stream().map(Service::name).toList();
    KeptChanges.warnOfLoss(context, services);
    if (!leaving.isEmpty()) {
      confirm(context, arguments, project, staying.isEmpty() ? name : String.join(", ", leaving));
    }
    var volumes = volumes(context, leaving);
    if (arguments.isOn("--dry-run")) {
      var plan = StackRemoval.send(context, name, staying, true);
      StackDeploy.show(context, StackRemoval.withoutVolumes(plan, deleted), "WOULD");
      return Exit.OK;
    }
    var labels = new MountRecorder(VolumeCensus.read(context), name).beforeRemoval(project.name());
    var _ = new StepExecutor(context).perform(List.of(new UpStep.LabelVolumes(labels, false)));
    boolean hadJobs = staying.isEmpty() && OneOffs.remove(context, name);
    if (!StackRemoval.remove(context, name, staying, deleted) && !hadJobs) {
      context.warn("%s is not deployed; see `skep stack ls`".formatted(name));
      return Exit.OK;
    }
    var exit =
        arguments.isOn("--no-wait")
            ? Exit.OK
            : StackRemoval.await(context, arguments, List.of(name), staying, Exit.OK);
    if (!arguments.isOn("--purge")) {
      warnOfCopies(context, services);
    }
    if (!volumes.isEmpty() && !arguments.isOn("--volumes")) {
      context.line(
          "the data is kept for the next `skep up`; to delete it: skep volume rm "
              + String.join(" ", volumes));
    }
    return exit;
  }

  /// Manuals stop a project in order to archive its directories.
  public static void warnOfCopies(CommandContext context, List<Service> services) {
    var paths =
        services.stream()
            .flatMap(service -> service.taskSpec().containerSpec().mounts().stream())
            .filter(mount -> !mount.readOnly())
            .flatMap(mount -> ProjectMount.of(mount).stream())
            .filter(project -> !project.isHostDirectory())
            .map(ProjectMount::path)
            .distinct()
            .sorted()
            .toList();
    if (!paths.isEmpty()) {
      context.warn(
          "note: the data of %s is in volumes on the nodes, not in the project's directory; `skep compose fetch` copies it there"
              .formatted(String.join(", ", paths)));
    }
  }

  /// Asks on a terminal, unless the user has agreed already.
  ///
  /// @param what is removed: the stack, or some of its services
  private static void confirm(
      CommandContext context, Arguments arguments, CommandProject project, String what) {
    if (arguments.has(Confirmation.ORIGIN.name())) {
      Confirmation.severe(context, arguments, "stack", project.stack());
    } else if (project.guard().filter(OriginGuard::isConfirmed).isEmpty()
        && !arguments.isOn("--yes")
        && !arguments.isOn("--dry-run")
        && context.console().keyboard().isAttended()) {
      var data = arguments.isOn("--volumes") ? "" : " Its data stays.";
      Confirmation.ask(
          context,
          "Remove %s from %s?%s".formatted(what, OriginGuard.swarmName(context), data),
          "");
    }
  }

  /// The volumes that only these services mount.
  private static List<String> volumes(CommandContext context, List<String> services) {
    return new VolumeClient(context)
        .all().stream()
            .filter(used -> !used.services().isEmpty() && services.containsAll(used.services()))
            .map(used -> used.name())
            .filter(name -> !InPlaceVolumes.isOne(name))
            .toList();
  }
}
