package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.ListContainersCmd;
import com.github.dockerjava.api.exception.ConflictException;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.exception.NotModifiedException;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.api.model.Network.Ipam;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.PlainContainer;
import skep.cluster.engine.EngineNames;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskNetworks.NetworkAddress;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.plan.BridgeNetwork.BridgeSubnet;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.model.TaskSpec.NetworkTarget;
import skep.text.Failures;

/// The swarms' bridge networks on a Docker Engine, and the containers' places in them.
final class DockerNetworks {
  private static final String BRIDGE = "com.docker.network.bridge.name";
  private static final String MTU = "com.docker.network.driver.mtu";
  private static final Pattern BRIDGE_CONFLICT =
      Pattern.compile("conflicts with network (\\p{XDigit}{64})");

  /// Docker's default network, where containers can reach other networks and publish ports.
  private static final NetworkAddress DEFAULT =
      new NetworkAddress("bridge", List.of(), false, List.of());

  /// Length of a container's id as an alias of it.
  private static final int SHORT_ID = 12;

  private final DockerClient client;
  private final String clusterId;
  private Optional<Path> containers = Optional.empty();

  DockerNetworks(DockerClient client, String clusterId) {
    this.client = client;
    this.clusterId = clusterId;
  }

  /// Networks of an earlier swarm are included, so that they are removed: this swarm's may have the
  /// same names, subnets and devices.
  List<BridgeNetwork> list() {
    return client.listNetworksCmd().exec().stream()
        .filter(network -> !networkId(network).isEmpty())
        .map(DockerNetworks::read)
        .toList();
  }

  /// A swarm's id of an engine's network; empty if it is not of a swarm.
  private static String networkId(Network network) {
    var labels = Optional.ofNullable(network.getLabels()).orElse(Map.of());
    return labels.getOrDefault(Labels.NETWORK_ID, "");
  }

  private static BridgeNetwork read(Network network) {
    var options = Optional.ofNullable(network.getOptions()).orElse(Map.of());
    var subnets = new ArrayList<BridgeSubnet>();
    for (var config :
        Optional.ofNullable(network.getIpam().getConfig()).orElse(List.<Ipam.Config>of())) {
      subnets.add(
          new BridgeSubnet(
              config.getSubnet(),
              Objects.requireNonNullElse(config.getGateway(), ""),
              Objects.requireNonNullElse(config.getIpRange(), "")));
    }
    return new BridgeNetwork(
        networkId(network),
        network.getName(),
        options.getOrDefault(BRIDGE, ""),
        subnets,
        Integer.parseInt(options.getOrDefault(MTU, "0")),
        Boolean.TRUE.equals(network.getInternal()),
        Boolean.TRUE.equals(network.isAttachable()),
        new TreeMap<>());
  }

  void create(BridgeNetwork wanted) {
    var labels = new TreeMap<>(wanted.labels());
    labels.put(Labels.SWARM_ID, clusterId);
    labels.put(Labels.NETWORK_ID, wanted.networkId());
    var options = new TreeMap<String, String>();
    options.put(BRIDGE, wanted.bridge());
    options.put(MTU, Integer.toString(wanted.mtu()));
    try {
      client
          .createNetworkCmd()
          .withName(wanted.name())
          .withDriver("bridge")
          .withCheckDuplicate(true)
          .withInternal(wanted.isInternal())
          .withAttachable(wanted.isAttachable())
          .withEnableIpv6(wanted.subnets().stream().anyMatch(at -> at.subnet().contains(":")))
          .withIpam(
              new Ipam()
                  .withConfig(
                      wanted.subnets().stream()
                          .map(at ->
                              new Ipam.Config()
                                  .withSubnet(at.subnet())
                                  .withGateway(at.gateway())
                                  .withIpRange(at.range()))
                          .toList()))
          .withOptions(options)
          .withLabels(labels)
          .exec();
    } catch (ConflictException taken) {
      if (list().stream().noneMatch(known -> known.networkId().equals(wanted.networkId()))) {
        throw EngineException.refused(
            "this node has a network '%s' of its own; remove or rename it"
                .formatted(wanted.name()));
      }
    } catch (DockerException refusal) {
      if (namesHalfWrittenNetwork(refusal)) {
        var dataRoot = Objects.requireNonNull(client.infoCmd().exec().getDockerRootDir());
        throw EngineException.refused(StatusTexts.halfWrittenNetwork(dataRoot));
      }
      throw refusal;
    }
  }

