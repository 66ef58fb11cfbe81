package skep.shell;

import java.lang.System.Logger.Level;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import skep.client.ApiPath;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.ReadAccess;
import skep.cluster.api.ReadAccess.LocalCopy;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.NodeEntry;
import skep.shell.command.CommandTable;
import skep.shell.context.DaemonApi;
import skep.shell.dispatch.Shell;
import skep.shell.line.LiveNames;
import skep.shell.line.Names;
import skep.shell.names.ShortNames;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.Pager;
import skep.shell.terminal.ScreenRows;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.spec.template.Template;
import skep.spec.template.Template.FormatLimit;

/// The commands that only read, run inside a daemon for the operators of its host. They are the
/// same commands that a process of its own runs, so what they print is the same. What takes more
/// than a daemon may give is left to such a process: files and variables of the operator, answers
/// to questions, changes, much memory.
final class DaemonCommands implements CommandHandler {
  private static final System.Logger LOG = System.getLogger(DaemonCommands.class.getName());

  private static final int AT_WORK_MAX = 8;

  /// Commands that follow something take little, and last.
  private static final int FOLLOWING_MAX = 64;

  /// Steps and characters of a `--format`.
  private static final long FORMAT_WORK = 1_000_000;

  private final Semaphore working = new Semaphore(AT_WORK_MAX);
  private final Semaphore following = new Semaphore(FOLLOWING_MAX);
  private final ProgramIdentity program;
  private final InstantSource clock;
  private final Supplier<String> version;

  /// Most Tabs find the state that the last one has seen.
  private volatile KnownNames known = KnownNames.NONE;

  /// Made at the first question, so that a daemon without one has no memory for it.
  private volatile @Nullable CommandTable table;

  /// @param jar that this process runs; called when the process begins, since later the file may be
  ///   another one
  /// @param version of skep
  DaemonCommands(String jar, InstantSource clock, Supplier<String> version) {
    this.program = new ProgramIdentity(jar);
    this.clock = clock;
    this.version = version;
  }

  /// For launchers that would run the same jar.
  static DaemonCommands ofThisProgram(Supplier<String> version) {
    return new DaemonCommands(
        System.getProperty("java.class.path", ""), InstantSource.system(), version);
  }

  @Override
  public ApiResponse answer(String line, ReadAccess swarm) {
    try {
      var call = LauncherLine.parse(line);
      if (!program.isNamed(call.program())) {
        throw new ElsewhereException("the launcher has another version of skep");
      }
      if (call.isFromAfar() && swarm.copy().isEmpty()) {
        throw new ElsewhereException("this node is not a manager; try another one");
      }
      boolean isTab = call.words().getFirst().equals(Program.COMPLETE);
      if (call.isFromAfar()
          && !isTab
          && swarm.copy().map(ReadAccess.LocalCopy::leader).orElse("").isEmpty()) {
        throw new ElsewhereException("this manager has no leader; another one may have");
      }
      if (!isTab && !Shell.isReading(table(), call.words())) {
        throw new ElsewhereException("the command does not only read");
      }
      if (!working.tryAcquire()) {
        throw new ElsewhereException("the daemon runs %d commands".formatted(AT_WORK_MAX));
      }
      var frames = CommandFrames.of(output -> run(call, swarm, output));
      return ApiResponse.bytes(frames, "application/octet-stream", CommandFrames::bytes);
    } catch (ElsewhereException e) {
      return ApiResponse.error(409, String.valueOf(e.getMessage()));
    }
  }

  private CommandTable table() {
    var known = table;
    if (known == null) {
      known = Commands.table();
      table = known;
    }
    return known;
  }

  private void run(LauncherLine call, ReadAccess swarm, CommandFrames output) {
    var permit = new AtomicReference<>(working);
    try {
      var limit = new FormatLimit(FORMAT_WORK, () -> output.givenUp("the template is too long"));
      output.exit(Template.limited(limit, () -> exitCode(call, swarm, output, permit)));
    } catch (ElsewhereException e) {
      leave(output, String.valueOf(e.getMessage()));
    } catch (RuntimeException | StackOverflowError bug) {
      LOG.log(Level.WARNING, "a command failed in the daemon: " + call.words().getFirst(), bug);
      leave(output, bug.toString());
    } finally {
      permit.get().release();
    }
  }

