package skep.shell.stack;

import static skep.shell.command.Command.Option.flag;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.base.text.ClosestWord;
import skep.base.text.YamlText;
import skep.common.ApiRead;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.health.NaturalOrder;
import skep.model.ClusterObject;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Service;
import skep.project.rollout.RolloutWatch;
import skep.project.stack.FileFaults;
import skep.project.stack.Stacks;
import skep.protocol.StackState;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandResult;
import skep.shell.command.Confirmation;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.shell.output.TaskRows;
import skep.shell.service.ConvergenceWait;
import skep.shell.service.RevisionCommands;
import skep.shell.service.ServiceCommands.ServiceRows;
import skep.shell.terminal.LiveTable;
import skep.shell.waits.ClusterWaits;
import skep.text.Value;

/// `skep stack ...`.
public final class StackCommands {
  private static final List<String> SERVICE_FILTERS = List.of("id", "label", "mode", "name");

  private static final Option REVISION =
      Option.value("--revision", "uint", "Wait for the release with this number");

  private StackCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("stack config", "Show the merged Compose files as one")
            .flags(ComposeFlags.FILE, ComposeFlags.ENV_FILE, ComposeFlags.PROFILE)
            .lacks("--skip-interpolation!")
            .examples("skep stack config", "skep stack config -c stack.yml -c production.yml")
            .changes(Command.Effect.NEVER)
            .runs(StackCommands::runConfig),
        Command.of("stack deploy", "Create or update a stack from Compose files")
            .takes(Positionals.one("STACK"))
            .flags(
                ComposeFlags.FILE,
                ConvergenceWait.DETACH,
                flag("--dry-run", "", "Check and show what would change, and change nothing"),
                ComposeFlags.ENV_FILE,
                StackDeploy.INTERRUPT,
                ComposeFlags.PROFILE,
                flag(
                    "--prune",
                    "",
                    "Remove what is in no file: services, networks, secrets, configs"),
                ConvergenceWait.QUIET,
                StackDeploy.RESOLVE_IMAGE,
                ConvergenceWait.TIMEOUT,
                StackDeploy.REGISTRY_AUTH)
            .examples(
                "skep stack deploy -c stack.yml shop", "skep stack deploy --prune -c a.yml shop")
            .retries()
            .runs(StackDeploy::run),
        Command.of("stack diff", "Show what a deploy would change")
            .takes(Positionals.one("STACK"))
            .flags(
                ComposeFlags.FILE,
                ComposeFlags.ENV_FILE,
                flag("--exit-code", "", "Exit with 10 when something would change"),
                ComposeFlags.PROFILE,
                StackDeploy.RESOLVE_IMAGE,
                flag("--prune", "", "As if what is in no file were removed"))
            .examples("skep stack diff -c stack.yml shop")
            .changes(Command.Effect.NEVER)
            .runs(StackDeploy::diff),
        Command.of("stack ls", "List stacks")
            .flags(OutputFlags.FORMAT)
            .examples("skep stack ls")
            .reads()
            .runs(StackCommands::runLs),
        Command.of("stack ps", "List the tasks in the stack")
            .takes(Positionals.one("STACK"))
            .flags(TaskRows.FLAGS)
            .examples("skep stack ps shop")
            .reads()
            .runs(StackCommands::runPs),
        revisions(),
        Command.of("stack rm", "Remove one or more stacks")
            .takes(Positionals.some("STACK [STACK...]"))
            .flags(
                flag("--detach", "-d", "Do not wait until all tasks have ended"),
                ConvergenceWait.TIMEOUT)
            .examples("skep stack rm shop")
            .retries()
            .runs(StackCommands::runRm),
        rollback(),
        Command.of("stack services", "List the services in the stack")
            .takes(Positionals.one("STACK"))
            .flags(OutputFlags.LIST)
            .examples("skep stack services shop")
            .reads()
            .runs(StackCommands::runServices),
        Command.of("stack wait", "Wait for the verdict of a stack's latest deployment")
            .takes(Positionals.one("STACK"))
            .flags(ConvergenceWait.QUIET, REVISION, ConvergenceWait.TIMEOUT)
            .examples("skep stack wait shop", "skep stack wait --revision 7 --timeout 20m shop")
            .reads()
            .runs(StackCommands::runWait));
  }

  public static Command revisions() {
    return new RevisionCommands("stack").listCommand("shop");
  }

  public static Command rollback() {
    return Command.of("stack rollback", "Return all services of a stack to an earlier release")
        .takes(Positionals.one("STACK"))
        .flags(
            ConvergenceWait.DETACH,
            CommandResult.OF_ROLLBACK,
            ClusterWaits.FLAG,
            ConvergenceWait.QUIET,
            ConvergenceWait.TIMEOUT,
            Option.value(RevisionCommands.TO.name(), "uint", "Number of the release to return to"),
            Confirmation.YES)
        .examples("skep stack rollback shop", "skep stack rollback --to 3 shop")
        .dryRun()
        .retries()
        .runs(StackCommands::runRollback);
  }

  /// Restricts `all` to the stack that the arguments name, and applies their `--filter` flags.
  private static <T> ApiRead<T> chosen(
      ApiRead<T> all, Arguments arguments, List<String> filterKeys) {
    return all.filtered(OutputFlags.filters(arguments, filterKeys))
        .filtered(StacksApi.filter(Stacks.checked(arguments.positional(0))));
  }

  private static Exit runConfig(CommandContext context, Arguments arguments) {
    var project = ComposeFlags.project(context, arguments);
    FileFaults.warn(context, project.warnings());
    context.console().data(YamlText.write(project.toValue()));
    return Exit.OK;
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var stacks = new TreeMap<String, Integer>(NaturalOrder.ORDER);
    for (var service : context.get(ServicesApi.labeled(ClusterObject.STACK_LABEL))) {
      stacks.merge(service.stack(), 1, Integer::sum);
    }
    var listing =
        Listing.of(stacks.entrySet())
            .column("Name", stack -> stack.getKey())
            .column("Services", stack -> stack.getValue().toString())
            .number("ServiceCount", stack -> stack.getValue());
    OutputFlags.list(
        context,
        arguments,
        StackMaintenance.read(context).shownIn(listing, stack -> stack.getKey()));
    return Exit.OK;
  }

  private static Exit runPs(CommandContext context, Arguments arguments) {
    var stack = arguments.positional(0);
    var tasks = context.get(chosen(TasksApi.list(), arguments, TaskRows.SERVICE_FILTERS));
    if (tasks.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND, "nothing found in stack: " + stack, "see `skep stack ls`");
    }
    TaskRows.print(context, arguments, tasks);
    return Exit.OK;
  }

  private static Exit runServices(CommandContext context, Arguments arguments) {
    var stack = arguments.positional(0);
    var services = context.get(chosen(ServicesApi.withStatus(), arguments, SERVICE_FILTERS));
    if (services.isEmpty()) {
      warnOfUnknown(context, stack);
      return Exit.OK;
    }
    ServiceRows.print(context, arguments, services);
    return Exit.OK;
  }

  private static Exit runRollback(CommandContext context, Arguments arguments) {
    var result = arguments.positional(0) + " was rolled back";
    return context.withLiveTable(
        arguments, live -> LiveTable.conclude(live.console(), rollBack(live, arguments), result));
  }

  private static Exit rollBack(CommandContext context, Arguments arguments) {
    var stack = Stacks.checked(arguments.positional(0));
    context.result().put("Project", Value.of(stack));
    var changes = new RevisionCommands("stack").rollBack(context, arguments);
    if (arguments.isOn("--detach")) {
      return Exit.OK;
    }
    var exit = StackWait.await(context, arguments, stack, changes, false, WaitGoal.verdict());
    if (exit == Exit.OK) {
      ProjectFaults.requireNone(context, stack);
    }
    return exit;
  }

  /// A manager without a leader may not know the newest release.
  private static StackState confirmedState(
      CommandContext context, Arguments arguments, String stack) {
    var state = context.get(StacksApi.state(stack));
    if (context.api().staleness().isEmpty()) {
      return state;
    }
    try {
      return ConvergenceWait.asLongAs(context, arguments)
          .found(
              () -> Optional.of(context.get(StacksApi.state(stack))),
              () -> {
                throw new UserError(
                    Exit.TIMED_OUT,
                    "no leader has confirmed the state of %s in time".formatted(stack),
                    "see `skep swarm status`");
              });
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  private static Exit runWait(CommandContext context, Arguments arguments) {
    var stack = Stacks.checked(arguments.positional(0));
    var state = confirmedState(context, arguments, stack);
    var revision = arguments.count(REVISION.name());
    var deployment =
        state.deployments().reversed().stream()
            .filter(each -> revision.isEmpty() || revision.get() == each.revision())
            .findFirst()
            .orElseThrow(() ->
                new UserError(
                    Exit.NOT_FOUND,
                    "no deployment of %s%s is kept"
                        .formatted(
                            revision
                                .map(n -> "%s %d of ".formatted(context.releaseWord(), n))
                                .orElse(""),
                            stack),
                    "see `skep releases -p %s`".formatted(stack)));
    if (state.revision() == 0 && deployment.verdict() == DeploymentVerdict.SUCCEEDED) {
      throw new UserError(
          Exit.NOT_FOUND,
          "stack %s was removed after its last deployment".formatted(stack),
          "`skep changes %s` shows by whom".formatted(stack));
    }
    if (deployment.isRunning()) {
      var watch = RolloutWatch.ofDeployment(context.api(), context.pacer(), deployment.id());
      var exit =
          StackWait.run(
              context, arguments, stack, watch, !arguments.has("--timeout"), WaitGoal.verdict());
      if (exit != Exit.OK || watch.deployment().isEmpty()) {
        return exit;
      }
      deployment = watch.deployment().get();
    }
    var outcome =
        "%s %d of %s: %s"
            .formatted(context.releaseWord(), deployment.revision(), stack, deployment.outcome());
    if (deployment.verdict() != DeploymentVerdict.SUCCEEDED) {
      throw new UserError(
          Exit.FAILED,
          outcome + ": " + deployment.reason(),
          "see `skep releases -p %s`".formatted(stack));
    }
    if (!arguments.isOn("--quiet")) {
      context.line(outcome);
    }
    ProjectFaults.requireNone(context, stack);
    return Exit.OK;
  }

  /// No error, as with Docker: scripts remove stacks that may not be there.
  private static void warnOfUnknown(CommandContext context, String stack) {
    context.warn("Nothing found in stack: " + stack);
    var stacks =
        context.get(ServicesApi.list()).stream()
            .map(Service::stack)
            .filter(name -> !name.isEmpty())
            .toList();
    ClosestWord.of(stack, stacks)
        .filter(near -> !near.equals(stack))
        .ifPresent(near -> context.warn("hint:  did you mean " + near + "?"));
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    var removed = new ArrayList<String>();
    var exit =
        ForEachName.run(
            context.console(),
            arguments.positionals(),
            stack -> {
              if (StackRemoval.remove(context, Stacks.checked(stack), List.of(), List.of())) {
                removed.add(stack);
              } else {
                warnOfUnknown(context, stack);
              }
            });
    return arguments.isOn("--detach") || removed.isEmpty()
        ? exit
        : StackRemoval.await(context, arguments, removed, List.of(), exit);
  }
}
