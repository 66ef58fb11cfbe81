package skep.core.routing;

import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Supplier;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.Service;
import skep.model.Task;

/// Where the old tasks of a `skep up` service are reached when an update changes a target port.
/// Without this they would lose their traffic before a new task is ready.
final class MovedPorts {
  private MovedPorts() {}

  /// `port`, or `earlier` if the task does not have that target.
  static PortConfig of(Task task, PortConfig port, Supplier<Optional<PortConfig>> earlier) {
    return task.endpoint().ports().stream().anyMatch(own -> own.target().equals(port.target()))
        ? port
        : earlier.get().orElse(port);
  }

  /// A published port with the target that it has in `task`.
  static PortConfig ofPort(Service service, Task task, PortConfig port) {
    return of(task, port, () -> published(service, task, port));
  }

  private static Optional<PortConfig> published(Service service, Task task, PortConfig port) {
    return task.endpoint().ports().stream()
        .filter(_ -> service.rules().handsOver())
        .filter(own -> !own.isHostMode() && own.published().equals(port.published()))
        .findFirst();
  }

  /// The target that the same route had in the previous spec.
  static Optional<PortConfig> ofRoute(
      Service service, RouteSpec route, SortedMap<String, String> shared) {
    return service.previousSpec().filter(_ -> service.rules().handsOver()).stream()
        .flatMap(spec -> RouteLabels.read(spec.labels(), shared).routes().stream())
        .filter(old -> old.match().equals(route.match()))
        .map(old -> PortConfig.of("tcp", old.targetPort(), 0, "ingress"))
        .findFirst();
  }
}
