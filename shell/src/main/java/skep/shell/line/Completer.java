package skep.shell.line;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.health.SafeText;
import skep.model.User.UserRole;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandRoles;
import skep.shell.command.CommandTable;
import skep.shell.help.ProgramHelp;
import skep.shell.line.Completer.Candidate;
import skep.shell.line.StoredNameList.StoredKind;
import skep.shell.names.NameSlots.NameForm;

/// Offers what can follow. Pure: the same table, names and text give the same candidates.
public final class Completer {
  private static final String OTHER_COMMANDS = " (type a letter for the others)";

  private final CommandTable table;
  private final SequencedMap<String, String> builtins;
  private final LineWords habits;
  private final Positions positions;
  private final FlagValues flagValues;

  /// @param builtins commands of the line itself, with what each does; empty: not behind a prompt
  public Completer(CommandTable table, SequencedMap<String, String> builtins) {
    this(table, builtins, new LineWords(table));
  }

  /// @param habits has the user's aliases
  public Completer(CommandTable table, SequencedMap<String, String> builtins, LineWords habits) {
    this.table = table;
    this.habits = habits;
    this.builtins = new LinkedHashMap<>(builtins);
    this.positions = new Positions(table);
    this.flagValues = new FlagValues();
  }

  /// The word to complete.
  public enum Wanted {
    /// a word of a command of skep
    WORD,
    /// a file of this machine
    FILE,
    /// a program of this machine, as the first word behind `|` and `!`
    PROGRAM
  }

  /// The words of a command and the part of the word before the cursor.
  ///
  /// @param words before the one under the cursor; none where no command of skep is typed
  public record Place(List<String> words, String current, int start, Wanted wanted) {
    public Place {
      words = List.copyOf(words);
    }
  }

  /// Where the cursor is in a line.
  ///
  /// @param cursor characters before it
  public static Place place(String line, int cursor) {
    var head = line.substring(0, cursor);
    var typed = InputLine.last(head);
    if (typed.shell().isPresent() || head.stripTrailing().endsWith("<")) {
      int start = cursor;
      while (start > 0 && " \t|>!<\n".indexOf(head.charAt(start - 1)) < 0) {
        start--;
      }
      var before = head.substring(0, start).stripTrailing();
      boolean isProgram = before.endsWith("|") || before.endsWith("!");
      return new Place(
          List.of(), head.substring(start), start, isProgram ? Wanted.PROGRAM : Wanted.FILE);
    }
    var answers = typed.answers().filter(file -> file.end() == cursor);
    if (answers.isPresent()) {
      return new Place(List.of(), answers.get().text(), answers.get().start(), Wanted.FILE);
    }
    var words = new ArrayList<>(typed.words());
    boolean isInWord = !words.isEmpty() && words.getLast().end() == cursor;
    var current = isInWord ? words.removeLast() : new InputLine.Word("", cursor, cursor);
    return new Place(
        words.stream().map(InputLine.Word::text).toList(),
        current.text(),
        current.start(),
        Wanted.WORD);
  }

  /// What fits under the cursor, in the order to offer it.
  public List<Candidate> complete(String line, int cursor, Names names) {
    return complete(place(line, cursor), names);
  }

  public List<Candidate> complete(Place place, Names names) {
    return place.wanted() == Wanted.WORD
        ? complete(place.words(), place.current(), names)
        : List.of();
  }

  /// For a line without a word: `up` and the daily commands of the help, if the role may run them.
  ///
  /// @param isAtBeginning whether there is no swarm yet, so that the ways to one are offered
  public List<Candidate> suggested(UserRole role, boolean isAtBeginning) {
    var offered = positions.first("", role);
    var words =
        isAtBeginning
            ? Stream.of("bootstrap", "demo")
            : Stream.concat(Stream.of("up"), ProgramHelp.DAILY.stream());
    var group = (isAtBeginning ? "ways to begin" : "daily commands") + OTHER_COMMANDS;
    return words
        .flatMap(word -> offered.stream().filter(each -> each.value().equals(word)))
        .map(each -> Candidate.of(each.value(), each.description(), group))
        .toList();
  }

