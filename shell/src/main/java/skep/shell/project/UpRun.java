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
import skep.project.stack.DatabaseWarnings;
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
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.shell.waits.ClusterWaits;
import skep.text.GoDuration;
import skep.text.Value;

/// The one run of `up`, `compose up`, `compose create` and `compose run`: it prints the plan, has
/// it applied, and ends a dry run. A command supplies only its options and its goal.
///
/// @param started the services that a dry run would have started before its deployment
public record UpRun(CommandContext context, UpFlags flags, UpTarget target, List<String> started) {

  /// Runs `command` with the output that `--progress` of `up` asks for. Compose has its own values
  /// of that flag, which all of its commands take.
  static Exit withProgress(
      CommandContext context, Arguments arguments, Function<CommandContext, Exit> command) {
    var style = arguments.text("--progress");
    return switch (style) {
      case "", "auto" -> context.withLiveTable(arguments, command);
      case "plain" -> command.apply(context.with(context.console().plain()));
      default ->
          throw UserError.usage(
              "invalid value \"%s\" for --progress".formatted(style), "use auto or plain");
    };
  }

  /// @param keys of the services that the command names
  public static UpRun open(CommandContext context, UpFlags flags, List<String> keys) {
    var arguments = flags.arguments();
    if (!arguments.isOn("--dry-run") && arguments.isOn("--exit-code")) {
      if (!arguments.command().followsCompose()) {
        throw UserError.usage("--exit-code needs --dry-run", "add --dry-run; nothing was changed");
      }
      // Compose's commands were released without this refusal.
      context.warn("warning: --exit-code has no effect without --dry-run");
    }
    var target = target(context, arguments, CommandProject.options(context, arguments, keys));
    context.result().put("Project", Value.of(target.name().stack()));
    return new UpRun(context, flags, target, List.of());
  }

  public UpRun afterStarting(List<String> services) {
    return new UpRun(context, flags, target, services);
  }

  private static UpTarget target(
      CommandContext context, Arguments arguments, ProjectOptions given) {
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

  Exit deploy(UpOptions options, Function<UpResult, Exit> goal) {
    return deploy(
        options,
        _ -> {},
        _ -> {
          throw new IllegalStateException("only `compose create` removes containers");
        },
        goal);
  }

  /// @param observer gets each plan before its steps are performed
  /// @param removal removes the containers of services
  /// @param goal what the command does once the leader has accepted the deployment; a dry run ends
  ///   without it
  public Exit deploy(
      UpOptions options,
      Consumer<UpPlan> observer,
      Consumer<List<Service>> removal,
      Function<UpResult, Exit> goal) {
    var shared = context.through(target.context());
    var plans = new ArrayList<UpPlan>();
    Consumer<UpPlan> print = new PlanPrinter(shared, options.isDry())::print;
    var result =
        new ProjectUp(target, options, removal)
            .run(
                observer.andThen(plans::add).andThen(this::noteProject),
                print.andThen(this::noteEdits));
    result.ifPresent(it -> afterWrite(shared, it));
    // The rows of the builds end here. The rollout has rows only for services that change.
    context.console().table().ifPresent(table -> table.show(List.of()));
    return result.map(goal).orElseGet(() -> endDryRun(plans.getLast()));
  }

  private void afterWrite(CommandContext shared, UpResult result) {
    var specs = result.specs();
    ClusterWaits.ofServices(context.api(), specs.services().keySet())
        .ignoreIfAsked(flags.arguments(), result.changes());
    FirewallWarnings.print(shared, specs.services().keySet());
    var earlier = result.plan().changes().deployed().stream().map(Service::spec).toList();
    DatabaseWarnings.after(shared, SpecJson.read(specs).values(), earlier);
    ClientAddressWarnings.print(
        shared, specs.services().keySet(), ServicesApi.ofStack(specs.stack()));
  }

  /// A dry run builds, pulls and restores nothing, so such a step counts as a change.
  private Exit endDryRun(UpPlan plan) {
    var changes = plan.stack().map(stack -> stack.changes().changes());
    var services = new ArrayList<>(changes.stream().flatMap(ReleaseReport::services).toList());
    services.addAll(started);
    boolean mayChange = changes.map(ReleaseReport::hasChanges).orElse(true);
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

  /// A renamed project may go on under its earlier name, which only the plan knows.
  private void noteProject(UpPlan plan) {
    plan.stack().ifPresent(it -> context.result().put("Project", Value.of(it.specs().stack())));
  }

  private void noteEdits(UpPlan plan) {
    if (!flags.arguments().command().path().contains("compose")) {
      plan.stack().map(FileNotes::of).orElse(List.of()).forEach(it -> context.warn("note: " + it));
    }
  }

  public Exit await(UpResult result, WaitGoal goal) {
    var arguments = waitArguments().with("--quiet", flags.isQuiet() ? List.of("true") : List.of());
    if (goal.needsVisitors()) {
      // The verdict takes long, and must not be shown as a success first.
      awaitPorts(result);
    }
    var exit =
        StackDeploy.await(
            context,
            arguments,
            result.specs(),
            result.changes(),
            result.restarted(),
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

  private void awaitPorts(UpResult result) {
    new InPlacePorts(context).awaitOpen(SpecJson.read(result.specs()).values());
  }

  /// For `compose up --wait`, which does not ask the application.
  ///
  /// @throws UserError if a route gets no certificate
  public Exit awaitCertificates(UpResult result) {
    var wait =
        new CertificateWait(
            context,
            result.specs().services().keySet(),
            route -> route.state().equals(RouteInfo.NO_CERTIFICATE));
    var exit = wait.run(waitArguments());
    if (exit == Exit.OK) {
      wait.requireServed();
    }
    return exit;
  }

  Arguments waitArguments() {
    return withTimeout(flags.arguments(), flags.timeout());
  }

  /// The waits take their limit from `--timeout`, which means something else to Compose.
  static Arguments withTimeout(Arguments arguments, Optional<Duration> timeout) {
    return arguments.with(
        "--timeout", List.of(GoDuration.format(timeout.orElse(UpFlags.DEFAULT_TIMEOUT))));
  }
}
