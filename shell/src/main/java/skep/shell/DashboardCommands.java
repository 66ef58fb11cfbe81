package skep.shell;

import java.io.IOException;
import java.util.List;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.client.UserRequests;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.User.UserRole;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.kit.CommandContext;
import skep.shell.kit.CommandTable;
import skep.shell.kit.Console;
import skep.shell.kit.Shell;
import skep.shell.kit.SystemPacer.InterruptiblePacer;
import skep.shell.line.Completer;
import skep.shell.line.Completer.Candidate;
import skep.shell.line.LineShell;
import skep.shell.line.LineShell.LocalShell;
import skep.shell.line.Names;
import skep.shell.line.ProcessShell;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;
import skep.shell.prompt.HistoryFile;
import skep.tui.live.Dashboard;
import skep.tui.model.Popup;

/// The shell's line language for the dashboard: what a line prints and asks goes to the dashboard,
/// and it cannot take the screen.
final class DashboardCommands implements Dashboard.CommandRunner {
  /// Commands that would want the screen for themselves.
  private static final List<String> FACES = List.of("daemon", "demo", "dash", "top", "repl");

  private final CommandContext context;
  private final DaemonApi daemon;
  private final CommandTable table = Commands.table();
  private final LineShell lines;

  /// The user's, once a completion has read it.
  private volatile UserRole role = UserRole.ADMIN;

  DashboardCommands(CommandContext context, DaemonApi daemon) {
    this.context = context;
    this.daemon = daemon;
    this.lines = new LineShell(table, this::command, new Behind());
    lines
        .jobs()
        .printTo(
            (_, _) -> {
              throw UserError.usage(
                  "the dashboard cannot show the output of a job",
                  "use --detach, or & at the prompt");
            });
  }

  @Override
  public Outcome run(String line, Dialog dialog) {
    return DashConsole.run(
        console -> lines.typed(line, console), context.console().environment(), dialog);
  }

  @Override
  public Outcome ask(List<String> command) {
    return DashConsole.run(console -> command(command, console), context.console().environment());
  }

  @Override
  public Outcome lend(String line) {
    int exit = lines.typed(line, context.console());
    return new Outcome(exit, "", exit == 0 ? "" : lines.lastErrors());
  }

  @Override
  public List<Popup.Candidate> complete(String line) {
    var completer = new Completer(table, Shell.GLOBALS, lines.builtinSummaries());
    return completer
        .complete(line, line.length(), ShellCompletion.inProject(names(), context))
        .stream()
        .map(DashboardCommands::candidate)
        .toList();
  }

  @Override
  public List<String> history() {
    return HistoryFile.lines(context.console().environment());
  }

  @Override
  public void remember(String line) {
    try {
      HistoryFile.add(line, context.console().environment());
    } catch (IOException e) {
      System.getLogger(DashboardCommands.class.getName())
          .log(System.Logger.Level.DEBUG, "the history could not be written", e);
    }
  }

  private int command(List<String> words, Console console) {
    if (!words.isEmpty() && FACES.contains(words.getFirst())) {
      console.warn("error: " + words.getFirst() + " does not run inside the dashboard");
      return Exit.USAGE.code();
    }
    if (console.keyboard() instanceof DashConsole
        && words.stream().limit(2).toList().equals(List.of("service", "edit"))) {
      console.warn("error: the editor needs the terminal; select the service and press E");
      return Exit.USAGE.code();
    }
    var own =
        new CommandContext(
            console,
            daemon.telling(console::warn),
            new InterruptiblePacer(),
            context.daemonStarter(),
            context.nodeEntry(),
            context.release());
    return new Shell(table, own, ShortNames.resolver(ProjectFinder.LOCAL), role).run(words);
  }

  private Names names() {
    try {
      var names =
          ShellCompletion.names(
              daemon.client(), DaemonEndpoint.known(context.console().environment()));
      var user = daemon.isLocal() ? names.user() : UserRequests.self(daemon.client());
      role = user.role();
      return names.withUser(user);
    } catch (ApiException | UnreachableException _) {
      // what the command table says is offered all the same
      return Names.NONE;
    }
  }

  private static Popup.Candidate candidate(Candidate found) {
    return new Popup.Candidate(found.value(), found.description());
  }

  /// The shell behind a command's output. The dashboard has the terminal, so a program of this
  /// machine cannot have it.
  private static final class Behind implements LocalShell {
    private final LocalShell shell = new ProcessShell();

    @Override
    public int run(String command, Console console) {
      console.warn(
          "error: the dashboard has the terminal; run programs of this machine at the prompt");
      return Exit.USAGE.code();
    }

    @Override
    public int run(Command command, String rest, Console console)
        throws IOException, InterruptedException {
      return shell.run(command, rest, console);
    }
  }
}
