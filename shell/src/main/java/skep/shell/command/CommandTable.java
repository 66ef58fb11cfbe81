package skep.shell.command;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.shell.command.Command.Option;

/// All commands, in the order help lists them.
///
/// @param nouns the summary of each word that groups commands
/// @param grammars by noun, for those that have more than verbs
public record CommandTable(
    Map<String, String> nouns, List<Command> commands, Map<String, NounGrammar> grammars) {
  public static final List<Option> GLOBALS =
      List.of(
          Option.value("--context", "string", "Swarm to ask (see skep context ls)"),
          QuorumFlag.OPTION,
          Option.flag("--help", "-h", "Show help"),
          Option.flag("--version", "-v", "Print version information and quit"),
          Option.value("--command", "-c", "string", "Run the lines given and quit"),
          Option.value("--file", "-f", "string", "Run the lines of a file and quit (- is stdin)"),
          Option.flag("--keep-going", "", "With -c and -f: go on after a line that failed"),
          Option.flag("--ascii", "", "Use only ASCII in the interactive shell"));

  public CommandTable(Map<String, String> nouns, List<Command> commands) {
    this(nouns, commands, Map.of());
  }

  public NounGrammar grammar(String noun) {
    return grammars.getOrDefault(noun, NounGrammar.PLAIN);
  }

  /// The line with a noun's own flags behind its verb.
  public List<String> verbFirst(List<String> words) {
    return words.isEmpty() ? words : grammar(words.getFirst()).verbFirst(words);
  }

  public CommandTable {
    commands = List.copyOf(commands);
  }

  public Optional<Command> find(List<String> path) {
    return commands.stream().filter(command -> command.path().equals(path)).findFirst();
  }

  /// The command with which the line begins.
  public Optional<Command> commandOf(List<String> line) {
    int length = line.isEmpty() || !isNoun(line.getFirst()) ? 1 : 2;
    return find(line.subList(0, Math.min(length, line.size())));
  }

  /// Whether the line runs until it is stopped. Every command passes here, so it links no lambda.
  public boolean isEndless(List<String> words) {
    var line = verbFirst(words);
    var command = commandOf(line);
    return command.isPresent()
        && command.get().isEndless(line.subList(command.get().path().size(), line.size()));
  }

  public boolean isNoun(String word) {
    return nouns.containsKey(word);
  }

  /// The commands under a noun.
  public List<Command> under(String noun) {
    return commands.stream()
        .filter(command -> command.path().size() == 2 && command.path().getFirst().equals(noun))
        .toList();
  }

  /// Commands of one word.
  public List<Command> single() {
    return commands.stream().filter(command -> command.path().size() == 1).toList();
  }

  /// Every word that can stand first.
  public List<String> firstWords() {
    var words = new LinkedHashSet<String>();
    commands.forEach(command -> words.add(command.path().getFirst()));
    return List.copyOf(words);
  }
}
