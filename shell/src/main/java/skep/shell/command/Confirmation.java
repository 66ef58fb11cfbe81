package skep.shell.command;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.util.List;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.origin.OriginOptions;
import skep.shell.command.Command.Option;

/// Asking before something severe: the name of what it happens to must be typed, never just a key.
public final class Confirmation {
  public static final Option CONFIRM = confirm("swarm");

  /// The way past the origin check.
  public static final Option ORIGIN =
      value(
              "--confirm",
              "NAME",
              "Go on with the stack of this name although its origin or swarm is another")
          .situational();

  /// For a command whose only question is that of the origin check.
  static final Option ORIGIN_YES =
      flag("--yes", "-y", "Do not ask, unless the project came from another repository")
          .situational();

  public static final Option YES = flag("--yes", "-y", "Do not ask for confirmation").situational();

  /// For a command that asks [#byName].
  public static final Option YES_EXCEPT_DATA =
      flag("--yes", "-y", "Do not ask about the project's directory; data needs --confirm")
          .situational();

  private Confirmation() {}

  /// @param what is named: a swarm, a node
  public static Option confirm(String what) {
    return value(
            "--confirm", "NAME", "Do not ask for confirmation if this is the name of the " + what)
        .situational();
  }

  /// Comes back when it was confirmed, or need not be since nothing is going to happen.
  ///
  /// @param what it happens to: a swarm, a node
  /// @param aliases other names that confirm it too
  /// @throws UserError with exit code 9 when it was not; nothing was changed then
  public static void severe(
      CommandContext context, Arguments arguments, String what, String name, String... aliases) {
    if (arguments.has("--confirm") || !arguments.isOn("--yes")) {
      byName(context, arguments, what, name, aliases);
    }
  }

  /// Like [#severe], for a question about data that `--yes` does not answer.
  public static void byName(
      CommandContext context, Arguments arguments, String what, String name, String... aliases) {
    Predicate<String> isName = typed -> typed.equals(name) || List.of(aliases).contains(typed);
    if (arguments.has("--confirm")) {
      if (!isName.test(arguments.text("--confirm"))) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION,
            "\"%s\" is not the name of this %s; nothing was changed"
                .formatted(arguments.text("--confirm"), what),
            "this %s is named %s".formatted(what, name));
      }
      return;
    }
    if (arguments.isOn(DryRunFlag.NAME)) {
      return;
    }
    var keyboard = context.console().keyboard();
    if (!keyboard.isAttended()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "this has to be confirmed, and there is no terminal to ask on; nothing was changed",
          "use --confirm " + name);
    }
    context.console().out().flush();
    var question = "Type the name of the %s (%s) to go on: ".formatted(what, name);
    if (!isName.test(keyboard.line(question))) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "");
    }
  }

  /// Asks a question whose default is no.
  ///
  /// @throws UserError with exit code 9 and this hint unless the answer is yes
  public static void ask(CommandContext context, String question, String hint) {
    if (!new ConsoleInterface(context.console()).confirms(question)) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", hint);
    }
  }

  public static OriginOptions ofOrigin(CommandContext context, Arguments arguments) {
    var environment = context.environment();
    boolean namesProject =
        arguments.untracked().has("--project-name")
            || environment.containsKey("COMPOSE_PROJECT_NAME");
    return new OriginOptions(
        arguments.command().fullName(),
        arguments.parsed(ORIGIN.name(), name -> name),
        arguments.isOn(DryRunFlag.NAME),
        arguments.isOn("--yes") || arguments.untracked().isOn("--use-directory"),
        (namesProject && context.listener().hasNamedSwarm())
            || arguments.untracked().isOn("--restore")
            || context.isDockerPlugin(),
        arguments.isOn("--volumes"),
        arguments.command().option("--project-name").isPresent());
  }
}
