package skep.core.reconcile;

import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.Task;

/// Writes the specs and reads the results of tests that run under both Swarm's rules and those of
/// `skep up`. Specs are JSON with `'` for `"`.
final class Specs {

  private Specs() {}

  /// @param template further fields of the task template, each after a comma
  /// @param rest further fields of the spec, each after a comma
  static ServiceSpec of(boolean isOfUp, String name, int replicas, String template, String rest) {
    var json =
        "{'Name':'%s','Mode':{'Replicated':{'Replicas':%d}},'TaskTemplate':{%s%s}%s}"
            .formatted(
                name,
                replicas,
                template.contains("ContainerSpec")
                    ? "'ForceUpdate':0"
                    : "'ContainerSpec':{'Image':'v1'}",
                template,
                rest);
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    var labels = new TreeMap<>(spec.labels());
    if (isOfUp) {
      labels.put(ComposeLabels.MARK, "true");
    }
    return spec.withLabels(labels);
  }

  /// Returns the live tasks, as in `t1 n1 RUNNING, t2 - PENDING`.
  static String live(World world) {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .map(task -> "%s %s %s".formatted(task.id(), task.nodeId().orElse("-"), task.state()))
        .collect(Collectors.joining(", "));
  }

  /// Returns the sorted nodes of a service's live tasks, as in `n1 n2`.
  static String nodes(World world, String service) {
    return world.state().tasksOfService(service).values().stream()
        .filter(Task::isLive)
        .map(task -> task.nodeId().orElse("-"))
        .sorted()
        .collect(Collectors.joining(" "));
  }
}