  /// Whether a file of this machine could be meant where nothing else is offered.
  public boolean wantsFile(Place place) {
    var words = habits.withoutAliases(place.words());
    if (words.isEmpty()) {
      return place.wanted() == Wanted.FILE;
    }
    int length = Math.min(words.size(), table.isNoun(words.getFirst()) ? 2 : 1);
    var command = table.find(words.subList(0, length));
    var last = words.getLast();
    var flag = command.map(known -> longName(known, last)).orElse(last);
    if (flag.startsWith("--")) {
      return flag.endsWith("-file") || flag.equals("--file") || flag.equals("--key");
    }
    return List.of("cd", "source").contains(words.getFirst())
        || command.filter(known -> known.positionals().usage().contains("FILE")).isPresent();
  }

  /// The same for words that the caller has split.
  ///
  /// @param words before the current one, without the program's name
  /// @param current what is typed of the word, may be empty
  public List<Candidate> complete(List<String> words, String current, Names names) {
    var own = table.verbFirst(habits.withoutAliases(words));
    return matching(candidates(own, current, names), current);
  }

  private List<Candidate> candidates(List<String> words, String current, Names names) {
    if (words.isEmpty()) {
      var first = new ArrayList<>(positions.first(current, names.user().role()));
      first.addAll(all(builtins, "builtins"));
      first.addAll(all(new TreeMap<>(habits.aliases()), "aliases"));
      return first;
    }
    var word = words.getFirst();
    if (word.equals("watch") && builtins.containsKey(word)) {
      return candidates(habits.withoutAliases(words.subList(1, words.size())), current, names);
    }
    if (word.equals("--context")) {
      return words.size() == 1
          ? positions.names(Names.Kind.CONTEXT, names)
          : candidates(words.subList(2, words.size()), current, names);
    }
    if (word.equals("use") && words.size() == 1 && builtins.containsKey(word)) {
      return positions.names(Names.Kind.CONTEXT, names);
    }
    if (word.equals("help")) {
      return positions.help(words.subList(1, words.size()), current);
    }
    if (table.isNoun(word) && words.size() == 1) {
      return positions.verbs(word, names.user().role());
    }
    int length = table.isNoun(word) ? 2 : 1;
    return table
        .find(words.subList(0, length))
        .map(command -> inCommand(command, words.subList(length, words.size()), current, names))
        .orElse(List.of());
  }

  private List<Candidate> inCommand(
      Command command, List<String> words, String current, Names names) {
    var given = new ArrayList<String>();
    for (int i = 0; i < words.size(); i++) {
      var word = words.get(i);
      if (word.equals("--")) {
        return List.of();
      }
      if (word.startsWith("-") && word.length() > 1) {
        if (command.takesValue(word)) {
          if (i + 1 == words.size()) {
            return values(command, longName(command, word), current, words, given, names);
          }
          i++;
        }
      } else {
        given.add(word);
      }
    }
    if (command.positionals().stopsFlags() && !given.isEmpty()) {
      return List.of();
    }
    int equals = current.indexOf('=');
    if (current.startsWith("--") && equals > 0) {
      var flag = current.substring(0, equals);
      return values(command, flag, current.substring(equals + 1), words, given, names).stream()
          .map(c -> new Candidate(flag + "=" + c.value(), c.description(), c.group(), c.isWhole()))
          .toList();
    }
    if (current.startsWith("-")) {
      return positions.flags(command, words);
    }
    if (command.fullName().matches("skep env (set|rm)")) {
      boolean isWhole = command.path().getLast().equals("rm");
      return stored(StoredKind.VARIABLES, project(command, words, names), names).keySet().stream()
          .filter(name -> given.stream().noneMatch(word -> word.split("=", 2)[0].equals(name)))
          .map(name -> new Candidate(isWhole ? name : name + "=", "", "variables", isWhole))
          .toList();
    }
    var own = CommandRoles.isScoped(command) ? UserNames.granted(names) : names;
    var offered = ProjectNames.offered(own, NameForm.of(command), !current.isEmpty());
    return positions.positional(command, given.size(), words, offered);
  }

  /// @param given the positional ones of `words`
  private List<Candidate> values(
      Command command,
      String flag,
      String current,
      List<String> words,
      List<String> given,
      Names names) {
    if (!flag.equals("--to") || !command.fullName().matches("skep (stack )?rollback")) {
      return flagValues.of(command, flag, current, names);
    }
    var stack =
        command.path().size() == 1 ? project(command, words, names) : given.stream().findFirst();
    return all(stored(StoredKind.RELEASES, stack, names), "releases");
  }

