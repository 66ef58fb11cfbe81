package skep.shell.help;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandTable;
import skep.shell.help.HelpText.Row;

/// `skep --help`, which fits 40 lines and leads with what a project needs, and `skep help --all`.
public final class ProgramHelp {
  public static final Option ALL = Option.flag("--all", "", "List every command");

  /// They have a summary in the short help, and Tab offers them on an empty line.
  public static final List<String> DAILY =
      List.of(
          "status",
          "dash",
          "ps",
          "logs",
          "why",
          "doctor",
          "stats",
          "changes",
          "env",
          "exec",
          "scale",
          "restart",
          "releases",
          "rollback",
          "backup",
          "down");

  public static final String GUIDE =
      "The guide is docs/guide.md in skep's source, or in a package's share/doc/skep.\n";

  private static final String HEAD =
      """
      Usage:  skep [OPTIONS] COMMAND

      Runs Docker Compose projects on a swarm of your own hosts
      """;

  private static final List<String> FIRST_STEPS = List.of("demo", "bootstrap apply", "up");

  /// All other first words, except aliases and those that only programs run.
  private static final List<Row> MORE =
      List.of(
          new Row("  Project", "run, job, cp, forward, stop, start, maintenance"),
          new Row("  Data and images", "volume, secret, config, image, registry"),
          new Row("  Traffic", "route, certificate, middleware, ingress, network"),
          new Row("  Hosts and team", "node, swarm, rehearse, events, info, context, user"),
          new Row("  Docker's habits", "compose, stack, service"),
          new Row("  This program", "version, completion, install, uninstall"));

  private ProgramHelp() {}

  public static String brief(CommandTable table) {
    var out = new StringBuilder(HEAD);
    section(out, "First Steps", rows(table, FIRST_STEPS));
    section(out, "Daily Commands", rows(table, DAILY));
    section(out, "More Commands", MORE);
    out.append("\n'skep help --all' lists every command, and global options such as --context.\n");
    out.append("'skep COMMAND --help' explains one command. 'skep' alone starts a shell.\n");
    return out.append(GUIDE).toString();
  }

  public static String all(CommandTable table) {
    var out = new StringBuilder(HEAD);
    section(out, "Commands", rows(table.single()));
    table.nouns().forEach((noun, summary) -> section(out, summary, rows(table.under(noun))));
    section(out, "Global Options", CommandTable.GLOBALS.stream().map(HelpText::row).toList());
    return out.append("\nRun 'skep COMMAND --help' for more information on a command.\n")
        .toString();
  }

  private static List<Row> rows(CommandTable table, List<String> names) {
    var rows = new ArrayList<Row>();
    for (var name : names) {
      table
          .find(List.of(name.split(" ")))
          .map(Command::summary)
          .or(() -> Optional.ofNullable(table.nouns().get(name)))
          .ifPresent(summary -> rows.add(new Row("  " + name, summary)));
    }
    return rows;
  }

  private static List<Row> rows(List<Command> commands) {
    return commands.stream()
        .map(command -> new Row("  " + String.join(" ", command.path()), command.summary()))
        .toList();
  }

  private static void section(StringBuilder out, String title, List<Row> rows) {
    out.append('\n').append(title).append(":\n");
    HelpText.rows(out, rows);
  }
}
