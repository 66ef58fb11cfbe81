package skep.core.overlay.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.OverlayTable.OverlaySettings;
import skep.core.overlay.table.OverlayTable.OverlaySubnet;

class OverlayPlanTest {
  private static final Underlay ETHERNET = new Underlay(1500, List.of(), List.of(), true);
  private static final String HOST =
      "2: eth0    inet 192.0.2.1/24 brd 192.0.2.255 scope global eth0";

  /// The network app, which is on the first `members` nodes.
  private static OverlayTable table(int members) {
    return table(members, false);
  }

  private static OverlayTable table(int members, boolean isEncrypted) {
    var nodes = new ArrayList<OverlayNode>();
    var in = new ArrayList<OverlayMember>();
    for (int i = 1; i <= members; i++) {
      nodes.add(
          new OverlayNode(
              "n" + i,
              "192.0.2." + i,
              i,
              isEncrypted ? "key" + i + "=" : "",
              0,
              List.of(),
              "",
              false));
      in.add(new OverlayMember("n" + i, List.of("10.0.1.25" + (5 - i)), List.of()));
    }
    var settings =
        new OverlaySettings(
            "app",
            4097,
            List.of(new OverlaySubnet("10.0.1.0/24", "10.0.1.1")),
            isEncrypted ? 1370 : 1450,
            false,
            false,
            isEncrypted,
            4789,
            true,
            true,
            Optional.empty(),
            Optional.empty());
    return new OverlayTable(
        1, nodes, List.of(new OverlayNetwork("net1", settings, in, List.of(), List.of())));
  }

  private static NodeNetworks nothing(String host) {
    return NodeNetworks.parse(List.of(), host, "", "", "");
  }

  /// What the node has once the plan for `members` was carried out.
  private static NodeNetworks built(int members) {
    var links =
        """
        5: skx-4097: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1450 qdisc noqueue master sk-4097 state \
        UNKNOWN \\    link/ether 2a:e2:bd:be:d9:67 \\    vxlan id 4097 local 192.0.2.1 srcport 0 0 \
        dstport 4789 ttl auto ageing 300 \\    bridge_slave state forwarding
        6: skl-4097@if2: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1450 qdisc noqueue master sk-4097 \
        state UP \\    link/ether 6e:d5:c1:05:ef:18 link-netns skep
        """;
    var fdb = new StringBuilder("2a:e2:bd:be:d9:67 dev skx-4097 master sk-4097 permanent\n");
    for (int i = 2; i <= members; i++) {
      fdb.append("00:00:00:00:00:00 dev skx-4097 dst 192.0.2.%d self permanent\n".formatted(i));
    }
    var plan = OverlayPlan.of(table(members), "n1", nothing(HOST), ETHERNET);
    return NodeNetworks.parse(
        List.of(plan.networks().getFirst().create().orElseThrow()),
        links + HOST + "\n4: sk-4097    inet 10.0.1.1/24 scope global sk-4097",
        fdb.toString(),
        "2: n4097    inet 10.0.1.254/24 scope global n4097",
        plan.rules().orElseThrow().version());
  }

  private static String plan(OverlayTable table, NodeNetworks has) {
    return OverlayPlan.of(table, "n1", has, ETHERNET).toString().replaceAll("rules_\\w+", "rules");
  }

  @Test
  void a_network_is_built_from_nothing() {
    assertThat(plan(table(3), nothing(HOST)))
        .isEqualTo(
            """
            net1:
              engine: create app
              ip link add skx-4097 mtu 1450 type vxlan id 4097 dstport 4789 local 192.0.2.1
              ip link set skx-4097 master sk-4097 addrgenmode none up
              ip link add skl-4097 mtu 1450 type veth peer name n4097 netns skep
              ip link set skl-4097 master sk-4097 addrgenmode none up
              bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.2
              bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.3
              skep: ip link set n4097 mtu 1450 up
              skep: ip addr add 10.0.1.254/24 dev n4097
            nft: rules
            """);
  }

  /// Tried with real packets by `OverlayTest`.
  @Test
  void only_nodes_may_send_vxlan_packets_and_containers_may_not_in_their_name() {
    assertThat(OverlayPlan.of(table(2), "n1", nothing(HOST), ETHERNET).rules().orElseThrow().text())
        .contains(
            """
              chain guard {
                type filter hook prerouting priority raw; policy accept;
                meta l4proto != udp accept
                udp dport != 4789 accept
                fib daddr type != local ip daddr != { 192.0.2.1, 192.0.2.2 } accept
                meta nfproto ipv6 fib daddr type != local accept
                iifname "docker*" fib saddr . iif oif missing drop
                iifname "br-*" fib saddr . iif oif missing drop
                iifname "sk-*" fib saddr . iif oif missing drop
                fib daddr type local @th,96,24 != { 4097 } accept
                ip saddr { 192.0.2.1, 192.0.2.2 } accept
                drop
              }
            """);
  }

