package skep.shell;

import java.util.Optional;
import java.util.function.Predicate;
import skep.shell.DaemonCommands.ElsewhereException;
import skep.shell.command.CommandContext;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;

/// The project of the user's directory, as the launcher tells it to a daemon. The daemon reads none
/// of the user's files: it may have more rights, or be on another host.
///
/// @param name empty: there is none; `?`: only skep's own reading of the files tells it
record LauncherProject(String name) implements ProjectFinder {
  @Override
  public boolean mayExist(CommandContext context) {
    return !name.isEmpty();
  }

  @Override
  public Optional<String> stack(CommandContext context) {
    return stackIf(stack -> ShortNames.isDeployed(context, stack));
  }

  /// @throws ElsewhereException unless a stack has the name, for the project may have kept another
  Optional<String> stackIf(Predicate<String> isDeployed) {
    if (name.isEmpty()) {
      return Optional.empty();
    }
    if (name.equals("?") || !isDeployed.test(name)) {
      throw new ElsewhereException("the project's stack depends on files of the operator");
    }
    return Optional.of(name);
  }
}
