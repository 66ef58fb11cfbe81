package skep.shell.command;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.base.SecretText;
import skep.common.Exit;
import skep.common.UserError;

/// One command. Parser, help, completion and manual pages are made from this.
///
/// @param path the words that name it: noun and verb, or one word
/// @param summary one line, no full stop
/// @param lacking Docker's flags that skep does not have yet: refused by name, never ignored
/// @param examples lines that work if pasted
/// @param isReading whether it only asks the API and prints: it changes nothing, asks the user
///   nothing, and needs no file and no variable of the user. A daemon runs such a command for him
/// @param projectUse what it does to the project of the working directory
public record Command(
    List<String> path,
    String summary,
    Positionals positionals,
    List<Option> options,
    Lacking lacking,
    List<String> examples,
    boolean isReading,
    ProjectUse projectUse,
    Safety safety,
    Handler handler) {

  /// When a command may change the swarm or its hosts.
  public enum Effect {
    NEVER,
    WITHOUT_DRY_RUN,
    ALWAYS
  }

  /// What read-only mode and the history need to know about a command.
  ///
  /// @param secretFlags the flags whose values may be secret
  /// @param hasSecretWords whether its other words may be secret
  public record Safety(Effect effect, List<String> secretFlags, boolean hasSecretWords) {}

  /// @param words what follows the command's name
  public boolean changesNothing(List<String> words) {
    return switch (safety.effect()) {
      case NEVER -> true;
      case WITHOUT_DRY_RUN -> parsed(words).filter(it -> it.isOn(DryRunFlag.NAME)).isPresent();
      case ALWAYS -> false;
    };
  }

  /// Whether the command also works with a daemon that is too old for all others, because an
  /// upgrade begins with it. A locked manager must be unlocked before it can be backed up.
  public boolean acceptsAnyVersion() {
    return List.of("bootstrap", "context", "version").contains(path.getFirst())
        || (path.getFirst().equals("swarm")
            && List.of("backup", "unlock", "unlock-key").contains(path.getLast()));
  }

  /// Whether the command runs until it is stopped.
  public boolean isEndless(List<String> words) {
    if (path.equals(List.of("forward")) || path.equals(List.of("compose", "events"))) {
      return accepts(words);
    }
    return parsed(words).filter(it -> it.isOn("--follow")).isPresent();
  }

  /// Whether the words that follow the command's name have no mistake.
  public boolean accepts(List<String> words) {
    return parsed(words).isPresent();
  }

  private Optional<Arguments> parsed(List<String> words) {
    try {
      return Optional.of(CommandLineReader.read(this, words));
    } catch (UserError _) {
      return Optional.empty();
    }
  }

  /// Whether one of the words may be secret. A line with a mistake counts as secret if it could be.
  ///
  /// @param words what follows the command's name
  public boolean hasSecret(List<String> words) {
    return safety.hasSecretWords()
        || parsed(words).map(this::hasSecret).orElse(!safety.secretFlags().isEmpty());
  }

  /// A container's command follows the name of its service or image, or is the value of a flag.
  private boolean hasSecret(Arguments given) {
    var command = given.positionals().stream().skip(1).toList();
    return safety.secretFlags().stream().anyMatch(given::has)
        || (positionals.stopsFlags() && SecretText.isInCommand(command))
        || Stream.of("--args", "--entrypoint", "--health-cmd")
            .flatMap(flag -> given.texts(flag).stream())
            .anyMatch(text -> SecretText.isInScript(text + " " + String.join(" ", command)));
  }

  public Command {
    path = List.copyOf(path);
    options = List.copyOf(options);
    examples = List.copyOf(examples);
  }

  /// Begins the description of a command.
  ///
  /// @param path the words that name it, as typed: `node ls`
  public static Builder of(String path, String summary) {
    return new Builder(path, summary);
  }

  /// Builder of a command. By default it takes no arguments and no flags.
  public static final class Builder {
    private final String path;
    private final String summary;
    private Positionals positionals = Positionals.NONE;
    private List<Option> options = List.of();
    private Lacking lacking = Lacking.NOTHING;
    private List<String> examples = List.of();
    private boolean isReading;
    private ProjectUse projectUse = ProjectUse.NONE;
    private Effect effect = Effect.ALWAYS;
    private List<String> secretFlags = List.of();
    private boolean hasSecretWords;
    private boolean isRetrying;
    private boolean hasDryRun;
    private boolean isEachWordOne;

    private Builder(String path, String summary) {
      this.path = path;
      this.summary = summary;
    }

    public Builder takes(Positionals words) {
      positionals = words;
      return this;
    }

    public Builder flags(Option... flags) {
      return flags(List.of(flags));
    }

    public Builder flags(List<Option> flags) {
      options = flags;
      return this;
    }

    /// Adds rare flags, which help lists under their own heading. Call it after [#flags].
    public Builder group(String heading, Option... flags) {
      var grouped =
          Stream.of(flags)
              .map(it ->
                  new Option(it.name, it.letter, it.type, it.help, it.isMany, heading, it.use));
      return flags(Stream.concat(options.stream(), grouped).toList());
    }

    /// @param names Docker's flags that the command does not have, separated by spaces; a switch
    ///   ends with `!`
    public Builder lacks(String names) {
      lacking = Lacking.of(names);
      return this;
    }

    /// @param names as for [#lacks], which comes first if it is called too
    /// @param reason why they make no sense here, and what to do
    public Builder refuses(String names, String reason) {
      lacking = lacking.plus(Lacking.of(names), reason);
      return this;
    }

    public Builder examples(String... lines) {
      examples = List.of(lines);
      return this;
    }

    /// Says that the command only asks the API and prints.
    public Builder reads() {
      isReading = true;
      return changes(Effect.NEVER).readsProject();
    }

    /// Says when the command may change the swarm or its hosts. By default it always may.
    public Builder changes(Effect when) {
      effect = when;
      return this;
    }

    /// Says that the values of these flags may be secret.
    public Builder secrets(String... flags) {
      secretFlags = List.of(flags);
      return this;
    }

    /// Says that the words after the command may be secret.
    public Builder secretWords() {
      hasSecretWords = true;
      return this;
    }

    /// See [ProjectUse#READS].
    public Builder readsProject() {
      projectUse = ProjectUse.READS;
      return this;
    }

    /// See [ProjectUse#CHANGES]. Adds `--confirm`, unless the command has it.
    public Builder changesProject() {
      projectUse = ProjectUse.CHANGES;
      return this;
    }

    /// See [ProjectUse#DEPLOYS]. Adds `--confirm`, unless the command has it.
    public Builder deploysProject() {
      projectUse = ProjectUse.DEPLOYS;
      return retries();
    }

    /// Gives the command a [skep.common.RetryingApi], as [#deploysProject] does too.
    public Builder retries() {
      isRetrying = true;
      return this;
    }

    /// Adds `--dry-run`, for a command that makes one change.
    public Builder dryRun() {
      hasDryRun = true;
      return changes(Effect.WITHOUT_DRY_RUN);
    }

    /// Adds `--dry-run`, for a command that makes a change for each word after it.
    public Builder dryRunEach() {
      isEachWordOne = true;
      return dryRun();
    }

    public Command runs(Handler handler) {
      var words = List.of(path.split(" "));
      var flags = projectUse.writes() ? withOption(options, Confirmation.ORIGIN) : options;
      var command =
          new Command(
              words,
              summary,
              positionals,
              flags,
              lacking,
              examples,
              isReading,
              projectUse,
              new Safety(effect, secretFlags, hasSecretWords),
              handler);
      var common = command.withCommonFlags();
      var offered = hasDryRun ? DryRunFlag.offered(common, isEachWordOne) : common;
      return isRetrying ? offered.retrying() : offered;
    }
  }

  /// Whether the command takes Docker Compose's flags, with the meaning that they have there.
  public boolean followsCompose() {
    return path.getFirst().equals("compose");
  }

  /// Adds `-y` for the question of the origin check, and the aliases of flags.
  private Command withCommonFlags() {
    if (followsCompose()) {
      return this;
    }
    var flags = options;
    for (var option : options) {
      var alias = CommandLineReader.ALIASES.get(option.name());
      if (alias != null) {
        flags = withOption(flags, alias);
      } else if (option.equals(Confirmation.ORIGIN)) {
        flags = withOption(flags, Confirmation.ORIGIN_YES);
      }
    }
    return with(flags, handler);
  }

  private Command retrying() {
    return with(
        options, (context, arguments) -> handler.run(context.retrying(arguments), arguments));
  }

  Command with(List<Option> flags, Handler other) {
    return new Command(
        path, summary, positionals, flags, lacking, examples, isReading, projectUse, safety, other);
  }

  /// The options with one more in its alphabetical place, unless one has its name.
  static List<Option> withOption(List<Option> options, Option added) {
    var all = new ArrayList<>(options);
    int place = 0;
    while (place < all.size() && all.get(place).name().compareTo(added.name()) < 0) {
      place++;
    }
    for (var option : options) {
      if (option.name().equals(added.name())) {
        return options;
      }
    }
    all.add(place, added);
    return all;
  }

  /// Runs a command.
  @FunctionalInterface
  public interface Handler {
    /// @throws UserError what the user can fix
    /// @throws skep.client.ApiException what the daemon refuses
    /// @throws skep.client.UnreachableException when no daemon answers
    Exit run(CommandContext context, Arguments arguments);
  }

  /// Docker's flags that are known and refused.
  ///
  /// @param values names of flags that take a value
  /// @param switches names of flags that do not
  /// @param reasons by name, for the flags that skep is not going to have
  public record Lacking(List<String> values, List<String> switches, Map<String, String> reasons) {
    public static final Lacking NOTHING = new Lacking(List.of(), List.of(), Map.of());

    Lacking plus(Lacking more, String reason) {
      var all = new TreeMap<>(reasons);
      more.values.forEach(name -> all.put(name, reason));
      more.switches.forEach(name -> all.put(name, reason));
      return new Lacking(
          Stream.concat(values.stream(), more.values.stream()).toList(),
          Stream.concat(switches.stream(), more.switches.stream()).toList(),
          all);
    }

    /// @param names separated by spaces; a switch ends with `!`
    public static Lacking of(String names) {
      var all = List.of(names.split(" "));
      return new Lacking(
          all.stream().filter(name -> !name.endsWith("!")).toList(),
          all.stream()
              .filter(name -> name.endsWith("!"))
              .map(name -> name.substring(0, name.length() - 1))
              .toList(),
          Map.of());
    }
  }

  /// The same command with a shorter path.
  public Command as(String shortPath) {
    return new Command(
        List.of(shortPath.split(" ")),
        summary,
        positionals,
        options,
        lacking,
        examples.stream().map(line -> line.replace(fullName(), "skep " + shortPath)).toList(),
        isReading,
        projectUse,
        safety,
        handler);
  }

  /// As typed: `skep service create`.
  public String fullName() {
    return "skep " + String.join(" ", path);
  }

  /// `skep node ls [OPTIONS]`.
  public String usage() {
    var words = new ArrayList<String>();
    words.add(fullName());
    if (!options().isEmpty()) {
      words.add("[OPTIONS]");
    }
    if (!positionals().usage().isEmpty()) {
      words.add(positionals().usage());
    }
    return String.join(" ", words);
  }

  /// Whether the word is a flag whose value is the next word.
  public boolean takesValue(String word) {
    return options.stream()
            .anyMatch(option ->
                !option.isSwitch() && (option.name().equals(word) || option.letter().equals(word)))
        || lacking.values().contains(word);
  }

  /// The options by their headings, which are sorted: "Options", "Options for ...", "Other
  /// options".
  public Map<String, List<Option>> optionGroups() {
    return options.stream().collect(groupingBy(Option::group, TreeMap::new, toList()));
  }

  public Optional<Option> option(String name) {
    return options.stream().filter(option -> option.name().equals(name)).findFirst();
  }

  /// The words of a command that are not flags.
  ///
  /// @param usage as help shows them: `NODE [NODE...]`
  /// @param stopsFlags whether words after the first belong to another program, even those with
  ///   dashes
  public record Positionals(String usage, int min, int max, boolean stopsFlags) {
    public static final Positionals NONE = new Positionals("", 0, 0, false);

    public static Positionals one(String usage) {
      return new Positionals(usage, 1, 1, false);
    }

    public static Positionals some(String usage) {
      return new Positionals(usage, 1, Integer.MAX_VALUE, false);
    }

    /// One word, or none.
    public static Positionals optional(String usage) {
      return new Positionals(usage, 0, 1, false);
    }

    /// Words that the command's handler reads by itself.
    public static Positionals passedOn(String usage) {
      return new Positionals(usage, 0, Integer.MAX_VALUE, true);
    }

    public boolean isPassedOn() {
      return min == 0 && stopsFlags;
    }

    public static Positionals any(String usage) {
      return new Positionals(usage, 0, Integer.MAX_VALUE, false);
    }

    /// The words to choose from, when the usage names them: `(worker|manager)`.
    public List<String> choices() {
      return usage.startsWith("(") && usage.endsWith(")")
          ? List.of(usage.substring(1, usage.length() - 1).split("\\|"))
          : List.of();
    }

    /// Docker's words for a wrong number of them.
    String complaint(String command) {
      if (max == 0) {
        return "\"" + command + "\" accepts no arguments";
      }
      if (min == 0) {
        return "\"%s\" accepts at most %d argument%s".formatted(command, max, max == 1 ? "" : "s");
      }
      var bound = min == max ? "exactly" : "at least";
      return "\"%s\" requires %s %d argument%s".formatted(command, bound, min, min == 1 ? "" : "s");
    }
  }

  /// One flag of a command.
  ///
  /// @param name with dashes: `--replicas`
  /// @param letter with dash, `-q`; empty: none
  /// @param type what its value is, as help shows it; empty: a switch without a value
  /// @param isMany whether it may be given several times
  /// @param group the heading under which help lists it
  /// @param use whether the command reads the flag always, in some runs, or never
  public record Option(
      String name,
      String letter,
      String type,
      String help,
      boolean isMany,
      String group,
      FlagUse use) {

    public enum FlagUse {
      /// The tests fail a successful command that was given the flag and has not read it.
      ALWAYS,
      SITUATIONAL,
      NEVER
    }

    public Option(String name, String letter, String type, String help, boolean isMany) {
      this(name, letter, type, help, isMany, "Options", FlagUse.ALWAYS);
    }

    /// Parses a line: `--user -u string`, then two spaces and the help text.
    public static Option of(String line) {
      int gap = line.indexOf("  ");
      var words = line.substring(0, gap).split(" ");
      boolean hasLetter = words.length > 1 && words[1].startsWith("-");
      var letter = hasLetter ? words[1] : "";
      var type = words.length > (hasLetter ? 2 : 1) ? words[words.length - 1] : "";
      return new Option(words[0], letter, type, line.substring(gap + 2), type.equals("list"));
    }

    public static Option flag(String name, String letter, String help) {
      return new Option(name, letter, "", help, false);
    }

    public static Option value(String name, String type, String help) {
      return new Option(name, "", type, help, false);
    }

    public static Option value(String name, String letter, String type, String help) {
      return new Option(name, letter, type, help, false);
    }

    public static Option many(String name, String help) {
      return new Option(name, "", "list", help, true);
    }

    public static Option many(String name, String letter, String help) {
      return new Option(name, letter, "list", help, true);
    }

    /// Declares that the flag is accepted but never read, because it names the default or exists
    /// for compatibility with Docker.
    public Option withoutEffect() {
      return new Option(name, letter, type, help, isMany, group, FlagUse.NEVER);
    }

    /// Declares that the flag is read only in some runs. For example, `--yes` is read only if the
    /// command has a question.
    public Option situational() {
      return new Option(name, letter, type, help, isMany, group, FlagUse.SITUATIONAL);
    }

    public Option withLetter(String other) {
      return new Option(name, other, type, help, isMany, group, use);
    }

    public boolean isSwitch() {
      return type.isEmpty();
    }
  }
}
