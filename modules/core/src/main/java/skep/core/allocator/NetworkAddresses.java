package skep.core.allocator;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.UpdateOrder;
import skep.core.overlay.table.ReachedNetworks;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyFacts;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.IpRange;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkMember;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.Service.VirtualIp;
import skep.model.Task;
import skep.model.Task.NetworkAttachment;
import skep.model.TaskSpec;
import skep.spec.StartTimeout;

/// Allocator of addresses in overlay networks during one pass: none is given twice.
///
/// An address is taken until the node of its task has reported the task's end, because an
/// unreachable node keeps its containers. The search for a free address begins after that of the
/// youngest task and wraps around, so no address is used again soon: hosts remember for minutes
/// where an address was.
public final class NetworkAddresses {

  /// Minimum addresses per node for standalone containers in an attachable network.
  private static final int NODE_RANGE = 8;

  private final ClusterState state;
  private final TreeMap<String, List<Pool>> pools = new TreeMap<>();

  /// By network id; empty until it is needed.
  private final Map<String, Users> users = new LinkedHashMap<>();

  NetworkAddresses(ClusterState state) {
    this.state = state;
  }

  /// How many addresses the network has for tasks, virtual addresses and nodes.
  public static long capacity(Network network) {
    return network.ipam().configs().stream()
        .map(config -> new Pool(config, network.spec().isAttachable()))
        .mapToLong(pool ->
            pool.last
                - pool.first
                + 1
                - pool.taken.subSet(pool.first, true, Math.max(pool.first, pool.last), true).size())
        .min()
        .orElse(0);
  }

  /// The free and the taken addresses of one subnet, as numbers within it.
  private static final class Pool {
    private final IpRange subnet;

    /// First and last number for tasks and virtual addresses. Nodes' own addresses are taken from
    /// the top.
    private final long first;

    private final long last;
    private final TreeSet<Long> taken = new TreeSet<>();
    private final TreeSet<Long> fixed = new TreeSet<>();
    private long latest;

    Pool(IpamConfig config, boolean isShared) {
      subnet = IpRange.parse(config.subnet()).orElseThrow();
      var range = IpRange.parse(config.range());
      long from = range.map(part -> subnet.offset(part.address(0))).orElse(0L);
      long size = range.map(IpRange::size).orElse(subnet.size());
      first = Math.max(1, from);
      // The upper half of an attachable network belongs to the nodes.
      last = Math.min(from + (isShared ? size / 2 : size) - 1, subnet.size() - 2);
      latest = first - 1;
      take(config.gateway());
    }

    void take(String address) {
      subnet.offsetIfInside(IpRange.withoutLength(address)).ifPresent(taken::add);
    }

    void reserve(String address) {
      take(address);
      subnet.offsetIfInside(address).ifPresent(fixed::add);
    }

    /// The one of `addresses` that is in this subnet, with its length.
    Optional<String> own(List<String> addresses) {
      return addresses.stream()
          .map(IpRange::withoutLength)
          .filter(subnet::contains)
          .map(address -> address + "/" + subnet.prefixLength())
          .findFirst();
    }

    Optional<String> next() {
      var found = free(latest + 1, last).or(() -> free(first, latest));
      found.ifPresent(number -> {
        taken.add(number);
        latest = number;
      });
      return found.map(number -> subnet.address(number) + "/" + subnet.prefixLength());
    }

    private Optional<Long> free(long from, long to) {
      long number = from;
      for (long each : taken.tailSet(from)) {
        if (each > number) {
          break;
        }
        number++;
      }
      return number <= to ? Optional.of(number) : Optional.empty();
    }

    /// Takes the highest free address, for a node.
    Optional<String> leg() {
      long number = last;
      while (number >= first && taken.contains(number)) {
        number--;
      }
      if (number < first) {
        return Optional.empty();
      }
      taken.add(number);
      return Optional.of(subnet.address(number));
    }

    /// The lowest range of the upper half that no member has; empty if there is none.
    String range(List<String> used) {
      long size = Math.min(2 * NODE_RANGE, Math.max(NODE_RANGE, subnet.size() >> 8));
      for (long from = subnet.size() / 2; from + size <= subnet.size(); from += size) {
        int bits = subnet.isV4() ? 32 : 128;
        var range = subnet.address(from) + "/" + (bits - Long.numberOfTrailingZeros(size));
        if (!used.contains(range) && fixed.subSet(from, from + size).isEmpty()) {
          return range;
        }
      }
      return "";
    }
  }

