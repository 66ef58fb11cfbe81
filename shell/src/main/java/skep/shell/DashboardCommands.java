package skep.shell;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.project.env.DeployedProject;
import skep.shell.command.Command;
import skep.shell.command.CommandTable;
import skep.shell.context.DaemonEndpoint;
import skep.shell.dispatch.Shell;
import skep.shell.flags.TimeFlag;
import skep.shell.line.Builtins;
import skep.shell.line.Completer;
import skep.shell.line.Completer.Candidate;
import skep.shell.line.LastFailure;
import skep.shell.line.LineSafety;
import skep.shell.line.LineShell;
import skep.shell.line.LineShell.LocalShell;
import skep.shell.line.LineWords;
import skep.shell.line.Names;
import skep.shell.line.ProcessShell;
import skep.shell.line.StartupFile;
import skep.shell.prompt.HistoryFile;
import skep.shell.prompt.SwarmConnection.Site;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.tui.lists.Fetched;
import skep.tui.live.Dashboard;
import skep.tui.model.LocalSetup;
import skep.tui.model.Popup;

/// The shell's line language for the dashboard: what a line prints and asks goes to the dashboard,
/// and it cannot take the screen.
final class DashboardCommands implements Dashboard.CommandRunner {
  /// Commands that would want the screen for themselves.
  private static final List<String> FACES = List.of("daemon", "demo", "dash", "top", "repl");

  /// Commands that hand this process's terminal to the `docker` program.
  private static final Pattern RUNS_DOCKER =
      Pattern.compile("compose (attach|commit|export|push|stats)");

  /// `use` changes only which swarm this process asks.
  private static final Pattern SWITCH = Pattern.compile("use [\\w.-]+");

  private static final int RECALLED_LINES = 1000;

  private final CurrentContext swarm;
  private final Console terminal;
  private final CommandTable table = Commands.table();
  private final LastFailure lastFailure = new LastFailure();
  private final LineSafety safety = new LineSafety(table);

  /// The user's aliases and settings. They apply only to what the user types, so that an action
  /// runs exactly the command that its question has shown.
  private final LineWords habits = new LineWords(table);

  /// The swarm on the screen. A job of the shell may have moved [#swarm] since.
  private volatile CurrentContext shown;

  /// Each call of [#bind] gets a number, so that a slow command cannot undo a later command's
  /// switch to another swarm.
  private int lastBound;

  private int lastSwitch;

  /// @param terminal for commands that take the screen
  DashboardCommands(CurrentContext swarm, Console terminal) {
    this.swarm = swarm;
    this.terminal = terminal;
    this.shown = swarm.copy(UnaryOperator.identity());
  }

  private LineShell shell(CurrentContext bound) {
    var lines =
        new LineShell(
            new LineWords(table),
            (words, console) -> command(bound, words, console),
            new Behind(),
            lastFailure);
    var own = new Builtins(habits, new LastFailure()).all();
    Stream.of("alias", "unalias", "set").map(own::get).forEach(lines::add);
    lines.add(bound.builtin());
    lines
        .jobs()
        .printTo((_, _) -> {
          throw UserError.usage(
              "the dashboard cannot show the output of a job", "use --detach, or & at the prompt");
        });
    return lines;
  }

  private CurrentContext behindScreen() {
    return shown.copy(TakenTerminal::mark);
  }

  @Override
  public BoundShell bind() {
    var bound = behindScreen();
    int number = ++lastBound;
    return new BoundShell() {
      @Override
      public Outcome run(String line, Dialog dialog) {
        return DashConsole.run(
            console -> typed(bound, line, console),
            terminal.environment(),
            dialog,
            bound::requireSameSwarm);
      }

      @Override
      public void applySwitch() {
        if (bound.hasMoved() && number > lastSwitch) {
          lastSwitch = number;
          swarm.follow(bound);
        }
      }
    };
  }

  /// Runs a typed line. If the connection needs a password meanwhile, it asks on the command's
  /// console. The connection's notes are dropped, because the header shows which manager answers.
  private int typed(CurrentContext bound, String line, Console console) {
    try (var _ = swarm.noteTo(DashCommand.silent(terminal).with(console.keyboard()))) {
      return bound.connectingAfter(() -> shell(bound).typed(line, bound.here(console)));
    }
  }

  @Override
  public Dashboard.Connection connection() {
    shown = swarm.copy(UnaryOperator.identity());
    var program = shown.now();
    var quiet = program.context(DashCommand.silent(swarm.here(terminal)), new InterruptiblePacer());
    var site = swarm.current().site();
    // The first context is this machine's daemon.
    var others = swarm.contexts().keySet().stream().skip(1).toList();
    return new Dashboard.Connection(
        program.client(),
        program.link().pin().switches(),
        quiet.api().title(),
        new LocalSetup(
            site == Site.DISTANT || site == Site.MEMBER,
            site != Site.FRESH,
            others,
            invocation(program)),
        program.demo().map(it -> it),
        program.link().remote()::progress,
        () -> DashCommand.projects(quiet));
  }

