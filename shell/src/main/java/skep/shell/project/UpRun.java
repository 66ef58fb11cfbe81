package skep.shell.project;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.client.ApiException;
import skep.client.RouteInfo;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.model.Service;
import skep.project.stack.FileFaults;
import skep.project.stack.SpecJson;
import skep.project.up.FileNotes;
import skep.project.up.ProjectUp;
import skep.project.up.UpOptions;
import skep.project.up.UpPlan;
import skep.project.up.UpResult;
import skep.project.up.UpStep;
import skep.project.up.UpTarget;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.ReleaseReport;
import skep.shell.ingress.ClientAddressWarnings;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.service.InPlacePorts;
import skep.shell.stack.ProjectFaults;
import skep.shell.stack.StackWait;
import skep.shell.stack.WaitGoal;
import skep.text.GoDuration;
import skep.text.Value;

/// Runs one deployment for `skep up`, `compose up`, `compose create` or `compose run`, and connects
/// that deployment to the terminal.
///
/// A command calls [#open] to find the project, and then `deploy` with its options and a goal. The
/// goal is the function that continues the command once the leader has accepted the deployment. It
/// typically calls [#await]. `deploy` leaves the planning and the writing to [ProjectUp].
///
/// Rules:
///
/// - Each plan is printed before its steps run. The exception is the removal of containers by
///   `compose create`, which comes before the plan, as in Docker Compose's output.
/// - A dry run ends after the plan is printed, and never calls the goal.
/// - The four commands differ only in the options and callbacks that they pass.
///
/// @param target the stack to which the project is deployed
/// @param started the services that the command would have started before the deployment if this
///   were not a dry run; the dry run reports them as changed
public record UpRun(CommandContext context, UpFlags flags, UpTarget target, List<String> started) {

  /// Finds the project and the stack to which it is deployed, and returns a run that is ready to
  /// deploy.
  ///
  /// @param keys the services named on the command line, by their names in the Compose file
  public static UpRun open(CommandContext context, UpFlags flags, List<String> keys) {
    var arguments = flags.arguments();
    if (!arguments.isOn("--dry-run") && arguments.isOn("--exit-code")) {
      throw UserError.usage("--exit-code needs --dry-run", "add --dry-run; nothing was changed");
    }
    var target = readTarget(context, arguments, CommandProject.options(context, arguments, keys));
    context.result().put("Project", Value.of(target.name().stack()));
    return new UpRun(context, flags, target, List.of());
  }

  /// Returns a copy of this run whose dry run also reports `services` as changed.
  public UpRun afterStarting(List<String> services) {
    return new UpRun(context, flags, target, services);
  }

