package skep.shell.command;

/// The shell, script or dashboard that runs a command, and goes on after it. It follows what its
/// own commands do to contexts, and nothing that other processes do.
public interface ContextListener {
  ContextListener NONE = new ContextListener() {};

  /// Whether a flag, a variable or `use` has named the command's swarm.
  default boolean hasNamedSwarm() {
    return false;
  }

  /// The context was created or changed.
  default void contextWritten(String name) {}

  /// The context became the one in use.
  default void contextChosen(String name) {}

  default void contextRemoved(String name) {}
}
