package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.overlay.plan.NodeNetworks;
import skep.core.overlay.plan.OverlayPlan;
import skep.core.overlay.plan.Underlay;
import skep.core.overlay.table.OverlayRouter;
import skep.core.reconcile.World;
import skep.core.store.StoredObjects;
import skep.health.NetworkWarnings;
import skep.health.NetworkWarnings.NetworkWarning;
import skep.model.AddressPool;
import skep.model.ClusterSpec;
import skep.model.HostRouting;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkMember;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.NodeDescription.DataPath;
import skep.model.TunnelUse;

/// What the leader makes of the MTUs, routes and addresses that nodes report.
class NetworkUnderlayTest {
  private static final String SUBNET = ",\"IPAMOptions\":{\"Configs\":[{\"Subnet\":\"%s\"}]}";
  private static final String OPTION =
      ",\"DriverConfiguration\":{\"Name\":\"overlay\",\"Options\":{\"%s\":\"%s\"}}";

  private final World world = new World().nodes("n1");

  NetworkUnderlayTest() {
    var clear =
        ClusterSpec.defaults()
            .withLabels(new TreeMap<>(Map.of(ClusterSpec.ENCRYPT_LABEL, "false")));
    world.put(StoredObjects.cluster().withSpec(clear).withAddressPool(AddressPool.DEFAULT));
  }

  private static Node node(int mtu, HostRouting routing) {
    var node = World.node("n2");
    var path =
        new DataPath("", mtu, "", List.of(), false, false, Optional.of(routing), Optional.empty());
    return node.withDescription(node.description().withDataPath(Optional.of(path)));
  }

  private static HostRouting routes(String routes) {
    return new HostRouting(List.of(routes.split(" ")), List.of(), new TreeMap<>(), List.of());
  }

  private static Node manager(Node node, String address) {
    return node.withManagerStatus(Optional.of(ManagerStatus.of(address + ":2377", "r", "")));
  }

  private static NetworkSpec spec(String fields) {
    return ModelJson.read(
        NetworkSpec.class, "{\"Name\":\"app\",\"Attachable\":true" + fields + "}");
  }

  private Network create(String fields) {
    world.put(new NetworkRules(world.state()).created("app", world.now(), spec(fields), List.of()));
    return stored();
  }

  private Network stored() {
    world.settle();
    return world.state().object(Network.KIND, "app").orElseThrow();
  }

