package skep.shell.project;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.client.ApiPath;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.kit.CommandContext;
import skep.shell.service.ServiceCommands;
import skep.shell.stack.StackDeploy;
import skep.text.Value;
import skep.view.ServiceHealth;

/// The services that a deployment starts again, changed or not. Like Compose, `up` does so with
/// those whose containers have exited: a migration runs each time, and a crashed service gets
/// another try. The restarts are part of the deployment, so that dependents wait for the new run.
///
/// @param services as they were before, by name
record UpRestarts(CommandContext context, SortedMap<String, Service> services) {

  /// @param isForced whether a service is restarted although it runs
  /// @param keepsCompleted whether only those run again that have failed
  static UpRestarts of(
      CommandContext context,
      StackSpecs specs,
      List<Service> deployed,
      Predicate<String> isForced,
      boolean keepsCompleted) {
    var services = new TreeMap<String, Service>();
    for (var service : deployed) {
      var wanted = specs.services().get(service.name());
      // A restart of a scheduled job would be a run.
      if (wanted != null
          && service.schedule().isEmpty()
          && (isForced.test(service.name())
              || hasExited(context, service, StackDeploy.isOneShot(wanted), keepsCompleted))) {
        services.put(service.name(), service);
      }
    }
    return new UpRestarts(context, services);
  }

  /// A job runs again only if it has failed and others await it.
  private static boolean hasExited(
      CommandContext context, Service service, boolean isOneShot, boolean keepsCompleted) {
    var mode = service.spec().mode();
    if ((mode.isJob() && !isOneShot) || (mode.isReplicated() && mode.replicas() == 0)) {
      return false;
    }
    var tasks = context.list(Task.class, ApiPath.of("tasks").filter("service", service.id()));
    if (tasks.isEmpty() || tasks.stream().anyMatch(Task::isLive)) {
      return false;
    }
    var health = ServiceHealth.of(service, tasks, List.of(), context.pacer().now());
    return !(mode.isJob() || keepsCompleted)
        || health.slots().stream()
            .anyMatch(slot -> slot.getFirst().task().state() != TaskState.COMPLETE);
  }

  /// The specs with a higher count of restarts for these services.
  StackSpecs addedTo(StackSpecs specs) {
    var all = new TreeMap<>(specs.services());
    services.forEach(
        (name, old) ->
            all.computeIfPresent(
                name,
                (_, spec) ->
                    spec.with(
                        "TaskTemplate.ForceUpdate",
                        Value.of(old.spec().taskTemplate().forceUpdate() + 1))));
    return specs.withServices(all);
  }

  /// Names those that the plan does not. An older leader ignores the count in a deployment, and is
  /// asked for each service.
  ///
  /// @return ids by name of the restarted services
  SortedMap<String, String> finish(StackChanges plan) {
    var restarted = new TreeMap<String, String>();
    var planned = StackDeploy.changedServices(plan);
    services.forEach(
        (name, old) -> {
          if (!planned.containsKey(name)) {
            context.line("restarting " + name);
          }
          var now = context.get(Service.class, ApiPath.of("services", old.id()));
          if (now.specVersion().equals(old.specVersion())) {
            ServiceCommands.restart(context, old.id());
          }
          restarted.put(name, old.id());
        });
    return restarted;
  }
}
