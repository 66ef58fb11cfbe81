package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.base.Failures;
import skep.cluster.node.Demo;
import skep.common.Exit;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;
import skep.shell.terminal.RawTerminal;
import skep.shell.terminal.SharedTerminal;
import skep.shell.terminal.Terminals;
import skep.shell.waits.SystemPacer;
import skep.tui.live.Dashboard;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;

/// `skep demo` on a terminal: the dashboard over a sample stack, and the prompt on request.
final class InteractiveDemo implements Dashboard.DemoNodes {
  private static final String CONTEXT = "demo";
  private static final String CLEAR_LINE = "\r\033[K";

  private final Demo demo;
  private final SampleStack stack;
  private String night = "";
  private volatile DemoMode.Kind kind = DemoMode.Kind.FIRST_SCREEN;

  private InteractiveDemo(Demo demo, SampleStack stack) {
    this.demo = demo;
    this.stack = stack;
  }

  /// Whether there is a terminal that can show the dashboard.
  static boolean fits(Console console) {
    var type = console.environment().getOrDefault("TERM", "");
    if (!console.isTerminal()
        || !Terminals.isTerminal(0)
        || !Terminals.isForeground()
        || type.isEmpty()
        || type.equals("dumb")) {
      return false;
    }
    return RawTerminal.size()
        .map(
            size ->
                size.columns() >= DashModel.SMALLEST.width()
                    && size.rows() >= DashModel.SMALLEST.height())
        .orElse(true);
  }

  /// Returns the exit code when the user ends the demo.
  static int run(Console console, Supplier<String> version) throws IOException {
    try (var stack = new SampleStack();
        var demo =
            Demo.start(
                false,
                version.get(),
                DaemonCommands.ofThisProgram(version),
                stack.routeAddress(),
                joined -> progress(console, joined + " of 5 nodes have joined"));
        var terminal = SharedTerminal.open(console.environment())) {
      demo.isolateProcess();
      progress(console, "deploying a sample stack");
      var running = new InteractiveDemo(demo, stack);
      var endpoint = new DaemonEndpoint(CONTEXT, DaemonEndpoint.local(demo.socket()).ways());
      var program = new Program(console, endpoint, version, Optional.of(running)).pinned();
      var file = stack.writeTo(demo.directory());
      quietly(program, "stack", "deploy", "--detach", "-c", file.toString(), SampleStack.NAME);
      progress(console, "making up last night");
      try {
        demo.makeUpPast(SampleStack.NAME + "_web", SampleStack.NAME + "_api");
      } catch (IOException e) {
        // A full disk, for example. The present is worth seeing without it.
        running.night = "no night to explore (" + Failures.message(e) + "); ";
      }
      // The first node cannot be killed, and an election is worth seeing. Not needed otherwise.
      program.command(
          List.of("swarm", "transfer-leader", "node2"),
          into(OutputStream.nullOutputStream(), console),
          new SystemPacer());
      stack.startTraffic();
      Console.raw(console.err(), CLEAR_LINE);
      var departure =
          DashCommand.show(
              program.context(console, new SystemPacer()),
              terminal,
              false,
              false,
              Optional.empty());
      if (departure == Dashboard.Departure.TO_PROMPT) {
        running.prompt(program);
      }
    }
    console.line("The demo has ended. For real hosts, see `skep bootstrap --help`.");
    return Exit.OK.code();
  }

  private static void progress(Console console, String text) {
    Console.raw(console.err(), CLEAR_LINE + text + " ...");
    console.err().flush();
  }

  private static void quietly(Program program, String... words) throws IOException {
    var output = new ByteArrayOutputStream();
    if (program.command(List.of(words), into(output, program.console()), new SystemPacer()) != 0) {
      throw new IOException("the sample stack was not deployed: " + output.toString(UTF_8).strip());
    }
  }

  private static Console into(OutputStream output, Console console) {
    var stream = new PrintStream(output, true, UTF_8);
    return new Console(stream, stream, false, console.environment(), Console.Keyboard.NOBODY);
  }

  private void prompt(Program program) {
    kind = DemoMode.Kind.FROM_PROMPT;
    program
        .console()
        .out()
        .print(
            """
            This is the demo's prompt. Containers are simulated. Try:
              service scale shop_web=6
              service update --image shop/web:crash shop_web
              node drain node4
            F2 or `dash` opens the dashboard; `exit` ends the demo. In another terminal:
              export SKEP_HOST=unix://%s
            """
                .formatted(socket()));
    program.console().out().flush();
    var _ = program.run(List.of("repl"));
  }

  Path socket() {
    return demo.socket();
  }

  /// The dashboard's first message.
  String greeting() {
    return night + "the traffic to " + stack.url() + " is real";
  }

  @Override
  public DemoMode mode() {
    return new DemoMode(kind, stack.routePort());
  }

  @Override
  public void kill(String name) throws IOException {
    demo.kill(name);
  }

  @Override
  public List<String> revive() throws IOException {
    return demo.revive();
  }
}
