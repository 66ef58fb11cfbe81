package skep.shell.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import skep.shell.command.Command.Option;

/// What may follow a noun besides its verbs.
///
/// @param flags may stand before the verb. Every verb has them too, but may use their letters for
///   other flags: `compose -f a.yaml logs -f`
/// @param numberOptional by verb, a flag that takes a number but may stand without one after that
///   verb: `compose build --parallel`. The number is then -1, which sets no limit
/// @param absent verbs that Docker has here, and for each what to do instead
public record NounGrammar(
    List<Option> flags, Map<String, String> numberOptional, Map<String, String> absent) {
  static final NounGrammar PLAIN = new NounGrammar(List.of(), Map.of(), Map.of());

  /// Moves the leading flags behind the verb, under their long names. Of a line without a verb,
  /// only a flag that lacks its value stays.
  ///
  /// @param words the noun is the first
  List<String> verbFirst(List<String> words) {
    var moved = new ArrayList<String>();
    int at = 1;
    for (; at < words.size() && !flags.isEmpty(); at++) {
      var word = words.get(at);
      var flag = flags.stream().filter(each -> isWordOf(each, word)).findFirst();
      if (flag.isEmpty()) {
        break;
      }
      var name = flag.get().name();
      var rest = word.substring(word.startsWith("--") ? name.length() : 2);
      if (!rest.isEmpty() || flag.get().isSwitch()) {
        moved.add(name + (rest.isEmpty() ? "=true" : rest.startsWith("=") ? rest : "=" + rest));
      } else if (at + 1 < words.size()) {
        moved.addAll(List.of(name, words.get(++at)));
      } else {
        return List.of(words.getFirst(), name);
      }
    }
    if (flags.isEmpty()) {
      return words;
    }
    var line = new ArrayList<>(words.subList(0, 1));
    if (at < words.size()) {
      line.add(words.get(at));
      line.addAll(moved);
      line.addAll(withNumbers(words.get(at), words.subList(at + 1, words.size())));
    }
    return List.copyOf(line);
  }

  private List<String> withNumbers(String verb, List<String> words) {
    var flag = numberOptional.get(verb);
    var filled = new ArrayList<>(words);
    for (int i = 0; i < words.size(); i++) {
      boolean hasNumber = i + 1 < words.size() && words.get(i + 1).matches("-?\\d+");
      if (words.get(i).equals(flag) && !hasNumber) {
        filled.set(i, flag + "=-1");
      }
    }
    return filled;
  }

  private static boolean isWordOf(Option flag, String word) {
    return word.equals(flag.name())
        || word.startsWith(flag.name() + "=")
        || (!flag.letter().isEmpty() && word.startsWith(flag.letter()));
  }
}