  private static SequencedMap<String, String> stored(
      StoredKind kind, Optional<String> stack, Names names) {
    return stack
        .map(name -> names.stored().apply(new StoredNameList(name, kind)))
        .orElseGet(LinkedHashMap::new);
  }

  /// The project of `-p`, or else of the directory. Empty if other flags select its files.
  private static Optional<String> project(Command command, List<String> words, Names names) {
    var flags = words.stream().map(word -> longName(command, word.split("=", 2)[0])).toList();
    int at = flags.lastIndexOf("--project-name");
    if (at >= 0) {
      var parts = words.get(at).split("=", 2);
      return parts.length == 2 ? Optional.of(parts[1]) : words.stream().skip(at + 1L).findFirst();
    }
    return flags.contains("--file") || flags.contains("--project-directory")
        ? Optional.empty()
        : names.project().get();
  }

  private static String longName(Command command, String word) {
    return command.options().stream()
        .filter(option -> option.letter().equals(word))
        .map(Option::name)
        .findFirst()
        .orElse(word);
  }

  private static List<Candidate> all(SequencedMap<String, String> words, String group) {
    return words.entrySet().stream()
        .map(word -> Candidate.of(word.getKey(), word.getValue(), group))
        .toList();
  }

  /// Those that begin with what is typed. A name with control characters cannot be typed.
  private static List<Candidate> matching(List<Candidate> candidates, String current) {
    var typed = current.toLowerCase(Locale.ROOT);
    return candidates.stream()
        .filter(c -> c.value().toLowerCase(Locale.ROOT).startsWith(typed))
        .filter(c -> SafeText.line(c.value()).equals(c.value()))
        .toList();
  }

  /// Something that can stand where the cursor is.
  ///
  /// @param value replaces the word under the cursor, without quotes
  /// @param description one line; empty: nothing to say
  /// @param group what kind of thing it is: `commands`, `flags`, `nodes`, ...
  /// @param isWhole whether the word is complete with it; false: more text is to be glued to it
  public record Candidate(String value, String description, String group, boolean isWhole) {
    public Candidate {
      description = SafeText.line(description);
    }

    static Candidate of(String value, String description, String group) {
      return new Candidate(value, description, group, true);
    }

    static Candidate open(String value, String description, String group) {
      return new Candidate(value, description, group, false);
    }
  }

  /// Words that are valid at each place of a command: its words, flags and what its usage names.
  static final class Positions {
    private static final Pattern SEPARATORS = Pattern.compile("[^A-Za-z_-]+");

    private final CommandTable table;

    Positions(CommandTable table) {
      this.table = table;
    }

    /// Nouns and commands of one word; the program's own flags once a dash is typed.
    List<Candidate> first(String current, UserRole role) {
      var found = new ArrayList<Candidate>();
      table.nouns().forEach((noun, summary) -> found.add(Candidate.of(noun, summary, "commands")));
      found.removeIf(noun -> role != UserRole.ADMIN && verbs(noun.value(), role).isEmpty());
      for (var command : table.single()) {
        if (role.includes(CommandRoles.of(command))) {
          found.add(Candidate.of(command.path().getFirst(), command.summary(), "commands"));
        }
      }
      if (current.startsWith("-")) {
        CommandTable.GLOBALS.forEach(option -> found.add(flag(option)));
      }
      return found;
    }

    List<Candidate> verbs(String noun, UserRole role) {
      return table.under(noun).stream()
          .filter(command -> role.includes(CommandRoles.of(command)))
          .map(command -> Candidate.of(command.path().getLast(), command.summary(), "commands"))
          .toList();
    }

    /// What help can be asked about.
    List<Candidate> help(List<String> words, String current) {
      if (words.isEmpty()) {
        return current.startsWith("-") ? List.of(flag(ProgramHelp.ALL)) : first("", UserRole.ADMIN);
      }
      return words.size() == 1 && table.isNoun(words.getFirst())
          ? verbs(words.getFirst(), UserRole.ADMIN)
          : List.of();
    }

    /// Flags that are not given yet, or may be given again.
    List<Candidate> flags(Command command, List<String> words) {
      var found = new ArrayList<Candidate>();
      for (var option : command.options()) {
        boolean isGiven = words.contains(option.name()) || words.contains(option.letter());
        if (option.isMany() || !isGiven) {
          found.add(flag(option));
        }
      }
      found.add(Candidate.of("--help", "Show help", "flags"));
      return found;
    }

