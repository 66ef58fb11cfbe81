package skep.core.access;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec;
import skep.model.Service;
import skep.model.User;

/// Decides who reads the output of an attached `run`. It may hold data, secrets and what was typed,
/// so it is only for those who could have run the command.
public final class RunOutput {
  /// Stands between the service's name and the random end of a job's.
  public static final String INFIX = "-run-";

  /// A service's name has at most 63 characters.
  private static final int PREFIX_MAX = 54;

  private static final Pattern JOB = Pattern.compile(".+" + INFIX + "[0-9a-f]{4}");

  private RunOutput() {}

  /// The name of a job that is like this service, without the four hex digits at its end.
  public static String jobPrefix(String service) {
    return service.substring(0, Math.min(service.length(), PREFIX_MAX)) + INFIX;
  }

  /// Whether `run` gives its jobs such names. The logs that earlier versions have saved record
  /// nothing else that tells a run from a service.
  public static boolean isJobName(String service) {
    return JOB.matcher(service).matches();
  }

  /// Why a user who may view the service's stack may not read its log; empty if the user may.
  public static Optional<String> refusal(User user, ClusterState state, Service service) {
    return ContainerSpec.isAttached(service.spec().taskTemplate().containerSpec().labels())
            && AccessRules.checkEntry(user, state, service).isPresent()
        ? Optional.of(
            "%s is the job of a `run`, and only those who could have run it read its output"
                .formatted(service.name()))
        : Optional.empty();
  }

  /// The same for a log that a node has found by its stack. Of a removed run it is not known who
  /// could have run it, so only administrators read that.
  ///
  /// @param task the name of the log's task, such as `web.1`
  public static boolean isHidden(User user, ClusterState state, String serviceId, String task) {
    var service = state.service(serviceId);
    return service.isPresent()
        ? refusal(user, state, service.get()).isPresent()
        : isJobName(task.replaceFirst("\\.[^.]*$", "")) || mayBeNamedRun(user, task);
  }

  /// The name of a stack's service begins with the stack's, and that of `compose run --name` need
  /// not. A deployer keeps such logs, which may be those of `service create`.
  private static boolean mayBeNamedRun(User user, String task) {
    return user.role() == User.UserRole.VIEW
        && IntStream.range(1, task.length())
            .noneMatch(i -> task.charAt(i) == '_' && user.grants().hasStack(task.substring(0, i)));
  }
}
