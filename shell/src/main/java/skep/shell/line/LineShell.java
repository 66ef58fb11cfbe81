package skep.shell.line;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.CommandTable;
import skep.shell.command.Failure;
import skep.shell.line.Builtins.Builtin;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.text.Failures;

/// Runs lines and remembers what they change: aliases, settings, the last failure. One line at a
/// time.
public final class LineShell {
  private static final int KEPT_ERROR_BYTES = 4096;

  private final CommandRunner commands;
  private final LocalShell local;
  private final LineWords words;
  private final LastFailure lastFailure;
  private final SequencedMap<String, Builtin> builtins;
  private final BackgroundJobs jobs = new BackgroundJobs();
  private volatile boolean isOver;

  /// @param commands runs what is in the table
  public LineShell(CommandTable table, CommandRunner commands, LocalShell local) {
    this(new LineWords(table), commands, local, new LastFailure());
  }

  /// @param lastFailure may be shared with shells that run beside this one
  public LineShell(
      LineWords words, CommandRunner commands, LocalShell local, LastFailure lastFailure) {
    this.lastFailure = lastFailure;
    this.commands = commands;
    this.local = local;
    this.words = words;
    this.builtins = new Builtins(words, lastFailure).all();
    add(new Builtin("exit", "[CODE]", "Leave", this::exit));
    add(new Builtin("fg", "[NUMBER]", "Wait for a job", jobs::foreground));
    add(new Builtin("jobs", "", "List what runs in the background", jobs::list));
    add(new Builtin("source", "FILE", "Run the lines of a file", this::source));
  }

  /// Adds a builtin. Not while a line runs.
  public void add(Builtin builtin) {
    builtins.put(builtin.name(), builtin);
  }

  public SequencedMap<String, Builtin> builtins() {
    return builtins;
  }

  /// The summary of each builtin, by its name.
  public SequencedMap<String, String> builtinSummaries() {
    var summaries = new LinkedHashMap<String, String>();
    builtins.forEach((name, builtin) -> summaries.put(name, builtin.summary()));
    return summaries;
  }

  public LineWords words() {
    return words;
  }

  public BackgroundJobs jobs() {
    return jobs;
  }

  /// Whether `exit` was entered.
  public boolean isOver() {
    return isOver;
  }

  /// Runs a script and waits for its jobs.
  ///
  /// @param name for messages
  /// @return exit code
  public int script(InputStream in, String name, boolean keepsGoing, Console console)
      throws IOException {
    return jobs.awaitAll(new ScriptRunner(this, name, keepsGoing).run(in, console));
  }

  /// Runs what a person typed or pasted, each line regardless of the result of the one before, and
  /// remembers the last failure for `why`.
  ///
  /// @return exit code of the last line
  public int typed(String text, Console console) {
    int exit = 0;
    jobs.forgetFinished();
    for (var line : AndOrList.parse(text, 1)) {
      var errors = new KeptErrors(console.err());
      long began = System.nanoTime();
      exit = run(line, console.withErr(new PrintStream(errors, true, StandardCharsets.UTF_8)));
      if (exit != 0 && !line.text().equals("why")) {
        lastFailure.set(line.text(), exit, errors.text());
      }
      if (words.setting("timing").filter("on"::equals).isPresent()) {
        console.warn("%d ms".formatted(Duration.ofNanos(System.nanoTime() - began).toMillis()));
      }
      if (isOver || exit == Exit.INTERRUPTED.code() || Thread.currentThread().isInterrupted()) {
        return exit;
      }
    }
    return exit;
  }

  /// Runs text without timing it or recording a failure for `why`.
  public void runUnrecorded(String text, Console console) {
    AndOrList.parse(text, 1).forEach(list -> run(list, console));
  }

  /// Runs a list, or starts it as a job in a subshell, which later lines do not affect.
  int run(AndOrList list, Console console) {
    if (!list.isBackground()) {
      return runInOrder(list, console);
    }
    var subshell = new LineShell(words.copy(), commands.fork(), local, new LastFailure());
    subshell.commands.builtins().forEach(subshell::add);
    builtins.forEach(subshell.builtins::putIfAbsent);
    try {
      jobs.start(list.text(), console, to -> subshell.jobs.awaitAll(subshell.runInOrder(list, to)));
      return Exit.OK.code();
    } catch (UserError e) {
      return show(e, console);
    }
  }

