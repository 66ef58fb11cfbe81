package skep.shell.line;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Commands joined by `&&` and `||`. They succeed, fail and run in the background as a unit.
record AndOrList(List<InputLine> commands) {

  /// The lists of `source`. After a syntax error, only the command that has it, so nothing runs.
  static List<AndOrList> parse(String source, int firstNumber) {
    var commands = InputLine.parse(source, firstNumber);
    var lists = new ArrayList<AndOrList>();
    int start = 0;
    for (int i = 0; i < commands.size(); i++) {
      var command = commands.get(i);
      if (command.problem().isPresent()) {
        return List.of(new AndOrList(List.of(command)));
      }
      if (!command.operator().isConditional()) {
        lists.add(new AndOrList(commands.subList(start, i + 1)));
        start = i + 1;
      }
    }
    return List.copyOf(lists);
  }

  Optional<InputLine.Problem> problem() {
    return commands.getFirst().problem();
  }

  /// The number of the first line.
  int number() {
    return commands.getFirst().number();
  }

  boolean isBackground() {
    return commands.getLast().operator() == InputLine.Operator.BACKGROUND;
  }

  String text() {
    var text = new StringBuilder();
    for (var command : commands) {
      text.append(command.text());
      if (command.operator().isConditional()) {
        text.append(' ').append(command.operator().symbol).append(' ');
      }
    }
    return text.toString();
  }
}
