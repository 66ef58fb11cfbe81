package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;

import java.util.ArrayList;
import java.util.List;
import skep.common.Exit;
import skep.core.deployments.Rollouts;
import skep.model.Service;
import skep.model.Task;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.project.DownCommand;
import skep.shell.project.OneOffs;
import skep.shell.service.TaskStart;
import skep.shell.volume.VolumeDeletion;

/// `skep compose rm`: removes the services that do not run, and keeps their named volumes.
final class ComposeRemove {
  private ComposeRemove() {}

  static Command command() {
    return Command.of("compose rm", "Remove stopped services")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            flag("--force", "-f", "Do not ask, unless the stack came from another repository")
                .situational(),
            flag("--stop", "-s", "Stop the services first"),
            flag("--volumes", "-v", "Delete their anonymous volumes too"))
        .examples("skep compose rm -f db", "skep compose rm --stop")
        .deploysProject()
        .runs(ComposeRemove::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    var progress = ComposeArguments.progress(context, arguments);
    boolean stops = arguments.isOn("--stop");
    var leaving = stack.selected().stream().filter(each -> stops || isIdle(stack, each)).toList();
    if (leaving.isEmpty()) {
      progress.line("No stopped containers");
      return Exit.OK;
    }
    var names = leaving.stream().map(Service::name).toList();
    var volumes =
        arguments.isOn("--volumes") ? anonymousVolumes(stack, leaving) : List.<String>of();
    var staying = new ArrayList<String>();
    stack.deployed().forEach(service -> staying.add(service.name()));
    OneOffs.of(context, stack.name()).forEach(job -> staying.add(job.name()));
    staying.removeAll(names);
    DownCommand.requireRights(progress, stack.name(), staying, volumes);
    boolean isDry = ComposeArguments.isDry(arguments);
    if (!arguments.isOn("--force") && !isDry) {
      var data = volumes.isEmpty() ? "" : " and delete " + String.join(", ", volumes);
      Confirmation.ask(
          context, "Remove %s%s?".formatted(String.join(", ", names), data), "use --force");
    }
    ComposeDown.announce(stack, staying, volumes);
    var confirmed = ComposeArguments.with(arguments, "--yes", "true");
    var exit = DownCommand.remove(progress, confirmed, stack.project(), staying, volumes);
    if (exit == Exit.OK) {
      for (var volume : volumes) {
        progress.line((isDry ? "would remove volume " : "Removing volume ") + volume);
        if (!isDry) {
          VolumeDeletion.deleteConfirmed(progress, volume);
        }
      }
    }
    return exit;
  }

  /// Whether the service is stopped, only created, or has exited for good. A scheduled job that is
  /// not stopped will run again.
  private static boolean isIdle(ComposeStack stack, Service service) {
    var tasks = stack.tasks(service);
    if (tasks.stream().anyMatch(TaskStart::isUp)) {
      return false;
    }
    return Rollouts.isStopped(service)
        || tasks.stream().anyMatch(task -> task.isLive() && task.staysStopped())
        || (service.schedule().isEmpty()
            && !tasks.isEmpty()
            && tasks.stream().noneMatch(Task::isLive));
  }

  private static List<String> anonymousVolumes(ComposeStack stack, List<Service> leaving) {
    var names = leaving.stream().map(Service::name).toList();
    var down = new ComposeDown(stack, leaving);
    return new VolumeClient(stack.context())
        .all().stream()
            .filter(down::isAnonymous)
            .filter(volume -> !volume.services().isEmpty() && names.containsAll(volume.services()))
            .map(VolumeInfo::name)
            .toList();
  }
}