  private List<String> warnings() {
    world.settle();
    return NetworkWarnings.of(
            world.state().nodes().values(),
            world.state().all(Network.KIND).values(),
            TunnelUse.NONE)
        .stream()
        .map(NetworkWarning::text)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "1500,plain,1450",
    "9001,plain,1450",
    "0,plain,1450",
    "1280,plain,1230",
    "1280,encrypted,1150",
    "1280,ipv6,1280",
    "1280,1400,1400"
  })
  void a_new_network_fits_all_nodes(int underlay, String kind, int mtu) {
    world.put(node(underlay, HostRouting.UNKNOWN));
    var fields =
        switch (kind) {
          case "plain" -> "";
          case "encrypted" -> OPTION.formatted(kind, "");
          case "ipv6" -> SUBNET.formatted("fd00:1::/64");
          default -> OPTION.formatted(Network.MTU, kind);
        };

    assertThat(create(fields).storedMtu()).contains(mtu);
  }

  @Test
  void a_new_network_leaves_room_for_the_tunnel_unless_encryption_is_off() {
    world.put(StoredObjects.cluster(), node(1500, HostRouting.UNKNOWN));

    assertThat(create("").storedMtu()).contains(1370);
  }

  @Test
  void a_subnet_is_chosen_again_only_when_no_node_has_its_network() {
    var first = create("").ipam().configs();
    var subnet = first.getFirst().subnet();
    world.put(node(1500, new HostRouting(List.of(), List.of(), new TreeMap<>(), List.of(subnet))));
    world.remove(Network.KIND, "app");
    assertThat(create("").ipam().configs()).isNotEqualTo(first);
    world.remove(Network.KIND, "app");
    assertThat(create(SUBNET.formatted(subnet)).ipam().configs()).isEqualTo(first);
    world.remove(Network.KIND, "app");
    world.put(node(1500, HostRouting.UNKNOWN));
    assertThat(create("").ipam().configs()).isEqualTo(first);
  }

  @Test
  void an_mtu_too_small_for_ipv6_is_refused() {
    assertThatThrownBy(
            () -> create(SUBNET.formatted("fd00:1::/64") + OPTION.formatted(Network.MTU, 1200)))
        .hasMessageContaining("IPv6 needs at least 1280");
  }

  @Test
  void a_node_that_joins_later_changes_no_network_and_is_named() {
    create("");
    assertThat(warnings()).isEmpty();
    var before = OverlayRouter.table(world.state()).networks().getFirst().settings();

    world.put(node(1280, routes("10.0.0.0/8")));

    assertThat(warnings())
        .satisfiesExactly(
            text ->
                assertThat(text).contains("app has MTU 1450, but the routes of n2 carry only 1230"),
            text -> assertThat(text).contains("overlaps the route to 10.0.0.0/8 of n2"));
    assertThat(OverlayRouter.table(world.state()).networks().getFirst().settings())
        .isEqualTo(before);
  }

  /// The network of the kind `earlier` has no stored MTU. The leader has given one to `upgraded`.
  @ParameterizedTest
  @CsvSource({
    "new,false,'that node refuses the network, so tasks cannot start, move or fail over there'",
    "new,true,'that host cannot reach both, and refuses the network whenever it has to create it'",
    "earlier,false,that host cannot reach both once it runs a task of the network",
    "upgraded,false,that host cannot reach both once it runs a task of the network",
    "upgraded,true,that host cannot reach both",
    "allowed,false,",
    "allowed,true,"
  })
  void a_later_route_is_named_on_every_node_with_what_the_node_does(
      String kind, boolean isMember, String effect) {
    var created =
        create(kind.equals("allowed") ? OPTION.formatted(Network.ALLOW_ROUTE_OVERLAP, "") : "");
    var network =
        switch (kind) {
          case "earlier" -> created.withDriver(spec("").driver());
          case "upgraded" -> created.withDriverOption(Network.ALLOW_ROUTE_OVERLAP, "");
          default -> created;
        };
    var joined =
        network.withMembers(
            new TreeMap<>(Map.of("n2", new NetworkMember(List.of("10.236.0.126"), List.of()))));
    var node = node(1500, routes("10.0.0.0/8"));
    world.put(node, joined);

    var warnings =
        NetworkWarnings.of(
            List.of(World.node("n3"), node), List.of(isMember ? joined : network), TunnelUse.NONE);
    var plan =
        OverlayPlan.of(
            OverlayRouter.table(world.state()),
            "n2",
            NodeNetworks.parse(List.of(), "", "", "", ""),
            new Underlay(1500, List.of(), List.of("10.0.0.0/8"), true));

    var overlap = "network app (10.236.0.0/24) overlaps the route to 10.0.0.0/8 of n2: ";
    assertThat(warnings.stream().map(NetworkWarning::text).toList())
        .isEqualTo(effect == null ? List.of() : List.of(overlap + effect));
    assertThat(plan.toString().contains("would hide this node's route"))
        .isEqualTo(effect != null && effect.contains("refuses"));
  }

  @Test
  void a_network_of_an_earlier_version_gets_the_mtu_of_its_containers() {
    var subnets = List.of(new IpamConfig("10.0.1.0/24", "", "10.0.1.1"));
    var members = new TreeMap<>(Map.of("n2", new NetworkMember(List.of("10.0.1.126"), List.of())));
    world.put(
        World.node("n2"),
        Network.created("app", world.now(), spec(""), 10_001, subnets).withMembers(members));
    assertThat(stored().storedMtu()).isEmpty();

    world.put(
        node(
            1500,
            new HostRouting(List.of(), List.of(), new TreeMap<>(Map.of("app", 1370)), List.of())));

    assertThat(stored().storedMtu()).contains(1370);
    assertThat(stored().ipam().configs()).isEqualTo(subnets);
    assertThat(stored().avoidsRoutes()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/16,10.236.0.0/24",
    "10.236.0.9/32,10.236.1.0/24",
    "10.236.0.0/16 10.237.0.0/23,10.237.2.0/24",
    "10.0.0.0/8,172.16.128.0/24"
  })
  void a_chosen_subnet_avoids_the_routes_of_all_nodes(String routes, String subnet) {
    world.put(node(1500, routes(routes)));

    assertThat(create("").ipam().configs().getFirst().subnet()).isEqualTo(subnet);
  }

  @Test
  void a_routed_subnet_is_refused_unless_the_user_allows_it() {
    world.put(node(1500, routes("10.0.0.0/8 172.16.0.0/12")));
    var subnet = SUBNET.formatted("10.5.0.0/24");

    assertThatThrownBy(() -> create("")).hasMessageContaining("no free subnet");
    assertThatThrownBy(() -> create(subnet))
        .hasMessageContaining("10.5.0.0/24 overlaps the route to 10.0.0.0/8 of node n2");
    assertThat(create(subnet + OPTION.formatted(Network.ALLOW_ROUTE_OVERLAP, "")).avoidsRoutes())
        .isFalse();
    assertThat(warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0,10.236.0.0/14 172.16.128.0/17", "16,10.236.0.0/14", "12,10.0.0.0/8"})
  void the_default_pool_has_room_for_every_subnet_size(int size, String ranges) {
    assertThat(AddressPool.initial(List.of(), size).ranges()).containsExactly(ranges.split(" "));
  }

  @Test
  void only_addresses_get_from_a_report_into_the_rules_of_other_nodes() {
    var sources = List.of("10.9.0.2", "0.0.0.0/0", "} accept", "10.0.0.1");
    world.put(node(1500, new HostRouting(List.of(), sources, new TreeMap<>(), List.of())));

    assertThat(OverlayRouter.nodes(world.state()).getLast().sources()).containsExactly("10.9.0.2");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.2,10.0.0.2,0",
    "10.0.0.2,203.0.113.2,0",
    "203.0.113.2,203.0.113.2,0",
    "203.0.113.2,203.0.113.9,1",
    "10.0.0.9,10.0.0.2,1"
  })
  void a_manager_that_is_not_where_it_advertises_is_named(
      String advertised, String seen, int count) {
    var node = manager(World.node("n2"), advertised);
    world.put(
        node.withStatus(node.status().withAddr(seen))
            .withDescription(node.description().withAddresses(List.of("10.0.0.2/24"))));

    assertThat(warnings()).hasSize(count);
  }
}