  /// One virtual address for each network of the service; existing ones are kept, also in the
  /// [ReachedNetworks] of an earlier version.
  ///
  /// This method never turns a balanced address into a task's own address or back, because the ARP
  /// caches of clients would lead to the wrong interface for up to a minute. So a balanced one
  /// stays balanced unless [MemberAddresses] reserves it, and a service that outgrows its task's
  /// address gets a new one.
  ///
  /// @throws NoneFree when a network is full
  List<VirtualIp> virtualIps(Service service) throws NoneFree {
    var ips = new ArrayList<VirtualIp>();
    if (!service.spec().endpointSpec().mode().equals("vip")) {
      return ips;
    }
    boolean isSingle = isSingle(service);
    var known =
        service.endpoint().map(Service.Endpoint::virtualIps).orElse(List.of()).stream()
            .filter(ip -> !ip.isOfTask() || (isSingle && !isLeftBehind(service, ip)))
            .toList();
    Optional<Boolean> ofTask = isSingle ? Optional.of(true) : Optional.empty();
    for (var id : service.spec().taskTemplate().networkIds()) {
      var old = known.stream().filter(ip -> ip.networkId().equals(id)).findFirst();
      var fixed = isSingle ? fixed(service.spec().taskTemplate(), id) : List.<String>of();
      ips.add(
          old.isPresent() && fixed.stream().allMatch(address -> address.contains(":"))
              ? old.get()
              : new VirtualIp(id, next(id, fixed).getFirst(), ofTask));
    }
    var reached = ReachedNetworks.of(state, service).ids();
    for (var ip : known) {
      if (reached.contains(ip.networkId())
          && ips.stream().noneMatch(given -> given.networkId().equals(ip.networkId()))) {
        ips.add(ip);
      }
    }
    return ips;
  }

  private static List<String> fixed(TaskSpec spec, String networkId) {
    return spec.networks().stream()
        .filter(use -> use.target().equals(networkId))
        .flatMap(use -> use.fixedAddresses().stream())
        .toList();
  }

  /// Whether the service never runs two containers at once. In place it also stays on one node,
  /// whose Engine would refuse to start a second container with the same address.
  static boolean isSingle(Service service) {
    var mode = service.spec().mode();
    boolean stopsFirst =
        ServiceCluster.isMember(service)
            || (service.rules().usesEngineNetworks() && UpdateOrder.alwaysStopsFirst(service));
    return stopsFirst
        && !service.labels().containsKey(ComposeLabels.ASKS_VIP)
        && mode.isReplicated()
        && !mode.isJob()
        && mode.replicas() <= 1;
  }

