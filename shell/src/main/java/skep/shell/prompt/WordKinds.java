package skep.shell.prompt;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.shell.command.Command;
import skep.shell.command.CommandTable;
import skep.shell.line.InputLine.Word;

/// Finds the kind of each word of a line. Pure.
final class WordKinds {
  /// Kind of a word.
  enum WordKind {
    COMMAND,
    /// Nothing that exists begins like this.
    UNKNOWN,
    FLAG,
    QUOTED,
    PLAIN
  }

  private static final Set<String> PROGRAMS = Set.of("skep", "docker", "sudo", "$");

  private final CommandTable table;
  private final Set<String> builtins;

  WordKinds(CommandTable table, Set<String> builtins) {
    this.table = table;
    this.builtins = builtins;
  }

  /// One kind for each word.
  ///
  /// @param cursor what is still being typed there is not yet unknown
  List<WordKind> of(List<Word> typed, int cursor, Set<String> aliases) {
    var kinds = new ArrayList<WordKind>();
    var words = new ArrayList<String>();
    for (var word : typed) {
      kinds.add(inCommand(words, word, word.end() == cursor, aliases));
      if (!(words.isEmpty() && PROGRAMS.contains(word.text()))) {
        words.add(word.text());
      }
    }
    return kinds;
  }

  private WordKind inCommand(List<String> words, Word token, boolean isTyped, Set<String> aliases) {
    var word = token.text();
    if (words.isEmpty()) {
      boolean isKnown =
          table.firstWords().contains(word)
              || word.equals("help")
              || builtins.contains(word)
              || PROGRAMS.contains(word)
              || aliases.contains(word);
      return known(isKnown || word.startsWith("-"), isTyped && beginsSomething(word, aliases));
    }
    var first = words.getFirst();
    if (words.size() == 1 && table.isNoun(first)) {
      boolean isKnown =
          table.find(List.of(first, word)).isPresent()
              || word.equals("help")
              || word.startsWith("-");
      return known(
          isKnown,
          isTyped
              && table.under(first).stream().anyMatch(c -> c.path().getLast().startsWith(word)));
    }
    if (token.end() - token.start() != word.length()) {
      return WordKind.QUOTED;
    }
    return word.startsWith("-") && word.length() > 1 ? flag(words, word, isTyped) : WordKind.PLAIN;
  }

  private WordKind flag(List<String> words, String word, boolean isTyped) {
    var command = command(words);
    if (command.isEmpty()) {
      return WordKind.PLAIN;
    }
    int equals = word.indexOf('=');
    var name = equals < 0 ? word : word.substring(0, equals);
    boolean isKnown =
        name.equals("--help")
            || name.equals("--")
            || !name.startsWith("--")
            || command.get().positionals().stopsFlags()
            || command.get().option(name).isPresent();
    boolean isBegun =
        isTyped && command.get().options().stream().anyMatch(o -> o.name().startsWith(name));
    return isKnown ? WordKind.FLAG : known(false, isBegun);
  }

  private Optional<Command> command(List<String> words) {
    int length = table.isNoun(words.getFirst()) ? 2 : 1;
    return words.size() < length ? Optional.empty() : table.find(words.subList(0, length));
  }

  private boolean beginsSomething(String word, Set<String> aliases) {
    return table.firstWords().stream().anyMatch(w -> w.startsWith(word))
        || builtins.stream().anyMatch(w -> w.startsWith(word))
        || aliases.stream().anyMatch(w -> w.startsWith(word))
        || PROGRAMS.stream().anyMatch(w -> w.startsWith(word));
  }

  private static WordKind known(boolean isKnown, boolean isBegun) {
    if (isKnown) {
      return WordKind.COMMAND;
    }
    return isBegun ? WordKind.PLAIN : WordKind.UNKNOWN;
  }
}