  /// Has the launcher run the command, unless a part of its output is there already.
  private static void leave(CommandFrames output, String why) {
    if (output.hasBegun()) {
      try (var err = output.err()) {
        err.print("error: the daemon cannot go on with this command: " + why + "\n");
        err.print("hint:  SKEP_WARM=0 runs it without the daemon's help\n");
      }
      output.exit(1);
    } else {
      output.elsewhere();
    }
  }

  private int exitCode(
      LauncherLine call,
      ReadAccess swarm,
      CommandFrames output,
      AtomicReference<Semaphore> permit) {
    var console =
        new Console(
            output.out(),
            output.err(),
            call.isTerminal(),
            call.environment(),
            NOBODY_HERE,
            (to, command) -> onScreen(output, to, command));
    var words = call.words();
    Consumer<ApiPath> onStream =
        path -> {
          if (call.isFromAfar() && DaemonApi.isEndless(path) && !output.hasBegun()) {
            throw output.givenUp("only the operator's process can move on to another manager");
          }
          follow(permit);
        };
    try (var api = new DaemonReads(swarm, console::warn, onStream, output)) {
      if (words.getFirst().equals(Program.COMPLETE)) {
        Supplier<Names> names =
            () -> names(swarm, call.project()).withStored(wanted -> wanted.readFrom(api));
        return new ShellCompletion(table(), console, names).run(words.subList(1, words.size()));
      }
      var context =
          new CommandContext(
              console,
              api,
              new InterruptiblePacer(clock, call::zone),
              () -> {
                throw new ElsewhereException("a daemon is to be started");
              },
              NO_NODE,
              version);
      return new Shell(table(), context, ShortNames.resolver(call.project())).run(words);
    }
  }

  /// Output that is longer than the screen is for a pager, which only the operator's process has.
  private static int onScreen(
      CommandFrames output, Console console, ToIntFunction<Console> command) {
    if (!console.isTerminal() || !Pager.isWanted(console.environment())) {
      return command.applyAsInt(console);
    }
    output.hold(new ScreenRows(() -> ScreenRows.size(console.environment())));
    return command.applyAsInt(console);
  }

  private void follow(AtomicReference<Semaphore> permit) {
    if (permit.get().equals(working)) {
      if (!following.tryAcquire()) {
        throw new ElsewhereException("the daemon has %d followers".formatted(FOLLOWING_MAX));
      }
      permit.set(following);
      working.release();
    }
  }

  private Names names(ReadAccess swarm, LauncherProject project) {
    var copy = swarm.copy().orElseThrow(() -> new ElsewhereException("this node is not a manager"));
    var names = known;
    if (!names.isOf(copy)) {
      names = new KnownNames(copy.objects().revision(), copy.leader(), new ConcurrentHashMap<>());
      known = names;
    }
    var byKind = names.byKind();
    var live = LiveNames.of(copy.objects(), copy.leader());
    var all =
        new Names(kind -> {
          if (kind == Names.Kind.CONTEXT) {
            throw new ElsewhereException("contexts are files of the operator");
          }
          return byKind.computeIfAbsent(kind, live::of);
        });
    return all.withProject(() -> project.stackIf(all.of(Names.Kind.STACK)::containsKey));
  }

  /// The names that were asked for in one state of the swarm. Computing them scans all tasks.
  private record KnownNames(
      long revision, String leader, Map<Names.Kind, SequencedMap<String, String>> byKind) {
    static final KnownNames NONE = new KnownNames(-1, "", Map.of());

    boolean isOf(LocalCopy copy) {
      return revision == copy.objects().revision() && leader.equals(copy.leader());
    }
  }

  private static final Keyboard NOBODY_HERE =
      new Keyboard() {
        @Override
        public boolean isAttended() {
          throw new ElsewhereException("the operator is to be asked");
        }

        @Override
        public String piped() {
          throw new ElsewhereException("standard input is to be read");
        }
      };

  private static final NodeEntry NO_NODE =
      new NodeEntry() {
        @Override
        public int daemon(List<String> arguments) {
          throw new ElsewhereException("daemon");
        }

        @Override
        public int demo(List<String> arguments) {
          throw new ElsewhereException("demo");
        }
      };

  /// A command needs what only a process of the operator's has.
  static final class ElsewhereException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /// @param why for people
    ElsewhereException(String why) {
      super(why, null, false, false);
    }
  }
}
