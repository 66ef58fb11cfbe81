package skep.shell;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import skep.bootstrap.host.FactsScript;
import skep.cluster.node.DaemonMain;
import skep.cluster.node.Demo;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.NodeEntry;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DaemonLink;
import skep.shell.dispatch.Shell;
import skep.shell.terminal.Console;
import skep.shell.waits.SystemPacer;
import skep.text.Failures;

/// Hands `daemon` and `demo` over to the node. Its classes are loaded only when asked for.
public final class NodeEntries implements NodeEntry {
  private final Console console;
  private final Map<String, String> environment;
  private final Supplier<String> version;
  private final Optional<InteractiveDemo> running;

  public NodeEntries(Console console, Map<String, String> environment, Supplier<String> version) {
    this(console, environment, version, Optional.empty());
  }

  /// @param running the demo that this process runs already
  NodeEntries(
      Console console,
      Map<String, String> environment,
      Supplier<String> version,
      Optional<InteractiveDemo> running) {
    this.running = running;
    this.console = console;
    this.environment = environment;
    this.version = version;
  }

  @Override
  public int daemon(List<String> arguments) {
    if (!arguments.isEmpty()) {
      throw UserError.usage(
          "skep daemon takes no arguments: " + arguments.getFirst(),
          "SKEP_STATE and SKEP_HOST say where it keeps its state and where it listens");
    }
    try {
      DaemonMain.run(
          environment,
          version.get(),
          DaemonCommands.ofThisProgram(version),
          () -> FactsScript.resource("launch.sh"));
      return Exit.OK.code();
    } catch (IOException | IllegalArgumentException e) {
      throw new UserError(Exit.FAILED, Failures.message(e), "");
    }
  }

  @Override
  public int demo(List<String> arguments) {
    if (running.isPresent()) {
      throw UserError.usage("this prompt belongs to a demo that runs already", "`dash` shows it");
    }
    var options = new ArrayList<>(arguments);
    boolean isDocker = options.remove("--docker");
    boolean hasCommand = !options.isEmpty() && options.getFirst().equals("--");
    if (!options.isEmpty() && !hasCommand) {
      throw UserError.usage(
          "unknown argument: " + options.getFirst(), "usage: skep demo [--docker] [-- COMMAND...]");
    }
    console.warn("forming a swarm of 3 managers and 2 workers in this process ...");
    try {
      return !isDocker && !hasCommand && InteractiveDemo.fits(console)
          ? InteractiveDemo.run(console, version)
          : plainDemo(isDocker, options);
    } catch (IOException e) {
      throw new UserError(Exit.FAILED, Failures.message(e), "");
    }
  }

  /// @param options empty, or `--` and a command
  private int plainDemo(boolean isDocker, List<String> options) throws IOException {
    try (var demo = Demo.start(isDocker, version.get(), DaemonCommands.ofThisProgram(version))) {
      if (!options.isEmpty()) {
        return command(demo, options.subList(1, options.size()));
      }
      summary(demo, isDocker);
      new CountDownLatch(1).await();
      return Exit.OK.code();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Exit.INTERRUPTED.code();
    }
  }

  private int command(Demo demo, List<String> words) {
    var link =
        DaemonLink.of(
            DaemonEndpoint.local(demo.socket()), new ConnectionConsole(console), () -> "");
    var api = new DaemonApi(link, console::warn);
    var context = new CommandContext(console, api, new SystemPacer(), () -> {}, this, version);
    return new Shell(Commands.table(), context).run(words);
  }

  private void summary(Demo demo, boolean isDocker) {
    var containers =
        isDocker
            ? "Containers are real, run by this machine's Docker Engine. Networks are its"
                + " bridges:\n"
                + "names lead to tasks, there are no virtual addresses, and nothing is encrypted."
            : "Containers are SIMULATED: each is a small HTTP server in this process,\n"
                + "on all ports. "
                + "They reach each other by name, and get no secrets or configs.";
    console
        .out()
        .print(
            """
            A swarm runs: 3 managers, 2 workers, all in this process.
            The nodes talk on loopback, but published ports listen on all addresses.
            %s

            Try, in another terminal:

                export SKEP_HOST=unix://%s
                skep node ls
                skep network create app
                skep service create --name api --network app --replicas 2 nginx
                skep service create --name web --network app --replicas 3 nginx
                skep service ps web
                skep service exec web wget -qO- http://api
                skep service scale web=5

            Ctrl-C ends it and leaves nothing behind.
            """
                .formatted(containers, demo.socket()));
    console.out().flush();
  }
}
