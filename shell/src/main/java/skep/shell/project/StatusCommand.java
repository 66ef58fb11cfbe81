package skep.shell.project;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.SafeText;
import skep.project.stack.Stacks;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.terminal.Console;
import skep.shell.terminal.TextStyle;
import skep.text.Value;

/// `skep status`: whether a project is all right, and the next command where it is not.
public final class StatusCommand {
  private static final Option ALL =
      Option.flag("--all", "-a", "Show all projects, also in a project's directory").situational();

  private StatusCommand() {}

  public static Command command() {
    return Command.of("status", "Show how a project is: release, health, data and alerts")
        .takes(Positionals.optional("[PROJECT]"))
        .flags(ALL, OutputFlags.FORMAT, ProjectFlags.NAME)
        .examples("skep status", "skep status --all", "skep status shop --format json")
        .reads()
        .runs(StatusCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var project = project(arguments);
    var screen =
        OutputFlags.isScreen(context.console(), arguments)
            ? OptionalInt.of(OutputFlags.screenWidth(context.console()))
            : OptionalInt.empty();
    var all = StatusReader.read(context, project, screen);
    if (project.isPresent() && all.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "project %s is not deployed".formatted(project.get()),
          "`skep up` deploys it, and `skep status --all` shows the others");
    }
    var format = arguments.text(OutputFlags.FORMAT.name());
    if (!List.of("", "table", "wide").contains(format)) {
      OutputFlags.list(context, arguments, listing(all));
    } else if (all.isEmpty()) {
      context.line("No project is deployed; `skep up` deploys one.");
    } else {
      Console.raw(
          context.console().out(),
          all.size() == 1 || format.equals("wide")
              ? String.join("\n", all.stream().map(one -> text(context, one, _ -> true)).toList())
              : overview(context, all));
    }
    var worst = all.stream().map(ProjectStatus::state).max(Comparator.naturalOrder());
    return switch (worst.orElse(StatusState.OK)) {
      case OK, NOTE -> Exit.OK;
      case GAP -> Exit.CHANGES_PENDING;
      case UNKNOWN -> Exit.PARTLY_FAILED;
      case FAILING -> Exit.FAILED;
    };
  }

  /// Empty for all projects. `ShortNames` has put the directory's project among the arguments.
  private static Optional<String> project(Arguments arguments) {
    var flag = ProjectFlags.NAME.name();
    var names = arguments.has(flag) ? List.of(arguments.text(flag)) : arguments.positionals();
    if ((arguments.has(flag) && !arguments.positionals().isEmpty())
        || (!names.isEmpty() && arguments.isOn(ALL.name()))) {
      throw UserError.usage("give only one of PROJECT, -p and --all", "");
    }
    return names.stream().findFirst().map(Stacks::checked);
  }

  /// Of each project its URL and what needs attention, and then once what all projects share.
  private static String overview(CommandContext context, List<ProjectStatus> all) {
    var text = new StringBuilder();
    var shared = new LinkedHashSet<StatusEntry>();
    for (var status : all) {
      Predicate<StatusEntry> isShared =
          line ->
              line.topic() == StatusTopic.ALERTS
                  || (line.topic() == StatusTopic.SWARM && !status.isConsequence(line));
      status.lines().stream().filter(isShared).forEach(shared::add);
      text.append(
              text(
                  context,
                  only(status, status.name(), isShared.negate()),
                  line -> line.state().needsAttention() || line.topic() == StatusTopic.URL))
          .append('\n');
    }
    var swarm = new ProjectStatus("the swarm", List.copyOf(shared));
    return text.append(text(context, swarm, _ -> true)).toString();
  }

  private static ProjectStatus only(
      ProjectStatus status, String name, Predicate<StatusEntry> test) {
    return new ProjectStatus(name, status.lines().stream().filter(test).toList());
  }

  private static String text(
      CommandContext context, ProjectStatus status, Predicate<StatusEntry> isShown) {
    var console = context.console();
    var text = new StringBuilder();
    text.append(TextStyle.BOLD.on(console, SafeText.line(status.name()) + ": "))
        .append(TextStyle.of(status.state().tone()).on(console, status.summary()))
        .append('\n');
    var indent = "  ";
    int width = Math.max(0, console.width() - indent.length());
    for (var row : only(status, status.name(), isShown).rows(width, false)) {
      text.append(indent + row.topic())
          .append(TextStyle.of(row.line().state().tone()).on(console, row.state()))
          .append(row.text())
          .append(TextStyle.ACCENT.on(console, row.next()))
          .append('\n');
    }
    return text.toString();
  }

  private static Listing<ProjectStatus> listing(List<ProjectStatus> all) {
    return Listing.of(all)
        .column("Name", ProjectStatus::name)
        .column("State", status -> status.state().word())
        .column("Summary", ProjectStatus::summary)
        .field("Lines", status -> Value.list(status.lines(), StatusCommand::fields));
  }

  private static Value fields(StatusEntry line) {
    return Value.noFields()
        .with("Topic", Value.of(line.topic().word()))
        .with("Subject", Value.of(line.subject()))
        .with("State", Value.of(line.state().word()))
        .with("Text", Value.of(line.text()))
        .with("Next", Value.of(line.next()));
  }
}
