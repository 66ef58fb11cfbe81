package skep.shell;

import java.util.ArrayList;
import java.util.List;

/// `--context NAME` among the flags of a command.
public final class ContextFlag {
  private static final String FLAG = "--context";

  private ContextFlag() {}

  /// The line with the flag in front, where the choice of the swarm reads it. Words that go to a
  /// container, and values of other flags, stay where they are.
  public static List<String> first(List<String> typed) {
    if (!isIn(typed) || typed.getFirst().startsWith("-")) {
      return typed;
    }
    var table = Commands.table(typed);
    var line = table.verbFirst(typed);
    int length = table.isNoun(line.getFirst()) ? 2 : 1;
    var found = table.find(line.subList(0, Math.min(length, line.size())));
    if (found.isEmpty()
        || found.get().positionals().isPassedOn()
        || found.get().option(FLAG).isPresent()) {
      return line;
    }
    var command = found.get();
    for (int i = length; i < line.size(); i++) {
      var word = line.get(i);
      if (word.equals("--") || (command.positionals().stopsFlags() && !word.startsWith("-"))) {
        break;
      }
      if (word.startsWith(FLAG + "=") || (word.equals(FLAG) && i + 1 < line.size())) {
        int end = i + (word.equals(FLAG) ? 2 : 1);
        var moved = new ArrayList<>(line.subList(i, end));
        moved.addAll(line.subList(0, i));
        moved.addAll(line.subList(end, line.size()));
        return moved;
      }
      if (command.takesValue(word)) {
        i++;
      }
    }
    return line;
  }

  /// The line without the flag and its value.
  public static List<String> without(List<String> typed) {
    var line = first(typed);
    var word = line.isEmpty() ? "" : line.getFirst();
    int length = word.equals(FLAG) ? 2 : word.startsWith(FLAG + "=") ? 1 : 0;
    return line.subList(Math.min(length, line.size()), line.size());
  }

  /// A loop, because every command passes here and a lambda is linked at each start.
  private static boolean isIn(List<String> line) {
    for (var word : line) {
      if (word.startsWith(FLAG)) {
        return true;
      }
    }
    return false;
  }
}
