package skep.shell.compose;

import static skep.shell.command.Command.Option.value;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.model.Task;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.service.KeptContainers;
import skep.shell.service.TaskStart;

/// `skep compose kill`, `pause` and `unpause`, which are one call of the node's Engine for each
/// container.
final class ComposeSignals {
  private static final Positionals SERVICES = Positionals.any("[SERVICE...]");

  private ComposeSignals() {}

  static Command killCommand() {
    return Command.of("compose kill", "Send a signal to the containers of services")
        .takes(SERVICES)
        .flags(value("--signal", "-s", "string", "Signal to send (default SIGKILL)"))
        .refuses("--remove-orphans!", "`skep compose down SERVICE` removes such a service")
        .examples("skep compose kill -s HUP web")
        .changesProject()
        .runs(ComposeSignals::kill);
  }

  static Command pauseCommand() {
    return Command.of("compose pause", "Freeze the containers of services that run in place")
        .takes(SERVICES)
        .examples("skep compose pause db")
        .changesProject()
        .runs(ComposeSignals::pause);
  }

  static Command unpauseCommand() {
    return Command.of("compose unpause", "Let paused containers run on")
        .takes(SERVICES)
        .examples("skep compose unpause db")
        .changesProject()
        .runs((context, arguments) -> send(open(context, arguments), "unpause", Task::isPaused));
  }

  private static ComposeStack open(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    stack.warnOfAbsence();
    return stack;
  }

  private static Exit kill(CommandContext context, Arguments arguments) {
    return send(open(context, arguments), "kill", TaskStart::isUp);
  }

  private static Exit pause(CommandContext context, Arguments arguments) {
    var stack = open(context, arguments);
    for (var service : stack.selected()) {
      if (stack.tasks(service).stream().anyMatch(TaskStart::isUp)
          && !new KeptContainers(context).appliesTo(service)) {
        throw new UserError(
            Exit.FAILED,
            "%s cannot be paused: only services that run in place can".formatted(service.name()),
            "use `skep compose stop` and `start`; nothing was changed");
      }
    }
    return send(stack, "pause", task -> TaskStart.isUp(task) && !task.isPaused());
  }

  private static Exit send(ComposeStack stack, String verb, Predicate<Task> isMeant) {
    var arguments = stack.arguments();
    var progress = ComposeArguments.progress(stack.context(), arguments);
    List<Task> tasks =
        stack.selected().stream()
            .flatMap(service -> stack.tasks(service).stream())
            .filter(task -> isMeant.test(task) && !task.isStartedByHand())
            .toList();
    if (tasks.isEmpty()) {
      progress.line("no container to " + verb);
    }
    for (var task : tasks) {
      var service = stack.service(stack.keyOf(task.serviceName()));
      if (verb.equals("kill") && service.isPresent()) {
        var id = ComposeEvent.container(stack, service.get().spec(), Math.max(1, task.number()));
        ComposeProgress.announce(() -> List.of(new ComposeEvent(id, EventAction.KILL)));
      }
      if (ComposeArguments.isDry(arguments)) {
        progress.line("would %s %s".formatted(verb, task.name()));
        continue;
      }
      var signal =
          verb.equals("kill")
              ? arguments.parsed("--signal", text -> text)
              : Optional.<String>empty();
      stack.context().send(TasksApi.signal(task.id(), verb, signal));
      progress.line(task.name());
    }
    new KeptContainers(stack.context()).awaitReports(stack.selected());
    return Exit.OK;
  }
}
