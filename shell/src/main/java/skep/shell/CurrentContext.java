package skep.shell;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.Pacer;
import skep.common.UserError;
import skep.common.VersionCheck;
import skep.common.WorkingDirectory;
import skep.model.User.UserRole;
import skep.shell.command.QuorumFlag;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DockerOverSsh;
import skep.shell.dispatch.Shell;
import skep.shell.line.Builtins.Builtin;
import skep.shell.line.LastKnown;
import skep.shell.line.LineShell.CommandRunner;
import skep.shell.line.Names;
import skep.shell.names.CurrentProject;
import skep.shell.prompt.SwarmConnection;
import skep.shell.prompt.SwarmConnection.Site;
import skep.shell.prompt.SwarmConnection.Swarms;
import skep.shell.system.BootUnit;
import skep.shell.system.DaemonService;
import skep.shell.terminal.Console;

/// The swarm that the lines of a script, a prompt or a dashboard are for. It is first the one that
/// the process was started for, and then follows `use` and what the process's own commands do to
/// contexts. No other process can change it. `--context NAME` in front of a command is for that
/// command alone. Any thread may call it.
final class CurrentContext implements CommandRunner, Swarms {
  private static final String FLAG = "--context";

  private final Supplier<Pacer> pacers;
  private volatile Map<String, String> environment;

  /// Commands of jobs that run now. They share this process's directory.
  private AtomicInteger inJobs = new AtomicInteger();

  private boolean isJob;

  /// The shell of a job. It follows what the job does to contexts while both are for one swarm.
  private Optional<CurrentContext> parent = Optional.empty();

  /// One program for each endpoint that was used, which keeps its connection open. All copies of
  /// this context share the list.
  private List<Program> all = new CopyOnWriteArrayList<>();

  private final Map<ProjectPlace, LastKnown<Optional<String>>> stacks = new ConcurrentHashMap<>();

  private Program program;

  /// Whether a flag or a variable has chosen the swarm, so that only `use` changes it.
  private boolean isChosen;

  /// Whether a command has removed the context. Commands then fail until another one is chosen.
  private boolean isRemoved;

  private boolean hasMoved;

  /// How often the pin had switched swarms when this copy was made. It is empty for the original,
  /// and once a command of the copy has chosen a swarm.
  private Optional<Integer> boundSwitches = Optional.empty();

  /// @param pacers one for each command
  CurrentContext(Program first, Supplier<Pacer> pacers) {
    this.pacers = pacers;
    this.environment = first.console().environment();
    this.program = first.pinned();
    this.isChosen = first.endpoint().isChosen();
    all.add(program);
  }

  @Override
  public ConnectionConsole.Redirection noteTo(Console notes) {
    return now().notes().redirect(notes);
  }

  @Override
  public synchronized SwarmConnection current() {
    var endpoint = program.endpoint();
    return new SwarmConnection(
        endpoint.title(),
        endpoint.socket().map(this::site).orElse(Site.DISTANT),
        program.client(),
        program.link().pin().switches());
  }

  private Site site(Path socket) {
    var unit = BootUnit.ofThisHost();
    if (DaemonService.mayBeMember(socket, environment, unit)) {
      return Site.MEMBER;
    }
    return DaemonService.isFresh(socket, environment, unit) ? Site.FRESH : Site.INSTALLED;
  }

  @Override
  public synchronized void noteRole(SwarmConnection swarm, UserRole role) {
    all.stream().filter(it -> it.client().equals(swarm.client())).forEach(it -> it.noteRole(role));
  }

  @Override
  public SequencedMap<String, String> contexts() {
    return DaemonEndpoint.known(environment);
  }

  @Override
  public synchronized String dockerHost() {
    return program.link().remote().way().url();
  }

  @Override
  public synchronized Optional<Path> dockerPath() throws IOException {
    return DockerOverSsh.wrapperDirectory(program.link().remote().way(), environment);
  }

  @Override
  public Optional<String> project() {
    return CurrentProject.name(environment);
  }

  @Override
  public Names inProject(Names names) {
    var asked = now();
    var context = asked.context(here(asked.console()), pacers.get());
    if (asked.endpoint().socket().isPresent()) {
      return ShellCompletion.inProject(names, context);
    }
    var stack =
        stacks.computeIfAbsent(
            new ProjectPlace(asked, WorkingDirectory.of(environment)),
            _ -> new LastKnown<>(Optional.empty(), () -> ShellCompletion.stack(context)));
    return ShellCompletion.inProject(names, environment, stack);
  }

  private record ProjectPlace(Program swarm, Path directory) {}

  /// The console in the directory that `cd` has chosen.
  Console here(Console console) {
    return console.withEnvironment(environment);
  }

  @Override
  public int run(List<String> line, Console console) {
    int weight = isJob ? 1 : 0;
    inJobs.addAndGet(weight);
    try {
      var call = QuorumFlag.leading(line, here(console));
      return runInContext(call.words(), call.console());
    } catch (UserError e) {
      Shell.printRefusal(Commands.table(), ContextFlag.without(line), console, e);
      throw e;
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
      return of(named).command(named.words(), console, pacers.get(), Optional.of(this));
    }
    return usable(first).command(words, console, pacers.get(), Optional.of(this));
  }