  private static UpTarget readTarget(
      CommandContext context, Arguments arguments, ProjectOptions projectOptions) {
    try {
      try {
        return CommandProject.target(context, arguments, projectOptions);
      } catch (ApiException | UnreachableException e) {
        // The swarm is unreachable or has refused a request. Read the Compose files anyway, so that
        // the user learns of errors in them even without a swarm.
        var _ = ComposeApp.read(projectOptions, !arguments.isOn("--no-deps"));
        throw e;
      }
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  /// Deploys the project for a command that neither observes the plans nor removes containers.
  Exit deploy(UpOptions options, Function<UpResult, Exit> goal) {
    return deploy(
        options,
        _ -> {},
        _ -> {
          throw new IllegalStateException("only `compose create` removes containers");
        },
        goal);
  }

  /// Plans and deploys the project, and then calls `goal`. Returns the exit code of the goal, or
  /// that of the dry run.
  ///
  /// @param observer receives each plan before the plan's steps run
  /// @param removal removes the containers of the given services; only `compose create` needs it
  /// @param goal continues the command once the leader has accepted the deployment; a dry run does
  ///   not call it
  public Exit deploy(
      UpOptions options,
      Consumer<UpPlan> observer,
      Consumer<List<Service>> removal,
      Function<UpResult, Exit> goal) {
    var snapshotContext = context.through(target.context());
    var plans = new ArrayList<UpPlan>();
    Consumer<UpPlan> print = new PlanPrinter(snapshotContext, options.isDry())::print;
    var result =
        new ProjectUp(target, options, removal)
            .run(
                observer.andThen(plans::add).andThen(this::recordProjectName),
                print.andThen(this::printFileNotes));
    result.ifPresent(it -> afterAccepted(snapshotContext, it));
    // Clear the rows of the builds from the live table. The rollout would not replace all of them,
    // because it shows rows only for the services that change.
    context.console().table().ifPresent(table -> table.show(List.of()));
    return result.map(goal).orElseGet(() -> endDryRun(plans.getLast()));
  }

  /// Prints warnings about firewalls and client addresses for the accepted deployment.
  private void afterAccepted(CommandContext snapshotContext, UpResult result) {
    var specs = result.specs();
    FirewallWarnings.print(snapshotContext, specs.services().keySet());
    ClientAddressWarnings.print(
        snapshotContext, specs.services().keySet(), ServicesApi.ofStack(specs.stack()));
  }

  /// Reports which services would change, and returns the exit code of the dry run.
  ///
  /// A dry run builds, pulls and restores nothing, so it cannot know whether such a step would
  /// change a service. For `--exit-code`, such a step therefore counts as a change.
  private Exit endDryRun(UpPlan plan) {
    var changes = plan.stack().map(stack -> stack.changes().changes());
    var services = new ArrayList<>(changes.stream().flatMap(ReleaseReport::services).toList());
    services.addAll(started);
    boolean mayChange = changes.map(ReleaseReport::hasChanges).orElse(true);
    mayChange |= plan.stack().filter(stack -> stack.kept().hasEditedFile()).isPresent();
    for (var step : plan.steps()) {
      switch (step) {
        case UpStep.Restart(var restarts, _) -> services.addAll(restarts.services().keySet());
        case UpStep.TakeDown down -> down.services().forEach(it -> services.add(it.name()));
        case UpStep.RemoveContainers(var all) -> all.forEach(it -> services.add(it.name()));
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
    return flags.arguments().isOn("--exit-code") && isPending ? Exit.CHANGES_PENDING : Exit.OK;
  }

  /// Records the stack's name in the command's machine-readable result. A renamed project may keep
  /// its earlier stack name, and only the plan knows whether that is the case.
  private void recordProjectName(UpPlan plan) {
    plan.stack().ifPresent(it -> context.result().put("Project", Value.of(it.specs().stack())));
  }

  /// Prints the edits that the Compose file probably needs for production. The `skep compose`
  /// commands do not print these notes.
  private void printFileNotes(UpPlan plan) {
    if (!flags.arguments().command().path().contains("compose")) {
      plan.stack().map(FileNotes::of).orElse(List.of()).forEach(it -> context.warn("note: " + it));
    }
  }

  /// Waits until the rollout reaches `goal`, fails or times out. After a success, also checks that
  /// the published ports are open and that the changed files have arrived.
  public Exit await(UpResult result, WaitGoal goal) {
    var arguments = waitArguments().with("--quiet", flags.isQuiet() ? List.of("true") : List.of());
    if (goal.needsVisitors()) {
      // Check the ports before the long wait for the verdict. Otherwise the command could print a
      // success and only then fail because a port is blocked.
      awaitPorts(result);
    }
    var exit =
        StackWait.await(
            context,
            arguments,
            result.specs().stack(),
            result.changes(),
            flags.timeout().isEmpty(),
            goal);
    if (exit == Exit.OK) {
      awaitPorts(result);
      NameWarnings.print(context, result, arguments.command().path().contains("compose"));
    }
    if (exit == Exit.OK && result.plan().isWhole()) {
      result.plan().files().verify();
    }
    return exit;
  }

  /// Waits until the host has opened the published ports of the services that run in place, that
  /// is, in the project's own directory on one host.
  private void awaitPorts(UpResult result) {
    new InPlacePorts(context).awaitOpen(SpecJson.read(result.specs()).values());
  }

  /// Waits until the project's routes have their TLS certificates. `compose up --wait` needs this
  /// separate wait, because that command does not check the application's URLs.
  ///
  /// @throws UserError if the project has a [fault][ProjectFaults], or a route gets no certificate
  public Exit awaitCertificates(UpResult result) {

    var wait =
        new CertificateWait(
            context,
            result.specs().services().keySet(),
            route -> route.state().equals(RouteInfo.NO_CERTIFICATE));
    var exit = wait.run(waitArguments());
    if (exit == Exit.OK) {
      ProjectFaults.requireNone(context, result.specs().stack());
      wait.requireServed();
    }
    return exit;
  }

  Arguments waitArguments() {
    return withTimeout(flags.arguments(), flags.timeout());
  }

  /// Returns `arguments` with `--timeout` set to `timeout`, or to the default. The code that waits
  /// reads its limit from that flag, but in Compose's commands the user's `--timeout` means
  /// something else and has to be overwritten.
  static Arguments withTimeout(Arguments arguments, Optional<Duration> timeout) {
    return arguments.with(
        "--timeout", List.of(GoDuration.format(timeout.orElse(UpFlags.DEFAULT_TIMEOUT))));
  }
}
