package skep.shell;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import skep.base.Failures;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.model.User.UserRole;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DockerOverSsh;
import skep.shell.kit.Console;
import skep.shell.kit.Console.Keyboard;
import skep.shell.kit.Shell;
import skep.shell.kit.SystemPacer;
import skep.shell.kit.SystemPacer.InterruptiblePacer;
import skep.shell.kit.Terminals;
import skep.shell.line.Builtins.Builtin;
import skep.shell.line.LastKnown;
import skep.shell.line.LineShell;
import skep.shell.line.LineShell.CommandRunner;
import skep.shell.line.Names;
import skep.shell.line.ProcessShell;
import skep.shell.names.CurrentProject;
import skep.shell.prompt.Repl;
import skep.shell.prompt.Repl.ReplParts;
import skep.shell.prompt.SwarmConnection;
import skep.shell.prompt.SwarmConnection.Swarms;
import skep.shell.system.BootUnit;
import skep.shell.system.DaemonService;
import skep.watch.SwarmWatch;

/// Scripts and the prompt.
final class ScriptsAndPrompt {
  private final Program faces;
  private final Console console;

  ScriptsAndPrompt(Program faces) {
    this.faces = faces;
    this.console = faces.console();
  }

  int run(List<String> words) {
    try {
      return switch (Invocation.of(words, Terminals.isTerminal(0), console.isTerminal())) {
        case Invocation.OneShot(var own) -> faces.command(own, console, new SystemPacer());
        case Invocation.Given(var text, var keepsGoing) ->
            lines().script(LineShell.text(text), "-c", keepsGoing, console);
        case Invocation.Scripted(var file, var keepsGoing) -> script(file, keepsGoing);
        case Invocation.Interactive(var isAscii) -> interactive(isAscii);
      };
    } catch (UserError e) {
      return LineShell.show(e, console);
    } catch (IOException e) {
      return LineShell.show(new UserError(Exit.FAILED, Failures.message(e), ""), console);
    }
  }

  private LineShell lines() {
    var swarm = new CurrentContext(faces, SystemPacer::new);
    var lines = new LineShell(faces.table(), swarm, new ProcessShell());
    swarm.builtins().forEach(lines::add);
    return lines;
  }

  private int script(String file, boolean keepsGoing) throws IOException {
    if (file.equals("-")) {
      var deaf = console.with(new ScriptKeyboard(console.keyboard()));
      return lines().script(System.in, "stdin", keepsGoing, deaf);
    }
    try (var in = LineShell.open(file)) {
      return lines().script(in, file, keepsGoing, console);
    }
  }

  private int interactive(boolean isAscii) throws IOException {
    return Repl.run(parts(isAscii));
  }

  /// Goes through the prompt's motions without a terminal.
  void train() throws IOException {
    Repl.train(parts(false));
  }

  private ReplParts parts(boolean isAscii) {
    var swarm = new CurrentContext(faces, InterruptiblePacer::new);
    return new ReplParts(
        faces.table(),
        Shell.GLOBALS,
        swarm,
        swarm.builtins(),
        new ProcessShell(),
        swarm,
        console.environment(),
        isAscii || !Terminals.isUnicode(console.environment()));
  }

  /// Standard input is the script and holds no answers.
  private record ScriptKeyboard(Keyboard keyboard) implements Keyboard {
    @Override
    public boolean isAttended() {
      return keyboard.isAttended();
    }

    @Override
    public boolean canAskSecret() {
      return keyboard.canAskSecret();
    }

    @Override
    public String line(String prompt) {
      return keyboard.line(prompt);
    }

    @Override
    public char[] secret(String prompt) {
      return keyboard.secret(prompt);
    }
  }

  /// The swarm that the lines of a script or a prompt are for: first the one that the process was
  /// started for, then what `use` says. `--context NAME` in front of a command is for that command
  /// alone, and `context use` counts at once, both as between processes. Any thread.
  static final class CurrentContext implements CommandRunner, Swarms {
    private static final String FLAG = "--context";

    private final Supplier<Pacer> pacers;
    private volatile Map<String, String> environment;

    /// Commands of jobs that run now. They share this process's directory.
    private AtomicInteger inJobs = new AtomicInteger();

    private boolean isJob;

    /// Each with its own connection, which stays.
    private final Map<DaemonEndpoint, Program> all = new HashMap<>();

    private final Map<ProjectPlace, LastKnown<Optional<String>>> stacks = new ConcurrentHashMap<>();

    private DaemonEndpoint endpoint;
    private Program faces;

    /// @param pacers one for each command
    CurrentContext(Program first, Supplier<Pacer> pacers) {
      this.pacers = pacers;
      this.environment = first.console().environment();
      this.faces = first;
      this.endpoint = first.endpoint().alone();
      all.put(endpoint, first);
    }

    @Override
    public synchronized void noteTo(Console notes) {
      all.clear();
      faces = faces.with(notes, endpoint);
      all.put(endpoint, faces);
    }