  /// The Engine stores a bridge before its network. After a power cut between the two, the bridge's
  /// name and subnet belong to a network that the API can neither list nor remove.
  private boolean namesHalfWrittenNetwork(DockerException refusal) {
    var other = BRIDGE_CONFLICT.matcher(Failures.message(refusal));
    return other.find()
        && client.listNetworksCmd().exec().stream()
            .noneMatch(network -> network.getId().equals(other.group(1)));
  }

  void remove(BridgeNetwork network) {
    for (var each : client.listNetworksCmd().exec()) {
      if (network.networkId().equals(networkId(each))) {
        try {
          client.removeNetworkCmd(each.getId()).exec();
        } catch (NotFoundException gone) {
          return;
        }
      }
    }
  }

  /// `ofSwarm` and the task's places in the Engine's own networks.
  TaskNetworks withLocal(Task task, TaskNetworks ofSwarm) {
    var all = new ArrayList<>(ofSwarm.attachments());
    for (var use : task.spec().localNetworks()) {
      Network network;
      try {
        network = client.inspectNetworkCmd().withNetworkId(use.target()).exec();
      } catch (NotFoundException _) {
        throw EngineException.refused(
            "this node has no network %1$s; run `docker network create %1$s` there"
                .formatted(use.target()));
      }
      all.add(
          new NetworkAddress(
              use.target(),
              use.fixedAddresses(),
              Boolean.TRUE.equals(network.getInternal()),
              EngineNames.of(task, use.target())));
    }
    return new TaskNetworks(
        all, ofSwarm.dns(), ofSwarm.ownAddress(), ofSwarm.owner(), ofSwarm.hostPorts());
  }

  /// The network in which the container is created: the one that Docker publishes ports by and
  /// routes through, which is the first by name that is not internal, with IPv6 if any has it. A
  /// container that has only internal networks starts in the default network if it publishes a
  /// port.
  private static NetworkAddress first(TaskNetworks networks, boolean isPublished) {
    return networks.attachments().stream()
        .filter(network -> !network.isInternal())
        .min(
            Comparator.comparing((NetworkAddress network) -> ip(network, true).isEmpty())
                .thenComparing(NetworkAddress::network))
        .orElse(isPublished ? DEFAULT : networks.attachments().getFirst());
  }

  static void fill(
      CreateContainerCmd command, TaskSpec spec, TaskNetworks networks, boolean isPublished) {
    var host = Objects.requireNonNull(command.getHostConfig());
    if (networks.owner().isPresent()) {
      // The host name and /etc/hosts are the owner's; Docker refuses others.
      host.withNetworkMode("container:" + networks.owner().get()).withExtraHosts();
      command.withHostName("");
      return;
    }
    if (networks.attachments().isEmpty()) {
      // `host`, `bridge` or `none`; a task is in no other network then.
      spec.networks().stream()
          .filter(NetworkTarget::isPredefined)
          .forEach(own -> host.withNetworkMode(own.target()));
      return;
    }
    var first = first(networks, isPublished);
    host.withNetworkMode(first.network());
    var labels = new TreeMap<>(Objects.requireNonNullElse(command.getLabels(), Map.of()));
    labels.put(Labels.FIRST_NETWORK, first.network());
    labels.remove(Labels.OWN_ADDRESS);
    if (!networks.ownAddress().isEmpty()) {
      labels.put(Labels.OWN_ADDRESS, networks.ownAddress());
    }
    command.withLabels(labels);
    networks.dns().forEach(resolver -> TaskResolver.fill(command, spec, resolver));
    ip(first, false).ifPresent(command::withIpv4Address);
    ip(first, true).ifPresent(command::withIpv6Address);
    if (!first.names().isEmpty()) {
      command.withAliases(first.names());
    }
  }

