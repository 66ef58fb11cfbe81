package skep.core.overlay.table;

import java.util.ArrayList;
import java.util.List;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;

/// The networks in which a service has its names. A service of `skep up` keeps the networks and
/// aliases of an earlier version while a task of that version is meant to run.
///
/// @param template has all of them, and may name a network twice with different aliases
public record ReachedNetworks(TaskSpec template) {

  public static ReachedNetworks of(ClusterState state, Service service) {
    var template = service.reachedSpec().taskTemplate();
    var targets = new ArrayList<>(template.networks());
    if (service.rules().handsOver() && !service.spec().mode().isJob()) {
      state.tasksOfService(service.id()).values().stream()
          .filter(task -> task.desiredState().compareTo(TaskState.RUNNING) <= 0)
          .filter(task -> !task.specVersion().equals(service.specVersion()))
          .flatMap(task -> task.spec().networks().stream())
          .distinct()
          .forEach(targets::add);
    }
    return new ReachedNetworks(template.withNetworks(targets));
  }

  public List<String> ids() {
    return template.networkIds().stream().distinct().toList();
  }

  List<String> aliasesIn(String networkId) {
    return template.networks().stream()
        .filter(target -> target.target().equals(networkId))
        .flatMap(target -> target.aliases().stream())
        .distinct()
        .toList();
  }
}
