package skep.shell.project;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.model.Service;
import skep.project.stack.DatabaseWarnings;
import skep.project.stack.SpecJson;
import skep.project.up.FileNotes;
import skep.project.up.ProjectUp;
import skep.project.up.UpOptions;
import skep.project.up.UpPlan;
import skep.project.up.UpResult;
import skep.project.up.UpTarget;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.ingress.ClientAddressWarnings;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.service.InPlacePorts;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.text.GoDuration;
import skep.text.Value;

/// The shell's part of a project's deployment: it prints the plan, has it applied, and waits.
public record UpRun(CommandContext context, UpFlags flags) {

  /// @return empty for a dry run
  public Optional<UpResult> deploy(UpTarget target, UpOptions options, Consumer<UpPlan> observer) {
    return deploy(
        target,
        options,
        observer,
        _ -> {
          throw new IllegalStateException("only `compose create` removes containers");
        });
  }

  /// @param observer gets each plan before its steps are performed
  /// @param removal removes the containers of services
  public Optional<UpResult> deploy(
      UpTarget target,
      UpOptions options,
      Consumer<UpPlan> observer,
      Consumer<List<Service>> removal) {
    var shared = context.through(target.context());
    Consumer<UpPlan> print = new PlanPrinter(shared, options.isDry())::print;
    var result =
        new ProjectUp(target, options, removal)
            .run(observer.andThen(this::noteProject), print.andThen(this::noteEdits));
    if (result.isPresent()) {
      var specs = result.get().specs();
      FirewallWarnings.print(shared, specs.services().keySet());
      var earlier = result.get().plan().changes().deployed().stream().map(Service::spec).toList();
      DatabaseWarnings.after(shared, SpecJson.read(specs).values(), earlier);
      ClientAddressWarnings.print(
          shared, specs.services().keySet(), ServicesApi.ofStack(specs.stack()));
    }
    return result;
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
    var arguments =
        withTimeout(flags.arguments(), flags.timeout())
            .with("--quiet", flags.isQuiet() ? List.of("true") : List.of());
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
    var exit = wait.run(withTimeout(flags.arguments(), flags.timeout()));
    if (exit == Exit.OK) {
      wait.requireServed();
    }
    return exit;
  }

  /// The waits take their limit from `--timeout`, which means something else to Compose.
  static Arguments withTimeout(Arguments arguments, Optional<Duration> timeout) {
    return arguments.with(
        "--timeout", List.of(GoDuration.format(timeout.orElse(UpFlags.DEFAULT_TIMEOUT))));
  }
}
