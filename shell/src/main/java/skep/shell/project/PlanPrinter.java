package skep.shell.project;

import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ComposeLabels;
import skep.project.restore.BackupWarnings;
import skep.project.stack.Stacks;
import skep.project.up.PlannedStack;
import skep.project.up.SiteChange;
import skep.project.up.UpPlan;
import skep.project.up.UpStep;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.shell.stack.ProjectFaults;
import skep.shell.stack.StackDeploy;

/// Prints the plans of one `up`. A dry run also names the steps that otherwise report when they are
/// performed.
final class PlanPrinter {
  private final CommandContext context;
  private final boolean isDry;

  PlanPrinter(CommandContext context, boolean isDry) {
    this.context = context;
    this.isDry = isDry;
  }

  void print(UpPlan plan) {
    if ("1".equals(context.environment().get("SKEP_DEBUG"))) {
      plan.steps().forEach(step -> context.warn("debug: step " + step.getClass().getSimpleName()));
    }
    var leaving = Optional.<UpStep.TakeDown>empty();
    var imageWork = new ArrayList<String>();
    for (var step : plan.steps()) {
      if (step instanceof UpStep.BuildImages(var build) && isDry) {
        imageWork.addAll(build.describe(context));
      } else if (step instanceof UpStep.FetchImages(var work, _) && isDry) {
        imageWork.addAll(work.describe());
      } else if (step instanceof UpStep.TakeDown down) {
        leaving = Optional.of(down);
      }
    }
    imageWork.forEach(context::line);
    if (leaving.isPresent()) {
      print(leaving.get(), plan.stack().orElseThrow());
    } else {
      plan.stack().ifPresent(stack -> print(stack, imageWork.isEmpty()));
    }
    if (isDry) {
      plan.steps().stream().flatMap(PlanPrinter::after).forEach(context::line);
      plan.stack().ifPresent(stack -> StackDeploy.warn(context, stack.changes().changes()));
    }
  }

  /// The leader's forecast would call these services updated. The next plan has the details.
  private void print(UpStep.TakeDown down, PlannedStack plan) {
    if (isDry) {
      printFiles(plan);
    }
    var table = new TextTable((isDry ? "WOULD" : "PLAN") + "  KIND  NAME  DETAIL");
    for (var service : down.services()) {
      boolean returns = plan.specs().services().containsKey(service.name());
      table.row(
          returns ? "replace" : "remove",
          "service",
          service.name(),
          returns ? "removed first, and then created again" : "");
    }
    context.console().out().print(table.fitted(context.console().width()));
  }

  private void printFiles(PlannedStack plan) {
    if (!plan.files().rows().isEmpty()) {
      var table = new TextTable("FILES  BECOME  DETAIL");
      plan.files().rows().forEach(table::row);
      context.console().out().print(table.fitted(context.console().width()));
    }
  }

  private static Stream<String> after(UpStep step) {
    return switch (step) {
      case UpStep.Restart(var restarts, var planned) ->
          restarts.services().keySet().stream()
              .filter(name -> !Stacks.changedServices(planned.changes()).containsKey(name))
              .map(name -> "would restart " + name);
      case UpStep.ChangeSite(SiteChange(var stack, _, var site)) ->
          Stream.of(
              site.map(it -> "%s would run in place, in %s".formatted(stack, it.text()))
                  .orElse(stack + " would be movable"));
      case UpStep.RemoveNetwork(var name) ->
          Stream.of("would remove the unused network %s of Docker Compose".formatted(name));
      default -> Stream.empty();
    };
  }

  private void print(PlannedStack plan, boolean areImagesKnown) {
    plan.kept().show(context);
    printFiles(plan);
    var changes = plan.changes().changes();
    if (plan.changes().onlyAddsLabels()) {
      context.line(
          "%s is unchanged: its services %s the %s labels, which select Docker Compose's rules; no task is replaced"
              .formatted(
                  plan.specs().stack(), isDry ? "would only get" : "only get", ComposeLabels.MARK));
    } else if (!changes.changes().isEmpty()) {
      StackDeploy.show(context, changes, isDry ? "WOULD" : "PLAN", plan::hasOrder);
    } else if (plan.isWhole()) {
      var line = plan.files().upToDate(areImagesKnown);
      boolean works = ProjectFaults.find(context, plan.specs().stack()).isEmpty();
      context.line(works ? line : line.replace(" is up to date", " is unchanged"));
    }
    BackupWarnings.print(context, plan.specs(), plan.hasAllServices());
  }
}