  private int runInOrder(AndOrList list, Console console) {
    int exit = 0;
    boolean isSkipped = false;
    for (var command : list.commands()) {
      if (Thread.currentThread().isInterrupted()) {
        return Exit.INTERRUPTED.code();
      }
      if (!isSkipped) {
        exit = runCommand(command, console);
      }
      if (isOver || exit == Exit.INTERRUPTED.code()) {
        break;
      }
      isSkipped = command.operator() == InputLine.Operator.AND ? exit != 0 : exit == 0;
    }
    return exit;
  }

  /// Runs one command. Nothing of it is run when it has a problem.
  ///
  /// @return exit code
  private int runCommand(InputLine line, Console console) {
    try {
      if (line.problem().isPresent()) {
        var problem = line.problem().get();
        throw UserError.usage(problem.message(), problem.hint());
      }
      var shell = line.shell().map(InputLine.Word::text);
      if (line.isLocal()) {
        return local.run(shell.orElseThrow(), console);
      }
      var docker = words.ofEngine(line);
      if (docker.isPresent()) {
        return local.run(engineCommand(docker.get()), console);
      }
      var command = words.expanded(line.words().stream().map(InputLine.Word::text).toList());
      try (var in = line.answers().map(file -> open(file.text())).orElse(null)) {
        var answered = in == null ? console : console.with(new FileKeyboard(firstLine(in), in));
        return shell.isEmpty()
            ? command(command, answered)
            : local.run(to -> command(command, to), shell.get(), answered);
      }
    } catch (UserError e) {
      return show(e, console);
    } catch (IOException e) {
      return show(new UserError(Exit.FAILED, Failures.message(e), ""), console);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Exit.INTERRUPTED.code();
    } finally {
      console.out().flush();
      console.err().flush();
    }
  }

  /// A command of Docker's client about containers, images and volumes, for the node's Engine.
  private String engineCommand(String line) throws IOException {
    var host = commands.dockerHost();
    return "command -v docker >/dev/null || { echo 'error: `docker %s` needs the docker program,"
            .formatted(line.split("[ |>]", 2)[0].replace("'", ""))
        + " which is not installed here' >&2; exit 127; }; "
        + (host.isEmpty() ? "" : "export DOCKER_HOST=" + ShellWords.quoted(host) + "; ")
        + commands
            .dockerPath()
            .map(path -> "PATH=" + ShellWords.quoted(path.toString()) + ":$PATH; ")
            .orElse("")
        + "docker "
        + line;
  }

  private int command(List<String> line, Console console) throws InterruptedException {
    var builtin = line.isEmpty() ? null : builtins.get(line.getFirst());
    // `why` alone explains the last failure; with a name it is the command.
    if (builtin == null || (builtin.name().equals("why") && line.size() > 1)) {
      return commands.run(line, console);
    }
    try {
      return builtin.action().run(line.subList(1, line.size()), console);
    } catch (UserError e) {
      return show(e, console);
    }
  }

  /// Leaves the line in the stream, because a named pipe cannot be read twice.
  private static String firstLine(InputStream in) throws IOException {
    var line = new ByteArrayOutputStream();
    in.mark(ScriptRunner.LONGEST_LINE + 1);
    for (int b = in.read();
        b >= 0 && b != '\n' && b != '\r' && line.size() < ScriptRunner.LONGEST_LINE;
        b = in.read()) {
      line.write(b);
    }
    in.reset();
    return line.toString(StandardCharsets.UTF_8);
  }

  /// `< FILE`
  private record FileKeyboard(String answer, InputStream input) implements Keyboard {
    @Override
    public String line(String prompt) {
      return answer;
    }

    @Override
    public char[] secret(String prompt) {
      return answer.toCharArray();
    }

    @Override
    public String piped() {
      return answer;
    }
  }

