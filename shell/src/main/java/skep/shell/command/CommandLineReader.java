package skep.shell.command;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import skep.base.text.ClosestWord;
import skep.common.UserError;
import skep.shell.command.Command.Option;
import skep.text.Failures;

/// Makes arguments of words, by a picocli model of the one command that was asked for.
public final class CommandLineReader {
  /// Second names of flags, by the name that handlers read.
  static final Map<String, Option> ALIASES =
      Map.of(
          "--detach", Option.flag("--no-wait", "", "The same as --detach"),
          "--swarm", Option.value("--cluster", "name", "The older name of --swarm"));

  private CommandLineReader() {}

  /// @param words those after the command's own
  /// @throws UserError in Docker's words
  public static Arguments read(Command command, List<String> words) {
    // where there is no flag there is nothing to parse, and a parser need not be made
    return words.stream().noneMatch(word -> word.startsWith("-"))
        ? counted(command, Map.of(), words)
        : parsed(command, words);
  }

  private static Arguments parsed(Command command, List<String> words) {
    var parser = new CommandLine(spec(command), new Lists());
    parser.setExpandAtFiles(false);
    parser.setOverwrittenOptionsAllowed(true);
    parser.setStopAtPositional(command.positionals().stopsFlags());
    try {
      return arguments(command, parser.parseArgs(words.toArray(String[]::new)));
    } catch (CommandLine.UnmatchedArgumentException e) {
      throw unknownFlag(command, e.getUnmatched().getFirst());
    } catch (CommandLine.MissingParameterException e) {
      var flag = e.getMissing().isEmpty() ? "" : nameOf(e.getMissing().getFirst());
      throw UserError.usage("flag needs an argument: " + flag, see(command));
    } catch (CommandLine.ParameterException e) {
      throw UserError.usage(Failures.message(e) + " (" + flagOf(e) + ")", see(command));
    }
  }

  private static CommandSpec spec(Command command) {
    var spec = CommandSpec.create().name(command.path().getLast());
    for (var option : command.options()) {
      spec.addOption(option.isSwitch() ? flag(names(option)) : value(names(option)));
    }
    spec.addOption(flag(QuorumFlag.NAME));
    for (var name : command.lacking().values()) {
      spec.addOption(value(name));
    }
    for (var name : command.lacking().switches()) {
      spec.addOption(flag(name));
    }
    return spec.addPositional(
        PositionalParamSpec.builder()
            .type(List.class)
            .auxiliaryTypes(String.class)
            .arity("0..*")
            .build());
  }

  private static String[] names(Option option) {
    return option.letter().isEmpty()
        ? new String[] {option.name()}
        : new String[] {option.letter(), option.name()};
  }

  /// `--detach` and `--detach=false`.
  private static OptionSpec flag(String... names) {
    return OptionSpec.builder(names[0], rest(names)).type(Boolean.class).arity("0..1").build();
  }

  private static OptionSpec value(String... names) {
    return OptionSpec.builder(names[0], rest(names))
        .type(List.class)
        .auxiliaryTypes(String.class)
        .arity("1")
        .build();
  }

  private static String[] rest(String... names) {
    return Stream.of(names).skip(1).toArray(String[]::new);
  }

  private static Arguments arguments(Command command, CommandLine.ParseResult parsed) {
    var values = new LinkedHashMap<String, List<String>>();
    for (var option : parsed.matchedOptions()) {
      refuseLacking(command, option.longestName());
      var texts = new ArrayList<String>();
      for (var text : option.stringValues()) {
        // picocli accepts `true` and `false` in any case, and handlers compare the text.
        boolean isSwitch = option.type() == Boolean.class;
        texts.add(isSwitch ? String.valueOf(!text.equalsIgnoreCase("false")) : text);
      }
      var name = mainName(command, option.longestName());
      var earlier = values.put(name, List.copyOf(texts));
      if (earlier != null && !earlier.equals(texts)) {
        throw conflictingAlias(command, name);
      }
    }
    var positionals = new ArrayList<String>();
    for (var positional : parsed.matchedPositionalsSet()) {
      positionals.addAll(positional.stringValues());
    }
    return counted(command, values, positionals);
  }

