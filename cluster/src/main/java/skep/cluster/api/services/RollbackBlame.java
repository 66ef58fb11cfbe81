package skep.cluster.api.services;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.problems.LeaderReports;
import skep.core.requests.Lookup;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.ProblemList;

/// Asks the list of problems whether the release that a rollback or a deployment is about to leave
/// is blamed.
final class RollbackBlame {
  private RollbackBlame() {}

  /// Completes with the revision of the state in which it is blamed, or else with 0. A request does
  /// not fail because the reports are unavailable.
  ///
  /// @param name of the stack or service
  static CompletableFuture<Long> read(ManagerAccess manager, String name, boolean isStack) {
    var state = manager.state();
    var now = manager.asOf();
    var single = isStack ? "" : Lookup.service(state, name).name();
    var stack = isStack ? name : Lookup.service(state, name).stack();
    var project =
        state.services().values().stream()
            .filter(it -> stack.isEmpty() ? it.name().equals(single) : it.stack().equals(stack))
            .map(service -> {
              var tasks = state.tasksOfService(service.id()).values();
              return ServiceHealth.of(service, TaskHealth.of(tasks, state::node), state::node, now);
            })
            .toList();
    return LeaderReports.read(manager, now)
        .thenApply(reports ->
            ProblemList.of(project, state.nodes().values(), List.of(), reports, now).stream()
                .filter(Problem::isFixedByRollback)
                .anyMatch(it ->
                    isStack || it.name().equals(single) || it.subject() != Problem.Subject.SERVICE))
        .exceptionally(_ -> false)
        .thenApply(isBlamed -> isBlamed ? state.revision() : 0);
  }
}
