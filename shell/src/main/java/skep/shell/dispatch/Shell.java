package skep.shell.dispatch;

import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.model.User.UserRole;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandLineReader;
import skep.shell.command.CommandResult;
import skep.shell.command.CommandTable;
import skep.shell.command.DryRunFlag;
import skep.shell.command.Failure;
import skep.shell.command.QuorumFlag;
import skep.shell.help.CommandHints;
import skep.shell.help.HelpText;
import skep.shell.help.ProgramHelp;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;
import skep.spec.template.Template.TemplateException;

/// Runs command lines: finds the command, parses its words, runs it, shows what went wrong.
public final class Shell {
  /// The system property with which the tests notice a flag that is accepted and ignored.
  public static final String REQUIRES_READS = "skep.requireFlagReads";

  private final CommandTable table;
  private final CommandContext context;
  private final NameResolver names;
  private final UserRole role;

  /// Takes names as they are typed.
  public Shell(CommandTable table, CommandContext context) {
    this(table, context, NameResolver.NONE);
  }

  public Shell(CommandTable table, CommandContext context, NameResolver names) {
    this(table, context, names, UserRole.ADMIN);
  }

  /// @param role limits the commands that hints name; `ADMIN` also while it is not known, since a
  ///   typo is not worth a round trip
  public Shell(CommandTable table, CommandContext context, NameResolver names, UserRole role) {
    this.role = role;
    this.names = names;
    this.table = table;
    this.context = context;
  }

  /// Runs one command line and returns its exit code.
  public int run(List<String> words) {
    var wanted = resultOf(table, words);
    if (wanted.isEmpty()) {
      return exitCode(words);
    }
    var result = wanted.get();
    var console = context.console();
    try (var _ = context.pacer().onExit(() -> result.print(console, SystemPacer.signalExit()))) {
      int exit = new Shell(table, context.with(result), names, role).exitCode(words);
      result.print(console, exit);
      return exit;
    } catch (RuntimeException bug) {
      // A daemon throws to hand a reading command back to the launcher, which runs it again. Only
      // that second run may print the result.
      if (!isReading(table, words)) {
        result.fail(new Failure(Exit.FAILED, "this is a bug in skep: " + bug, "", false));
        result.print(console, Exit.FAILED.code());
      }
      throw bug;
    }
  }

  /// Prints the JSON result of a line that has failed before its swarm was chosen, if the line asks
  /// for one.
  public static void printRefusal(
      CommandTable table, List<String> words, Console console, UserError error) {
    var result = resultOf(table, words).orElseGet(CommandResult::new);
    result.fail(Failure.of(error));
    result.print(console, error.exit().code());
  }

  /// The words are not parsed, since a line with a mistake has a result too.
  private static Optional<CommandResult> resultOf(CommandTable table, List<String> words) {
    return wantsJson(words)
        ? table.commandOf(words).filter(it -> !asksForHelp(it, words)).flatMap(CommandResult::of)
        : Optional.empty();
  }

  private int exitCode(List<String> words) {
    try {
      return dispatch(table.verbFirst(words));
    } catch (PassedOnExit e) {
      return e.code();
    } catch (UserError e) {
      return show(words, Failure.of(e));
    } catch (ApiException e) {
      return show(words, Failure.of(e));
    } catch (UnreachableException e) {
      return Thread.currentThread().isInterrupted() ? interrupted(e) : show(words, Failure.of(e));
    } catch (TemplateException e) {
      return show(words, Failure.of(e));
    } catch (InvalidPathException e) {
      return show(words, Failure.of(UserError.invalidPath(e.getInput())));
    } finally {
      context.console().out().flush();
      context.console().err().flush();
    }
  }

