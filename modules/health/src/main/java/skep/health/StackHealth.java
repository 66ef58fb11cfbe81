package skep.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.health.ServiceHealth.ServiceState;

/// Health of a stack: of the services that have its label.
///
/// @param services by name; never empty
public record StackHealth(String name, List<ServiceHealth> services) {

  public StackHealth {
    services = List.copyOf(services);
  }

  /// The stacks that these services belong to, by name. Services without a stack are left out.
  public static List<StackHealth> of(List<ServiceHealth> services) {
    var stacks = new TreeMap<String, List<ServiceHealth>>(NaturalOrder.ORDER);
    for (var row : services) {
      if (!row.service().stack().isEmpty()) {
        stacks.computeIfAbsent(row.service().stack(), _ -> new ArrayList<>()).add(row);
      }
    }
    return stacks.entrySet().stream()
        .map(stack -> new StackHealth(stack.getKey(), stack.getValue()))
        .toList();
  }

  public long running() {
    return services.stream().mapToLong(ServiceHealth::running).sum();
  }

  public long desired() {
    return services.stream().mapToLong(ServiceHealth::desired).sum();
  }

  /// The service that needs attention most, else the first one that runs.
  private ServiceHealth decisive() {
    var order = Comparator.comparing(ServiceHealth::state);
    return services.stream()
        .filter(row -> !row.state().isSettled())
        .max(order)
        .orElseGet(() -> services.stream().min(order).orElseThrow());
  }

  public ServiceState state() {
    return decisive().state();
  }

  /// Why the stack is in its state, with the service; empty if all is well or the reason is
  /// unknown.
  public String reason() {
    var reason = decisive().reason();
    return reason.isEmpty() ? "" : decisive().name() + ": " + reason;
  }

  /// The published ports of all services; empty when there are none.
  public String ports() {
    return services.stream()
        .map(ServiceHealth::ports)
        .filter(ports -> !ports.isEmpty())
        .collect(Collectors.joining(", "));
  }
}
