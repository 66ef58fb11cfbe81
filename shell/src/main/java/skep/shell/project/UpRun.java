package skep.shell.project;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.client.RouteInfo;
import skep.common.Exit;
import skep.model.ComposeLabels;
import skep.project.restore.BackupWarnings;
import skep.project.stack.Stacks;
import skep.project.up.ProjectUp;
import skep.project.up.UpOptions;
import skep.project.up.UpPlan;
import skep.project.up.UpResult;
import skep.project.up.UpTarget;
import skep.shell.format.TextTable;
import skep.shell.ingress.ClientAddressWarnings;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.text.GoDuration;

/// The shell's part of a project's deployment: it prints the plan, has it applied, and waits.
public record UpRun(CommandContext context, UpFlags flags) {

  /// @return empty for a dry run
  public Optional<UpResult> deploy(UpTarget target, UpOptions options) {
    var up = new ProjectUp(target, options);
    var shared = context.through(target.context());
    options.restore().ifPresent(up::restore);
    if (options.restore().isPresent() && options.isDry()) {
      // The rest of the plan depends on the restored volumes and secrets.
      return Optional.empty();
    }
    while (true) {
      var plan = up.plan();
      print(shared, plan, options.isDry());
      if (options.isDry()) {
        plan.files().send(true);
        StackDeploy.warn(context, plan.changes().changes());
        return Optional.empty();
      }
      var result = up.apply(plan);
      if (result.isPresent()) {
        var names = plan.specs().services().keySet();
        FirewallWarnings.print(shared, names);
        ClientAddressWarnings.print(shared, names, Stacks.servicesOf(plan.specs().stack()));
        return result;
      }
      context.warn(
          "note: %s has changed meanwhile; planning again".formatted(plan.specs().stack()));
    }
  }

  private static void print(CommandContext context, UpPlan plan, boolean isDry) {
    plan.kept().show(context);
    if (!plan.files().rows().isEmpty()) {
      var table = new TextTable("FILES  BECOME  DETAIL");
      plan.files().rows().forEach(table::row);
      context.console().out().print(table.toString());
    }
    var changes = plan.changes().changes();
    if (plan.changes().onlyAddsLabels()) {
      context.line(
          "%s is unchanged: its services %s the %s labels, which select Docker Compose's rules; no task is replaced"
              .formatted(
                  plan.specs().stack(), isDry ? "would only get" : "only get", ComposeLabels.MARK));
    } else if (!changes.changes().isEmpty()) {
      StackDeploy.show(context, changes, isDry ? "WOULD" : "PLAN", plan::hasOrder);
    } else if (plan.isWhole()) {
      context.line(plan.files().upToDate());
    }
    BackupWarnings.print(context, plan.specs(), plan.hasAllServices());
  }

  public Exit await(UpResult result, WaitGoal goal) {
    var arguments =
        withTimeout(flags.arguments(), flags.timeout())
            .with("--quiet", flags.isQuiet() ? List.of("true") : List.of());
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
      NameWarnings.print(context, result, arguments.command().path().contains("compose"));
    }
    if (exit == Exit.OK && result.plan().isWhole()) {
      result.plan().files().verify();
    }
    return exit;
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
