package skep.watch;

import java.util.ArrayList;
import java.util.List;
import skep.model.StatusTexts;
import skep.model.Task.TaskState;
import skep.view.OomText;
import skep.view.ProblemStep;
import skep.view.ProblemStep.StepKind;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.TaskHealth;

/// The steps that repair a service that fails, waits or is paused.
final class ServiceSteps {

  private ServiceSteps() {}

  static List<ProblemStep> of(ServiceHealth health, SwarmData data) {
    var name = health.name();

    var steps = new ArrayList<ProblemStep>();
    var failed = health.trouble().map(TaskHealth::task);
    boolean isKilled = failed.filter(OomText::isFatal).isPresent();
    if (health.service().rollout().isHeld()) {
      steps.add(StepKind.REPAIR_DEPENDENCY.of(name));
    } else if (health.isHeld()) {
      data.volumesOf(name).forEach(volume -> steps.add(StepKind.RECOVER_VOLUME.of(volume.name())));
    } else if (isKilled) {
      steps.add(StepKind.RAISE_MEMORY.of(name));
    } else if (health.state() == ServiceState.PENDING) {
      steps.add(StepKind.ACTIVATE_NODE.of(name));
      steps.add(StepKind.MEET_CONSTRAINTS.of(name));
    } else {
      if (failed.filter(task -> task.state() == TaskState.REJECTED).isPresent()) {
        steps.add(StepKind.CHANGE_IMAGE.of(name));
      }
      if (health.state() == ServiceState.PAUSED || hasGivenUp(health)) {
        steps.add(StepKind.START_AGAIN.of(name));
      }
    }
    if (lacksPort(health) || (!isKilled && health.state() != ServiceState.FAILING)) {
      steps.add(StepKind.EXPLAIN.of(name));
    }
    return steps;
  }

  static boolean lacksPort(ServiceHealth health) {
    return health.trouble().filter(row -> StatusTexts.isBindFailure(row.error())).isPresent();
  }

  /// The pause lasts even if a later task has got the port.
  static boolean isPausedByPort(ServiceHealth health) {
    return health.service().rollout().isPaused()
        && StatusTexts.isBindFailure(health.updateMessage());
  }

  private static boolean hasGivenUp(ServiceHealth health) {
    if (health.service().spec().mode().isJob()) {
      return health.hasGivenUp();
    }
    return health.trouble().stream()
        .anyMatch(
            failed ->
                health.tasks().stream()
                    .noneMatch(row -> row.task().isLive() && row.isInSlotOf(failed.task())));
  }
}
