package skep.shell.line;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import skep.base.text.ShellWords;
import skep.common.UserError;
import skep.shell.command.CommandTable;

/// Changes to the words of a command before it runs: the program's own name in front is swallowed,
/// aliases are replaced, settings become flags. Not thread-safe.
public final class LineWords {
  public static final String EDITING_MODE = "editing-mode";

  /// Settings and the values each may have, the first one from the start; no values: any.
  static final Map<String, List<String>> SETTINGS = new TreeMap<>();

  static {
    SETTINGS.put(EDITING_MODE, List.of("emacs", "vi"));
    SETTINGS.put("format", List.of());
    SETTINGS.put("time", List.of("relative", "iso"));
    SETTINGS.put("timing", List.of("off", "on"));
  }

  private static final Pattern DOCKER =
      Pattern.compile("^(\\$ +)?(sudo +)?(?<docker>docker) +(?<first>[a-z]+)");

  /// Commands of Docker for containers that are skep's for services, when `docker` is not in front.
  private static final Set<String> OF_CONTAINERS =
      Set.of(
          "cp", "exec", "image", "logs", "ps", "restart", "rm", "run", "start", "stop", "top",
          "volume");

  private final CommandTable table;
  private final Map<String, String> aliases = new ConcurrentSkipListMap<>();
  private final TreeMap<String, String> settings = new TreeMap<>();

  public LineWords(CommandTable table) {
    this.table = table;
  }

  LineWords copy() {
    var copy = new LineWords(table);
    copy.aliases.putAll(aliases);
    copy.settings.putAll(settings);
    return copy;
  }

  /// By name, what each stands for.
  public Map<String, String> aliases() {
    return aliases;
  }

  /// @param definition `NAME=WORDS`
  /// @throws UserError if it is not that
  void alias(String definition) {
    int equals = definition.indexOf('=');
    if (equals <= 0) {
      throw UserError.usage("not an alias: " + definition, "as in: alias nls='node ls'");
    }
    var value = definition.substring(equals + 1);
    plain(value);
    aliases.put(definition.substring(0, equals), value);
  }

  /// The text with aliases and settings written out in each of its commands.
  public String expanded(String text) {
    var result = new StringBuilder(text);
    for (var line : InputLine.parse(text, 1).reversed()) {
      var written = line.words().stream().map(InputLine.Word::text).toList();
      var words = expanded(written);
      boolean isPlain = line.problem().isEmpty() && line.answers().isEmpty();
      if (isPlain && !words.isEmpty() && !words.equals(written)) {
        result.replace(
            line.words().getFirst().start(),
            line.words().getLast().end(),
            String.join(" ", words.stream().map(ShellWords::quoted).toList()));
      }
    }
    return result.toString();
  }

  /// The value of a setting; empty: not set.
  public Optional<String> setting(String name) {
    return Optional.ofNullable(settings.get(name));
  }

  /// @throws UserError when there is no such setting or value
  void set(String name, String value) {
    var values = known(name);
    if (!values.isEmpty() && !values.contains(value)) {
      throw UserError.usage(
          "%s cannot be \"%s\"".formatted(name, value), "use " + String.join(" or ", values));
    }
    if (value.isEmpty() || value.equals("table")) {
      settings.remove(name);
    } else {
      settings.put(name, value);
    }
  }

  /// The values that a setting may have.
  ///
  /// @throws UserError when there is no such setting
  static List<String> known(String name) {
    var values = SETTINGS.get(name);
    if (values == null) {
      throw UserError.usage(
          "no setting is called " + name, "there are: " + String.join(", ", SETTINGS.keySet()));
    }
    return values;
  }

  /// @throws UserError when an alias does not hold plain words
  public List<String> expanded(List<String> written) {
    var words = withoutAliases(written);
    addSetting(words, "format", List.of("--quiet", "-q"));
    addSetting(words, "time", List.of());
    return words;
  }

  List<String> withoutAliases(List<String> written) {
    var words = new ArrayList<>(written);
    var used = new HashSet<String>();
    swallow(words);
    while (!words.isEmpty() && used.add(words.getFirst())) {
      var meaning = Optional.ofNullable(aliases.get(words.getFirst()));
      if (meaning.isEmpty()) {
        break;
      }
      words.removeFirst();
      words.addAll(0, plain(meaning.get()));
      swallow(words);
    }
    return words;
  }

  /// What follows `docker` in a line that is about one node's containers, images or volumes:
  /// services do not have these, or have other commands of the same name.
  Optional<String> ofEngine(InputLine line) {
    var given = DOCKER.matcher(line.text());
    if (!given.find()) {
      return Optional.empty();
    }
    var first = given.group("first");
    boolean isKnown = table.isNoun(first) || table.find(List.of(first)).isPresent();
    return isKnown && !OF_CONTAINERS.contains(first)
        ? Optional.empty()
        : Optional.of(line.text().substring(given.end("docker")).strip());
  }

  /// What tutorials write in front of a command.
  private static void swallow(List<String> words) {
    if (words.size() > 1 && words.getFirst().equals("$")) {
      words.removeFirst();
    }
    if (words.size() > 1 && words.getFirst().equals("sudo") && isProgram(words.get(1))) {
      words.removeFirst();
    }
    while (!words.isEmpty() && isProgram(words.getFirst())) {
      words.removeFirst();
    }
  }

  private static boolean isProgram(String word) {
    return word.equals("skep") || word.equals("docker");
  }

  static List<String> plain(String text) {
    var lines = InputLine.parse(text, 1);
    boolean isPlain =
        lines.size() == 1
            && lines.getFirst().operator() == InputLine.Operator.NONE
            && lines.getFirst().problem().isEmpty()
            && lines.getFirst().shell().isEmpty()
            && lines.getFirst().answers().isEmpty();
    if (!isPlain) {
      throw UserError.usage("an alias cannot contain " + text, "");
    }
    return lines.getFirst().words().stream().map(InputLine.Word::text).toList();
  }

  /// The setting as the flag of its name, where the command has one and neither it nor one of
  /// `others` is given.
  private void addSetting(List<String> words, String name, List<String> others) {
    var value = setting(name);
    var flag = "--" + name;
    if (value.isEmpty() || words.isEmpty()) {
      return;
    }
    int length = Math.min(words.size(), table.isNoun(words.getFirst()) ? 2 : 1);
    boolean fits =
        table.find(words.subList(0, length)).flatMap(command -> command.option(flag)).isPresent();
    boolean isGiven =
        words.contains(flag)
            || others.stream().anyMatch(words::contains)
            || words.stream().anyMatch(word -> word.startsWith(flag + "="));
    if (fits && !isGiven) {
      words.addAll(length, List.of(flag, value.get()));
    }
  }
}
