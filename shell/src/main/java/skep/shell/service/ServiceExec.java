package skep.shell.service;

import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.commons.io.input.CloseShieldInputStream;
import skep.base.Closeables;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api.LineFeed;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.model.ModelJson;
import skep.model.Task;
import skep.protocol.ExecSpec;
import skep.protocol.ExecSpec.ExecLine;
import skep.protocol.LogLine;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.terminal.RawTerminal;
import skep.shell.terminal.Terminals;
import skep.text.Failures;

/// `skep service exec`: runs a command in a task's container, wherever that is, and ends with the
/// command's own exit code.
public final class ServiceExec {
  private static final Duration POLL = Duration.ofMillis(200);

  /// In base64 it must fit what a node takes at once.
  private static final int CHUNK = 16 << 10;

  private final CommandContext context;
  private final String taskId;
  private final String execId;
  private volatile String inputFailure = "";

  private ServiceExec(CommandContext context, String taskId, String execId) {
    this.context = context;
    this.taskId = taskId;
    this.execId = execId;
  }

  public static Command command() {
    return Command.of("service exec", "Run a command in a task of a service")
        .takes(new Positionals("TASK|SERVICE COMMAND [ARG...]", 2, Integer.MAX_VALUE, true))
        .flags(
            many("--env", "-e", "Set environment variables"),
            ExecStreams.INTERACTIVE,
            ExecStreams.NO_TTY,
            ExecStreams.TTY,
            value(
                "--user", "-u", "string", "Username or UID (format: \"<name|uid>[:<group|gid>]\")"),
            value("--workdir", "-w", "string", "Working directory inside the container"))
        .lacks("--detach! --privileged! --env-file --detach-keys")
        .examples(
            "skep service exec web.1 sh",
            "skep service exec web.2 cat /etc/hostname",
            "skep service exec -T db psql -U postgres < dump.sql")
        .changesProject()
        .secrets("--env")
        .runs(ServiceExec::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var words = arguments.positionals();
    if (words.get(1).startsWith("-") && !words.get(1).equals("--")) {
      throw misplacedOption("exec", words);
    }
    var streams = ExecStreams.of(arguments, context.console());
    var task = TaskTarget.find(context, words.getFirst());
    var spec =
        new ExecSpec(
            command(words),
            streams.isTty(),
            streams.hasInput(),
            arguments.texts("--env"),
            arguments.text("--user"),
            arguments.text("--workdir"));
    return streams.watching(context.console(), () -> run(context, task, spec));
  }

  /// For an option that stands after the name of the service.
  static UserError misplacedOption(String verb, List<String> words) {
    return UserError.usage(
        "options go first: %s would be taken for the command".formatted(words.get(1)),
        "write `skep %s [OPTIONS] %s COMMAND`".formatted(verb, words.getFirst()));
  }

  /// The command after the name of a service or task. As for kubectl, `--` may stand before it.
  public static List<String> command(List<String> words) {
    int at = words.get(1).equals("--") && words.size() > 2 ? 2 : 1;
    return words.subList(at, words.size());
  }

  /// Runs a command in a task whose process runs.
  public static Exit run(CommandContext context, Task task, ExecSpec spec) {
    return run(context, new TaskTarget(task.id(), task.nodeId().orElse(""), true), spec);
  }

  /// Runs a command in the container of a task.
  static Exit run(CommandContext context, TaskTarget task, ExecSpec spec) {
    // The leader explains why a task that is not up takes no command.
    var exit = task.isUp() ? ExecTransfer.exec(context, task, spec) : Optional.<Exit>empty();
    return exit.orElseGet(() -> runThroughLeader(context, task.id(), spec));
  }

  /// The slower way, for a task whose node has not taken the transfer.
  private static Exit runThroughLeader(CommandContext context, String taskId, ExecSpec spec) {
    var id = context.send(TasksApi.createExec(taskId, spec)).id();
    return new ServiceExec(context, taskId, id).attach(spec.isTty(), spec.hasInput());
  }

  private Exit attach(boolean isTty, boolean hasInput) {
    var terminal =
        isTty && hasInput ? ExecInput.rawTerminal(context) : Optional.<RawTerminal>empty();
    try (var feed = context.api().stream(TasksApi.execOutput(taskId, execId));
        var input =
            new ExecInput(
                context.console().keyboard().input(),
                this::send,
                this::resize,
                isTty && hasInput,
                CHUNK,
                why -> inputFailure = why)) {
      if (hasInput || isTty) {
        input.start(hasInput, isTty);
      }
      return output(feed, input);
    } catch (InterruptedException _) {
      return Exit.INTERRUPTED;
    } finally {
      terminal.ifPresent(RawTerminal::close);
    }
  }

  private Exit output(LineFeed feed, ExecInput input) throws InterruptedException {
    var console = context.console();
    // An error means that the reader has gone, as with `| head`.
    while (!console.out().checkError()) {
      var json = feed.next(POLL);
      if (!inputFailure.isEmpty()) {
        throw lost(inputFailure);
      }
      if (json.isEmpty()) {
        if (feed.ended().isPresent()) {
          throw lost(feed.ended().get());
        }
        continue;
      }
      var line = ModelJson.read(ExecLine.class, json.get());
      switch (line.stream()) {
        case LogLine.OUT -> write(console.out(), line);
        case LogLine.ERR -> write(console.err(), line);
        case ExecLine.EXIT -> {
          if (line.code() == 0) {
            return Exit.OK;
          }
          throw new PassedOnExit(line.code());
        }
        default -> throw lost(line.text());
      }
    }
    return input.exitWithoutReader();
  }

  static UserError lost(String why) {
    return new UserError(
        Exit.FAILED,
        "the connection to the command was lost: " + why,
        "the command may still run; `skep ps` shows whether its task runs");
  }

  private static void write(PrintStream to, ExecLine line) {
    to.writeBytes(Base64.getDecoder().decode(line.data()));
    to.flush();
  }

  /// @param at how many bytes came before
  /// @return whether the command takes more
  private boolean send(byte[] bytes, long at, boolean isEnd) throws InterruptedException {
    var input = TasksApi.execInput(taskId, execId, bytes, at, isEnd);
    while (true) {
      try {
        context.send(input);
        return true;
      } catch (ApiException e) {
        if (e.status() != 429 && Failure.of(e).exit() != Exit.NO_LEADER) {
          return false; // it has ended, and its output says how
        }
      } catch (UnreachableException e) {
        inputFailure = "cannot send standard input: " + Failures.message(e);
        return false;
      }
      context.pacer().pause(Duration.ofMillis(20));
    }
  }

  private void resize(RawTerminal.Size size) {
    try {
      context.send(TasksApi.resizeExec(taskId, execId, size.rows(), size.columns()));
    } catch (ApiException | UnreachableException _) {
      // A failed resize does not end the command.
    }
  }

  /// The user's input, on its way to a command in a container, and the size of the terminal, polled
  /// twice a second.
  static final class ExecInput implements AutoCloseable {
    private static final long POLL_MS = 10;
    private static final long SIZE_MS = 500;

    private final InputStream in;
    private final Sender sender;
    private final Consumer<RawTerminal.Size> sizes;
    private final boolean isTerminal;
    private final int chunk;
    private final Consumer<String> onFailure;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean isPartlySent;

    /// Takes input.
    @FunctionalInterface
    interface Sender {
      /// @return whether more can be sent
      boolean send(byte[] bytes, long at, boolean isEnd) throws InterruptedException;
    }

    /// Passes all keys to a command with `-it`. If its input is a file or a pipe, nothing reads the
    /// keys, so Ctrl-C has to remain a signal.
    static Optional<RawTerminal> rawTerminal(CommandContext context) {
      if (Terminals.isTyped(context.console().keyboard().input())) {
        return RawTerminal.open();
      }
      context.warn(
          "warning: the input is not a terminal, so the command never sees its end; use -T");
      return Optional.empty();
    }

    /// @param isTerminal whether the input goes to the command's terminal
    /// @param chunk most bytes to send at once
    /// @param onFailure receives the reason why the input cannot be read
    ExecInput(
        InputStream in,
        Sender sender,
        Consumer<RawTerminal.Size> sizes,
        boolean isTerminal,
        int chunk,
        Consumer<String> onFailure) {
      this.in = isTerminal ? CloseShieldInputStream.wrap(in) : Terminals.borrow(in);
      this.chunk = chunk;
      this.onFailure = onFailure;
      this.sender = sender;
      this.sizes = sizes;
      this.isTerminal = isTerminal;
    }

    void start(boolean hasInput, boolean hasSize) {
      if (hasInput) {
        Thread.ofPlatform().daemon().name("skep-exec-input").start(this::copy);
      }
      if (hasSize) {
        Thread.ofPlatform().daemon().name("skep-exec-size").start(this::watchSize);
      }
    }

    /// The exit code after a reader such as `head` has closed the output. That is a failure only if
    /// the input was cut short.
    Exit exitWithoutReader() {
      if (isPartlySent) {
        throw lost("its output was closed before all input was sent");
      }
      return Exit.OK;
    }

    private void copy() {
      var buffer = new byte[chunk];
      long at = 0;
      try {
        for (int n = read(buffer); closed.getCount() > 0; n = read(buffer)) {
          boolean isEnd = n < 0;
          isPartlySent = !isEnd;
          if (!sender.send(Arrays.copyOf(buffer, Math.max(0, n)), at, isEnd) || isEnd) {
            return;
          }
          at += n;
        }
      } catch (IOException e) {
        if (closed.getCount() > 0) {
          onFailure.accept("cannot read standard input: " + Failures.message(e));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /// From a terminal only what is there: a read that waits would take the first key that is typed
    /// after the command has ended.
    private int read(byte[] buffer) throws IOException, InterruptedException {
      while (isTerminal && in.available() == 0) {
        if (closed.await(POLL_MS, TimeUnit.MILLISECONDS)) {
          return -1;
        }
      }
      return in.read(buffer, 0, isTerminal ? Math.min(buffer.length, in.available()) : chunk);
    }

    private void watchSize() {
      Optional<RawTerminal.Size> known = Optional.empty();
      try {
        do {
          var size = RawTerminal.size();
          if (size.isPresent() && !size.equals(known)) {
            sizes.accept(size.get());
          }
          known = size;
        } while (!closed.await(SIZE_MS, TimeUnit.MILLISECONDS));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      closed.countDown();
      Closeables.closeQuietly(in);
    }
  }
}
