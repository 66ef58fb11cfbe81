package skep.shell.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.common.Exit;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandTable;
import skep.shell.help.ManualEntry;

/// Manual pages in the man macros of roff (groff_man(7)), without a date, so that the same table
/// gives the same bytes.
final class ManPage {
  private static final Pattern MENTION = Pattern.compile("`skep ([a-z][a-z -]*)");

  private final StringBuilder out = new StringBuilder();

  private ManPage(String name) {
    out.append(".\\\" Generated from the command table; do not edit.\n");
    out.append(".TH ").append(name.toUpperCase(Locale.ROOT)).append(" 1 \"\" skep \"skep manual\"");
    // Hyphenation would split the names of flags and fields.
    out.append("\n.nh\n.ad l\n");
  }

  /// `skep-service-create`.
  static String name(List<String> path) {
    return "skep-" + String.join("-", path);
  }

  /// The page of the program.
  static String of(CommandTable table) {
    var page = new ManPage("skep");
    page.title("skep", "runs Docker Compose projects on a swarm of your own hosts");
    page.section("SYNOPSIS");
    page.line(".B skep", " [OPTIONS] COMMAND");
    page.entry("DESCRIPTION");
    page.options("Options", CommandTable.GLOBALS);
    List.of("OUTPUT", "SCRIPTS").forEach(page::entry);
    page.exitStatus();
    List.of("ENVIRONMENT", "FILES").forEach(page::entry);
    page.section("GROUPS OF COMMANDS");
    table.nouns().forEach((noun, summary) -> page.item(name(List.of(noun)) + "(1)", summary));
    page.commands(table.commands());
    return page.text();
  }

  /// The page of a noun, which lists its verbs.
  static String ofNoun(CommandTable table, String noun) {
    var path = List.of(noun);
    var flags = table.grammar(noun).flags();
    var page = new ManPage(name(path));
    page.title(name(path), table.nouns().getOrDefault(noun, ""));
    page.section("SYNOPSIS");
    page.line(".B skep " + noun, flags.isEmpty() ? "COMMAND" : "[OPTIONS] COMMAND");
    page.paragraphs("DESCRIPTION", ManualEntry.of(path).paragraphs());
    page.options("Options", flags);
    page.commands(table.under(noun));
    page.seeAlso(table, path);
    return page.text();
  }

  /// The page of one command.
  static String of(CommandTable table, Command command) {
    var description = ManualEntry.of(command.path());
    var page = new ManPage(name(command.path()));
    page.title(name(command.path()), command.summary());
    page.section("SYNOPSIS");
    page.line(".B " + escaped(command.fullName()), behindName(command));
    page.paragraphs("DESCRIPTION", description.paragraphs());
    command.optionGroups().forEach(page::options);
    page.lacking(command);
    if (!command.examples().isEmpty()) {
      page.section("EXAMPLES");
      page.out.append(".nf\n");
      command.examples().forEach(example -> page.line("", example));
      page.out.append(".fi\n");
    }
    page.section("EXIT STATUS");
    page.text(
        description.items().isEmpty()
            ? "0 when all went well; skep(1) lists the others."
            : "skep(1) has the codes that all commands share. For this command:");
    description.items().forEach(page::item);
    page.seeAlso(table, command.path());
    return page.text();
  }

  /// A section of skep(1).
  private void entry(String heading) {
    var entry = ManualEntry.of(List.of(heading));
    paragraphs(heading, entry.paragraphs());
    entry.items().forEach(this::item);
  }

  private void paragraphs(String heading, List<String> paragraphs) {
    if (!paragraphs.isEmpty()) {
      section(heading);
      text(String.join("\n.PP\n", paragraphs));
    }
  }

  private void commands(List<Command> commands) {
    section("COMMANDS");
    commands.forEach(command -> item(name(command.path()) + "(1)", command.summary()));
  }

  /// Names the program, the noun, and the commands that the description mentions.
  private void seeAlso(CommandTable table, List<String> path) {
    var pages = new TreeSet<>(List.of("skep", name(path.subList(0, 1))));
    var mentions = MENTION.matcher(String.join(" ", ManualEntry.of(path).paragraphs()));
    while (mentions.find()) {
      var words = List.of(mentions.group(1).split(" "));
      pages.add(name(table.commandOf(words).map(Command::path).orElse(words.subList(0, 1))));
    }
    pages.remove(name(path));
    section("SEE ALSO");
    text("`" + String.join("`(1), `", pages) + "`(1)");
  }

  private static String behindName(Command command) {
    return command.usage().substring(command.fullName().length());
  }

  private String text() {
    return out.toString();
  }

  private void title(String name, String summary) {
    section("NAME");
    out.append(escaped(name)).append(" \\- ").append(escaped(summary)).append('\n');
  }

  private void section(String name) {
    out.append(".SH ").append(name).append('\n');
  }

  /// What stands between backticks is set in bold.
  private void text(String text) {
    out.append(escaped(text).replaceAll("\\\\\\(ga(.*?)\\\\\\(ga", "\\\\fB$1\\\\fR")).append('\n');
  }

  /// `start` is roff, `text` is not.
  private void line(String start, String text) {
    if (start.isEmpty()) {
      out.append(escaped(text)).append('\n');
    } else {
      out.append(start).append('\n').append(escaped(text.strip())).append('\n');
    }
  }

  private void item(String head, String text) {
    out.append(".TP\n.B ").append(escaped(head)).append('\n');
    text(text);
  }

  private void options(String heading, List<Option> options) {
    if (options.isEmpty()) {
      return;
    }
    section(heading.toUpperCase(Locale.ROOT));
    for (var option : options) {
      var names = new ArrayList<String>();
      if (!option.letter().isEmpty()) {
        names.add("\\fB" + escaped(option.letter()) + "\\fR");
      }
      names.add("\\fB" + escaped(option.name()) + "\\fR");
      var type = option.isSwitch() ? "" : " \\fI" + escaped(option.type()) + "\\fR";
      out.append(".TP\n").append(String.join(", ", names)).append(type).append('\n');
      text(option.help() + (option.isMany() ? "; may be given several times" : ""));
    }
  }

  /// Docker's flags that are refused, so that nobody looks for them in vain.
  private void lacking(Command command) {
    var names = new ArrayList<>(command.lacking().values());
    names.addAll(command.lacking().switches());
    if (names.isEmpty()) {
      return;
    }
    names.sort(String::compareTo);
    section("NOT SUPPORTED YET");
    text("Flags of Docker that are refused with exit code 2:");
    out.append(".PP\n");
    text(String.join(", ", names));
  }

  private void exitStatus() {
    section("EXIT STATUS");
    for (var exit : Exit.values()) {
      item(String.valueOf(exit.code()), exit.meaning());
    }
  }

  private static String escaped(String text) {
    var line =
        text.replace("\\", "\\(rs")
            .replace("-", "\\-")
            .replace("'", "\\(aq")
            .replace("`", "\\(ga")
            .replace("^", "\\(ha")
            .replace("~", "\\(ti");
    return line.startsWith(".") ? "\\&" + line : line;
  }
}
