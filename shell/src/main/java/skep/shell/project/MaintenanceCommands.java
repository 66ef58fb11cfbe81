package skep.shell.project;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.model.Maintenance.MaintenanceSpec;
import skep.protocol.MaintenanceInfo;
import skep.protocol.UnconfirmedNodes;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.service.ConvergenceWait;
import skep.text.GoDuration;

/// `skep maintenance ...`: a 503 page in place of a project's or a host name's routes.
public final class MaintenanceCommands {
  private static final Positionals NAME = Positionals.optional("[PROJECT|HOST]");
  private static final Option ALLOW =
      Option.many("--allow", "Address or range whose clients still get through");
  private static final Option MESSAGE =
      Option.value("--message", "-m", "string", "Text for the visitors");
  private static final Option RETRY_AFTER =
      Option.value("--retry-after", "duration", "When clients should come back (default 5m0s)");

  private MaintenanceCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("maintenance ls", "List the projects and host names in maintenance")
            .flags(OutputFlags.FORMAT, Option.flag("--quiet", "-q", "Only display names"))
            .examples("skep maintenance ls")
            .reads()
            .runs(MaintenanceCommands::runLs),
        Command.of("maintenance off", "Serve the routes of a project or host name again")
            .takes(NAME)
            .flags(
                ProjectFlags.FILE,
                ProjectFlags.DIRECTORY,
                ProjectFlags.NAME,
                ConvergenceWait.TIMEOUT)
            .examples("skep maintenance off", "skep maintenance off shop.example.com")
            .changesProject()
            .dryRun()
            .runs(MaintenanceCommands::runOff),
        Command.of("maintenance on", "Respond with a 503 page for a project or host name")
            .takes(NAME)
            .flags(
                ALLOW,
                ProjectFlags.FILE,
                MESSAGE,
                ProjectFlags.DIRECTORY,
                ProjectFlags.NAME,
                RETRY_AFTER,
                ConvergenceWait.TIMEOUT)
            .examples(
                "skep maintenance on --message 'Back at 14:00 UTC' --allow 203.0.113.7",
                "skep maintenance on --retry-after 1h shop.example.com")
            .changesProject()
            .dryRun()
            .runs(MaintenanceCommands::runOn));
  }

  private static Exit runOn(CommandContext context, Arguments arguments) {
    var spec =
        new MaintenanceSpec(
            arguments.text(MESSAGE.name()),
            arguments.texts(ALLOW.name()).stream()
                .flatMap(list -> List.of(list.split(",", -1)).stream())
                .map(String::strip)
                .toList(),
            arguments.duration(RETRY_AFTER.name()).orElse(MaintenanceSpec.DEFAULT_RETRY_AFTER));
    var name = name(context, arguments);
    context.send(IngressApi.beginMaintenance(name, arguments.positionals().isEmpty(), spec));
    var exit = awaitNodes(context, arguments);
    if (exit == Exit.OK) {
      var except =
          spec.allowed().isEmpty() ? "" : ", except for " + String.join(", ", spec.allowed());
      context.line(
          "%s is in maintenance%s; `skep maintenance off %s` ends it"
              .formatted(name, except, ShellWords.quoted(name)));
    }
    return exit;
  }

  private static Exit runOff(CommandContext context, Arguments arguments) {
    var name = name(context, arguments);
    var before = context.get(IngressApi.maintenance());
    context.send(IngressApi.endMaintenance(name));
    var exit = awaitNodes(context, arguments);
    if (exit == Exit.OK) {
      context.line("the maintenance of %s has ended".formatted(name));
      warnOfOthers(context, before, name);
    }
    return exit;
  }

  /// A route may be covered by its host and by its project.
  private static void warnOfOthers(CommandContext context, List<MaintenanceInfo> all, String name) {
    var freed =
        all.stream()
            .filter(each -> each.name().equalsIgnoreCase(name))
            .flatMap(each -> each.routes().stream())
            .toList();
    for (var other : all) {
      var shared = other.routes().stream().filter(freed::contains).toList();
      if (!other.name().equalsIgnoreCase(name) && !shared.isEmpty()) {
        context.warn(
            "note: %s stays in maintenance until `skep maintenance off %s`"
                .formatted(String.join(", ", shared), ShellWords.quoted(other.name())));
      }
    }
  }

  /// The name on the command line, or else that of the project here.
  private static String name(CommandContext context, Arguments arguments) {
    if (!arguments.positionals().isEmpty()) {
      var name = arguments.positional(0);
      if (name.isEmpty() || name.contains("/") || arguments.has(ProjectFlags.NAME.name())) {
        throw UserError.usage(
            "name one project, or one host without a scheme or path", "see `skep route ls`");
      }
      return name;
    }
    try {
      var project = CommandProject.open(context, arguments, List.of());
      project.name().noteEarlierName();
      return project.stack();
    } catch (ComposeException e) {
      throw new UserError(
          Exit.FAILED,
          String.valueOf(e.getMessage()),
          "outside the project's directory, name the project or host");
    }
  }

  /// Scripts go on with a migration, so the command ends only when the nodes have the change.
  private static Exit awaitNodes(CommandContext context, Arguments arguments) {
    var last = new AtomicReference<>(new UnconfirmedNodes(List.of(), List.of()));
    var exit =
        ConvergenceWait.asLongAs(context, arguments)
            .until(
                context,
                "The change is stored, and is on its way to the nodes.",
                () -> {
                  last.set(context.get(IngressApi.unconfirmedNodes()));
                  return last.get().awaited().isEmpty();
                },
                () -> {
                  var nodes = last.get().awaited();
                  throw new UserError(
                      Exit.TIMED_OUT,
                      "the change is stored, but not confirmed by "
                          + (nodes.isEmpty() ? "the leader" : String.join(", ", nodes)),
                      "see `skep node ls` and `skep route ls`");
                });
    for (var node : last.get().down()) {
      context.warn(
          "warning: node %s is down and has not received this change; clients that still reach the node get the old response"
              .formatted(node));
    }
    return exit;
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var now = context.pacer().now();
    var listing =
        Listing.of(context.get(IngressApi.maintenance()))
            .column("Name", each -> each.name())
            .column("Scope", each -> each.scope().wire())
            .column("Since", each -> HumanTime.of(Duration.between(each.since(), now)) + " ago")
            .column("Routes", each -> String.join(",", each.routes()))
            .column("Allow", each -> String.join(",", each.spec().allowed()))
            .column("RetryAfter", each -> GoDuration.format(each.spec().retryAfter()))
            .column("Message", each -> each.spec().message())
            .wide("CreatedAt", each -> each.since().toString());
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }
}
