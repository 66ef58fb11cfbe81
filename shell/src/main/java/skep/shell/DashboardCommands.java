package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.function.ToIntFunction;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.kit.CommandContext;
import skep.shell.kit.CommandTable;
import skep.shell.kit.Console;
import skep.shell.kit.Console.Keyboard;
import skep.shell.kit.Exit;
import skep.shell.kit.Shell;
import skep.shell.kit.SystemPacer.InterruptiblePacer;
import skep.shell.kit.UserError;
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

/// The shell's line language for the dashboard: what a line prints is captured, and it can neither
/// prompt nor take the screen.
final class DashboardCommands implements Dashboard.CommandRunner {
  /// Commands that would want the screen for themselves.
  private static final List<String> FACES = List.of("daemon", "demo", "dash", "top", "repl");

  private final CommandContext context;
  private final DaemonApi daemon;
  private final CommandTable table = Commands.table();
  private final LineShell lines;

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
  public Outcome run(String line) {
    return caught(console -> lines.typed(line, console));
  }

  @Override
  public Outcome ask(List<String> command) {
    return caught(console -> command(command, console));
  }

  private Outcome caught(ToIntFunction<Console> command) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, false, UTF_8),
            false,
            context.console().environment(),
            Keyboard.NOBODY);
    int exit = command.applyAsInt(console);
    console.out().flush();
    console.err().flush();
    return new Outcome(exit, out.toString(UTF_8), err.toString(UTF_8));
  }

  @Override
  public int lend(String line) {
    return lines.typed(line, context.console());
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
    var own =
        new CommandContext(
            console,
            daemon.telling(console::warn),
            new InterruptiblePacer(),
            context.daemonStarter(),
            context.nodeEntry(),
            context.release());
    return new Shell(table, own, ShortNames.resolver(ProjectFinder.LOCAL)).run(words);
  }

  private Names names() {
    try {
      return ShellCompletion.names(
          daemon.client(), DaemonEndpoint.known(context.console().environment()));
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