  private static String mainName(Command command, String name) {
    for (var alias : ALIASES.entrySet()) {
      if (alias.getValue().name().equals(name) && command.options().contains(alias.getValue())) {
        return alias.getKey();
      }
    }
    return name;
  }

  private static UserError conflictingAlias(Command command, String name) {
    var alias = Objects.requireNonNull(ALIASES.get(name)).name();
    return UserError.usage(
        "%s is another name of %s, but their values differ".formatted(alias, name),
        "leave one out; " + see(command));
  }

  private static Arguments counted(
      Command command, Map<String, List<String>> values, List<String> positionals) {
    int count = positionals.size();
    if (count < command.positionals().min() || count > command.positionals().max()) {
      throw UserError.usage(
          command.positionals().complaint(command.fullName()), "usage: " + command.usage());
    }
    var arguments = new Arguments(command, values, List.copyOf(positionals));
    if (!command.followsCompose()
        && arguments.untracked().texts(ProjectScope.NAME.name()).contains("")) {
      throw UserError.usage(
          "the project's name after -p is empty",
          "give a name, or leave -p out for the project of this directory");
    }
    for (var option : command.options()) {
      if (option.type().equals("duration")) {
        // a wait is often read only when the change it is for has been made
        var _ = arguments.untracked().duration(option.name());
      }
      // The flags that Compose's commands ignore are off by default, so `=false` holds there.
      if (option.use() == Option.FlagUse.NEVER
          && !command.followsCompose()
          && arguments.untracked().text(option.name()).equals("false")) {
        throw UserError.usage(option.name() + " cannot be turned off", "leave the flag out");
      }
    }
    return arguments;
  }

  /// Makes the lists that values go into; all models here are made by hand. picocli's own way looks
  /// for Groovy, which is not there, and for that opens the jar, which takes longer than all the
  /// rest of a command.
  private static final class Lists implements CommandLine.IFactory {
    @Override
    public <K> K create(Class<K> type) throws ReflectiveOperationException {
      if (type.isAssignableFrom(ArrayList.class)) {
        return type.cast(new ArrayList<>());
      }
      throw new InstantiationException(type.getName());
    }
  }

  private static void refuseLacking(Command command, String name) {
    var lacking = command.lacking();
    if (!lacking.values().contains(name) && !lacking.switches().contains(name)) {
      return;
    }
    var reason = lacking.reasons().get(name);
    if (reason != null) {
      throw UserError.usage("%s has no %s".formatted(command.fullName(), name), reason);
    }
    var nearest = ClosestWord.of(name, command.options().stream().map(Option::name).toList());
    throw UserError.usage(
        name + " is not supported by skep yet",
        nearest.map(near -> "the nearest is " + near + "; ").orElse("") + see(command));
  }

  private static UserError unknownFlag(Command command, String word) {
    int equals = word.indexOf('=');
    var flag = equals < 0 ? word : word.substring(0, equals);
    var nearest = ClosestWord.of(flag, command.options().stream().map(Option::name).toList());
    return UserError.usage(
        flag.startsWith("--")
            ? "unknown flag: " + flag
            : "unknown shorthand flag: '"
                + flag.charAt(Math.min(1, flag.length() - 1))
                + "' in "
                + flag,
        nearest.map(near -> "did you mean " + near + "? ").orElse("") + see(command));
  }

  private static String flagOf(CommandLine.ParameterException e) {
    return nameOf(e.getArgSpec());
  }

  private static String nameOf(@Nullable ArgSpec spec) {
    return spec instanceof OptionSpec option ? option.longestName() : "";
  }

  private static String see(Command command) {
    return "see '" + command.fullName() + " --help'";
  }
}
