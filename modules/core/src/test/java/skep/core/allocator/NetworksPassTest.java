package skep.core.allocator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import skep.core.overlay.plan.NodeNetworks;
import skep.core.overlay.plan.OverlayPlan;
import skep.core.overlay.plan.Underlay;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.reconcile.World;
import skep.core.store.StoredObjects;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkSpec;
import skep.model.NodeDescription;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task.TaskState;

/// Which addresses services, tasks and nodes get in overlay networks, and what nodes are sent.
class NetworksPassTest {
  private final World world = new World().nodes("n1", "n2");

  private static final IpamConfig V4 = new IpamConfig("10.0.6.0/24", "", "10.0.6.1");
  private static final IpamConfig V6 = new IpamConfig("fd00:6::/64", "", "fd00:6::1");

  private static NetworkSpec attachable() {
    return ModelJson.read(NetworkSpec.class, "{\"Name\":\"six\",\"Attachable\":true}");
  }

  private List<String> addresses(String service) {
    return world.state().tasksOfService(service).values().stream()
        .filter(task -> !task.state().isTerminal())
        .flatMap(task -> task.networks().stream())
        .flatMap(attachment -> attachment.addresses().stream())
        .toList();
  }

  private OverlayNetwork table(String network) {
    return OverlayRouter.table(world.state()).network(network).orElseThrow();
  }

  @Test
  void a_service_gets_a_virtual_address_its_tasks_one_each_and_their_nodes_a_leg() {
    world.network("app", "10.0.1.0/24", false);
    world.service(World.in("app", "web", 2));
    world.settle();
    world.run();
    world.settle();

    var network = table("app");
    assertThat(addresses("web")).containsExactly("10.0.1.3/24", "10.0.1.4/24");
    assertThat(network.members()).map(member -> member.nodeId()).containsExactly("n1", "n2");
    assertThat(network.members())
        .flatExtracting(member -> member.legs())
        .containsExactly("10.0.1.254", "10.0.1.253");
    assertThat(network.settings().mtu()).isEqualTo(1450);
    var service = network.services().getFirst();
    assertThat(service.virtualIps()).containsExactly("10.0.1.2");
    assertThat(service.aliases()).containsExactly("alias");
    assertThat(service.tasks())
        .flatExtracting(task -> task.ips())
        .containsExactly("10.0.1.3", "10.0.1.4");
    assertThat(world.state().nodes().values())
        .extracting(node -> node.number())
        .containsExactly(1, 2);
    assertThat(world.reconcileAll()).isEmpty();
  }

  @Test
  void an_address_comes_back_last_and_not_before_its_task_has_ended() {
    world.network("app", "10.0.1.0/28", false);
    world.service(World.in("app", "web", 1));
    world.settle();
    world.run();
    var seen = new ArrayList<>(addresses("web"));
    for (int i = 0; i < 9; i++) {
      world.template("web", template -> template.withForceUpdate(template.forceUpdate() + 1));
      world.settle();
      assertThat(new TreeSet<>(addresses("web"))).hasSameSizeAs(addresses("web"));
      world.run();
      world.settle();
      seen.add(addresses("web").getLast());
    }

    assertThat(new TreeSet<>(seen)).hasSizeGreaterThan(8);
  }

  @Test
  void a_task_that_finds_the_network_full_says_so_and_starts_when_an_address_is_free() {
    world.network("app", "10.0.1.0/29", false);
    world.service(World.in("app", "web", 6));
    world.settle();

    var waiting =
        world.state().tasks().values().stream()
            .filter(task -> task.state() == TaskState.NEW)
            .toList();
    assertThat(waiting)
        .isNotEmpty()
        .allSatisfy(task ->
            assertThat(task.status().err())
                .isEqualTo("network app has no free address in 10.0.1.0/29"));
    assertThat(new TreeSet<>(addresses("web"))).hasSameSizeAs(addresses("web"));
  }

  @Test
  void an_encrypted_network_is_on_nodes_with_a_key() {
    world.network("vault", "10.0.1.0/24", false, new TreeMap<>(Map.of("encrypted", "")));
    world.service(World.in("vault", "db", 1));
    world.settle();
    assertThat(world.state().tasks().values())
        .allSatisfy(task ->
            assertThat(task.status().err())
                .contains("(install wireguard-tools, or see skep status) on 2 nodes"));

    var node = world.state().node("n2").orElseThrow();
    var able =
        Optional.of(
            new NodeDescription.DataPath(
                "", 1500, "key2=", List.of(), false, false, Optional.empty(), Optional.empty()));
    world.put(node.withDescription(node.description().withDataPath(able)));
    world.settle();

    assertThat(table("vault").members()).map(member -> member.nodeId()).containsExactly("n2");
    assertThat(table("vault").settings().mtu()).isEqualTo(1370);
  }

  @Test
  void with_dnsrr_there_is_no_virtual_address() {
    world.network("app", "10.0.1.0/24", false);
    world.service(World.in("app", "web", 1).withEndpointSpec(new EndpointSpec("dnsrr", List.of())));
    world.settle();

    assertThat(table("app").services().getFirst().virtualIps()).isEmpty();
    assertThat(addresses("web")).containsExactly("10.0.1.2/24");
  }

  @Test
  void packets_go_to_the_port_of_the_swarm() {
    world.network("app", "10.0.1.0/24", true);
    world.put(StoredObjects.cluster().withDataPathPort(7789));
    world.settle();

    var nothing = NodeNetworks.parse(List.of(), "", "", "", "");
    var plan = OverlayPlan.of(OverlayRouter.table(world.state()), "n1", nothing, Underlay.UNKNOWN);
    assertThat(plan.toString()).contains("dstport 7789");
    assertThat(plan.rules().orElseThrow().text()).contains("udp dport != 7789 accept");
  }

  @Test
  void every_node_has_an_attachable_network_with_a_range_of_its_own() {
    world.network("shared", "10.0.1.0/24", true);
    world.settle();
    world.nodes("n3");
    world.settle();

    assertThat(table("shared").members())
        .flatExtracting(member -> member.ranges())
        .containsExactly("10.0.1.128/29", "10.0.1.136/29", "10.0.1.144/29");
    assertThat(table("shared").members())
        .flatExtracting(member -> member.legs())
        .containsExactly("10.0.1.127", "10.0.1.126", "10.0.1.125");
  }

  @Test
  void a_node_has_ipv6_addresses_for_containers_too() {
    var network = Network.created("six", world.now(), attachable(), 10_002, List.of(V4, V6));
    world.put(network);
    world.settle();

    assertThat(table("six").members())
        .flatExtracting(member -> member.ranges())
        .containsExactly(
            "10.0.6.128/29", "fd00:6::2000:0:0:0/124", "10.0.6.136/29", "fd00:6::2000:0:0:10/124");
  }

  @Test
  void a_node_without_tasks_gives_the_network_back() {
    world.network("app", "10.0.1.0/24", false);
    world.service(World.in("app", "web", 2));
    world.settle();
    world.run();
    world.scale("web", 0);
    world.settle();
    assertThat(table("app").members()).hasSize(2);
    world.run();

    assertThat(table("app").members()).isEmpty();
  }
}
