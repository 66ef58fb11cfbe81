package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import skep.base.text.ShellWords;
import skep.client.ApiClient;
import skep.common.Api;
import skep.common.HostLogin;
import skep.common.Pacer;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.NodeEntry;
import skep.shell.command.CommandResult;
import skep.shell.command.CommandTable;
import skep.shell.command.ContextListener;
import skep.shell.dispatch.Shell;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;
import skep.shell.terminal.Console;

/// One command line and what came of it, with a clock that only waiting moves.
public final class Run implements Pacer, NodeEntry {
  public static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  public final List<String> started = new ArrayList<>();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Instant now = START;
  private int exit;
  private boolean isRealTime;
  private HostLogin login = HostLogin.NONE;

  private Run() {}

  public static Run of(FakeApi api, String line) {
    return of(api, line, false);
  }

  public static Run of(FakeApi api, String line, boolean isTerminal) {
    return of(api, line, isTerminal, FakeKeyboard.NOBODY);
  }

  /// With these variables.
  public static Run in(Map<String, String> environment, FakeApi api, String line) {
    return of(api, line, false, FakeKeyboard.NOBODY, environment);
  }

  /// The same with a terminal for the output.
  public static Run onTerminal(Map<String, String> environment, FakeApi api, String line) {
    return of(api, line, true, FakeKeyboard.NOBODY, environment);
  }

  /// With somebody at the terminal who types these lines.
  public static Run answered(FakeApi api, String line, String... typed) {
    return of(api, line, true, new FakeKeyboard(typed));
  }

  /// By an operator with a home directory, who types these lines.
  static Run at(Path home, String line, String... typed) {
    var keyboard = new FakeKeyboard(typed);
    return of(new FakeApi(), line, typed.length > 0, keyboard, Map.of("HOME", home.toString()));
  }

  /// By somebody who types these lines, with a command of the shell in place of an editor.
  public static Run edited(FakeApi api, String line, String editor, String... typed) {
    return of(api, line, true, new FakeKeyboard(typed), Map.of("EDITOR", editor));
  }

  /// The same with an environment.
  public static Run live(
      Map<String, String> environment, ApiClient client, String line, String... typed) {
    var keyboard = typed.length == 0 ? FakeKeyboard.NOBODY : new FakeKeyboard(typed);
    return of(new ClientApi(client), line, false, keyboard, environment);
  }

  /// Against a daemon, in the time of `pacer`.
  public static Run paced(
      Pacer pacer, Api api, Map<String, String> environment, String line, String... typed) {
    return paced(pacer, api, HostLogin.NONE, environment, line, typed);
  }

  /// The same by an operator whose SSH login to any host is `login`.
  public static Run paced(
      Pacer pacer,
      Api api,
      HostLogin login,
      Map<String, String> environment,
      String line,
      String... typed) {
    var keyboard = typed.length == 0 ? FakeKeyboard.NOBODY : new FakeKeyboard(typed);
    var run = new Run();
    run.login = login;
    return run.execute(CommandsForTests.table(), api, pacer, line, false, keyboard, environment);
  }

  /// The same with both streams on a terminal, which gets all output.
  public static Run paced(
      Pacer pacer, Api api, Map<String, String> environment, String line, OutputStream terminal) {
    var both = new PrintStream(terminal, false, StandardCharsets.UTF_8);
    var console = new Console(both, both, true, environment, FakeKeyboard.NOBODY);
    return new Run().execute(CommandsForTests.table(), api, pacer, line, console);
  }

  private static Run of(FakeApi api, String line, boolean isTerminal, FakeKeyboard keyboard) {
    return of(api, line, isTerminal, keyboard, Map.of("HOME", "/nowhere"));
  }

  /// Against a real daemon; waiting takes real time.
  public static Run live(ApiClient client, String line, String... typed) {
    var keyboard = typed.length == 0 ? FakeKeyboard.NOBODY : new FakeKeyboard(typed);
    return of(new ClientApi(client), line, false, keyboard, Map.of("HOME", "/nowhere"));
  }