  @Test
  void an_encrypted_network_goes_through_the_tunnel() {
    assertThat(plan(table(2, true), nothing(HOST)))
        .contains(
            """
              ip link add skx-4097 mtu 1370 link-netns skep type vxlan id 4097 dstport 4789 local \
            198.18.0.1
            """,
            "  bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 198.18.0.2\n");
    assertThat(
            OverlayPlan.of(table(2, true), "n1", nothing(HOST), ETHERNET)
                .rules()
                .orElseThrow()
                .text())
        .contains("    @th,96,24 { 4097 } drop\n    fib daddr type local accept\n");
    var tunnel = Tunnel.of(table(2, true), "n1").orElseThrow();
    assertThat(tunnel.address()).isEqualTo("198.18.0.1/16");
    assertThat(tunnel.mtu()).isEqualTo(1420);
    assertThat(tunnel.configuration())
        .isEqualTo(
            """
            [Peer]
            PublicKey = key2=
            Endpoint = 192.0.2.2:51871
            AllowedIPs = 198.18.0.2/32
            PersistentKeepalive = 25
            """);
    assertThat(Tunnel.of(table(2), "n1")).isEmpty();
  }

  @Test
  void the_tunnel_for_published_ports_leads_to_all_nodes_that_can_encrypt() {
    var nodes =
        List.of(
            new OverlayNode("n1", "192.0.2.1", 1, "key1=", 1420, List.of(), "", false),
            new OverlayNode("n2", "192.0.2.2", 2, "key2=", 1420, List.of(), "", false),
            new OverlayNode("n3", "192.0.2.3", 3, "", 1420, List.of(), "", false));
    var table = new OverlayTable(1, nodes, List.of());

    var tunnel = Tunnel.of(table.of("n1"), "n1").orElseThrow();
    assertThat(tunnel.hasPorts()).isTrue();
    assertThat(tunnel.mtu()).isEqualTo(1420);
    assertThat(tunnel.peers()).extracting(Tunnel::ip).containsExactly("198.18.0.2");
    assertThat(Tunnel.of(table.of("n3"), "n3")).isEmpty();
    assertThat(table.of("n3").nodes()).as("and n3 knows why").hasSize(3);

    var withNetwork = new OverlayTable(1, nodes, table(2).networks());
    assertThat(
            OverlayPlan.of(withNetwork, "n1", nothing(HOST), ETHERNET).rules().orElseThrow().text())
        .as("n3 is in no network")
        .contains("ip saddr { 192.0.2.1, 192.0.2.2 } accept");
  }

  @Test
  void only_peers_may_send_tunnel_packets_and_tasks_see_their_swarm_addresses() {
    var nodes =
        List.of(
            new OverlayNode("n1", "192.0.2.1", 1, "key1=", 1420, List.of(), "", false),
            new OverlayNode(
                "n2", "192.0.2.2", 2, "key2=", 1420, List.of("203.0.113.2"), "10.0.0.2", false));

    var plan = OverlayPlan.of(new OverlayTable(1, nodes, List.of()), "n1", nothing(HOST), ETHERNET);

    assertThat(plan.rules().orElseThrow().text())
        .contains(
            "udp dport != 51871 accept\n    ip saddr { 192.0.2.2, 203.0.113.2 } accept\n    drop\n",
            "snat to ip saddr map { 198.18.0.2 : 10.0.0.2 }")
        .as("a large UDP reply is fragmented")
        .contains("ip protocol udp ip length > 1420 ip frag-off 0x4000 ip frag-off set 0");
  }

  @Test
  void a_tested_tunnel_carries_the_networks_that_will_move_into_it() {
    var nodes =
        List.of(
            new OverlayNode("n1", "192.0.2.1", 1, "key1=", 1420, List.of(), "", true),
            new OverlayNode("n2", "192.0.2.2", 2, "key2=", 1420, List.of(), "", true));

    assertThat(Tunnel.of(new OverlayTable(1, nodes, table(2).networks()), "n1").orElseThrow().mtu())
        .isEqualTo(1500);
  }

  @Test
  void a_node_that_is_alone_in_an_encrypted_network_needs_no_wireguard() {
    var table = new OverlayTable(1, table(1).nodes(), table(1, true).networks());

    assertThat(plan(table, nothing(HOST))).contains("link-netns skep").doesNotContain("cannot");
    assertThat(Tunnel.of(table, "n1")).isEmpty();
  }