  /// Starts a task's container, and completes what Docker's API cannot ask for.
  void start(String containerId, HeldOutputs outputs) {
    var created = client.inspectContainerCmd(containerId).exec();
    var resolver = TaskResolver.of(created, this::directory);
    Runnable start = () -> outputs.start(created, () -> startOnce(containerId));
    resolver.ifPresentOrElse(own -> own.during(start), start);
    if (created.getNetworkSettings().getNetworks().size() > 1) {
      BoundAddresses.redirect(client.inspectContainerCmd(containerId).exec());
    }
  }

  private void startOnce(String containerId) {
    try {
      client.startContainerCmd(containerId).exec();
    } catch (NotModifiedException _) {
      // It runs already.
    }
  }

  /// Attaches a container that has not started yet to its other networks. Idempotent.
  void connect(String containerId, TaskNetworks networks, boolean isPublished) {
    if (networks.attachments().isEmpty()) {
      return;
    }
    var first = first(networks, isPublished);
    for (var network : networks.attachments()) {
      if (network.equals(first)) {
        continue;
      }
      var addresses = new ContainerNetwork.Ipam();
      ip(network, false).ifPresent(addresses::withIpv4Address);
      ip(network, true).ifPresent(addresses::withIpv6Address);
      try {
        client
            .connectToNetworkCmd()
            .withContainerId(containerId)
            .withNetworkId(network.network())
            .withContainerNetwork(
                new ContainerNetwork()
                    .withIpamConfig(addresses)
                    .withAliases(network.names().toArray(String[]::new)))
            .exec();
      } catch (DockerException e) {
        if (!Failures.message(e).contains("already exists in network")) {
          throw e;
        }
      }
    }
  }

  private static Optional<String> ip(NetworkAddress network, boolean isV6) {
    return ip(network.ips(), isV6);
  }

  private static Optional<String> ip(List<String> ips, boolean isV6) {
    return ips.stream().filter(ip -> ip.contains(":") == isV6).findFirst();
  }

  /// Containers without this swarm's label in its attachable networks.
  List<PlainContainer> plainContainers() {
    var ids = attachable();
    // The engine is slow to tell this, and the first starting container must not wait for it.
    var _ = directory();
    // A container has its addresses before it counts as running.
    return listed(ids, client.listContainersCmd().withShowAll(true))
        .flatMap(container -> plainContainer(container.getId(), ids).stream())
        .toList();
  }

  /// As {@link #plainContainers}, from the engine's list alone: the engine answers questions about
  /// one container only when its start is over.
  List<PlainContainer> startingContainers() {
    var ids = attachable();
    return listed(ids, client.listContainersCmd().withStatusFilter(List.of("created")))
        .map(container -> startingContainer(container, ids))
        .toList();
  }

  private PlainContainer startingContainer(Container container, SortedMap<String, String> ids) {
    var names = Objects.requireNonNull(container.getNetworkSettings()).getNetworks().keySet();
    var shortId = container.getId().substring(0, SHORT_ID);
    return new PlainContainer(
        container.getId(),
        directory().resolve(container.getId()).resolve("resolv.conf"),
        ids.entrySet().stream()
            .filter(network -> names.contains(network.getKey()))
            .map(
                network -> new AttachedContainer(shortId, network.getValue(), List.of(), List.of()))
            .toList());
  }

