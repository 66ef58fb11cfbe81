package skep.shell.command;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.health.DifferenceText;
import skep.model.ModelJson;
import skep.protocol.DryRun;
import skep.shell.command.Command.Option;
import skep.shell.format.TextTable;

/// `--dry-run` of the commands that change the swarm: the leader checks and plans the change as
/// ever, says what it would do, and does nothing. A command that would make several changes is run
/// once for each of its words, since each would stop at the first change. No daemon is started for
/// it.
public final class DryRunFlag {
  public static final String NAME = "--dry-run";
  private static final Option OPTION =
      Option.flag(NAME, "", "Check and show what would change, and change nothing");

  /// Requests that have no dry run in the daemon, by the last word of what it is asked. It is
  /// checked as far as this end can, and nobody is asked.
  private static final Map<String, String> WITHOUT_DRY_RUN =
      new TreeMap<>(
          Map.of(
              "recover", "would do this once it is confirmed",
              "restore", "would restore the swarm of this file on this node",
              "unlock", "would unlock this manager, if this is its key"));

  private DryRunFlag() {}

  /// `command` with the flag.
  ///
  /// @param isEachWordOne whether each word after the command is a change of its own
  static Command offered(Command command, boolean isEachWordOne) {

    return command.with(
        Command.withOption(command.options(), OPTION),
        (context, arguments) ->
            arguments.isOn(NAME)
                ? run(command, context, arguments, isEachWordOne)
                : command.handler().run(context, arguments));
  }

  private static Exit run(
      Command command, CommandContext context, Arguments arguments, boolean isEachWordOne) {
    if (!isEachWordOne) {
      return one(command, context, arguments);
    }
    var worst = Exit.OK;
    for (var word : arguments.positionals()) {
      var single = arguments.withPositionals(List.of(word));
      var exit = one(command, context, single);
      worst = exit == Exit.OK ? worst : exit;
    }
    return worst;
  }

  private static Exit one(Command command, CommandContext context, Arguments arguments) {
    var dry =
        new CommandContext(
            context.console(),
            new Dry(context),
            context.pacer(),
            () -> {},
            context.nodeEntry(),
            context.release(),
            ContextListener.NONE,
            context.result(),
            context.logins());
    try {
      return command.handler().run(dry, arguments);
    } catch (PassedOnExit _) {
      return Exit.OK;
    }
  }

  /// Prints what a change would do.
  ///
  /// @param response of the daemon to the change with `dryRun=1`
  public static void show(CommandContext context, String response) {
    var dry = ModelJson.read(DryRun.class, response);
    dry.warnings().forEach(context::warn);
    if (dry.changes().isEmpty()) {
      context.line("nothing would change");
      return;
    }
    var lines = new TextTable("WOULD  KIND  NAME  DETAIL");
    for (var change : dry.changes()) {
      lines.row(
          change.action(),
          change.kind(),
          change.name().isEmpty() ? change.id() : change.name(),
          context.console().difference(DifferenceText.ofJoined(change.detail())));
    }
    context.console().out().print(lines.fitted(context.console().width()));
  }

  /// The daemon, asked to change nothing. The first change ends the command: what would come after
  /// it waits for it.
  private record Dry(CommandContext context) implements Api {
    @Override
    public String get(ApiPath path) {
      return context.api().get(path);
    }

    @Override
    public boolean isLocal() {
      return context.api().isLocal();
    }

    @Override
    public LineFeed stream(ApiPath path) {
      return context.api().stream(path);
    }

    @Override
    public String post(ApiPath path, String json) {
      var plain = path.toString().replaceFirst("\\?.*", "");
      if (plain.endsWith("/skep/images/resolve")) {
        return context.api().post(path, json); // a lookup, which changes nothing
      }
      var notice = WITHOUT_DRY_RUN.get(plain.substring(plain.lastIndexOf('/') + 1));
      if (notice != null) {
        context.line(notice);
        throw new PassedOnExit(0);
      }
      throw shown(() -> context.api().post(path.with("dryRun", "1"), json));
    }

    @Override
    public String delete(ApiPath path) {
      throw shown(() -> context.api().delete(path.with("dryRun", "1")));
    }

    /// Commands with several names report errors themselves, so a lost response is worded here.
    private RuntimeException shown(Supplier<String> request) {
      try {
        show(context, request.get());
        return new PassedOnExit(0);
      } catch (ApiException e) {
        return reworded(e, Failure.of(e), Failure.ofDryRun(e));
      } catch (UnreachableException e) {
        return reworded(e, Failure.of(e), Failure.ofDryRun(e));
      }
    }

    private static RuntimeException reworded(RuntimeException error, Failure usual, Failure dry) {
      return dry.equals(usual) ? error : new UserError(dry.exit(), dry.text(), dry.hint());
    }
  }
}
