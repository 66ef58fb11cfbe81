package skep.core.access;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec;
import skep.model.Service;
import skep.model.User;

/// Decides who may read the output of an attached `run`. The output may contain data, secrets and
/// typed input, so only users who could have run the command may read it.
public final class RunOutput {
  /// Separates the service's name from the random suffix in the name of a job.
  public static final String INFIX = "-run-";

  /// Leaves room for the infix and the suffix within the 63 characters of a service's name.
  private static final int PREFIX_MAX = 54;

  private static final Pattern JOB = Pattern.compile(".+" + INFIX + "[0-9a-f]{4}");

  private RunOutput() {}

  /// Returns the name of a job that runs a command of this service, without its suffix of four hex
  /// digits.
  public static String jobPrefix(String service) {
    return service.substring(0, Math.min(service.length(), PREFIX_MAX)) + INFIX;
  }

  /// Whether the name has the form that `run` gives its jobs. In the logs that earlier versions
  /// have saved, only the name distinguishes a run from a service.
  public static boolean isJobName(String service) {
    return JOB.matcher(service).matches();
  }

  /// Returns why a user who may view the service's stack may not read the service's log; empty if
  /// the user may read it.
  public static Optional<String> refusal(User user, ClusterState state, Service service) {
    return ContainerSpec.isAttached(service.spec().taskTemplate().containerSpec().labels())
            && AccessRules.checkEntry(user, state, service).isPresent()
        ? Optional.of(
            "%s is the job of a `run`, and only those who could have run it read its output"
                .formatted(service.name()))
        : Optional.empty();
  }

  /// Whether the user may not read a log that a node has selected by its stack. Once a run's job is
  /// removed, it is unknown who could have run it, so only administrators may read its log.
  ///
  /// @param task the name of the log's task, such as `web.1`
  public static boolean isHidden(User user, ClusterState state, String serviceId, String task) {
    var service = state.service(serviceId);
    return service.isPresent()
        ? refusal(user, state, service.get()).isPresent()
        : isJobName(task.replaceFirst("\\.[^.]*$", "")) || mayBeNamedRun(user, task);
  }

  /// Whether a viewer's log may come from `compose run --name`. The name of a stack's service
  /// begins with the stack's name, but the name of such a run need not. A deployer may still read
  /// these logs, because they may come from `service create`.
  private static boolean mayBeNamedRun(User user, String task) {
    return user.role() == User.UserRole.VIEW
        && IntStream.range(1, task.length())
            .noneMatch(i -> task.charAt(i) == '_' && user.grants().hasStack(task.substring(0, i)));
  }
}