  /// Whether a container on a lost node may still have the address, while its successor starts
  /// elsewhere.
  private boolean isLeftBehind(Service service, VirtualIp ip) {
    return ServiceCluster.isMember(service)
        && state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.isLive() && task.networks().isEmpty())
            .anyMatch(task ->
                last(task, ip.networkId())
                    .filter(last -> addresses(last, ip.networkId()).contains(ip.address()))
                    .filter(last -> hasLeft(task, last))
                    .isPresent());
  }

  /// @param service of the task, with the addresses that this pass has given it
  /// @throws NoneFree when a network is full
  List<NetworkAttachment> attachments(Task task, Optional<Service> service) throws NoneFree {
    var lent = service.filter(NetworkAddresses::isSingle).map(Service::taskAddresses);
    var attachments = new ArrayList<NetworkAttachment>();
    for (var id : task.spec().networkIds()) {
      var own = new ArrayList<>(fixed(task.spec(), id));
      lent.orElse(List.of()).stream()
          .filter(ip -> task.slot() == 1 && ip.networkId().equals(id))
          .forEach(ip -> own.add(ip.address()));
      if (service.filter(ServiceCluster::isMember).isPresent()) {
        own.addAll(inherited(task, id));
      }
      attachments.add(NetworkAttachment.of(id, next(id, own)));
    }
    return attachments;
  }

  /// The addresses of a cluster member's last task, on which the connections of its peers hang.
  /// That task stops first, unless its node is lost. Then only a task that waits for it inherits.
  private List<String> inherited(Task task, String networkId) {
    var all = users().getOrDefault(networkId, new Users());
    var addresses =
        last(task, networkId)
            .filter(last -> !hasLeft(task, last))
            .map(last -> addresses(last, networkId))
            .orElse(List.of())
            .stream()
            .filter(address -> !all.lent.contains(address))
            .toList();
    boolean isFree =
        Collections.disjoint(addresses, all.addresses)
            && all.tasks.stream()
                .filter(other -> !other.state().isTerminal() && !other.name().equals(task.name()))
                .allMatch(other -> Collections.disjoint(addresses, addresses(other, networkId)));
    return isFree ? addresses : List.of();
  }

  /// The newest task of the slot that has an address in the network.
  private Optional<Task> last(Task task, String networkId) {
    return users().getOrDefault(networkId, new Users()).tasks.stream()
        .filter(other -> other.name().equals(task.name()))
        .max(Comparator.comparing(Task::createdAt));
  }

  /// Whether `task` starts without waiting for the lost node of `last`.
  private boolean hasLeft(Task task, Task last) {
    boolean staysOnNode = task.nodeId().isPresent() || StartTimeout.hasData(task.spec());
    return last.nodeId()
        .filter(id -> staysOnNode ? state.node(id).isEmpty() : new CopyFacts(state).isLost(id))
        .isPresent();
  }

  private static List<String> addresses(Task task, String networkId) {
    return task.networks().stream()
        .filter(attachment -> attachment.network().id().equals(networkId))
        .flatMap(attachment -> attachment.addresses().stream())
        .toList();
  }

  /// The addresses of a new member of the network; empty when the network is full.
  Optional<NetworkMember> member(Network network) {
    var legs = new ArrayList<String>();
    var ranges = new ArrayList<String>();
    var used = network.members().values().stream().flatMap(m -> m.ranges().stream()).toList();
    for (var pool : pools(network.id())) {
      pool.leg().ifPresent(legs::add);
      if (network.spec().isAttachable()) {
        ranges.add(pool.range(used));
      }
    }
    return legs.isEmpty() ? Optional.empty() : Optional.of(new NetworkMember(legs, ranges));
  }

  /// One address in each subnet of the network.
  ///
  /// @param given addresses to use; of several in one subnet, the first
  private List<String> next(String networkId, List<String> given) throws NoneFree {
    var network = state.object(Network.KIND, networkId);
    if (network.isEmpty()) {
      throw new NoneFree("network " + networkId + " does not exist any more");
    }
    var addresses = new ArrayList<String>();
    for (var pool : pools(networkId)) {
      var next = pool.own(given).or(pool::next);
      if (next.isEmpty()) {
        throw new NoneFree(
            "network %s has no free address in %s"
                .formatted(network.get().name(), pool.subnet.toString()));
      }
      addresses.add(next.get());
    }
    return addresses;
  }

  private List<Pool> pools(String networkId) {
    return pools.computeIfAbsent(networkId, this::read);
  }

  private List<Pool> read(String networkId) {
    var network = state.object(Network.KIND, networkId).orElseThrow();
    var found =
        network.ipam().configs().stream()
            .map(config -> new Pool(config, network.spec().isAttachable()))
            .toList();
    network.members().values().stream()
        .flatMap(member -> member.legs().stream())
        .forEach(leg -> found.forEach(pool -> pool.take(leg)));
    var own = users().getOrDefault(networkId, new Users());
    own.addresses.forEach(address -> found.forEach(pool -> pool.take(address)));
    var reserved = network.labels().getOrDefault(ComposeLabels.RESERVED, "").split(",", -1);
    own.fixed.addAll(List.of(reserved));
    own.fixed.forEach(address -> found.forEach(pool -> pool.reserve(address)));
    own.tasks.sort(
        Comparator.comparing(Task::createdAt)
            .thenComparing(Task::version, Comparator.comparingLong(Version::index)));
    own.tasks.forEach(task -> take(task, networkId, found, own.lent));
    return found;
  }

  /// What has addresses in one network.
  private static final class Users {
    /// The addresses of services, and of containers that are not tasks.
    private final List<String> addresses = new ArrayList<>();

    /// Those of services that their tasks have. They say nothing about where the search stands.
    private final Set<String> lent = new TreeSet<>();

    private final List<String> fixed = new ArrayList<>();

    private final List<Task> tasks = new ArrayList<>();
  }

  /// Reads the state once for all networks: the failure of a node concerns many in one pass.
  private Map<String, Users> users() {
    if (!users.isEmpty()) {
      return users;
    }
    for (var node : state.nodes().values()) {
      for (var container : node.attachedContainers()) {
        usersOf(container.networkId()).addresses.addAll(container.ips());
      }
    }
    for (var service : state.services().values()) {
      for (var ip : service.endpoint().map(Service.Endpoint::virtualIps).orElse(List.of())) {
        usersOf(ip.networkId()).addresses.add(ip.address());
      }
      // A rollback needs the address of the previous version.
      Stream.concat(Stream.of(service.spec()), service.previousSpec().stream())
          .flatMap(spec -> spec.taskTemplate().networks().stream())
          .forEach(use -> usersOf(use.target()).fixed.addAll(use.fixedAddresses()));
      service.taskAddresses().forEach(ip -> usersOf(ip.networkId()).lent.add(ip.address()));
    }
    for (var removed : state.all(RemovedService.KIND).values()) {
      removed.virtualIps().forEach(ip -> usersOf(ip.networkId()).addresses.add(ip.address()));
    }
    for (var task : state.tasks().values()) {
      for (var attachment : task.networks()) {
        usersOf(attachment.network().id()).tasks.add(task);
      }
    }
    return users;
  }

  private Users usersOf(String networkId) {
    return users.computeIfAbsent(networkId, _ -> new Users());
  }

  /// A member of a cluster keeps its address between its tasks, so that says nothing about where
  /// the search stands.
  private void take(Task task, String networkId, List<Pool> pools, Set<String> lent) {
    boolean isMember = state.service(task.serviceId()).filter(ServiceCluster::isMember).isPresent();
    for (var address : addresses(task, networkId)) {
      for (var pool : pools) {
        var number = pool.subnet.offsetIfInside(IpRange.withoutLength(address));
        if (number.isPresent() && !lent.contains(address)) {
          pool.latest = isMember ? pool.latest : number.getAsLong();
          if (isMember || !task.state().isTerminal()) {
            pool.taken.add(number.getAsLong());
          }
        }
      }
    }
  }

  /// A network has no address left.
  static final class NoneFree extends Exception {
    private static final long serialVersionUID = 1;

    NoneFree(String message) {
      super(message);
    }
  }
}