  private int exit(List<String> arguments, Console console) {
    try {
      int code = arguments.isEmpty() ? 0 : Integer.parseInt(arguments.getFirst()) & 0xff;
      isOver = true;
      return code;
    } catch (NumberFormatException _) {
      throw UserError.usage(
          "not an exit code: " + arguments.getFirst(), "`exit` alone leaves with 0");
    }
  }

  private int source(List<String> arguments, Console console) {
    if (arguments.size() != 1) {
      throw UserError.usage("source takes one file", "as in: source deploy.skep");
    }
    var file = arguments.getFirst();
    try (var in = open(file)) {
      return new ScriptRunner(this, file, false).run(in, console);
    } catch (IOException e) {
      throw UserError.unreadable(file, e, "");
    }
  }

  /// The bytes of a script or of `< FILE`.
  ///
  /// @throws UserError when it cannot be read
  public static InputStream open(String file) {
    try {
      var path = path(file);
      if (Files.isDirectory(path)) {
        throw new UserError(Exit.FAILED, "cannot read " + file + ": is a directory", "");
      }
      return new java.io.BufferedInputStream(Files.newInputStream(path));
    } catch (IOException e) {
      throw UserError.unreadable(file, e, "");
    }
  }

  /// A file as people write it: `~/` is the home directory.
  private static Path path(String written) {
    try {
      return written.startsWith("~/")
          ? Path.of(System.getProperty("user.home"), written.substring(2))
          : Path.of(written);
    } catch (InvalidPathException _) {
      throw UserError.invalidPath(written);
    }
  }

  /// A script's bytes, given as text.
  public static InputStream text(String script) {
    return new ByteArrayInputStream(script.getBytes(StandardCharsets.UTF_8));
  }

  /// Shows an error of the line itself.
  public static int show(UserError error, Console console) {
    var failure = Failure.of(error);
    failure.show(console, false);
    console.err().flush();
    return failure.exit().code();
  }

  /// Passes errors on and keeps the first of them for `why`.
  private static final class KeptErrors extends OutputStream {
    private final PrintStream err;
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream();

    KeptErrors(PrintStream err) {
      this.err = err;
    }

    @Override
    public synchronized void write(int b) {
      err.write(b);
      if (kept.size() < KEPT_ERROR_BYTES) {
        kept.write(b);
      }
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) {
      err.write(bytes, from, length);
      kept.write(bytes, from, Math.min(length, Math.max(0, KEPT_ERROR_BYTES - kept.size())));
    }

    @Override
    public void flush() {
      err.flush();
    }

    synchronized String text() {
      return kept.toString(StandardCharsets.UTF_8);
    }
  }

  /// Runs one command of the command table.
  @FunctionalInterface
  public interface CommandRunner {
    /// Shows what went wrong itself. Ends early with 130 when its thread is interrupted.
    ///
    /// @param words without the program's name
    /// @return exit code
    int run(List<String> words, Console console);

    /// A runner for a job. It stays with the current swarm when this one switches to another.
    default CommandRunner fork() {
      return this;
    }

    /// The builtins that change this runner.
    default List<Builtin> builtins() {
      return List.of();
    }

    /// `DOCKER_HOST` for Docker's own client, so that it asks the same node; empty: as it is.
    default String dockerHost() {
      return "";
    }

    /// A directory that Docker's client needs first in its `PATH` to reach that node.
    default Optional<Path> dockerPath() throws IOException {
      return Optional.empty();
    }
  }

  /// The shell of this machine.
  public interface LocalShell {

    /// Runs a command. On a terminal it has the terminal for itself.
    ///
    /// @return exit code
    int run(String command, Console console) throws IOException, InterruptedException;

    /// Runs a command of skep with its output going where `rest` says, as in `COMMAND rest`.
    /// Nothing is run when the shell cannot read `rest` or cannot open a file it names.
    ///
    /// @param rest pipes and redirections
    /// @return the exit code of the command if it failed and no `||` handles that, else of the
    ///   shell
    int run(Command command, String rest, Console console) throws IOException, InterruptedException;

    /// A command of skep that still needs a console.
    @FunctionalInterface
    interface Command {
      /// @return exit code
      int run(Console console) throws InterruptedException;
    }
  }
}
