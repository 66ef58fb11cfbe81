package skep.shell.line;

import java.util.List;
import java.util.Optional;
import skep.base.SecretText;
import skep.shell.command.Command;
import skep.shell.command.CommandTable;
import skep.shell.dispatch.Shell;

/// What the command table says about a whole line: whether it only reads, and whether it may hold a
/// secret.
public final class LineSafety {
  private final CommandTable table;
  private final LineWords words;

  /// A line that begins with an alias counts as an unknown command.
  public LineSafety(CommandTable table) {
    this.table = table;
    this.words = new LineWords(table);
  }

  /// Whether no command of the line can change anything. A part for `/bin/sh` can.
  public boolean isReading(String text) {
    return InputLine.parse(text, 1).stream()
        .allMatch(line -> isPlain(line) && line.shell().isEmpty() && isReading(words(line)));
  }

  private boolean isReading(List<String> line) {
    return Shell.isReading(table, line)
        || line.isEmpty()
        || table.commandOf(line).filter(it -> it.changesNothing(arguments(it, line))).isPresent();
  }

  /// The words of the line's only command, without a part for `/bin/sh`. Any other line has none.
  public List<String> onlyCommand(String text) {
    var lines = InputLine.parse(text, 1);
    return lines.size() == 1 && isPlain(lines.getFirst()) ? words(lines.getFirst()) : List.of();
  }

  /// Whether the line must not be written to a file.
  public boolean hasSecret(String text) {
    // A comment is no part of any parsed line.
    var comment = text.contains("#") ? text.substring(text.indexOf('#') + 1) : "";
    return SecretText.isInLine(text)
        || SecretText.isInScript(comment)
        || InputLine.parse(text, 1).stream().anyMatch(this::hasSecret);
  }

  private boolean hasSecret(InputLine line) {
    var given = words(line);
    var command = isPlain(line) ? table.commandOf(given) : Optional.<Command>empty();
    boolean isUnderstood = command.filter(it -> it.accepts(arguments(it, given))).isPresent();
    var rest = isUnderstood ? line.shell().map(shell -> shell.text()).orElse("") : line.text();
    return SecretText.isInScript(rest)
        || command.filter(it -> it.hasSecret(arguments(it, given))).isPresent();
  }

  private boolean isPlain(InputLine line) {
    return line.problem().isEmpty() && words.ofEngine(line).isEmpty();
  }

  private List<String> words(InputLine line) {
    return table.verbFirst(
        words.expanded(line.words().stream().map(InputLine.Word::text).toList()));
  }

  private static List<String> arguments(Command command, List<String> line) {
    return line.subList(command.path().size(), line.size());
  }
}
