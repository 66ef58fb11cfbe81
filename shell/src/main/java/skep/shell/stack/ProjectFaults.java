package skep.shell.stack;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.watch.SwarmViews;
import skep.health.Problem;
import skep.health.problems.ProjectCheck;
import skep.shell.command.CommandContext;
import skep.text.Failures;

/// Ends a command whose release has succeeded with exit code 8 if a fault of the swarm keeps the
/// project from working. The code differs from that of a failed release, so that a script does not
/// roll back.
public final class ProjectFaults {
  /// Nodes report on ports and firewalls shortly after a change, and ping again within 12 s, so a
  /// fault must last this long.
  private static final int SETTLING_SECONDS = 15;

  private ProjectFaults() {}

  /// @throws UserError if the project has a lasting fault, or cannot be checked
  public static void requireNone(CommandContext context, String stack) {
    var error = find(context, stack);
    try {
      for (int i = 0; i < SETTLING_SECONDS && error.isPresent(); i++) {
        context.pacer().pause(Duration.ofSeconds(1));
        error = find(context, stack);
      }
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
    if (error.isPresent()) {
      throw error.get();
    }
  }

  /// Returns an error that names the present faults and their remedies, or why they are not known.
  public static Optional<UserError> find(CommandContext context, String stack) {
    try {
      var swarm = new SwarmViews(context.api()).of(Optional.of(stack));
      var faults = new ArrayList<>(ProjectCheck.faults(swarm, stack));
      faults.addAll(swarm.unreadWarnings());
      var texts = faults.stream().map(Problem::text).collect(joining("; "));
      var advice = faults.stream().map(it -> it.advice().text()).distinct().collect(joining("; "));
      return faults.isEmpty() ? Optional.empty() : error(stack, texts, advice);
    } catch (ApiException | UnreachableException e) {
      return error(stack, "could not be checked: " + Failures.message(e), "skep status " + stack);
    }
  }

  private static Optional<UserError> error(String stack, String text, String hint) {
    var message = stack + " is deployed, but " + text;
    return Optional.of(new UserError(Exit.PARTLY_FAILED, message, hint));
  }
}
