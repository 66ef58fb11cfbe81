package skep.cluster.sim;

import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import skep.base.text.ShellWords;
import skep.common.Api;
import skep.common.HostLogin;
import skep.common.Pacer;
import skep.shell.Commands;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.NodeEntry;
import skep.shell.command.CommandResult;
import skep.shell.command.CommandTable;
import skep.shell.command.ContextListener;
import skep.shell.dispatch.Shell;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;
import skep.shell.terminal.Console;

/// Runs a real command over a [SimConnection].
final class SimShell {
  private static final CommandTable TABLE = Commands.table();

  private static final NodeEntry NO_NODE =
      new NodeEntry() {
        @Override
        public int daemon(List<String> arguments) {
          throw new UnsupportedOperationException("no simulated command starts a daemon");
        }

        @Override
        public int demo(List<String> arguments) {
          throw new UnsupportedOperationException("no simulated command starts a demo");
        }
      };

  private SimShell() {}

  /// @return the exit code
  static int run(SimConnection connection, UserCommand command, PrintStream out) {
    return run(connection, connection, command, out, Console.Keyboard.NOBODY);
  }

  static int run(
      Api api, Pacer pacer, UserCommand command, PrintStream out, Console.Keyboard keyboard) {
    // Each release has a directory outside git, so the users name their swarm and their project.
    var directory = command.release.directory().toString();
    var environment = Map.of("PWD", directory, "HOME", "/nowhere", "COMPOSE_PROJECT_NAME", "shop");
    var named =
        new ContextListener() {
          @Override
          public boolean hasNamedSwarm() {
            return true;
          }
        };
    var console = new Console(out, out, false, environment, keyboard);
    var context =
        new CommandContext(
            console,
            api,
            pacer,
            () -> {},
            NO_NODE,
            () -> "1.2.3",
            named,
            new CommandResult(),
            (_, _) -> HostLogin.NONE);
    return new Shell(TABLE, context, ShortNames.resolver(ProjectFinder.LOCAL))
        .run(ShellWords.split(command.line));
  }
}
