package skep.project.up;

import static java.util.stream.Collectors.groupingBy;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.TasksApi;
import skep.compose.StackSpecs;
import skep.health.ServiceHealth;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.stack.SpecJson;
import skep.project.stack.Stacks;
import skep.protocol.StackDocument.StackChanges;

/// The services that a deployment starts again, changed or not. Like Compose, `up` does so with
/// those whose containers have exited: a migration runs each time, and a crashed service gets
/// another try. The restarts are part of the deployment, so that dependents wait for the new run.
///
/// @param services as they were before, by name
public record UpRestarts(SortedMap<String, Service> services) {

  /// @param isForced whether a service is restarted although it runs
  /// @param keepsCompleted whether only those run again that have failed
  static UpRestarts of(
      PlanContext context,
      StackSpecs specs,
      List<Service> deployed,
      Predicate<String> isForced,
      boolean keepsCompleted) {
    var services = new TreeMap<String, Service>();
    var tasks = new TaskLists(context, new TreeMap<>());
    for (var service : deployed) {
      var wanted = specs.services().get(service.name());
      // A restart of a scheduled job would be a run.
      if (wanted != null
          && service.schedule().isEmpty()
          && (isForced.test(service.name())
              || hasExited(context, tasks, service, Stacks.isOneShot(wanted), keepsCompleted))) {
        services.put(service.name(), service);
      }
    }
    return new UpRestarts(services);
  }

  /// Reads a stack's tasks once, and only if a service needs them.
  private record TaskLists(PlanContext context, Map<String, Map<String, List<Task>>> byStack) {
    List<Task> of(Service service) {
      return byStack
          .computeIfAbsent(service.stack(), this::read)
          .getOrDefault(service.id(), List.of());
    }

    private Map<String, List<Task>> read(String stack) {
      return context.get(TasksApi.ofStack(stack)).stream().collect(groupingBy(Task::serviceId));
    }
  }

  /// A job runs again only if it has failed and others await it.
  private static boolean hasExited(
      PlanContext context,
      TaskLists all,
      Service service,
      boolean isOneShot,
      boolean keepsCompleted) {
    var mode = service.spec().mode();
    if ((mode.isJob() && !isOneShot) || RunState.of(service).isScaledToZero()) {
      return false;
    }
    var tasks = all.of(service);
    if (tasks.isEmpty() || tasks.stream().anyMatch(Task::isLive)) {
      return false;
    }
    var health = ServiceHealth.of(service, tasks, List.of(), context.now());
    return !(mode.isJob() || keepsCompleted)
        || health.slots().stream()
            .anyMatch(slot -> slot.getFirst().task().state() != TaskState.COMPLETE);
  }

  /// The specs with a higher count of restarts for these services.
  StackSpecs addedTo(StackSpecs specs) {
    var all = new TreeMap<>(specs.services());
    services.forEach((name, old) ->
        all.computeIfPresent(name, (_, spec) -> SpecJson.restarted(spec, old.spec())));
    return specs.withServices(all);
  }

  /// Prints the restarts that the plan does not show as a change.
  void report(ProjectContext context, StackChanges plan) {
    var planned = Stacks.changedServices(plan);
    services.keySet().stream()
        .filter(name -> !planned.containsKey(name))
        .forEach(name -> context.line("restarting " + name));
  }
}
