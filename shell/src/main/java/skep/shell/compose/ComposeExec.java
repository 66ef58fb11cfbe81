package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.protocol.ExecSpec;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.flags.Environment;
import skep.shell.project.OneOffs;
import skep.shell.service.CopyPath;
import skep.shell.service.ServiceExec;
import skep.shell.service.ServiceRun;
import skep.shell.service.TaskCopy;
import skep.shell.service.TaskStart;

/// `skep compose exec` and `cp`, which work in the containers of a service.
final class ComposeExec {
  /// The flags of a command in a container, which `run` has too.
  static final List<Option> PROCESS =
      List.of(
          flag("--detach", "-d", "Leave the command running in the background"),
          many("--env", "-e", "Set environment variables"),
          flag("--interactive", "-i", "Send standard input to the command (default true)"),
          flag("--no-TTY", "", "The same as --no-tty").situational(),
          flag("--no-tty", "-T", "No terminal, although input and output are one").situational(),
          flag("--tty", "-t", "Give the command a terminal (default: if there is one)")
              .situational(),
          ServiceRun.USER,
          ServiceRun.WORKDIR);

  /// A node ends its side of an exec with the connection, so a shell in the container detaches it.
  private static final List<String> IN_BACKGROUND =
      List.of(
          "sh",
          "-c",
          "command -v \"$1\" >/dev/null || { echo \"$1: not found\" >&2; exit 127; };"
              + " \"$@\" </dev/null >/dev/null 2>&1 &",
          "sh");

  private ComposeExec() {}

  static Command exec() {
    var flags = new ArrayList<>(PROCESS);
    flags.add(ComposeArguments.INDEX);
    return Command.of("compose exec", "Run a command in a running container of a service")
        .takes(new Positionals("SERVICE COMMAND [ARG...]", 2, Integer.MAX_VALUE, true))
        .flags(flags)
        .refuses(
            "--privileged!",
            "a command has the privileges of its container; `skep compose run --cap-add` gives a new one more")
        .examples("skep compose exec web sh", "skep compose exec -T db pg_dump -U postgres shop")
        .changesProject()
        .secrets("--env")
        .runs(ComposeExec::runExec);
  }

  static Command copy() {
    return Command.of("compose cp", "Copy files between this machine and a service's containers")
        .takes(new Positionals("[SERVICE:]SOURCE [SERVICE:]DESTINATION", 2, 2, false))
        .flags(
            flag("--all", "", "Also the containers of `compose run`"),
            flag("--archive", "-a", "Keep the owners of files that go into a container"),
            flag("--follow-link", "-L", "Copy what SOURCE points to if it is a symbolic link"),
            ComposeArguments.INDEX)
        .examples("skep compose cp db:/tmp/shop.dump .")
        .changesProject()
        .runs(ComposeExec::runCopy);
  }

  static boolean hasInput(Arguments arguments) {
    return !arguments.text("--interactive").equals("false") && !arguments.isOn("--detach");
  }

  static boolean isTty(CommandContext context, Arguments arguments) {
    var console = context.console();
    return console.isTerminal()
        && console.keyboard().isAttended()
        && !arguments.isOn("--no-tty")
        && !arguments.isOn("--no-TTY")
        && !arguments.isOn("--detach")
        && !arguments.text("--tty").equals("false");
  }

  /// The values of `--env`. A name alone takes the project's variable, or is left out.
  static List<String> environment(ComposeStack stack) {
    var arguments = stack.arguments();
    return arguments.texts("--env").stream()
        .map(entry ->
            arguments.parsed(
                "--env", entry, text -> Environment.completed(text, stack.files().variables())))
        .filter(entry -> entry.contains("="))
        .toList();
  }

  private static Exit runExec(CommandContext context, Arguments arguments) {
    var key = arguments.positional(0);
    var stack = ComposeStack.open(context, arguments, List.of(key));
    var task = tasks(stack, key, TaskStart::isUp).getFirst();
    var command = new ArrayList<>(arguments.isOn("--detach") ? IN_BACKGROUND : List.<String>of());
    command.addAll(ServiceExec.command(arguments.positionals()));
    if (ComposeArguments.isDry(arguments)) {
      context.warn("would run the command in " + task.name());
      return Exit.OK;
    }
    return ServiceExec.run(
        context,
        task,
        new ExecSpec(
            command,
            isTty(context, arguments),
            hasInput(arguments),
            environment(stack),
            arguments.text(ServiceRun.USER.name()),
            arguments.text(ServiceRun.WORKDIR.name())));
  }

  /// As in Compose, files go to all replicas, and come from the first.
  private static Exit runCopy(CommandContext context, Arguments arguments) {
    var from = CopyPath.parse(arguments.positional(0));
    var to = CopyPath.parse(arguments.positional(1));
    TaskCopy.requireOneRemote(from, to);
    var key = from.isLocal() ? to.task() : from.task();
    var tasks =
        tasks(
            ComposeStack.open(context, arguments, List.of(key)),
            key,
            task -> TaskStart.isUp(task) || (task.isStopped() && TaskStart.hasContainer(task)));
    for (var task : from.isLocal() ? tasks : tasks.subList(0, 1)) {
      var source = from.isLocal() ? from : new CopyPath(task.name(), from.path());
      var target = to.isLocal() ? to : new CopyPath(task.name(), to.path());
      if (ComposeArguments.isDry(arguments)) {
        context.warn("would copy %s to %s".formatted(source, target));
        continue;
      }
      var exit =
          TaskCopy.copy(
              context,
              source,
              target,
              arguments.isOn("--follow-link"),
              arguments.isOn("--archive"));
      if (exit != Exit.OK) {
        return exit;
      }
    }
    return Exit.OK;
  }

  /// The usable tasks that the flags mean, by their numbers; at least one. In a start-first update
  /// the old task of a replica comes first, because it serves.
  private static List<Task> tasks(ComposeStack stack, String key, Predicate<Task> isUsable) {
    var services = new ArrayList<Service>(stack.selected());
    if (stack.arguments().isOn("--all")) {
      OneOffs.of(stack.context(), stack.name()).stream()
          .filter(job -> stack.serviceName(key).equals(job.labels().get(OneOffs.SERVICE)))
          .forEach(services::add);
    }
    if (services.isEmpty()) {
      stack.requireDeployed();
    }
    var index = stack.arguments().count(ComposeArguments.INDEX.name()).filter(given -> given > 0);
    var tasks =
        services.stream()
            .flatMap(service -> stack.tasks(service).reversed().stream())
            .filter(task -> task.isLive() && isUsable.test(task))
            .filter(task -> task.status().cause().kind() != CauseKind.CONTACT_LOST)
            .filter(task -> index.map(wanted -> wanted == task.number()).orElse(true))
            .sorted(Comparator.comparingInt(Task::number))
            .toList();
    if (tasks.isEmpty()) {
      throw notRunning(stack, key, index);
    }
    return tasks;
  }

  static UserError notRunning(ComposeStack stack, String key, Optional<Long> index) {
    return new UserError(
        Exit.FAILED,
        "service \"%s\" is not running%s"
            .formatted(key, index.map(" container #%d"::formatted).orElse("")),
        "`skep why %s` says why".formatted(stack.serviceName(key)));
  }
}