  private static Run of(
      Api api,
      String line,
      boolean isTerminal,
      FakeKeyboard keyboard,
      Map<String, String> environment) {
    return of(CommandsForTests.table(), api, line, isTerminal, keyboard, environment);
  }

  private static Run of(
      CommandTable table,
      Api api,
      String line,
      boolean isTerminal,
      FakeKeyboard keyboard,
      Map<String, String> environment) {
    var run = new Run();
    run.isRealTime = api instanceof ClientApi;
    return run.execute(table, api, run, line, isTerminal, keyboard, environment);
  }

  private Run execute(
      CommandTable table,
      Api api,
      Pacer pacer,
      String line,
      boolean isTerminal,
      FakeKeyboard keyboard,
      Map<String, String> environment) {
    var variables = new TreeMap<>(environment);
    if (line.contains("doctor")) {
      // It would ask the Docker Engine of the machine that runs the tests.
      variables.putIfAbsent("DOCKER_HOST", "unix:///nowhere/docker.sock");
    }
    var console = new Console(stream(out), stream(err), isTerminal, variables, keyboard);
    return execute(table, api, pacer, line, console);
  }

  private Run execute(CommandTable table, Api api, Pacer pacer, String line, Console console) {
    var listener =
        new ContextListener() {
          @Override
          public boolean hasNamedSwarm() {
            return console.environment().containsKey("SKEP_CONTEXT");
          }
        };
    var context =
        new CommandContext(
            console,
            api,
            pacer,
            () -> started.add("daemon"),
            this,
            () -> "1.2.3",
            listener,
            new CommandResult(),
            (_, _) -> login);
    exit =
        new Shell(table, context, ShortNames.resolver(ProjectFinder.LOCAL))
            .run(ShellWords.split(line));
    return this;
  }

  /// Over any connection.
  static Run over(Api api, String line) {
    return of(api, line, false, FakeKeyboard.NOBODY, Map.of());
  }

  /// With this table and these variables.
  public static Run with(
      CommandTable table, FakeApi api, Map<String, String> environment, String line) {
    return of(table, api, line, false, FakeKeyboard.NOBODY, environment);
  }

  /// With a table of this one command.
  public static Run alone(
      Command command, Map<String, String> environment, String line, String... typed) {
    var keyboard = typed.length == 0 ? FakeKeyboard.NOBODY : new FakeKeyboard(typed);
    var table = new CommandTable(Map.of(), List.of(command));
    return of(table, new FakeApi(), line, false, keyboard, environment);
  }

  /// For tests of a part of a command; the output is discarded.
  public static CommandContext context(Map<String, String> environment) {
    var run = new Run();
    var console =
        new Console(
            run.stream(run.out), run.stream(run.err), false, environment, FakeKeyboard.NOBODY);
    return new CommandContext(console, new FakeApi(), run, () -> {}, run, () -> "1.2.3");
  }

  public Run exits(int code) {
    assertThat(exit).as("exit code; stderr: %s", err()).isEqualTo(code);
    return this;
  }

  public Run prints(String expected) {
    assertThat(out()).isEqualTo(expected);
    return this;
  }

  public Run complains(String expected) {
    assertThat(err()).isEqualTo(expected);
    return this;
  }

  public int exit() {
    return exit;
  }

  public String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  public String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  private PrintStream stream(ByteArrayOutputStream bytes) {
    return new PrintStream(bytes, false, StandardCharsets.UTF_8);
  }

  @Override
  public Instant now() {
    return now;
  }

  @Override
  public void pause(Duration length) {
    now = now.plus(length);
    if (isRealTime) {
      LockSupport.parkNanos(length.toNanos());
    }
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }

  @Override
  public int daemon(List<String> arguments) {
    started.add("node " + arguments);
    return 0;
  }

  @Override
  public int demo(List<String> arguments) {
    started.add("demo " + arguments);
    return 0;
  }
}
