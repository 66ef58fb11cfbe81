package skep.health;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import skep.model.IpRange;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.TaskSpec.NetworkTarget;

/// An overlay network and what is in it.
///
/// @param services in the network, by name
/// @param tasks that have an address in the network, by name
public record NetworkHealth(
    Network network, List<ServiceInNetwork> services, List<TaskInNetwork> tasks) {

  public static final Comparator<NetworkHealth> BY_NAME =
      Comparator.comparing(row -> row.network().name(), NaturalOrder.ORDER);

  /// A service as others in the network find it.
  ///
  /// @param names its own, then its aliases
  /// @param address virtual address that the names lead to; empty: they lead to the tasks
  /// @param backends number of tasks that get new connections
  public record ServiceInNetwork(
      ServiceHealth service, List<String> names, String address, int backends) {
    public ServiceInNetwork {
      names = List.copyOf(names);
    }
  }

  /// @param addresses one for each subnet
  public record TaskInNetwork(TaskHealth task, String addresses) {}

  public NetworkHealth {
    services = List.copyOf(services);
    tasks = List.copyOf(tasks);
  }

  /// @param services of the swarm, by name
  public static NetworkHealth of(Network network, Collection<ServiceHealth> services) {
    var id = network.id();
    var inside = new ArrayList<ServiceInNetwork>();
    var tasks = new ArrayList<TaskInNetwork>();
    for (var row : services) {
      var own = row.tasks().stream().flatMap(task -> inNetwork(task, id)).toList();
      tasks.addAll(own);
      if (row.service().spec().taskTemplate().networkIds().contains(id)) {
        int backends = (int) own.stream().filter(each -> each.task().isRunning()).count();
        inside.add(new ServiceInNetwork(row, names(row, id), virtualIp(row, id), backends));
      }
    }
    return new NetworkHealth(network, inside, tasks);
  }

  private static Stream<TaskInNetwork> inNetwork(TaskHealth task, String id) {
    return task.task().state().isTerminal()
        ? Stream.empty()
        : task.task().networks().stream()
            .filter(attachment -> attachment.network().id().equals(id))
            .map(attachment ->
                new TaskInNetwork(
                    task,
                    String.join(
                        " ",
                        attachment.addresses().stream().map(IpRange::withoutLength).toList())));
  }

  private static List<String> names(ServiceHealth row, String id) {
    var aliases =
        row.service().spec().taskTemplate().networks().stream()
            .filter(target -> target.target().equals(id))
            .map(NetworkTarget::aliases)
            .flatMap(List::stream);
    return Stream.concat(Stream.of(row.name()), aliases).distinct().toList();
  }

  private static String virtualIp(ServiceHealth row, String id) {
    return row.service().endpoint().stream()
        .flatMap(endpoint -> endpoint.virtualIps().stream())
        .filter(ip -> ip.networkId().equals(id))
        .map(ip -> IpRange.withoutLength(ip.address()))
        .findFirst()
        .orElse("");
  }

  /// `10.0.1.0/24`, and the IPv6 subnet if there is one.
  public String subnets() {
    return String.join(" ", network.ipam().configs().stream().map(IpamConfig::subnet).toList());
  }

  /// `encrypted`, `internal`, `attachable`, as far as they apply.
  public List<String> options() {
    var options = new ArrayList<String>();
    if (network.isEncrypted()) {
      options.add("encrypted");
    }
    if (network.spec().isInternal()) {
      options.add("internal");
    }
    if (network.spec().isAttachable()) {
      options.add("attachable");
    }
    return options;
  }
}
