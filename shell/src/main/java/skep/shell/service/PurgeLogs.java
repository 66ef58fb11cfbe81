package skep.shell.service;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.core.access.RunOutput;
import skep.health.SafeText;
import skep.protocol.SavedLogs;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.text.ByteSize;

/// `skep service purge-logs`: deletes the saved logs of removed tasks on all nodes.
final class PurgeLogs {

  private PurgeLogs() {}

  static Command command() {
    return Command.of("service purge-logs", "Delete the saved logs of removed tasks")
        .takes(Positionals.any("[SERVICE|STACK...]"))
        .flags(
            Option.flag("--all", "", "Of all services"),
            Option.flag("--dry-run", "", "Show what would be deleted, and delete nothing"))
        .examples("skep service purge-logs shop_web", "skep service purge-logs --all --dry-run")
        .runs(PurgeLogs::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var names = arguments.positionals();
    if (names.isEmpty() != arguments.isOn("--all")
        || !names.stream().allMatch(name -> name.matches("\\w[\\w-]*"))) {
      throw UserError.usage("name services or stacks, or use --all", "");
    }
    boolean isDry = arguments.isOn("--dry-run");
    var rows =
        purge(context, names.isEmpty() ? List.of(SavedLogs.ALL) : withRuns(context, names), isDry);
    for (var row : rows) {
      if (!row.error().isEmpty()) {
        context.warn(
            SafeText.line(
                "warning: node %s keeps its saved logs: %s".formatted(row.node(), row.error())));
      } else if (row.logs() > 0) {
        context.line(
            SafeText.line(
                "%s %d %s of %s on %s (%s)"
                    .formatted(
                        isDry ? "would delete" : "deleted",
                        row.logs(),
                        row.logs() == 1 ? "log" : "logs",
                        row.service(),
                        row.node(),
                        ByteSize.format(row.bytes()))));
      }
    }
    if (rows.stream().anyMatch(row -> !row.error().isEmpty())) {
      return Exit.PARTLY_FAILED;
    } else if (rows.isEmpty() && !names.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "no node has logs of " + String.join(", ", names),
          "`skep service purge-logs --all --dry-run` shows what is saved");
    } else if (rows.stream().allMatch(row -> row.logs() == 0)) {
      context.line("nothing to delete");
    }
    return Exit.OK;
  }

  /// Returns `names` and the names of the jobs that `run` has created from these services, or from
  /// the services of these stacks. The saved log of such a job names no stack.
  private static List<String> withRuns(CommandContext context, List<String> names) {
    var services = new ArrayList<>(names);
    purge(context, names, true).forEach(row -> services.add(row.service()));
    context.get(ServicesApi.list()).stream()
        .filter(service -> names.contains(service.stack()))
        .forEach(service -> services.add(service.name()));
    var prefixes = services.stream().map(RunOutput::jobPrefix).toList();
    var jobs =
        purge(context, List.of(SavedLogs.ALL), true).stream()
            .map(SavedLogs::service)
            .filter(job -> RunOutput.isJobName(job) && prefixes.stream().anyMatch(job::startsWith));
    return Stream.concat(names.stream(), jobs).distinct().toList();
  }

  private static List<SavedLogs> purge(CommandContext context, List<String> names, boolean isDry) {
    return isDry
        ? context.get(ServicesApi.savedLogs(names))
        : context.send(ServicesApi.purgeLogs(names));
  }
}