  /// Where the engine has its containers' files.
  private synchronized Path directory() {
    if (containers.isEmpty()) {
      containers = Optional.of(Path.of(client.infoCmd().exec().getDockerRootDir(), "containers"));
    }
    return containers.get();
  }

  /// Ids of the swarm's attachable networks, by name.
  private SortedMap<String, String> attachable() {
    var ids = new TreeMap<String, String>();
    list().stream()
        .filter(BridgeNetwork::isAttachable)
        .forEach(network -> ids.put(network.name(), network.networkId()));
    return ids;
  }

  private Stream<Container> listed(SortedMap<String, String> networks, ListContainersCmd list) {
    return networks.isEmpty()
        ? Stream.of()
        : list.withNetworkFilter(networks.keySet()).exec().stream()
            .filter(container -> !clusterId.equals(container.getLabels().get(Labels.SWARM_ID)));
  }

  private Optional<PlainContainer> plainContainer(
      String containerId, SortedMap<String, String> ids) {
    try {
      return plainContainer(client.inspectContainerCmd(containerId).exec(), ids);
    } catch (NotFoundException gone) {
      return Optional.empty();
    }
  }

  /// @param ids of the attachable networks, by name
  private static Optional<PlainContainer> plainContainer(
      InspectContainerResponse container, SortedMap<String, String> ids) {
    var shortId = container.getId().substring(0, SHORT_ID);
    var places = new ArrayList<AttachedContainer>();
    new TreeMap<>(container.getNetworkSettings().getNetworks())
        .forEach((name, place) -> {
          var ips = ips(place);
          var id = ids.get(name);
          if (id != null && !ips.isEmpty()) {
            var names = new LinkedHashSet<String>();
            names.add(container.getName().replaceFirst("^/", ""));
            if (place.getAliases() != null) {
              names.addAll(place.getAliases());
            }
            names.add(Objects.requireNonNullElse(container.getConfig().getHostName(), shortId));
            names.remove(shortId);
            places.add(new AttachedContainer(shortId, id, List.copyOf(names), ips));
          }
        });
    return places.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new PlainContainer(container.getId(), Path.of(container.getResolvConfPath()), places));
  }

  private static List<String> ips(ContainerNetwork place) {
    var ips = new ArrayList<String>();
    if (place.getIpAddress() != null) {
      ips.add(place.getIpAddress());
    }
    if (place.getGlobalIPv6Address() != null) {
      ips.add(place.getGlobalIPv6Address());
    }
    ips.removeIf(String::isEmpty);
    return ips;
  }

  void connect(Connection wanted) {
    requirePlain(wanted.container());
    var addresses = new ContainerNetwork.Ipam();
    ip(wanted.ips(), false).ifPresent(addresses::withIpv4Address);
    ip(wanted.ips(), true).ifPresent(addresses::withIpv6Address);
    client
        .connectToNetworkCmd()
        .withContainerId(wanted.container())
        .withNetworkId(wanted.network())
        .withContainerNetwork(
            new ContainerNetwork()
                .withIpamConfig(addresses)
                .withAliases(wanted.aliases().toArray(String[]::new)))
        .exec();
  }

  void disconnect(Connection connection, boolean isForced) {
    try {
      requirePlain(connection.container());
    } catch (NotFoundException gone) {
      if (!isForced) {
        throw gone;
      }
    }
    client
        .disconnectFromNetworkCmd()
        .withContainerId(connection.container())
        .withNetworkId(connection.network())
        .withForce(isForced)
        .exec();
  }

  private void requirePlain(String container) {
    var labels =
        Objects.requireNonNullElse(
            client.inspectContainerCmd(container).exec().getConfig().getLabels(),
            Map.<String, String>of());
    if (clusterId.equals(labels.get(Labels.SWARM_ID))) {
      throw EngineException.refused(
          "container %s is a task of service %s, whose networks it has"
              .formatted(container, labels.getOrDefault(Labels.SERVICE_NAME, "")));
    }
  }
}
