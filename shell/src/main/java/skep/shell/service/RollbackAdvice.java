package skep.shell.service;

import java.io.UncheckedIOException;
import java.util.Optional;
import skep.client.ApiException;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.watch.SwarmViews;
import skep.health.Problem;
import skep.model.Service;
import skep.shell.command.CommandContext;

/// Adds a rollback to the hint of a command that has failed, if `skep status` would advise one. The
/// swarm's problems decide that.
public final class RollbackAdvice {
  private RollbackAdvice() {}

  /// @param service any of the project, or the single one, that the command has changed
  /// @param hint the other next steps
  public static String addTo(CommandContext context, Optional<Service> service, String hint) {
    var command = service.flatMap(it -> command(context, it));
    if (command.isEmpty()) {
      return hint;
    }
    return service.get().stack().isEmpty()
        ? "%s, `%s` undoes the last change".formatted(hint, command.get())
        : "`%s` returns to the last good release; %s".formatted(command.get(), hint);
  }

  /// A failure to read the problems must not hide the command's own error.
  private static Optional<String> command(CommandContext context, Service known) {
    try {
      var service = context.get(ServicesApi.get(known.id()));
      var swarm = new SwarmViews(context.api()).around(service);
      return swarm.problemList(swarm.asOf()).stream()
          .filter(Problem::isFixedByRollback)
          .map(Problem::fix)
          .findFirst();
    } catch (ApiException | UncheckedIOException | UserError _) {
      return Optional.empty();
    }
  }
}