  /// Whether the line runs a command that only reads, or asks for help.
  public static boolean isReading(CommandTable table, List<String> words) {
    if (words.isEmpty() || isHelp(words.getFirst())) {
      return !words.isEmpty();
    }
    if (words.stream().anyMatch(word -> word.startsWith("--context"))) {
      return false; // it may be for another swarm
    }
    int length = table.isNoun(words.getFirst()) ? 2 : 1;
    if (length == 2 && (words.size() == 1 || isHelp(words.get(1)))) {
      return true;
    }
    return table
        .find(words.subList(0, length))
        .filter(command ->
            command.isReading() || asksForHelp(command, words.subList(length, words.size())))
        .isPresent();
  }

  private int dispatch(List<String> words) {
    for (var word : words) {
      if (!isText(word)) {
        throw UserError.usage(
            "not valid text: " + word, "a word may not contain a NUL or half a character");
      }
    }
    if (words.isEmpty() || isHelp(words.getFirst())) {
      return help(words.size() > 1 ? words.subList(1, words.size()) : List.of());
    }
    var first = words.getFirst();
    if (first.equals("--version") || first.equals("-v")) {
      context.line("skep version " + context.version());
      return Exit.OK.code();
    }
    int length = table.isNoun(first) ? 2 : 1;
    if (length == 2 && (words.size() == 1 || isHelp(words.get(1)))) {
      return help(List.of(first));
    }
    var command = command(words.subList(0, length), words);
    var rest = words.subList(length, words.size());
    if (asksForHelp(command, rest)) {
      return help(command.path());
    }
    if (command.acceptsAnyVersion()) {
      var lenient = context.with(context.api().acceptingAnyVersion());
      return new Shell(table, lenient, names, role).invoke(command, words, rest);
    }
    return invoke(command, words, rest);
  }

