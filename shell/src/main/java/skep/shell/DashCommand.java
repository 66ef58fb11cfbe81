package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.SwarmStatus;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.project.origin.OriginList;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.flags.TimeFlag;
import skep.shell.line.StartupFile;
import skep.shell.names.CurrentProject;
import skep.shell.names.ShortNames;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;
import skep.shell.terminal.SharedTerminal;
import skep.shell.terminal.Terminals;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.text.Failures;
import skep.tui.keys.KeyMap;
import skep.tui.keys.KeysFile;
import skep.tui.live.Dashboard;
import skep.tui.model.DashModel;
import skep.tui.resources.LocalProjects;
import skep.tui.terminal.DashScreen;
import skep.tui.terminal.TerminalDevice;

/// `skep dash`: the whole swarm live in a terminal.
public final class DashCommand {
  static final String SUMMARY = "Show the whole swarm live, and run it, in a full-screen terminal";

  private static final String READ_ONLY = "--read-only";
  private static final String ASCII = "--ascii";
  private static final String AT = "--at";

  private DashCommand() {}

  /// The command under one of its names.
  static Command command(String name, String summary) {
    return Command.of(name, summary)
        .flags(
            Option.flag(ASCII, "", "Draw with ASCII only"),
            Option.value(
                AT, "", "TIME", "Open on a past minute: 03:00, 2h (ago) or 2026-11-22T03:00"),
            Option.flag(READ_ONLY, "", "Refuse everything that would change the swarm"))
        .examples("skep " + name, "skep " + name + " --at 03:00", "skep " + name + " --read-only")
        .runs(DashCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var at = arguments.parsed(AT, DashCommand::pastTime);
    var environment = context.console().environment();
    var terminal = environment.getOrDefault("TERM", "");
    if (!context.console().isTerminal()) {
      throw UserError.usage(
          "the dashboard needs a terminal, and the output is not one",
          "in scripts, use commands: `skep node ls`, `skep service ls`");
    }
    if (terminal.isEmpty() || terminal.equals("dumb")) {
      throw UserError.usage(
          "the dashboard needs a terminal that can move its cursor; TERM is "
              + (terminal.isEmpty() ? "not set" : terminal),
          "set TERM to what your terminal is, such as xterm-256color");
    }
    Thread.ofPlatform().daemon().start(DashCommand::preload);
    try (var device = SharedTerminal.open(environment)) {
      if (device.isDumb()) {
        throw new IOException("the input is not one");
      }
      show(context, device, arguments.isOn(ASCII), arguments.isOn(READ_ONLY), at);
      return Exit.OK;
    } catch (IOException e) {
      throw UserError.usage(
          "the dashboard needs a terminal: " + Failures.message(e),
          "in scripts, use commands: `skep node ls`, `skep service ls`");
    }
  }

  /// Initializes the classes that the first rows need, on another core while the terminal opens.
  private static void preload() {
    var _ = Commands.table();
    for (var type : List.of(SwarmStatus.class, Node.class, Service.class, Task.class)) {
      var _ = ModelJson.readList(type, "[]".getBytes(UTF_8));
    }
  }

  private static Instant pastTime(String text) {
    var now = Instant.now();
    var time = TimeFlag.parse(text, now, ZoneId.systemDefault());
    if (time.isAfter(now) || time.isBefore(Instant.EPOCH)) {
      throw new IllegalArgumentException("not a past time: write it as 03:00 or 2h (ago)");
    }
    return time;
  }

  /// Shows the dashboard on a terminal until it is left; the terminal is then as it was.
  ///
  /// @throws IOException when the terminal fails
  public static Exit open(
      CommandContext context, TerminalDevice device, boolean isPlain, boolean isReadOnly)
      throws IOException {
    show(context, device, isPlain, isReadOnly, Optional.empty());
    return Exit.OK;
  }

  /// @param at a past time to open on
  static Dashboard.Departure show(
      CommandContext context,
      TerminalDevice device,
      boolean isPlain,
      boolean isReadOnly,
      Optional<Instant> at)
      throws IOException {
    var size = device.size();
    var least = DashModel.SMALLEST;
    if (size.width() < least.width() || size.height() < least.height()) {
      throw UserError.usage(
          "the terminal is too small for the dashboard: %d x %d, it needs %d x %d"
              .formatted(size.width(), size.height(), least.width(), least.height()),
          "enlarge it, or use commands: `skep node ls`, `skep service ls`");
    }
    if (!(context.listener() instanceof Program.Caller(var program, var shell))) {
      throw new UserError(Exit.UNREACHABLE, "there is no daemon to follow", "");
    }
    // `--context NAME dash` in a shell does not move that shell.
    var swarm =
        shell
            .filter(it -> it.now().equals(program))
            .orElseGet(() -> new CurrentContext(program, InterruptiblePacer::new));
    var environment = context.console().environment();
    try (var _ = swarm.noteTo(silent(context.console()));
        var screen = new DashScreen(device, environment)) {
      if (shell.isEmpty() && program.endpoint().socket().isEmpty()) {
        Supplier<Console> questions =
            () -> screen.pause() ? context.console() : silent(context.console());
        program.link().remote().beginLogin(questions, screen::resume);
      }
      var commands = new DashboardCommands(swarm, context.console());
      var notices = new ArrayList<>(commands.readStartupFile());
      var keys = keys(environment, notices);
      boolean isAscii = isPlain || !Terminals.isUnicode(environment);
      return Dashboard.run(
          new Dashboard.Setup(commands, keys, isReadOnly, isAscii, notices, at), screen);
    }
  }

  /// A console with the same environment that prints nothing and asks nobody.
  static Console silent(Console console) {
    var silence = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    return new Console(silence, silence, false, console.environment(), Keyboard.NOBODY);
  }

  /// @param quiet prints nothing
  static LocalProjects projects(CommandContext quiet) {
    Optional<String> current = Optional.empty();
    var here = CurrentProject.name(quiet.console().environment());
    try {
      current = CurrentProject.stack(quiet).filter(stack -> ShortNames.isDeployed(quiet, stack));
      return new LocalProjects(current, OriginList.upFlags(quiet, current), here);
    } catch (ApiException | UnreachableException | UserError _) {
      // The dashboard itself shows what is wrong with the swarm.
      return new LocalProjects(current, LocalProjects.NONE.upFlags(), here);
    }
  }

  /// Shows the dashboard without a terminal until `isDone`, for [Program.Training].
  static void train(CommandContext context, BooleanSupplier isDone) throws IOException {
    var keys = new PipedOutputStream();
    try (var terminal = SharedTerminal.unseen(new PipedInputStream(keys));
        var timer = Executors.newSingleThreadScheduledExecutor()) {
      // Ctrl-C twice leaves every view.
      var _ = timer.scheduleAtFixedRate(() -> pressCtrlC(keys, isDone), 1, 1, TimeUnit.SECONDS);
      open(context, terminal, terminal.isDumb(), true);
    }
  }

  private static void pressCtrlC(OutputStream keys, BooleanSupplier isDue) {
    try {
      if (isDue.getAsBoolean()) {
        keys.write(3);
        keys.flush();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The keymap file, if there is one; what is wrong with it goes to `notices`.
  private static KeyMap keys(Map<String, String> environment, List<String> notices) {
    var file = UserDirectories.of(environment).config().resolve("keys.yaml");
    try {
      var text = StartupFile.text(file);
      if (text.isEmpty()) {
        return KeyMap.DEFAULT;
      }
      var loaded = KeysFile.read(text);
      if (!loaded.complaints().isEmpty()) {
        notices.add("%s is not used: %s".formatted(file, String.join("; ", loaded.complaints())));
      }
      return loaded.map();
    } catch (IOException e) {
      notices.add("%s cannot be read: %s".formatted(file, FileTrouble.reason(e)));
      return KeyMap.DEFAULT;
    }
  }
}