  /// Returns the start of a command line that reaches this swarm. The demo and an address from
  /// `SKEP_HOST` have no stored context, so the line sets `SKEP_HOST`, which takes precedence over
  /// `SKEP_CONTEXT` and the current context.
  private String invocation(Program program) {
    var endpoint = program.endpoint();
    var local = DaemonEndpoint.of(List.of("--context", "default"), terminal.environment());
    if (endpoint.isSameAs(local)) {
      return "skep --context default";
    }
    return endpoint.context().isEmpty() || program.demo().isPresent()
        ? "SKEP_HOST=%s skep".formatted(ShellWords.quoted(endpoint.ways().getFirst().url()))
        : "skep --context " + ShellWords.quoted(endpoint.context());
  }

  @Override
  public Outcome ask(List<String> command) {
    return DashConsole.run(
        console -> command(behindScreen(), command, console), terminal.environment());
  }

  @Override
  public Outcome lend(String line) {
    int exit = typed(shown.copy(UnaryOperator.identity()), line, terminal);
    return new Outcome(exit, "", exit == 0 ? "" : lastFailure.message());
  }

  @Override
  public List<Popup.Candidate> complete(String line) {
    var program = swarm.now();
    var completer = new Completer(table, shell(shown).builtinSummaries(), habits);
    return completer
        .complete(
            line,
            line.length(),
            ShellCompletion.inProject(
                names(program), program.context(terminal, new InterruptiblePacer())))
        .stream()
        .map(DashboardCommands::candidate)
        .toList();
  }

  @Override
  public boolean isReading(String line) {
    return safety.isReading(line) || SWITCH.matcher(line).matches();
  }

  @Override
  public boolean isEndless(String line) {
    return table.isEndless(ContextFlag.without(safety.onlyCommand(line)));
  }

  @Override
  public boolean isForward(String line) {
    return ContextFlag.without(safety.onlyCommand(line)).indexOf("forward") == 0;
  }

  @Override
  public String expanded(String line) {
    return habits.expanded(line);
  }

  /// Returns a warning for each line of the start-up file that was not used.
  List<String> readStartupFile() {
    return StartupFile.read(habits, terminal.environment());
  }

  @Override
  public int stream(String line, Consumer<List<String>> output) {
    var own = new LineShell(table, behindScreen(), new Behind());
    return DashConsole.stream(console -> own.typed(line, console), terminal.environment(), output);
  }

  @Override
  public List<String> receivers(String project, String variable) {
    var quiet =
        behindScreen().now().context(DashCommand.silent(terminal), new InterruptiblePacer());
    return DeployedProject.read(quiet, project).receiversOf(variable);
  }

  @Override
  public List<Fetched.Context> contexts() {
    var endpoint = swarm.now().endpoint();
    // The first context is this machine's daemon, which has no name in an endpoint.
    var inUse =
        endpoint.title().equals("local")
            ? swarm.contexts().firstEntry().getKey()
            : endpoint.context();
    return swarm.contexts().entrySet().stream()
        .map(it -> new Fetched.Context(it.getKey(), it.getValue(), it.getKey().equals(inUse)))
        .toList();
  }

  @Override
  public Instant time(String text, Instant now, ZoneId zone) {
    return TimeFlag.parse(text, now, zone);
  }

  @Override
  public List<String> history() {
    var all = HistoryFile.of(terminal.environment()).lines(RECALLED_LINES);
    // The dashboard's editor has one line, and would join several into another command.
    return all.stream().filter(line -> !line.contains("\n")).toList();
  }

  @Override
  public void remember(String line) {
    if (!hasSecret(line)) {
      HistoryFile.of(terminal.environment()).add(line);
    }
  }

  @Override
  public boolean hasSecret(String line) {
    return safety.hasSecret(line);
  }

  private int command(CurrentContext bound, List<String> words, Console console) {
    if (!words.isEmpty() && FACES.contains(words.getFirst())) {
      console.warn("error: " + words.getFirst() + " does not run inside the dashboard");
      return Exit.USAGE.code();
    }
    var line = table.verbFirst(ContextFlag.without(words));
    var name = String.join(" ", line.subList(0, Math.min(2, line.size())));
    if (RUNS_DOCKER.matcher(name).matches() && !Shell.isReading(table, line)) {
      console.warn("error: " + name + " needs the terminal; run it at the prompt");
      return Exit.USAGE.code();
    }
    if (console.keyboard() instanceof DashConsole && name.equals("service edit")) {
      console.warn("error: the editor needs the terminal; select the service and press E");
      return Exit.USAGE.code();
    }
    return bound.run(words, console);
  }

  private Names names(Program program) {
    try {
      var names =
          ShellCompletion.names(program.client(), DaemonEndpoint.known(terminal.environment()));
      var user =
          program.endpoint().socket().isPresent()
              ? names.user()
              : UsersApi.caller().from(program.client());
      program.noteRole(user.role());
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
