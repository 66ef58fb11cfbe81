package skep.shell;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import skep.cluster.node.Demo;
import skep.common.Exit;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;
import skep.shell.terminal.RawTerminal;
import skep.shell.terminal.SharedTerminal;
import skep.shell.terminal.Terminals;
import skep.shell.waits.SystemPacer;
import skep.shell.waits.SystemPacer.InterruptiblePacer;
import skep.text.Failures;
import skep.tui.live.Dashboard;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;
import skep.tui.model.DemoTour;

/// `skep demo` on a terminal: the dashboard over a sample stack, and the prompt on request.
final class InteractiveDemo implements Dashboard.DemoNodes {
  private static final String CONTEXT = "demo";

  private final Demo demo;
  private final SampleStack stack;
  private volatile String night = "";
  private volatile DemoTour.Step step = DemoTour.Step.FOUNDING;
  private volatile Optional<DemoTour.Step> tour = Optional.of(DemoTour.Step.FOUNDING);
  private volatile Optional<IOException> failure = Optional.empty();
  private volatile Runnable onProgress = () -> {};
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
        .map(size ->
            size.columns() >= DashModel.SMALLEST.width()
                && size.rows() >= DashModel.SMALLEST.height())
        .orElse(true);
  }

  /// Returns the exit code when the user ends the demo.
  static int run(Console console, Supplier<String> version) throws IOException {
    var commands = DaemonCommands.ofThisProgram(version);
    try (var stack = new SampleStack();
        var background = Executors.newSingleThreadExecutor();
        var demo = new Demo(false, version.get(), commands, stack.routeAddress())) {
      demo.isolateProcess();
      var running = new InteractiveDemo(demo, stack);
      var endpoint = new DaemonEndpoint(CONTEXT, DaemonEndpoint.local(demo.socket()).ways());
      var program = new Program(console, endpoint, version, Optional.of(running)).pinned();
      var file = stack.writeTo(demo.directory());
      running.show(
          program, CompletableFuture.runAsync(() -> running.form(program, file), background));
    }
    console.line("The demo has ended. " + DemoTour.REAL_HOSTS);
    return Exit.OK.code();
  }

  private void show(Program program, CompletableFuture<Void> forming) throws IOException {
    var context = program.context(program.console(), new SystemPacer());
    try (var terminal = SharedTerminal.open(program.console().environment())) {
      var departure = DashCommand.show(context, terminal, false, false, Optional.empty());
      if (departure == Dashboard.Departure.TO_PROMPT) {
        // The prompt's examples need the stack. Ctrl-C ends this wait, and with it the demo.
        terminal.lend(forming::join);
        if (step() == DemoTour.Step.STARTING) {
          prompt(program);
        }
      }
    }
  }

  private void form(Program program, Path composeFile) {
    try {
      demo.grow(demo.found(() -> begin(DemoTour.Step.JOINING)));
      begin(DemoTour.Step.DEPLOYING);
      // The first node cannot be killed, and an election is worth seeing. Not needed otherwise.
      var _ = quietly(program, "swarm", "transfer-leader", "node2");
      var deployed =
          quietly(
              program,
              "stack",
              "deploy",
              "--detach",
              "-c",
              composeFile.toString(),
              SampleStack.NAME);
      if (deployed.exit() != 0) {
        throw new IOException("the sample stack was not deployed: " + deployed.err().strip());
      }
      makeUpNight();
      stack.startTraffic();
      begin(DemoTour.Step.STARTING);
    } catch (IOException | RuntimeException e) {
      failure = Optional.of(new IOException(Failures.message(e), e));
      onProgress.run();
    }
  }

  private void makeUpNight() {
    try {
      demo.makeUpPast(SampleStack.NAME + "_web", SampleStack.NAME + "_api");
    } catch (IOException e) {
      // A full disk, for example. The present is worth seeing without it.
      night = "no night to explore (" + Failures.message(e) + "); ";
    }
  }

  private void begin(DemoTour.Step next) {
    step = next;
    onProgress.run();
  }

  private static Dashboard.CommandRunner.Outcome quietly(Program program, String... words) {
    return DashConsole.run(
        console -> program.command(List.of(words), console, new InterruptiblePacer()),
        program.console().environment());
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

  @Override
  public void watch(Runnable listener) {
    onProgress = listener;
  }

  @Override
  public DemoTour.Step step() throws IOException {
    if (failure.isPresent() && !demo.isClosed()) {
      throw failure.get();
    }
    return step;
  }

  @Override
  public Optional<DemoTour.Step> tour() {
    return tour;
  }

  @Override
  public void pauseTour(Optional<DemoTour.Step> at) {
    tour = at;
  }

  @Override
  public String greeting() {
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
