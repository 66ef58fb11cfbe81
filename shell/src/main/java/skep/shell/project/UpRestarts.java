package skep.shell.project;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.ApiPath;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.model.Task;
import skep.shell.kit.CommandContext;
import skep.shell.service.ServiceCommands;
import skep.shell.stack.StackDeploy;

/// Starts services again that a deployment left unchanged. Like Compose, `up` does so with those
/// whose containers have exited: a migration runs each time, and a crashed service gets another
/// try.
final class UpRestarts {
  private UpRestarts() {}

  /// @param all whether running services are restarted too
  /// @return ids by name of the restarted services
  static SortedMap<String, String> run(
      CommandContext context, StackSpecs specs, StackChanges changes, boolean all) {
    var unchanged = new TreeMap<>(specs.services());
    unchanged.keySet().removeAll(StackDeploy.changedServices(changes).keySet());
    var restarted = new TreeMap<String, String>();
    if (unchanged.isEmpty()) {
      return restarted;
    }
    for (var service : context.list(Service.class, StackDeploy.servicesOf(specs.stack()))) {
      // A restart of a scheduled job would be a run.
      if (unchanged.containsKey(service.name())
          && service.schedule().isEmpty()
          && (all || hasExited(context, service))) {
        context.line("restarting " + service.name());
        ServiceCommands.restart(context, service.id());
        restarted.put(service.name(), service.id());
      }
    }
    return restarted;
  }

  private static boolean hasExited(CommandContext context, Service service) {
    var mode = service.spec().mode();
    if (mode.isJob() || (mode.isReplicated() && mode.replicas() == 0)) {
      return false;
    }
    var tasks = context.list(Task.class, ApiPath.of("tasks").filter("service", service.id()));
    return !tasks.isEmpty() && tasks.stream().allMatch(task -> task.state().isTerminal());
  }
}
