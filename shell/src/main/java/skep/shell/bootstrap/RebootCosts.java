package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.rehearse.Rehearser;
import skep.core.rehearse.StateCopy;
import skep.model.Node;
import skep.model.Task;
import skep.model.TaskSpec.RestartCondition;
import skep.protocol.model.RehearsalReport.ShortService;
import skep.shell.ingress.RouteNames.SingleNode;

/// Says what the reboot of a node costs its services, by a rehearsal. Pure.
final class RebootCosts {
  private final Rehearser rehearser;
  private final List<Task> tasks;
  private final List<SingleNode> names;

  /// @param tasks as the API lists them; the copy does not show which are stopped
  /// @param names of routes that lead to only one node
  RebootCosts(StateCopy copy, List<Task> tasks, List<SingleNode> names) {
    this.names = names;
    this.rehearser = new Rehearser(copy);
    this.tasks = tasks;
  }

  /// One phrase for each service that lacks tasks meanwhile, and for each name that fails.
  List<String> of(Node node) {
    var costs = new ArrayList<String>();
    var moving = new ArrayList<>(rehearser.withoutHandover(node.id()));
    for (var service : rehearser.reboot(node.id())) {
      moving.remove(service.name());
      taskOn(node, service.name()).ifPresent(task -> costs.add(text(service, task)));
    }
    moving.stream()
        .filter(name -> taskOn(node, name).isPresent())
        .forEach(name -> costs.add(name + " is down while it moves"));
    for (var single : names) {
      var text =
          single.isCertain()
              ? "%s is down, because it leads only to this host"
              : "%s is down, unless its address is a floating one";
      if (single.node().equals(node.name())) {
        single.names().forEach(name -> costs.add(text.formatted(name)));
      }
    }
    return costs;
  }

  private Optional<Task> taskOn(Node node, String service) {
    return tasks.stream()
        .filter(task -> task.isLive() && !task.staysStopped())
        .filter(task -> task.serviceName().equals(service))
        .filter(task -> task.nodeId().equals(Optional.of(node.id())))
        .findFirst();
  }

  private static String text(ShortService service, Task task) {
    boolean isLasting = task.spec().restartPolicy().condition() == RestartCondition.NONE;
    return service.name()
        + (service.running() == 0
            ? " is down"
            : " has %d of %d tasks".formatted(service.running(), service.before()))
        + (isLasting ? ", and its restart policy starts nothing again" : "");
  }
}
