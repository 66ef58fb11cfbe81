package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Task;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// Checks of tasks' causes, which run in every {@link World} and in the simulation.
public final class CauseChecks {
  /// Larger states belong to tests of limits and speed.
  private static final int TASKS_MAX = 50;

  private CauseChecks() {}

  /// The producer of a status has set its cause, and the text means the same: in a swarm with an
  /// older manager, the text is all that is stored.
  public static void checkProduced(TaskStatus status) {
    var translated = status.withoutCause().cause();
    if (status.storedCause().isPresent() || translated.kind() != CauseKind.NONE) {
      assertThat(status.storedCause()).as("the cause of %s", status).contains(translated);
    }
  }

  /// Checks the statuses that a pass over `before` has written.
  static void checkProduced(ClusterState before, Plan plan) {
    for (var decision : plan.decisions()) {
      if (decision.action() instanceof StoreAction.Put(Task task)
          && before.task(task.id()).filter(old -> old.status().equals(task.status())).isEmpty()) {
        checkProduced(task.status());
      }
    }
  }

  /// A pass decides the same when every status that has a cause is worded differently.
  static void checkRewording(ClusterState state, Dirty dirty, Instant now) {
    if (state.tasks().size() > TASKS_MAX) {
      return;
    }
    var reworded = new Draft(state);
    for (var task : state.tasks().values()) {
      var status = task.status();
      if (status.storedCause().isPresent()) {
        var other = status.withMessage("other").withErr(status.err().isEmpty() ? "" : "words");
        reworded.put(task.withStatus(other.withStoredCause(status.storedCause())));
      }
    }
    if (!reworded.batch().isEmpty()) {
      assertThat(tasksAfterPass(reworded, dirty, now))
          .as("decisions with reworded statuses")
          .isEqualTo(tasksAfterPass(new Draft(state), dirty, now));
    }
  }

  private static List<String> tasksAfterPass(Draft draft, Dirty dirty, Instant now) {
    var ids = new AtomicInteger();
    Pass.run(draft, dirty, now, () -> "new" + ids.incrementAndGet());
    return draft.state().tasks().values().stream()
        .map(task ->
            "%s %s %s on %s after %s"
                .formatted(
                    task.id(), task.state(), task.desiredState(), task.nodeId(), task.startAfter()))
        .toList();
  }
}
