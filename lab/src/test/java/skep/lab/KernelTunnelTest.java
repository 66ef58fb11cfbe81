package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.Vm.ssh;
import static skep.lab.Vm.vm;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The tunnel between two nodes with the kernel's WireGuard, which the lab's hosts may lack. The
/// nodes are network namespaces in an emulated machine (`lab/vm`), each with the product's overlay
/// code in a `BareOverlayDriver`. AppArmor confines `wg` throughout, as it does on Ubuntu.
@Tag("slow")
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class KernelTunnelTest {
  private static final Duration SOON = Duration.ofMinutes(10);
  private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));
  private static final int IP_AND_UDP_HEADERS = 28;
  private static final int MANY_SEGMENTS = 200_000;

  /// Without IPv6 addresses, the wire carries only what the nodes send.
  private static final String WIRE =
      """
      apparmor_parser -rK /opt/kernel-tunnel/wg.apparmor
      ip netns add n1
      ip netns add n2
      ip -n n1 link add eth0 type veth peer name eth0 netns n2
      for n in 1 2; do
        ip -n n$n link set eth0 addrgenmode none
        ip -n n$n link set eth0 up
        ip -n n$n link set lo up
        ip -n n$n addr add 192.0.2.$n/24 dev eth0
      done
      """;

  /// Another machine on the second node's wire, with that node's key and peers.
  private static final String COPY =
      """
      ip netns add copy
      ip link add link eth0 name eth1 netns copy type macvlan
      ip -n copy link set eth1 addrgenmode none
      ip -n copy link set eth1 up
      ip -n copy addr add 192.0.2.3/24 dev eth1
      ip -n copy link add skepwg type wireguard
      ip netns exec skep wg showconf skepwg | ip netns exec copy wg setconf skepwg /dev/stdin
      ip -n copy link set skepwg up
      """;

  private @Nullable Lab lab;
  private Node first;
  private Node second;

  @BeforeAll
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void connect_two_nodes() throws IOException {
    boot();
    first = new Node(1);
    second = new Node(2);
    var table =
        "{\"Version\":1,\"Nodes\":[%s,%s],\"Networks\":[%s,%s]}"
            .formatted(first.json(), second.json(), network(1, 1370), network(2, 1450));
    for (var node : List.of(first, second)) {
      assertThat(node.ask("serve " + table)).as("problems").isEqualTo("{}");
      node.sh(task(node.number));
      assertThat(node.ask("listen task 7")).isEqualTo("listening");
    }
    // Not earlier: a node without a tunnel answers a handshake with an ICMP error.
    List.of(first, second).forEach(node -> node.sh("nft -f /opt/kernel-tunnel/wire.nft"));
  }

  private void boot() {
    var check = vm("check");
    assumeTrue(check.exit() == 0, check.stderr().strip());
    var jar = Skep.jar().toString();
    lab = Lab.recreate(1);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vm("kill"), "vm-kill"));
    vm("build").ok();
    vm("reset").ok();
    var driver = "../cluster/target/test-classes";
    vm("put", JAVA_HOME.toString(), jar, driver, "src/test/resources/kernel-tunnel").ok();
    vm("start").ok();
    vm("wait").ok();
    ssh("sudo sh -ec '%s'".formatted(WIRE));
  }

  @AfterAll
  void stop() {
    if (lab != null) {
      vm("reset");
      Skep.scrap(lab);
    }
  }

  @Test
  @Order(1)
  void the_kernel_encrypts_and_the_tunnels_test_passes() {
    for (var node : List.of(first, second)) {
      assertThat(node.ask("key")).endsWith(" true");
      assertThat(node.sh("ip -n skep -d link show skepwg")).contains(" wireguard ");
      var passed = "failure=, fullSize=[%d], smallOnly=[], silent=[]".formatted(3 - node.number);
      Await.within(SOON, "the report has " + passed, () -> node.ask("report").contains(passed));
    }
  }

  /// A network from before the tunnel has an MTU of 1450, so its largest packets need fragments.
  @ParameterizedTest
  @CsvSource({"10.201.1, 1370", "10.201.2, 1450"})
  @Order(2)
  void a_network_carries_packets_up_to_its_mtu(String subnet, int mtu) {
    assertEchoes(first, second, "task %s.12 7".formatted(subnet), mtu, subnet + ".11");
    assertEchoes(second, first, "task %s.11 7".formatted(subnet), mtu, subnet + ".12");
  }

  /// A visitor's datagram can be larger than the tunnel's MTU.
  @ParameterizedTest
  @CsvSource({"1420", "1500"})
  @Order(3)
  void a_task_sees_the_swarm_address_of_the_node_that_dials_its_host_port(int packet) {
    assertEchoes(first, second, "host 198.18.0.2 30000", packet, "203.0.113.1");
    assertEchoes(second, first, "host 198.18.0.1 30000", packet, "203.0.113.2");
  }

  @Test
  @Order(4)
  void the_wire_has_carried_only_the_tunnel() {
    for (var node : List.of(first, second)) {
      assertThat(node.received("tunnel")).isPositive();
      assertThat(node.received("fragments")).isPositive();
      assertThat(node.received("other")).isZero();
    }

    assertThat(first.ask("tcp host 192.0.2.2 30000 1")).isEqualTo("echoed");

    assertThat(second.received("other")).as("packets past the tunnel").isPositive();
  }

  @Test
  @Order(5)
  void wg_gets_and_shows_its_keys_while_it_is_confined() {
    assertThat(first.ask("next-key")).isEqualTo(first.key());
    assertThat(first.sh("dmesg | sed -n /DENIED/p")).isEmpty();

    assertThat(first.ask("sh touch /run/wg.conf; wg syncconf skepwg /run/wg.conf"))
        .contains("Permission denied");
  }

  @Test
  @Order(6)
  void a_copy_of_a_node_does_not_take_over_its_traffic() {
    second.sh(COPY);
    Await.within(SOON, "the copy repeats its handshake", () -> first.received("copy") >= 2);

    assertThat(first.sh("ip netns exec skep wg show skepwg endpoints")).endsWith("192.0.2.2:51871");
    assertThat(hasCopyConnected()).isFalse();
    assertEchoes(first, second, "task 10.201.1.12 7", 1370, "10.201.1.11");

    first.sh("nft flush chain inet skep_vxlan tunnel");
    Await.within(SOON, "without the guard, the copy connects", this::hasCopyConnected);
  }

  private boolean hasCopyConnected() {
    return !second.sh("ip netns exec copy wg show skepwg latest-handshakes").endsWith(" 0");
  }

  /// @param path `NAMESPACE IP PORT`
  /// @param packet size of the largest UDP packet
  /// @param client the address that the receiver must see
  private static void assertEchoes(Node from, Node to, String path, int packet, String client) {
    for (var request :
        List.of(
            "tcp %s %d".formatted(path, MANY_SEGMENTS),
            "udp %s 1".formatted(path),
            "udp %s %d".formatted(path, packet - IP_AND_UDP_HEADERS))) {
      assertThat(from.ask(request)).as(request).isEqualTo("echoed");
      assertThat(to.ask("client")).as(request).isEqualTo(client);
    }
  }

  /// A task in both networks, whose port 7 is the host's port 30000, as Docker would publish it.
  private static String task(int node) {
    return """
    ip netns add task
    plug() {
      ip link add $1 mtu $2 type veth peer name $1 mtu $2 netns task
      ip link set $1 up $4
      ip -n task addr add $3/24 dev $1
      ip -n task link set $1 up
    }
    plug new 1370 10.201.1.1%1$d 'master sk-5001'
    plug old 1450 10.201.2.1%1$d 'master sk-5002'
    plug gateway 1500 172.18.0.2
    ip addr add 172.18.0.1/24 dev gateway
    ip -n task route add default via 172.18.0.1
    sysctl -qw net.ipv4.ip_forward=1
    iptables -t nat -A PREROUTING -p tcp --dport 30000 -j DNAT --to 172.18.0.2:7
    iptables -t nat -A PREROUTING -p udp --dport 30000 -j DNAT --to 172.18.0.2:7
    ip netns attach host $$
    """
        .formatted(node);
  }

  private static String network(int number, int mtu) {
    return """
    {"ID":"net%1$d","Settings":{"Name":"net%1$d","VXLAN":500%1$d,"MTU":%2$d,"Encrypted":true,\
    "Subnets":[{"Subnet":"10.201.%1$d.0/24","Gateway":"10.201.%1$d.1"}]},\
    "Members":[{"NodeID":"n1","Legs":["10.201.%1$d.254"]},\
    {"NodeID":"n2","Legs":["10.201.%1$d.253"]}]}\
    """
        .formatted(number, mtu);
  }

  /// A driver with its own `/run/netns`.
  private static final class Node {
    final int number;
    private final Process process;

    Node(int number) throws IOException {
      this.number = number;
      var command =
          """
          sudo ip netns exec n%1$d sh -ec 'mount -t tmpfs none /run/netns
          exec /opt/%2$s/bin/java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          --enable-native-access=ALL-UNNAMED -cp /opt/skep.jar:/opt/test-classes \
          skep.cluster.overlay.linux.BareOverlayDriver n%1$d'
          """
              .formatted(number, JAVA_HOME.getFileName());
      process =
          new ProcessBuilder(Vm.command("ssh", command))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      // ssh does not notice the guest's power cut.
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroy, "ssh-kill"));
    }

    String json() {
      return """
      {"ID":"n%1$d","Number":%1$d,"Address":"192.0.2.%1$d","SwarmAddress":"203.0.113.%1$d",\
      "TunnelKey":"%2$s","PortTunnelMTU":1420,"TestsTunnel":true}\
      """
          .formatted(number, key());
    }

    String key() {
      var key = ask("key").split(" ")[0];
      assertThat(key).endsWith("=");
      return key;
    }

    /// The packets that a counter of `wire.nft` has seen.
    long received(String counter) {
      var listed = sh("nft list counter netdev wire " + counter);
      return Long.parseLong(listed.replaceFirst(".* packets (\\d+) .*", "$1"));
    }

    String sh(String script) {
      var output = ask("sh " + script.strip().replace("{\n", "{ ").replace('\n', ';'));
      assertThat(output).as(script).doesNotStartWith("failed: ");
      return output;
    }

    String ask(String line) {
      try {
        process.outputWriter().append(line).append('\n').flush();
        var answer = process.inputReader().readLine();
        assertThat(answer).as("the answer to " + line).isNotNull();
        return answer;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
