package skep.shell.help;

import java.util.List;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandTable;

/// Help in Docker's layout, within 80 columns.
public final class HelpText {
  private static final int COLUMNS = 80;

  private HelpText() {}

  /// Help of one command.
  public static String of(Command command) {
    var out = new StringBuilder();
    wrap(out, "Usage:  ", command.usage());
    out.append('\n');
    wrap(out, "", command.summary());
    var description = ManualEntry.of(command.path());
    paragraphs(out, description);
    for (var group : command.optionGroups().entrySet()) {
      out.append('\n').append(group.getKey()).append(":\n");
      rows(out, group.getValue().stream().map(HelpText::row).toList());
    }
    if (!description.items().isEmpty()) {
      out.append("\nExit codes ('man skep' has those that all commands share):\n");
      description.items().forEach((code, text) -> wrap(out, "  %-5s".formatted(code), text));
    }
    if (!command.examples().isEmpty()) {
      out.append("\nExamples:\n");
      command.examples().forEach(example -> out.append("  ").append(example).append('\n'));
    }
    return out.toString();
  }

  /// Help of a noun: its verbs.
  public static String of(CommandTable table, String noun) {
    var out = new StringBuilder();
    var flags = table.grammar(noun).flags();
    out.append("Usage:  skep ").append(noun).append(flags.isEmpty() ? "" : " [OPTIONS]");
    out.append(" COMMAND\n\n").append(table.nouns().getOrDefault(noun, "")).append('\n');
    paragraphs(out, ManualEntry.of(List.of(noun)));
    if (!flags.isEmpty()) {
      out.append("\nOptions:\n");
      rows(out, flags.stream().map(HelpText::row).toList());
    }
    out.append("\nCommands:\n");
    rows(
        out,
        table.under(noun).stream()
            .map(command -> new Row("  " + command.path().getLast(), command.summary()))
            .toList());
    out.append("\nRun 'skep ").append(noun);
    out.append(" COMMAND --help' for more information on a command.\n");
    return out.toString();
  }

  private static void paragraphs(StringBuilder out, ManualEntry description) {
    description.paragraphs().forEach(text -> wrap(out.append('\n'), "", text));
  }

  record Row(String left, String right) {}

  static Row row(Option option) {
    var letter = option.letter().isEmpty() ? "      " : "  " + option.letter() + ", ";
    var type = option.isSwitch() ? "" : " " + option.type();
    return new Row(letter + option.name() + type, option.help());
  }

  static void rows(StringBuilder out, List<Row> rows) {
    int left = rows.stream().mapToInt(row -> row.left().length()).max().orElse(0) + 3;
    for (var row : rows) {
      wrap(out, row.left() + " ".repeat(left - row.left().length()), row.right());
    }
  }

  /// `text` behind `start`, continued below its own beginning.
  private static void wrap(StringBuilder out, String start, String text) {
    var line = new StringBuilder(start);
    boolean isFirst = true;
    for (var word : text.split(" ")) {
      if (!isFirst && line.length() + 1 + word.length() > COLUMNS) {
        out.append(line).append('\n');
        line.setLength(0);
        line.repeat(' ', start.length());
        isFirst = true;
      }
      line.append(isFirst ? "" : " ").append(word);
      isFirst = false;
    }
    out.append(line).append('\n');
  }
}