  private static OverlayTable withSettings(int mtu, boolean avoidsRoutes) {
    var network = table(2).networks().getFirst();
    var settings =
        new OverlaySettings(
            "app",
            4097,
            network.settings().subnets(),
            mtu,
            false,
            false,
            false,
            0,
            true,
            avoidsRoutes,
            Optional.empty(),
            Optional.empty());
    return new OverlayTable(
        1,
        table(2).nodes(),
        List.of(new OverlayNetwork("net1", settings, network.members(), List.of(), List.of())));
  }

  @ParameterizedTest
  @CsvSource({"1280,true,true", "1279,true,false", "1450,false,false"})
  void ipv6_is_configured_only_on_devices_that_have_it(int mtu, boolean inKernel, boolean isSet) {
    var links = new Underlay(1500, List.of(), List.of(), inKernel);

    var plan = OverlayPlan.of(withSettings(mtu, true), "n1", nothing(HOST), links).toString();

    assertThat(plan).contains("link add skx-4097 mtu " + mtu);
    assertThat(plan.contains("addrgenmode")).isEqualTo(isSet);
  }

  @Test
  void devices_keep_the_mtu_of_running_containers() {
    assertThat(plan(withSettings(1230, true), built(2))).isEmpty();
  }

  @Test
  void a_node_with_a_smaller_mtu_clamps_tcp_and_keeps_its_devices() {
    var small = new Underlay(1280, List.of(), List.of(), true);

    var plan = OverlayPlan.of(table(2), "n1", built(2), small);

    assertThat(plan.networks()).isEmpty();
    assertThat(plan.rules().orElseThrow().text()).contains("size set 1190", "size set 1170");
    assertThat(
            OverlayPlan.of(table(2, true), "n1", nothing(HOST), small).rules().orElseThrow().text())
        .contains("size set 1110");
  }

  @ParameterizedTest
  @CsvSource({
    "203.0.113.1, inet 10.9.0.1/24, '', 203.0.113.2, 203.0.113.2",
    "fd00:0:0:0:0:0:0:1, inet6 fd00::1/64, ' local fd00::1', fd00:0:0:0:0:0:0:2, fd00::2"
  })
  void a_device_behind_nat_or_over_ipv6_is_built_once(
      String address, String own, String local, String peer, String peerListed) {
    var table =
        new OverlayTable(
            1,
            List.of(
                new OverlayNode("n1", address, 1, "", 0, List.of(), "", false),
                new OverlayNode("n2", peer, 2, "", 0, List.of(), "", false)),
            table(2).networks());
    var host = "2: eth0    %s scope global\n".formatted(own);
    var device =
        "5: skx-4097: <UP> mtu 1450 master sk-4097 vxlan id 4097%s srcport 0 0 dstport 4789 ttl"
            .formatted(local);
    var has =
        NodeNetworks.parse(
            built(2).bridges().values(),
            host + device,
            "00:00:00:00:00:00 dev skx-4097 dst %s self".formatted(peerListed),
            "",
            "");

    assertThat(plan(table, nothing(host))).contains("dstport 4789" + local + "\n");
    assertThat(plan(table, has)).doesNotContain("skx-");
  }

  @Test
  void members_may_send_from_each_of_their_source_addresses() {
    var behindNat = new OverlayNode("n2", "203.0.113.2", 2, "", 0, List.of("192.0.2.2"), "", false);
    var table =
        new OverlayTable(1, List.of(table(2).nodes().getFirst(), behindNat), table(2).networks());

    assertThat(OverlayPlan.of(table, "n1", nothing(HOST), ETHERNET).rules().orElseThrow().text())
        .contains(
            "ip saddr { 192.0.2.1, 192.0.2.2, 203.0.113.2 } accept",
            "ip daddr != { 192.0.2.1, 192.0.2.2, 203.0.113.2 } accept");
  }

  @Test
  void what_was_learned_of_a_former_address_is_deleted() {
    var fdb =
        """
        00:00:00:00:00:00 dev skx-4097 dst 192.0.2.9 self permanent
        02:42:0a:00:01:05 dev skx-4097 dst 192.0.2.9 self
        02:42:0a:00:01:06 dev skx-4097 dst 192.0.2.2 self
        02:42:0a:00:01:07 dev skx-4098 dst 198.18.0.2 link-netnsid 0 self
        02:42:0a:00:01:08 dev flannel.1 dst 192.0.2.9 self
        """;

    assertThat(OverlayPlan.staleEntries(table(2, true), fdb))
        .containsExactly("fdb del 02:42:0a:00:01:05 dev skx-4097 dst 192.0.2.9");
  }

  @Test
  void a_route_keeps_out_only_networks_that_did_not_run_there_before() {
    var routed = new Underlay(1500, List.of(), List.of("10.0.0.0/16"), true);

    assertThat(OverlayPlan.of(table(2), "n1", nothing(HOST), routed).toString())
        .contains("would hide this node's route to 10.0.0.0/16");
    assertThat(OverlayPlan.of(table(2), "n1", built(2), routed).toString()).isEmpty();
    assertThat(OverlayPlan.of(withSettings(1450, false), "n1", nothing(HOST), routed).toString())
        .contains("engine: create app");
  }