  /// @param rest the words that follow the command's name
  private int invoke(Command command, List<String> words, List<String> rest) {
    var arguments =
        command.positionals().isPassedOn()
            ? new Arguments(command, Map.of(), rest)
            : CommandLineReader.read(command, rest);
    var resolved = names.resolve(context, arguments);
    boolean isDry =
        command.option(DryRunFlag.NAME).isPresent() && arguments.untracked().isOn(DryRunFlag.NAME);
    try {
      int exit = execute(resolved.arguments());
      boolean mayMiss = exit == Exit.NOT_FOUND.code() || exit == Exit.PARTLY_FAILED.code();
      var hint = mayMiss && !wantsJson(words) ? resolved.hint().get() : "";
      if (!hint.isEmpty()) {
        context.warn("hint:  " + hint);
      }
      return exit;
    } catch (UserError e) {
      trace(context, e);
      return show(words, Failure.of(e).ifNotFound(resolved.hint()));
    } catch (ApiException e) {
      var failure = isDry ? Failure.ofDryRun(e) : Failure.of(e);
      return show(words, failure.ifNotFound(resolved.hint()));
    } catch (UnreachableException e) {
      if (!isDry || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      return show(words, Failure.ofDryRun(e));
    }
  }

  private int execute(Arguments arguments) {
    CommandResult.refuseOtherFormats(arguments);

    int exit;
    try {
      exit = paged(arguments);
    } catch (UserError e) {
      QuorumFlag.check(context, arguments, false);
      throw e;
    }
    QuorumFlag.check(context, arguments, exit == Exit.OK.code());
    if (exit == Exit.OK.code()
        && Boolean.getBoolean(REQUIRES_READS)
        && !arguments.unread().isEmpty()) {
      throw new AssertionError(
          "%s has not read %s; read it, or declare its Option withoutEffect() or situational()"
              .formatted(arguments.command().fullName(), arguments.unread()));
    }
    return exit;
  }

  private int paged(Arguments arguments) {
    var command = arguments.command();
    if (!command.isReading() || arguments.isOn("--follow")) {
      return command.handler().run(context, arguments).code();
    }
    return context
        .console()
        .pager()
        .run(context.console(), to -> command.handler().run(context.with(to), arguments).code());
  }

  /// Scripts and other programs may hold what neither a file's name nor JSON can.
  private static boolean isText(String word) {
    for (int i = 0; i < word.length(); i = word.offsetByCodePoints(i, 1)) {
      int point = word.codePointAt(i);
      if (point == 0 || (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE)) {
        return false;
      }
    }
    return true;
  }

  private Command command(List<String> path, List<String> line) {
    var found = table.find(path);
    if (found.isPresent()) {
      return found.get();
    }
    boolean isNested = path.size() == 2;
    var name = "skep " + String.join(" ", path);
    var parent = isNested ? "skep " + path.getFirst() : "skep";
    var instead = isNested ? table.grammar(path.getFirst()).absent().get(path.getLast()) : null;
    if (instead != null) {
      throw UserError.usage("there is no %s: %s".formatted(name, instead), "");
    }
    var leading = table.grammar(path.getFirst()).flags();
    if (!leading.isEmpty() && path.getLast().startsWith("-")) {
      boolean isKnown = leading.stream().anyMatch(flag -> flag.name().equals(path.getLast()));
      throw UserError.usage(
          (isKnown ? "flag needs an argument: " : "unknown flag: ") + path.getLast(),
          "see '" + parent + " --help'");
    }
    if (path.getFirst().startsWith("-")) {
      throw UserError.usage(
          "unknown flag: " + path.getFirst(), "put a command's flags after it; see 'skep --help'");
    }
    var meant = new CommandHints(table, role).meant(path, line);
    var question =
        meant.isEmpty() ? "" : "did you mean skep " + String.join(" or skep ", meant) + "? ";
    throw UserError.usage("unknown command: " + name, question + "see '" + parent + " --help'");
  }

  private String helpText(List<String> line) {
    var words = line.stream().filter(word -> !word.startsWith("-")).toList();
    if (words.isEmpty()) {
      return line.contains(ProgramHelp.ALL.name())
          ? ProgramHelp.all(table)
          : ProgramHelp.brief(table);
    }
    if (words.equals(List.of("guide"))) {
      return ProgramHelp.GUIDE;
    }
    int length = table.isNoun(words.getFirst()) ? 2 : 1;
    return words.size() < length
        ? HelpText.of(table, words.getFirst())
        : HelpText.of(command(words.subList(0, length), words));
  }

  private int help(List<String> line) {
    var text = helpText(line);
    return context
        .console()
        .pager()
        .run(
            context.console(),
            to -> {
              to.out().print(text);
              return Exit.OK.code();
            });
  }

  /// `--help` among the command's own words, not behind an image name.
  private static boolean asksForHelp(Command command, List<String> words) {
    for (int i = 0; i < words.size(); i++) {
      var word = words.get(i);
      if (isHelp(word) && !word.equals("help")) {
        return true;
      }
      if (word.equals("--") || (command.positionals().stopsFlags() && !word.startsWith("-"))) {
        return false;
      }
      if (command.takesValue(word)) {
        i++;
      }
    }
    return false;
  }

  private static boolean isHelp(String word) {
    return word.equals("--help") || word.equals("-h") || word.equals("help");
  }

  private int show(List<String> words, Failure failure) {
    context.result().fail(failure);
    failure.show(context.console(), wantsJson(words));
    return failure.exit().code();
  }

  /// An interrupt ends a request by breaking its connection.
  private int interrupted(UnreachableException broken) {
    if (broken.isOutcomeUnknown()) {
      context.warn(
          "interrupted: the request was on its way; it may be carried out in the background");
    }
    return Exit.INTERRUPTED.code();
  }

  private static boolean wantsJson(List<String> words) {
    int format = words.indexOf("--format");
    return words.contains("--format=json")
        || (format >= 0 && format + 1 < words.size() && words.get(format + 1).equals("json"));
  }

  /// With `SKEP_DEBUG=1`, tells where in the work on a project a refusal comes from.
  private static void trace(CommandContext context, UserError refusal) {
    for (var frame : refusal.getStackTrace()) {
      if ("1".equals(context.environment().get("SKEP_DEBUG"))
          && frame.getClassName().startsWith("skep.project.")) {
        context.warn("debug: at %s:%d".formatted(frame.getFileName(), frame.getLineNumber()));
      }
    }
  }
}
