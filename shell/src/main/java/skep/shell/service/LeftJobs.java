package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.core.access.RunOutput;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.Service;
import skep.shell.command.CommandContext;

/// The jobs that `run` has left running when it lost its terminal or its connection.
public final class LeftJobs {
  /// For so long the exit code and the output of an ended job can be read.
  private static final Duration KEPT = Duration.ofHours(1);

  private LeftJobs() {}

  /// The attached jobs of a stack's services. Only their containers have the stack's label.
  public static List<Service> ofStack(CommandContext context, String stack) {
    return context.get(ServicesApi.named(stack + "_")).stream()
        .filter(job ->
            isOfRun(job) && stack.equals(containerLabels(job).get(ClusterObject.STACK_LABEL)))
        .toList();
  }

  /// Removes the earlier jobs of the same service that ended a while ago.
  ///
  /// @param next the name of the new job
  static void removeEnded(CommandContext context, String next) {
    int end = next.lastIndexOf(RunOutput.INFIX);
    if (end < 0) {
      return;
    }
    var limit = context.pacer().now().minus(KEPT);
    var siblings = ServicesApi.named(next.substring(0, end) + RunOutput.INFIX);
    try {
      for (var job : context.get(siblings)) {
        if (isOfRun(job) && !job.name().equals(next) && hasEnded(context, job, limit)) {
          context.send(ServicesApi.remove(job.id()));
        }
      }
    } catch (ApiException | UnreachableException _) {
      // The new job matters more, and the next run tries again.
    }
  }

  private static boolean isOfRun(Service job) {
    return job.stack().isEmpty()
        && job.spec().mode().isJob()
        && ContainerSpec.isAttached(containerLabels(job));
  }

  private static Map<String, String> containerLabels(Service job) {
    return job.spec().taskTemplate().containerSpec().labels();
  }

  private static boolean hasEnded(CommandContext context, Service job, Instant before) {
    var tasks = context.get(TasksApi.ofService(job.id()));
    return !tasks.isEmpty()
        && tasks.stream()
            .allMatch(
                task -> task.state().isTerminal() && task.status().timestamp().isBefore(before));
  }
}
