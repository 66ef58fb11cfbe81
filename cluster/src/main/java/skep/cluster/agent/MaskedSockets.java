package skep.cluster.agent;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import skep.cluster.engine.TaskContainer;
import skep.ingress.table.TaskSocket;
import skep.model.IpRange;

/// The sockets of this node's tasks that must not see their subnet's gateway as a client.
final class MaskedSockets {
  private MaskedSockets() {}

  static List<TaskSocket> of(Collection<AssignedTask> tasks) {
    return tasks.stream().flatMap(MaskedSockets::of).toList();
  }

  /// Addresses in overlay networks are known before the container starts. Root loads them as rules,
  /// so nothing but addresses and known protocols passes.
  private static Stream<TaskSocket> of(AssignedTask entry) {
    var task = entry.assigned().filter(_ -> !entry.seen().status().state().isTerminal());
    var ports = task.map(entry.orders()::maskedPorts).orElse(List.of());
    if (ports.isEmpty()) {
      return Stream.empty();
    }
    return Stream.concat(
            task.orElseThrow().networks().stream().flatMap(each -> each.addresses().stream()),
            entry.seen().container().map(TaskContainer::address).stream())
        .map(IpRange::withoutLength)
        .filter(ip -> IpRange.parse(ip).isPresent())
        .flatMap(ip ->
            ports.stream().map(port -> new TaskSocket(ip, port.protocol(), port.targetPort())))
        .filter(socket -> List.of("tcp", "udp").contains(socket.protocol()))
        .distinct();
  }
}
