package skep.core.overlay.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.overlay.table.OverlayTable.OverlayContainer;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlaySettings;
import skep.core.overlay.table.OverlayTable.OverlaySubnet;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.core.store.TaskHostnames;
import skep.model.Cluster;
import skep.model.ComposeLabels;
import skep.model.HostRouting;
import skep.model.IpRange;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.Service.VirtualIp;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.TunnelUse;
import skep.spec.NetworkMtu;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;

/// Computes the parts of the table of overlay networks from the state. The tasks of a service are
/// chosen as for published ports.
public final class OverlayRouter {

  /// Length of a container's id in its hostname.
  private static final int SHORT_ID = 12;

  private OverlayRouter() {}

  /// The whole table, with version 0.
  public static OverlayTable table(ClusterState state) {
    var services = new TreeMap<String, List<OverlayService>>();
    for (var serviceId : serviceIds(state)) {
      places(state, serviceId)
          .forEach((id, place) -> services.computeIfAbsent(id, _ -> new ArrayList<>()).add(place));
    }
    return new OverlayTable(
        0,
        nodes(state),
        state.all(Network.KIND).values().stream()
            .map(each -> network(state, each, services.getOrDefault(each.id(), List.of())))
            .toList());
  }

  /// The services that may have [#places].
  public static SortedSet<String> serviceIds(ClusterState state) {
    var ids = new TreeSet<>(state.services().keySet());
    ids.addAll(state.all(RemovedService.KIND).keySet());
    return ids;
  }

  /// The nodes that other nodes can reach.
  public static List<OverlayNode> nodes(ClusterState state) {
    int mtu =
        state.usesTunnel(TunnelUse.IDLE)
            ? NetworkMtu.underlay(state.nodes().values()) - NetworkMtu.WIREGUARD
            : 0;
    return state.nodes().values().stream()
        .map(node ->
            new OverlayNode(
                node.id(),
                node.dataPathAddress(),
                node.number(),
                node.description().dataPath().map(NodeDescription.DataPath::tunnelKey).orElse(""),
                mtu,
                sources(node),
                node.address(),
                mtu > 0 && state.cluster().filter(TunnelSwitch::isPending).isPresent()))
        .filter(node -> !node.address().isEmpty())
        .toList();
  }

  /// Behind NAT, a node's packets come from its private address for some peers and from its public
  /// one for others.
  private static List<String> sources(Node node) {
    var sources = new ArrayList<>(node.labelledAddresses());
    // A data path address keeps the networks off the link of the control traffic.
    if (node.dataPathAddress().equals(node.address())) {
      sources.add(node.status().addr());
      sources.addAll(HostRouting.of(node).sources());
    }
    var address = IpRange.canonical(node.dataPathAddress());
    return sources.stream()
        .filter(source -> !source.contains("/") && IpRange.parse(source).isPresent())
        .map(IpRange::canonical)
        .filter(source -> !source.equals(address))
        .distinct()
        .sorted()
        .toList();
  }

  /// A service as it is in each of its networks, by network id; empty if there is no such service.
  public static SortedMap<String, OverlayService> places(ClusterState state, String serviceId) {
    var places = new TreeMap<String, OverlayService>();
    var service = state.service(serviceId).or(() -> removed(state, serviceId));
    if (service.isEmpty()) {
      return places;
    }
    var networks = ReachedNetworks.of(state, service.get());
    var ids = networks.ids();
    if (!ids.isEmpty()) {
      var tasks = Tasks.of(state, service.get());
      ids.forEach(id -> places.put(id, service(id, service.get(), networks.aliasesIn(id), tasks)));
    }
    return places;
  }

  /// A removed service keeps its names while its dependents may still use one of its tasks.
  private static Optional<Service> removed(ClusterState state, String serviceId) {
    return state
        .object(RemovedService.KIND, serviceId)
        .flatMap(removed ->
            state.tasksOfService(serviceId).values().stream()
                .filter(
                    task -> task.state() == TaskState.STARTING || task.state() == TaskState.RUNNING)
                .max(Comparator.comparing(Task::isLive).thenComparing(Task::createdAt))
                .map(removed::asService));
  }

  /// The tasks of a service that have a container. A live task on a Down node is `waiting`, and the
  /// other tasks of that node are left out. A live task on a node that is only cut off from the
  /// leader counts like a task on a working node.
  ///
  /// @param withheld see [OverlayService#withheld]
  private record Tasks(
      List<NamedTask> serving,
      List<NamedTask> starting,
      List<NamedTask> stopping,
      List<NamedTask> waiting,
      List<Task> withheld) {
    static Tasks of(ClusterState state, Service service) {
      // A canary counts as starting, so the service's name does not lead to it.
      var trusted = new ArrayList<>(state.tasksOfService(service.id()).values());
      trusted.removeAll(IngressRouter.canaries(state, service));
      var ready = IngressRouter.serving(state, trusted);
      var serving = new TreeSet<>(ready.stream().map(Task::id).toList());
      var tasks =
          new Tasks(
              new ArrayList<>(),
              new ArrayList<>(),
              new ArrayList<>(),
              new ArrayList<>(),
              IngressRouter.withheld(ready));
      for (var task : state.tasksOfService(service.id()).values()) {
        if (task.containerState() == TaskState.STARTING
            || task.containerState() == TaskState.RUNNING
            || task.isStartedByHand()) {
          var node = task.nodeId().flatMap(state::node);
          if (node.isEmpty()) {
            continue;
          }
          if (node.get().status().state() != NodeState.DOWN || IngressRouter.isKept(state, task)) {
            var hostname = hostname(TaskHostnames.applied(state, task), service, node.get());
            tasks.listOf(task, serving.contains(task.id())).add(new NamedTask(task, hostname));
          } else if (task.isLive()) {
            tasks.waiting().add(new NamedTask(task, ""));
          }
        }
      }
      return tasks;
    }

    private List<NamedTask> listOf(Task task, boolean isServing) {
      if (isServing) {
        return serving;
      }
      return task.desiredState().compareTo(TaskState.COMPLETE) > 0 ? stopping : starting;
    }
  }

