package skep.core.routing;

import java.util.List;
import java.util.Optional;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressOptions;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.Task;
import skep.spec.ClientAddress;

/// Decides the source address of connections from a node to its own tasks. Pure.
public final class SourceAddresses {
  private SourceAddresses() {}

  /// For connections through a published port. Only the node itself reaches a loopback port, and a
  /// task that gets a PROXY header must know that the node sent it.
  static ClientAddress ofPort(Service service, Task task, PortConfig port) {
    if (port.isLoopback()) {
      return ClientAddress.GATEWAY;
    }
    return port.ingress().flatMap(IngressOptions::proxyProtocol).isPresent()
        ? ofRoute(service, task)
        : ClientAddress.of(service, task);
  }

  /// For connections that carry HTTP requests, which clients share.
  static ClientAddress ofRoute(Service service, Task task) {
    var wanted = ClientAddress.of(service, task);
    return wanted == ClientAddress.KEEP ? ClientAddress.NODE : wanted;
  }

  /// The target ports of a task on which no connection of its node may come from the gateway.
  public static Optional<List<String>> maskedTargets(Service service, Task task) {
    if (task.endpoint().ports().isEmpty()
        || ClientAddress.of(service, task) == ClientAddress.GATEWAY) {
      return Optional.empty();
    }
    return Optional.of(
        task.endpoint().ports().stream()
            .map(PortConfig::target)
            .filter(target -> !isOnlyOnLoopback(service, target))
            .distinct()
            .toList());
  }

  /// Whether {@link #maskedTargets} may differ for tasks that their nodes have already.
  public static boolean differ(Service before, Service after) {
    return !before.addressesSince().equals(after.addressesSince())
        || !ClientAddress.asked(before.spec()).equals(ClientAddress.asked(after.spec()))
        || !before.spec().endpointSpec().equals(after.spec().endpointSpec())
        || RouteLabels.areIn(before.labels()) != RouteLabels.areIn(after.labels());
  }

  /// By the service's ports, because a port's addresses change without a new task.
  private static boolean isOnlyOnLoopback(Service service, String target) {
    var ports =
        service.spec().endpointSpec().ports().stream()
            .filter(port -> port.target().equals(target))
            .toList();
    return !ports.isEmpty()
        && ports.stream().allMatch(PortConfig::isLoopback)
        && !RouteLabels.areIn(service.labels());
  }
}
