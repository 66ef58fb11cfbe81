package skep.shell.names;

import java.util.Optional;
import skep.project.stack.FileFaults;
import skep.shell.command.CommandContext;

/// Tells the project of the user's directory. A daemon cannot read that directory, and has what the
/// launcher tells it.
public interface ProjectFinder {
  /// Reads the directory of the command.
  ProjectFinder LOCAL =
      new ProjectFinder() {
        @Override
        public boolean mayExist(CommandContext context) {
          return CurrentProject.name(context.console().environment()).isPresent();
        }

        @Override
        public void refuseHidingFile(CommandContext context) {
          FileFaults.refuseHidingFile(CurrentProject.options(context.console().environment()));
        }

        @Override
        public Optional<String> stack(CommandContext context) {
          return CurrentProject.stack(context);
        }

        @Override
        public Optional<String> likelyStack(CommandContext context) {
          return context.api().isLocal()
              ? Optional.empty()
              : CurrentProject.name(context.console().environment());
        }
      };

  /// Asks no daemon.
  boolean mayExist(CommandContext context);

  /// Fails if there seems to be no project only because an empty file hides its Compose file.
  default void refuseHidingFile(CommandContext context) {}

  /// A guess at [#stack] that asks no daemon; empty where guessing would save no time.
  default Optional<String> likelyStack(CommandContext context) {
    return Optional.empty();
  }

  /// See [CurrentProject#stack].
  Optional<String> stack(CommandContext context);
}