  private record NamedTask(Task task, String hostname) {}

  /// As the task's node expands it.
  private static String hostname(Task task, Service service, Node node) {
    var given = task.spec().containerSpec().hostname();
    if (!given.contains("{{")) {
      return given;
    }
    try {
      return new TaskTemplate(task.withServiceLabels(service.labels()), node.description())
          .apply(given);
    } catch (TemplateException _) {
      return ""; // its node rejects the task and says why
    }
  }

  /// @param services those with the network
  public static OverlayNetwork network(
      ClusterState state, Network network, Collection<OverlayService> services) {
    var members = new ArrayList<OverlayMember>();
    network
        .members()
        .forEach(
            (id, member) -> members.add(new OverlayMember(id, member.legs(), member.ranges())));
    var key = Optional.ofNullable(network.labels().get(ComposeLabels.NETWORK_KEY));
    return new OverlayNetwork(
        network.id(),
        new OverlaySettings(
            network.name(),
            network.vxlanId(),
            network.ipam().configs().stream()
                .map(config -> new OverlaySubnet(config.subnet(), config.gateway()))
                .toList(),
            NetworkMtu.of(network, network.isEncrypted(), state.nodes().values()),
            network.spec().isInternal(),
            network.spec().isAttachable(),
            state.encrypts(network),
            state.cluster().map(Cluster::dataPathPort).orElse(0),
            network.storedMtu().isPresent(),
            network.avoidsRoutes(),
            key.isPresent() ? Optional.of(network.stack()) : Optional.empty(),
            key),
        members,
        List.copyOf(services),
        containers(state, network.id()));
  }

  private static List<OverlayContainer> containers(ClusterState state, String networkId) {
    return state.nodes().values().stream()
        .flatMap(node ->
            node.attachedContainers().stream()
                .filter(container -> container.networkId().equals(networkId))
                .map(container ->
                    new OverlayContainer(
                        container.id(), node.id(), container.names(), container.ips())))
        .toList();
  }

  private static OverlayService service(
      String network, Service service, List<String> aliases, Tasks tasks) {
    return new OverlayService(
        service.id(),
        service.name(),
        aliases,
        service.endpoint().stream()
            .flatMap(endpoint -> endpoint.virtualIps().stream())
            .filter(ip -> ip.networkId().equals(network) && isBalanced(ip, service, tasks))
            .map(VirtualIp::address)
            .map(IpRange::withoutLength)
            .toList(),
        tasks(tasks.serving(), network),
        service.stack(),
        starting(network, service, tasks),
        tasks(tasks.stopping(), network),
        service.rules().hasStableNames(),
        tasks(tasks.waiting(), network),
        tasks.withheld().stream().map(Task::id).toList());
  }

  /// A member's virtual address that is reserved for its next task is balanced while an earlier
  /// task with another address serves or starts.
  private static boolean isBalanced(VirtualIp ip, Service service, Tasks tasks) {
    var running =
        Stream.concat(tasks.serving().stream(), tasks.starting().stream())
            .map(NamedTask::task)
            .toList();
    return !ip.isOfTask()
        || (ServiceCluster.isMember(service)
            && !running.isEmpty()
            && running.stream().allMatch(task -> ip.isLackedBy(task)));
  }

  /// Between two containers, a stand-in has the address that the next one gets. So the name always
  /// resolves, as with a virtual address, and clients that look it up only once can start.
  private static List<OverlayTask> starting(String network, Service service, Tasks tasks) {
    var starting = tasks(tasks.starting(), network);
    if (!starting.isEmpty() || !tasks(tasks.serving(), network).isEmpty()) {
      return starting;
    }
    return service.taskAddresses().stream()
        .filter(ip -> ip.networkId().equals(network))
        .map(ip -> List.of(IpRange.withoutLength(ip.address())))
        .map(ips -> new OverlayTask(service.id(), "1", "", ips, ""))
        .toList();
  }

  /// See {@link OverlayTask#slot}.
  public static String slot(Task task) {
    return task.slot() > 0 ? String.valueOf(task.slot()) : task.nodeId().orElse("");
  }

  private static List<OverlayTask> tasks(List<NamedTask> tasks, String network) {
    return tasks.stream()
        .flatMap(each -> task(each.task(), each.hostname(), network).stream())
        .toList();
  }

  private static List<OverlayTask> task(Task task, String hostname, String network) {
    var container = task.status().containerStatus().map(ContainerStatus::containerId).orElse("");
    return task.networks().stream()
        .filter(attachment -> attachment.network().id().equals(network))
        .map(attachment ->
            new OverlayTask(
                task.id(),
                slot(task),
                container.substring(0, Math.min(SHORT_ID, container.length())),
                attachment.addresses().stream().map(IpRange::withoutLength).toList(),
                hostname))
        .toList();
  }
}