    /// What the usage names for this place, without what is there already.
    ///
    /// @param index of the place, from 0
    List<Candidate> positional(Command command, int index, List<String> words, Names names) {
      var positionals = command.positionals();
      if (index >= positionals.max()) {
        return List.of();
      }
      var found = new ArrayList<Candidate>();
      if (!positionals.choices().isEmpty()) {
        positionals.choices().forEach(c -> found.add(Candidate.of(c, "", "choices")));
        return List.copyOf(found);
      }
      var places = positionals.usage().split(" ");
      var place = places[Math.min(index, places.length - 1)];
      boolean isScale = place.contains("=");
      for (var word : SEPARATORS.split(place.split("=")[0])) {
        switch (word) {
          case "self" -> found.add(Candidate.of("self", "the node that is asked", "nodes"));
          case "NODE" -> found.addAll(names(Names.Kind.NODE, names));
          case "SERVICE", "JOB" -> found.addAll(services(isScale, names));
          case "NETWORK", "VOLUME", "SECRET", "CONFIG" -> {
            if (!command.path().getLast().equals("create")) {
              found.addAll(names(Names.Kind.valueOf(word), names));
            }
          }
          case "STACK", "PROJECT" -> found.addAll(names(Names.Kind.STACK, names));
          case "USER" -> found.addAll(names(Names.Kind.USER, names));
          case "TASK" -> found.addAll(names(Names.Kind.TASK, names));
          case "ROUTE" -> found.addAll(names(Names.Kind.ROUTE, names));
          case "PORT" -> {
            if (!place.contains(":")) {
              found.addAll(names(Names.Kind.PORT, names));
            }
          }
          case "CONTEXT" -> found.addAll(names(Names.Kind.CONTEXT, names));
          case String _ -> {}
        }
      }
      found.removeIf(candidate -> words.contains(candidate.value()));
      return List.copyOf(found);
    }

    List<Candidate> names(Names.Kind kind, Names names) {
      return names.of(kind).entrySet().stream()
          .map(name -> Candidate.of(name.getKey(), name.getValue(), kind.group()))
          .toList();
    }

    private List<Candidate> services(boolean isScale, Names names) {
      var services = names(Names.Kind.SERVICE, names);
      return isScale
          ? services.stream()
              .map(c -> Candidate.open(c.value() + "=", c.description(), c.group()))
              .toList()
          : services;
    }

    private static Candidate flag(Option option) {
      return Candidate.of(option.name(), option.help(), "flags");
    }
  }

  /// Values that a flag can have.
  static final class FlagValues {
    /// The words of a help text that lists them: `(active, pause, drain)`, `(a, b; default a)`.
    private static final Pattern CHOICES =
        Pattern.compile("\\(([a-z][a-z-]*(?:, [a-z][a-z-]*)+)(?:;[^)]*)?\\)");

    private static final List<String> NODE_EXPRESSIONS =
        List.of("node.id", "node.hostname", "node.role", "node.platform.os", "node.platform.arch");

    /// @param flag by its long name
    /// @param current what is typed of the value
    List<Candidate> of(Command command, String flag, String current, Names all) {
      var names = ProjectNames.offered(all, NameForm.SHORT_OR_FULL, !current.isEmpty());
      return switch (flag) {
        case "--filter" -> filter(command, current, current.startsWith("service=") ? names : all);
        case "--secret", "--secret-add", "--secret-rm" -> plain(Names.Kind.SECRET, "", names);
        case "--config", "--config-add", "--config-rm" -> plain(Names.Kind.CONFIG, "", names);
        case "--constraint", "--constraint-add", "--constraint-rm" -> constraint(current, names);
        case "--placement-pref", "--placement-pref-add" -> preference(names);
        case "--label-rm" -> keys(labelsOf(command), "", "", names);
        case "--network", "--network-add", "--network-rm" -> plain(Names.Kind.NETWORK, "", names);
        case "--stack" -> plain(Names.Kind.STACK, "", names);
        case "--node", "--build-on" -> plain(Names.Kind.NODE, "", names);
        case "--service" -> plain(Names.Kind.SERVICE, "", names);
        case "--publish-rm" -> plain(Names.Kind.PORT, "", names);
        case "--format" ->
            List.of(
                Candidate.of("table", "columns", "formats"),
                Candidate.of("json", "one object per line", "formats"));
        case "--context" -> plain(Names.Kind.CONTEXT, "", names);
        default ->
            flag.endsWith("-secret") ? plain(Names.Kind.SECRET, "", names) : choices(command, flag);
      };
    }

