package skep.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.NodeAbility;
import skep.model.StatusTexts;
import skep.model.Task.TaskState;
import skep.view.OomText;
import skep.view.ProblemStep;
import skep.view.ProblemStep.StepKind;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.StandbyText;
import skep.view.TaskHealth;

/// The steps that repair a service that fails, waits or is paused.
final class ServiceSteps {

  private ServiceSteps() {}

  /// The drained node whose volumes hold the service back, if another node could take them.
  static Optional<Node> drainedHome(ServiceHealth health, SwarmData data, List<Node> nodes) {
    var constraints = health.service().spec().taskTemplate().placement().constraints();
    var able = nodes.stream().filter(node -> NodeAbility.of(node).takesWork()).toList();
    boolean hasTarget =
        able.stream()
            .filter(node -> node.spec().availability() == Availability.ACTIVE)
            .anyMatch(node -> Constraint.allMet(constraints, node));
    return able.stream()
        .filter(
            node ->
                health.isHeld() && hasTarget && node.spec().availability() == Availability.DRAIN)
        .filter(
            node ->
                data.volumesOf(health.name()).stream()
                    .filter(volume -> StandbyText.runningMove(volume).isEmpty())
                    // The other nodes of a member's cluster are usually taken.
                    .filter(volume -> volume.cluster().isEmpty())
                    .anyMatch(volume -> ProblemList.hasHomeOn(volume, node)))
        .findFirst();
  }

  /// @param drained see [#drainedHome]
  static List<ProblemStep> of(ServiceHealth health, SwarmData data, Optional<Node> drained) {
    var name = health.name();

    var steps = new ArrayList<ProblemStep>();
    var failed = health.trouble().map(TaskHealth::task);
    boolean isKilled = failed.filter(OomText::isFatal).isPresent();
    if (health.service().rollout().isHeld()) {
      steps.add(StepKind.REPAIR_DEPENDENCY.of(name));
    } else if (health.isHeld()) {
      drained.ifPresent(node -> steps.add(StepKind.MOVE_VOLUMES.of(node.id())));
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
    var rollout = health.service().rollout();
    return rollout.isPaused()
        && (rollout.namesBindFailure()
            || health.tasks().stream()
                .filter(row -> rollout.outcomeDueTo(row.task().id()).isPresent())
                .anyMatch(row -> StatusTexts.isBindFailure(row.error())));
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
