package skep.shell.service;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import skep.core.deployments.RolloutJudge;
import skep.core.orchestrator.ReleaseCrashes;
import skep.model.Deployment.ServiceRollout;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.shell.command.CommandContext;

/// Prints the exit code and the last log lines of a new task that crashes. The lines are read from
/// the task's node: they may contain secrets, so the swarm does not store them with the failure's
/// reason. An instance serves one wait.
public final class CrashReport {
  /// The number of different logs shown for one service. The second may have the real error of an
  /// application that first crashed while it waited for its database.
  private static final int OUTPUTS_MAX = 2;

  private final CommandContext context;
  private final Set<String> seenTasks = new HashSet<>();

  /// By the id of a service: what its tasks have printed, without the digits of times and ids.
  private final Map<String, List<String>> outputs = new HashMap<>();

  public CrashReport(CommandContext context) {
    this.context = context;
  }

  public void observe(RolloutRow row) {
    row.judge().stream()
        .filter(judge -> !judge.health().service().spec().runsToEnd())
        .flatMap(judge -> judge.tasks().stream().filter(it -> isNewCrash(row.rollout(), judge, it)))
        .sorted(Comparator.comparing(Task::updatedAt))
        .filter(crash -> seenTasks.add(crash.id()))
        .forEachOrdered(this::print);
  }

  /// Whether the task has crashed during this rollout. A newer spec version counts even if it is
  /// not the service's current one, as after an automatic rollback.
  private static boolean isNewCrash(ServiceRollout rollout, RolloutJudge judge, Task task) {
    long since = rollout.since().index();
    return (ReleaseCrashes.isCrash(task) || isRestartedAfterSuccess(task))
        && task.version().index() > since
        && (task.specVersion().index() > since
            || judge.health().tasks().stream().anyMatch(it -> it.task().id().equals(task.id())));
  }

  /// Whether the task exited with 0 and will be restarted. This happens to a migration that has a
  /// server's restart policy and that no service waits for.
  private static boolean isRestartedAfterSuccess(Task task) {
    return task.state() == TaskState.COMPLETE
        && task.spec().restartPolicy().condition() == RestartCondition.ANY;
  }

  private void print(Task crash) {
    var printed = outputs.computeIfAbsent(crash.serviceId(), _ -> new ArrayList<>());
    if (printed.size() == OUTPUTS_MAX) {
      return;
    }
    var lines = RolloutText.lastLines(context, crash);
    var end = ReleaseCrashes.describe(crash);
    var output = end + String.join("\n", lines).replaceAll("\\d", "");
    if (!printed.contains(output)) {
      printed.add(output);
      context.warn(
          "%s %s%s".formatted(crash.name(), end, lines.isEmpty() ? "" : ", and printed last:"));
      lines.forEach(line -> context.warn("  | " + line));
      if (isRestartedAfterSuccess(crash)) {
        context.warn(
            "hint:  its restart policy starts it again. If it is to run once, give it restart: \"no\", and let its dependents wait with condition: service_completed_successfully");
      }
    }
  }

  /// Whether a crash of the service has been printed.
  public boolean hasShown(ServiceRollout rollout) {
    return outputs.containsKey(rollout.id());
  }
}
