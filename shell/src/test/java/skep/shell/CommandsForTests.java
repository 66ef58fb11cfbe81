package skep.shell;

import skep.shell.command.CommandTable;

/// The real command table, for tests of the packages below it.
public final class CommandsForTests {
  /// Building it costs more than running most commands, and it has no state.
  private static final CommandTable TABLE = Commands.table();

  private CommandsForTests() {}

  public static CommandTable table() {
    return TABLE;
  }
}
