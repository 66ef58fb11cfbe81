package skep.health;

import java.util.Collection;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.model.Node;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// Short cause of a service's state, for one line of a list. `skep service why` says the rest.
public final class CauseText {
  public static final String BEHIND_LINK =
      "behind a broken link, and the leader cannot see its state";

  private static final Pattern EXIT = Pattern.compile("^task: non-zero exit \\((\\d+)\\)");
  private static final Pattern NO_NODE = Pattern.compile("^no suitable node \\((.*)\\)$");

  private CauseText() {}

  /// Empty if all is well or the cause is unknown.
  public static String of(ServiceHealth row) {
    if (row.isUpdateStopped()) {
      return row.updateMessage();
    }
    return row.trouble().map(task -> of(row, task)).orElseGet(row::lostRun);
  }

  /// Cause of what became of one task.
  public static String of(ServiceHealth row, TaskHealth task) {
    var error = task.error();
    if (task.isAbandoned()) {
      var place = task.node().isEmpty() ? "" : " on " + task.node();
      return "%s was stopped%s, and has no successor".formatted(task.name(), place);
    }
    if (task.isWaiting() || task.isHeld()) {
      return waiting(row, task);
    }
    if (task.isUnhealthy()) {
      return error;
    }
    if (task.awaitsHealth()) {
      boolean isKept =
          StartTimeout.isExceeded(row.service(), task.task())
              && StartTimeout.hasData(task.task().spec());
      return error + (isKept ? "; left running because it has data" : "");
    }
    if (task.isInterrupted() && task.cause() == CauseKind.MAYBE_POWER_CUT) {
      return "its host or Docker probably restarted (exit 255)";
    }
    int failures = task.task().attempt() + (task.isFailed() ? 1 : 0);
    if (task.cause() == CauseKind.OUT_OF_MEMORY) {
      return OomText.cause(task.task()) + (failures > 1 ? ", %d times".formatted(failures) : "");
    }
    error = task.errorWithNodes(row.tasks());
    var exit = EXIT.matcher(error);
    if (failures > 1 && exit.find()) {
      var times = failures == 2 ? "twice" : failures + " times";
      return "exited %s (code %s)%s".formatted(times, exit.group(1), error.substring(exit.end()));
    }
    var times = failures > 1 ? ", %d times".formatted(failures) : "";
    var unknown = "a task has ended with an unknown error";
    return (error.isEmpty() ? unknown : exit.replaceFirst("exits with $1")) + times;
  }

  /// Empty unless the service was last seen running on one of `nodes` that [Node#isCutOff].
  public static Optional<String> behindLink(ServiceHealth row, Collection<Node> nodes) {
    var cutOff = nodes.stream().filter(Node::isCutOff).map(Node::id).toList();
    return row.tasks().stream()
        .filter(it -> it.isStranded() && it.task().containerState() == TaskState.RUNNING)
        .filter(it -> cutOff.contains(it.task().nodeId().orElseThrow()))
        .findFirst()
        .map(it -> "runs on %s %s".formatted(it.node(), BEHIND_LINK));
  }

  /// What the service asks of a node is clearer than the number of nodes that do not have it.
  private static String waiting(ServiceHealth row, TaskHealth task) {
    var constraints = row.service().spec().taskTemplate().placement().constraints();
    return task.cause() == CauseKind.CONSTRAINTS && !constraints.isEmpty()
        ? "no node fits " + String.join(", ", constraints)
        : NO_NODE.matcher(task.error()).replaceFirst("no node is free: $1");
  }
}