    private static List<Candidate> choices(Command command, String flag) {
      var matcher = CHOICES.matcher(command.option(flag).map(o -> o.help()).orElse(""));
      return matcher.find()
          ? List.of(matcher.group(1).split(", ")).stream()
              .map(choice -> Candidate.of(choice, "", "values"))
              .toList()
          : List.of();
    }

    private List<Candidate> filter(Command command, String current, Names names) {
      int equals = current.indexOf('=');
      if (equals < 0) {
        return keys(command).stream().map(key -> Candidate.open(key + "=", "", "filters")).toList();
      }
      var start = current.substring(0, equals + 1);
      return switch (current.substring(0, equals)) {
        case "name" -> plain(ofNoun(command), start, names);
        case "node" -> plain(Names.Kind.NODE, start, names);
        case "service" -> plain(Names.Kind.SERVICE, start, names);
        case "label" ->
            ofNoun(command) == Names.Kind.NETWORK || ofNoun(command) == Names.Kind.VOLUME
                ? List.of()
                : keys(labelsOf(command), start, "", names);
        case "node.label" -> keys(Names.Kind.NODE_LABEL, start, "", names);
        case "role" -> given(start, "manager", "worker");
        case "dangling" -> given(start, "true", "false");
        case "mode" -> given(start, "replicated", "global");
        case "membership" -> given(start, "accepted", "pending");
        case "desired-state" -> given(start, "running", "shutdown", "accepted");
        case String _ -> List.of();
      };
    }

    private static List<String> keys(Command command) {
      return switch (String.join(" ", command.path())) {
        case "network ls" -> List.of("dangling", "driver", "id", "label", "name", "scope", "type");
        case "volume ls" -> List.of("dangling", "driver", "label", "name", "node", "service");
        case "node ls" -> List.of("id", "label", "membership", "name", "node.label", "role");
        case "node ps" -> List.of("desired-state", "id", "label", "name");
        case "service ls" -> List.of("id", "label", "mode", "name");
        case "service ps" -> List.of("desired-state", "id", "name", "node");
        case String _ -> List.of();
      };
    }

    private List<Candidate> constraint(String current, Names names) {
      int operator = Math.max(current.indexOf("=="), current.indexOf("!="));
      if (operator < 0) {
        var found = new ArrayList<Candidate>();
        for (var expression : NODE_EXPRESSIONS) {
          found.add(Candidate.open(expression + "==", "", "expressions"));
        }
        found.addAll(keys(Names.Kind.NODE_LABEL, "node.labels.", "==", names));
        return found;
      }
      var start = current.substring(0, operator + 2);
      return switch (current.substring(0, operator)) {
        case "node.hostname" -> plain(Names.Kind.NODE, start, names);
        case "node.role" -> given(start, "manager", "worker");
        case String _ -> List.of();
      };
    }

    private List<Candidate> preference(Names names) {
      return keys(Names.Kind.NODE_LABEL, "spread=node.labels.", "", names);
    }

    private static List<Candidate> keys(Names.Kind kind, String start, String end, Names names) {
      return names.of(kind).entrySet().stream()
          .map(key ->
              new Candidate(
                  start + key.getKey() + end, key.getValue(), kind.group(), end.isEmpty()))
          .toList();
    }

    private static List<Candidate> plain(Names.Kind kind, String start, Names names) {
      return keys(kind, start, "", names);
    }

    private static List<Candidate> given(String start, String... values) {
      return List.of(values).stream().map(v -> Candidate.of(start + v, "", "values")).toList();
    }

    private static Names.Kind ofNoun(Command command) {
      if (command.path().getLast().equals("ps")) {
        return Names.Kind.TASK;
      }
      return switch (command.path().getFirst()) {
        case "node" -> Names.Kind.NODE;
        case "network" -> Names.Kind.NETWORK;
        case "volume" -> Names.Kind.VOLUME;
        case String _ -> Names.Kind.SERVICE;
      };
    }

    private static Names.Kind labelsOf(Command command) {
      boolean isNode = command.path().getFirst().equals("node");
      return isNode ? Names.Kind.NODE_LABEL : Names.Kind.SERVICE_LABEL;
    }
  }
}