  @Test
  void what_is_as_it_should_be_is_left_alone() {
    assertThat(plan(table(3), built(3))).isEmpty();
  }

  @Test
  void a_node_that_joins_or_leaves_a_network_costs_one_entry_and_its_place_in_the_rules() {
    assertThat(plan(table(3), built(2)))
        .isEqualTo(
            """
            net1:
              bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.3
            nft: rules
            """);
    assertThat(plan(table(2), built(3)))
        .isEqualTo(
            """
            net1:
              bridge fdb del 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.3
            nft: rules
            """);
  }

  @Test
  void what_an_earlier_swarm_left_behind_makes_room() {
    var has = built(2);
    var old = Objects.requireNonNull(has.bridges().get("net1"));
    var earlier =
        new NodeNetworks(
            new TreeMap<>(
                Map.of(
                    "old1",
                    new BridgeNetwork(
                        "old1",
                        "app",
                        old.bridge(),
                        old.subnets(),
                        1450,
                        false,
                        false,
                        new TreeMap<>()))),
            has.devices(),
            has.peers(),
            has.legs(),
            has.subnets(),
            has.rules());

    assertThat(plan(table(2), earlier))
        .isEqualTo(
            """
            old1:
              engine: remove app
              ip link del skl-4097
              ip link del skx-4097
            net1:
              engine: create app
              ip link add skx-4097 mtu 1450 type vxlan id 4097 dstport 4789 local 192.0.2.1
              ip link set skx-4097 master sk-4097 addrgenmode none up
              ip link add skl-4097 mtu 1450 type veth peer name n4097 netns skep
              ip link set skl-4097 master sk-4097 addrgenmode none up
              bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.2
              skep: ip link set n4097 mtu 1450 up
              skep: ip addr add 10.0.1.254/24 dev n4097
            """);
  }

  @Test
  void a_network_that_somebody_pruned_gets_new_ports_with_its_new_bridge() {
    var has = built(2);
    var pruned =
        NodeNetworks.parse(
            List.of(),
            "5: skx-4097: <BROADCAST,UP> mtu 1450 qdisc noqueue \\ vxlan id 4097 local 192.0.2.1"
                + " srcport 0 0 dstport 4789 ttl auto\n"
                + HOST,
            "00:00:00:00:00:00 dev skx-4097 dst 192.0.2.2 self permanent",
            "",
            has.rules());

    assertThat(plan(table(2), pruned))
        .isEqualTo(
            """
            net1:
              engine: create app
              ip link del skx-4097
              ip link add skx-4097 mtu 1450 type vxlan id 4097 dstport 4789 local 192.0.2.1
              ip link set skx-4097 master sk-4097 addrgenmode none up
              ip link add skl-4097 mtu 1450 type veth peer name n4097 netns skep
              ip link set skl-4097 master sk-4097 addrgenmode none up
              bridge fdb append 00:00:00:00:00:00 dev skx-4097 dst 192.0.2.2
              skep: ip link set n4097 mtu 1450 up
              skep: ip addr add 10.0.1.254/24 dev n4097
            """);
  }

  @Test
  void a_network_that_the_node_has_no_more_goes_with_its_ports_and_rules() {
    assertThat(plan(OverlayTable.EMPTY, built(2)))
        .isEqualTo(
            """
            net1:
              engine: remove app
              ip link del skl-4097
              ip link del skx-4097
            nft:\s
            """);
  }

  @Test
  void a_subnet_that_the_host_is_in_is_refused_by_name() {
    var host = nothing("2: eth0    inet 10.0.1.7/16 brd 10.0.255.255 scope global eth0");

    assertThat(plan(table(2), host))
        .startsWith(
            """
            net1:
              cannot: subnet 10.0.1.0/24 of network app overlaps this node's own 10.0.1.7/16 on eth0
            """);
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', ''",
    "chain across { drop } chain rules_0123abcd { }, chain guard { drop }, rules_0123abcd",
    "chain across { drop } chain rules_0123abcd { }, '', incomplete",
    "chain across { drop } chain rules_0123abcd { }, chain guard { }, incomplete",
    "chain across { } chain rules_0123abcd { }, chain guard { drop }, incomplete",
    "'', chain guard { drop }, incomplete"
  })
  void rules_count_as_loaded_only_while_both_tables_have_them(
      String bridge, String vxlan, String version) {
    assertThat(OverlayPlan.Rules.versionOf(bridge, vxlan)).isEqualTo(version);
  }
}
