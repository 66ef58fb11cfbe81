package skep.cluster.api.logs;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import skep.core.access.Caller;
import skep.core.access.Owners;
import skep.core.access.RunOutput;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.SavedLogs;

/// The tasks that a request for logs means in each state of the swarm, as far as its caller may
/// read them. So a followed log gains services that are added or created again. One for each
/// request.
final class LogTargets {
  private static final String STACK = "stack:";

  private final Set<String> names;
  private final Caller caller;

  /// Names of all services that were meant so far.
  private final Set<String> seen = new TreeSet<>();

  /// @param names `*`, `service:NAME`, `stack:NAME`, or ids of services and tasks
  LogTargets(List<String> names, Caller caller) {
    this.names = new TreeSet<>(names);
    this.caller = caller;
  }

  List<Task> tasks(ClusterState state) {
    var ids = new TreeSet<>(names);
    named(state).forEach(service -> ids.add(service.id()));
    return state.tasks().values().stream()
        .filter(task ->
            ids.contains(SavedLogs.ALL)
                || ids.contains(task.id())
                || ids.contains(task.serviceId()))
        .filter(task ->
            caller.isAdmin()
                || state.service(task.serviceId()).filter(it -> mayRead(state, it)).isPresent())
        .toList();
  }

  /// Whether new tasks may come although all present ones have ended. With names, they may unless
  /// every service has ended by itself: one that was stopped or removed may be deployed again.
  boolean awaitsTasks(ClusterState state) {
    if (names.stream().noneMatch(name -> name.equals(SavedLogs.ALL) || name.contains(":"))) {
      return false;
    }
    var services = named(state);
    services.forEach(service -> seen.add(service.name()));
    return services.isEmpty()
        || services.size() < seen.size()
        || !services.stream().allMatch(service -> hasFinished(state, service));
  }

  private static boolean hasFinished(ClusterState state, Service service) {
    return service.schedule().isEmpty()
        && state.tasksOfService(service.id()).values().stream()
            .max(Comparator.comparing(Task::createdAt))
            .map(Task::asEnded)
            .filter(task -> task.state() == TaskState.COMPLETE || task.state() == TaskState.FAILED)
            .isPresent();
  }

  private List<Service> named(ClusterState state) {
    return state.services().values().stream()
        .filter(service ->
            names.contains(SavedLogs.ALL)
                || names.contains(SavedLogs.service(service.name()))
                || (!service.stack().isEmpty() && names.contains(STACK + service.stack())))
        .filter(service -> mayRead(state, service))
        .toList();
  }

  private boolean mayRead(ClusterState state, Service service) {
    return caller.limited().stream()
        .allMatch(user ->
            user.grants().hasStack(Owners.stackOf(service.spec()))
                && RunOutput.refusal(user, state, service).isEmpty());
  }
}