    @Override
    public synchronized SwarmConnection current() {
      boolean isMember =
          endpoint
              .socket()
              .filter(
                  socket -> DaemonService.mayBeMember(socket, environment, BootUnit.ofThisHost()))
              .isPresent();
      return new SwarmConnection(
          endpoint.title(), endpoint.socket().isPresent(), isMember, faces.client());
    }

    @Override
    public synchronized void noteRole(SwarmConnection swarm, UserRole role) {
      for (var program : all.values()) {
        if (program.client().equals(swarm.client())) {
          program.noteRole(role);
        }
      }
    }

    @Override
    public SequencedMap<String, String> contexts() {
      return DaemonEndpoint.known(environment);
    }

    @Override
    public synchronized String dockerHost() {
      return endpoint.ways().getFirst().url();
    }

    @Override
    public synchronized Optional<Path> dockerPath() throws IOException {
      return DockerOverSsh.wrapperDirectory(endpoint.ways().getFirst(), environment);
    }

    @Override
    public Optional<String> project() {
      return CurrentProject.name(environment);
    }

    @Override
    public Names inProject(Names names) {
      var program = now();
      var context = program.context(here(program.console()), pacers.get());
      if (program.endpoint().socket().isPresent()) {
        return ShellCompletion.inProject(names, context);
      }
      var stack =
          stacks.computeIfAbsent(
              new ProjectPlace(program, WorkingDirectory.of(environment)),
              _ -> new LastKnown<>(Optional.empty(), () -> ShellCompletion.stack(context)));
      return ShellCompletion.inProject(names, environment, stack);
    }

    private record ProjectPlace(Program swarm, Path directory) {}

    /// The console in the directory that `cd` has chosen.
    private Console here(Console console) {
      return console.withEnvironment(environment);
    }

    @Override
    public int run(List<String> line, Console console) {
      int weight = isJob ? 1 : 0;
      inJobs.addAndGet(weight);
      try {
        return runInContext(line, here(console));
      } finally {
        inJobs.addAndGet(-weight);
      }
    }

    private int runInContext(List<String> line, Console console) {
      var words = ContextFlag.first(line);
      var first = words.isEmpty() ? "" : words.getFirst();
      if (first.equals(FLAG) && words.size() < 3) {
        throw UserError.usage(
            "--context needs a name and a command", "`use CONTEXT` is for all lines that follow");
      }
      if (first.equals(FLAG) || first.startsWith(FLAG + "=")) {
        var named = DaemonEndpoint.of(words, environment);
        return of(named).command(named.words(), console, pacers.get());
      }
      int exit = now().command(words, console, pacers.get());
      boolean isUse = words.size() == 3 && words.subList(0, 2).equals(List.of("context", "use"));
      if (isUse && exit == Exit.OK.code()) {
        change(DaemonEndpoint.of(List.of(), environment));
      }
      return exit;
    }

    @Override
    public synchronized CommandRunner fork() {
      var fork = new CurrentContext(faces, pacers);
      fork.all.putAll(all);
      fork.environment = environment;
      fork.inJobs = inJobs;
      fork.isJob = true;
      return fork;
    }

    @Override
    public List<Builtin> builtins() {
      return List.of(
          new Builtin("cd", "[DIRECTORY]", "Change the directory, and so the project", this::cd),
          builtin());
    }

    /// `use CONTEXT`
    Builtin builtin() {
      return new Builtin(
          "use", "CONTEXT", "Ask another swarm from now on, in this shell or script", this::use);
    }

    private int cd(List<String> words, Console console) {
      if (isJob || inJobs.get() > 0) {
        throw UserError.usage(
            "cd would also change the directory of " + (isJob ? "the shell" : "a job"),
            "run it in the foreground, while `jobs` lists none");
      }
      environment = ChangeDirectory.run(words, environment);
      return Exit.OK.code();
    }

    private int use(List<String> words, Console console) {
      if (words.size() != 1) {
        throw UserError.usage(
            "use takes one context", "there are: " + String.join(", ", contexts().keySet()));
      }
      // changed whether it answers or not: what follows was not meant for the one before
      change(DaemonEndpoint.of(List.of(FLAG, words.getFirst()), environment));
      var reach = current();
      try {
        var answered = SwarmWatch.status(reach.client()).source();
        if (console.isTerminal()) {
          console.line(reach.name() + ": " + answered + " answers");
        }
      } catch (ApiException e) {
        console.warn("note: " + reach.name() + " is in no swarm: " + ApiException.reason(e));
      } catch (UnreachableException e) {
        throw new UserError(Exit.UNREACHABLE, String.valueOf(e.getMessage()), e.hint());
      }
      return Exit.OK.code();
    }

    private synchronized Program now() {
      return faces;
    }

    private synchronized void change(DaemonEndpoint to) {
      faces = of(to);
      endpoint = to.alone();
    }

    private synchronized Program of(DaemonEndpoint wanted) {
      return all.computeIfAbsent(wanted.alone(), alone -> faces.with(faces.console(), alone));
    }
  }
}