  /// The context in use by other processes may be another swarm, for which no line was meant.
  private synchronized Program usable(String noun) {
    requireSameSwarm();
    if (isRemoved && !noun.equals("context") && !noun.equals("help")) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the context %s was removed".formatted(program.endpoint().context()),
          "`use CONTEXT` chooses another: " + String.join(", ", contexts().keySet()));
    }
    return program;
  }

  synchronized void contextWritten(String name) {
    if (name.equals(program.endpoint().context())) {
      change(named(name));
    }
  }

  synchronized void contextChosen(String name) {
    parent
        .filter(shell -> shell.now().endpoint().isSameAs(program.endpoint()))
        .ifPresent(shell -> shell.contextChosen(name));
    if (!isChosen) {
      change(named(name));
    } else if (!named(name).isSameAs(program.endpoint())) {
      program
          .notes()
          .get()
          .warn(
              "note: this process stays with %s, which a flag or variable has chosen; `use %s` switches"
                  .formatted(program.endpoint().title(), name));
    }
  }

  /// Continues with this machine's daemon if a new process would.
  synchronized void contextRemoved(String name) {
    parent.ifPresent(shell -> shell.contextRemoved(name));
    if (name.equals(program.endpoint().context())) {
      isRemoved = true;
      hasMoved = true;
      if (!isChosen) {
        Optional.of(DaemonEndpoint.of(List.of(), environment))
            .filter(next -> next.context().isEmpty())
            .ifPresent(this::change);
      }
    }
  }

  private DaemonEndpoint named(String context) {
    return DaemonEndpoint.of(List.of(FLAG, context), environment);
  }

  @Override
  public CommandRunner fork() {
    var fork = copy(UnaryOperator.identity());
    fork.parent = Optional.of(this);
    return fork;
  }

  /// Returns a copy that keeps the current swarm and directory. Commands that run in the copy do
  /// not switch this context.
  synchronized CurrentContext copy(UnaryOperator<Map<String, String>> variables) {
    var copy = new CurrentContext(program, pacers);
    copy.all = all;
    copy.environment = variables.apply(environment);
    copy.inJobs = inJobs;
    copy.isJob = true;
    copy.boundSwitches = Optional.of(program.link().pin().switches());
    copy.follow(this);
    return copy;
  }

  /// Takes over the other context's choice of a swarm.
  synchronized void follow(CurrentContext other) {
    program = other.program;
    isChosen = other.isChosen;
    isRemoved = other.isRemoved;
  }

  /// Whether a command has chosen a swarm for this context, or has removed its own.
  synchronized boolean hasMoved() {
    return hasMoved;
  }

  /// @throws UserError if this is a copy, and the user has accepted another swarm under its name
  synchronized void requireSameSwarm() {
    var pin = program.link().pin();
    if (boundSwitches.orElse(pin.switches()) != pin.switches()) {
      throw new UserError(
          Exit.CONFLICT,
          program.endpoint().title() + " has become another swarm since this line began",
          "run it again if it is meant for the new one");
    }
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
        "use", "CONTEXT", "Ask another swarm from now on, in this process", this::use);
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
    choose(words.getFirst());
    var reach = current();
    try {
      var answered = ManagersApi.status().from(reach.client()).source();
      if (console.isTerminal()) {
        console.line(reach.name() + ": " + answered + " answers");
      }
    } catch (ApiException e) {
      var state = VersionCheck.isTooOld(e) ? " needs an upgrade: " : " is in no swarm: ";
      console.warn("note: " + reach.name() + state + VersionCheck.reason(e));
    } catch (UnreachableException e) {
      throw new UserError(Exit.UNREACHABLE, String.valueOf(e.getMessage()), e.hint());
    }
    return Exit.OK.code();
  }

  /// An address from `SKEP_HOST` is no context, and is chosen again by its title.
  private synchronized void choose(String name) {
    var endpoint = program.endpoint();
    boolean isSame = name.equals(endpoint.title()) && !contexts().containsKey(name) && !isRemoved;
    change(isSame ? endpoint : named(name));
    isChosen = false;
    hasMoved = true;
  }

  synchronized Program now() {
    return program;
  }

  /// Takes whichever swarm answers there now.
  private synchronized void change(DaemonEndpoint to) {
    hasMoved |= isRemoved || !to.isSameAs(program.endpoint());
    boundSwitches = Optional.empty();
    program = of(to);
    isRemoved = false;
    program.link().remote().followContext();
    program.link().pin().release();
  }

  private synchronized Program of(DaemonEndpoint wanted) {
    var known = all.stream().filter(it -> it.endpoint().isSameAs(wanted)).findFirst();
    var found = known.orElseGet(() -> program.with(wanted).pinned());
    if (known.isEmpty()) {
      all.add(found);
    }
    return found;
  }
}
