package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// Overlay networks on two real hosts without the swarm's encryption keep out other networks and
/// forged frames, can be encrypted or internal, and leave nothing behind. The network `app` has web
/// on host 1 and api on host 2, and the network `other` has spy on host 1.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class OverlayTest {
  private static final List<Integer> HOSTS = List.of(1, 2);
  private static final Duration CONVERGED = Duration.ofMinutes(2);
  private static final int VXLAN_PORT = 4789;
  private static final String CONTAINER_MAC = "02:00:00:00:00:fa";
  private static final String OUTSIDER_MAC = "02:00:00:00:00:fb";

  private static Skep skep;
  private static ServiceContainers tasks;

  @BeforeAll
  static void deploy(Skep shared) {
    skep = shared;
    tasks = new ServiceContainers(skep);
    skep.typed(1, "swarm update --encrypt=false").ok();
    docker("network create -d overlay app");
    docker("network create -d overlay other");
    create("web", 1, "app --publish 8080:80");
    create("api", 2, "app");
    create("spy", 1, "other");
    awaitPage(1, "web", "api");
    awaitPage(2, "api", "tasks.web");
    awaitPage(1, "spy", "spy");
  }

  @Test
  void every_node_leads_to_a_published_task_in_a_network() {
    for (int host : HOSTS) {
      var ask = "curl -sm 3 http://%s:8080".formatted(skep.host(host).address());
      Await.within(
          CONVERGED,
          "h%d answers".formatted(host),
          () -> skep.shell(host, ask).stdout().startsWith("this is"));
    }
  }

  @Test
  void a_container_reaches_nothing_of_a_network_that_it_is_not_in() {
    var virtual =
        docker("service inspect -f '{{(index .Endpoint.VirtualIPs 0).Addr}}' web")
            .replaceFirst("/.*", "");
    var addresses = String.join(" ", virtual, tasks.address(1, "web"), tasks.address(2, "api"));
    var ask = "for to in web %s; do curl -sm 2 $to & done; wait".formatted(addresses);
    assertThat(inSpy(ask).ok()).isEmpty();

    // A container with NET_RAW can send packets for any address to the node's leg.
    var leg =
        skep.shell(1, "docker inspect -f '{{index .HostConfig.Dns 0}}' " + tasks.id(1, "spy")).ok();
    inSpy("for to in %s; do ip route add $to via %s || exit; done".formatted(addresses, leg)).ok();
    assertThat(inSpy(ask).ok()).isEmpty();
  }

  /// A bridge learns the sender of each frame that reaches it. The outsider is this machine.
  @Test
  void frames_that_a_container_or_an_outsider_forges_are_dropped() {
    var options = skep.shell(1, "docker network inspect -f '{{json .Options}}' app").ok();
    int vxlanId = Integer.parseInt(options.replaceFirst("(?s).*\"sk-(\\d+)\".*", "$1"));
    inSpy(
            """
            ip link add forged address %s type vxlan id %d dstport %d remote %s &&
              ip addr add 192.0.2.250/24 dev forged && ip link set forged up
            """
                .formatted(CONTAINER_MAC, vxlanId, VXLAN_PORT, skep.host(2).address()))
        .ok();

    forgeFrames(vxlanId);
    assertThat(hasLearned(1, OUTSIDER_MAC)).as("the outsider's frame arrived").isFalse();
    assertThat(hasLearned(2, CONTAINER_MAC)).as("the container's frame arrived").isFalse();

    // Without the rules they arrive, the container's as packets of host 1.
    Await.within(
        CONVERGED,
        "the frames arrive",
        () -> {
          skep.shell(1, "nft delete table inet skep_vxlan");
          forgeFrames(vxlanId);
          return hasLearned(1, OUTSIDER_MAC) && hasLearned(2, CONTAINER_MAC);
        });
    inSpy("ip link del forged").ok();
    Await.within(
        CONVERGED,
        "the rules are back",
        () -> skep.shell(1, "nft list table inet skep_vxlan").exit() == 0);
  }

  private static void forgeFrames(int vxlanId) {
    // A VXLAN header, and an empty broadcast with the EtherType for experiments.
    var frame = HexFormat.ofDelimiter(":").parseHex("ff:".repeat(6) + OUTSIDER_MAC + ":88:b5");
    var packet =
        ByteBuffer.allocate(68).putInt(0x0800_0000).putInt(vxlanId << 8).put(frame).array();
    try (var socket = new DatagramSocket()) {
      var node = new InetSocketAddress(skep.host(1).address(), VXLAN_PORT);
      socket.send(new DatagramPacket(packet, packet.length, node));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    inSpy("curl -sm 1 192.0.2.249");
  }

  private static boolean hasLearned(int host, String mac) {
    return skep.shell(host, "bridge fdb show").ok().contains(mac);
  }

  @Test
  void what_an_encrypted_network_sends_cannot_be_read() {
    var programs = skep.shell(1, "command -v wg && command -v wireguard-go && command -v tcpdump");
    assumeTrue(programs.exit() == 0, "no wireguard-tools, wireguard-go or tcpdump");
    docker("network create -d overlay --opt encrypted vault");
    HOSTS.forEach(host -> create("safe" + host, host, "vault"));
    awaitPage(1, "safe1", "safe2");

    var filter = "udp port 51871 or " + VXLAN_PORT;
    assertThat(PacketCapture.text(skep.host(2), filter, () -> awaitPage(1, "web", "api")))
        .contains("this is");
    assertThat(PacketCapture.text(skep.host(2), filter, () -> awaitPage(1, "safe1", "safe2")))
        .doesNotContain("this is");
  }

  @Test
  void an_internal_network_with_ipv6_leads_to_its_own_tasks_only() {
    docker(
        "network create -d overlay --internal --ipv6 --subnet 10.5.0.0/24 --subnet fd00:5::/64 in");
    HOSTS.forEach(host -> create("in" + host, host, "in"));
    awaitPage(1, "in1", "in2");
    var inspect = "docker inspect -f '{{.NetworkSettings.Networks.in.GlobalIPv6Address}}' ";
    var ipv6 = skep.shell(2, inspect + tasks.id(2, "in2")).ok();
    assertThat(ipv6).startsWith("fd00:5::");
    awaitPage(1, "in1", ipv6);

    // Every host answers on the published port of `web`.
    var outside = "echo | timeout 3 nc -w 2 %s 8080".formatted(skep.host(2).address());
    assertThat(tasks.exec(2, "api", outside).exit()).isZero();
    assertThat(tasks.exec(1, "in1", outside).exit()).isNotZero();
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void a_network_goes_with_its_last_service() {
    docker("service rm " + docker("service ls -q").replace('\n', ' '));

    for (int host : HOSTS) {
      Await.within(
          CONVERGED,
          "h%d has no bridge and no rules".formatted(host),
          () -> {
            var state = skep.shell(host, "ip -br link; nft list table inet skep_vxlan || :").ok();
            return Stream.of("sk-", "skx-", "chain guard").noneMatch(state::contains);
          });
    }
    docker("network rm app other");
  }

  /// Docker's own client, on the swarm's socket.
  private static String docker(String line) {
    return skep.shell(1, "docker -H unix:///run/skep/skep.sock " + line).ok();
  }

  private static void create(String name, int host, String network) {
    docker(
        "service create -d --no-resolve-image --name %s --constraint node.hostname==docker-node0%d --network %s %s"
            .formatted(name, host, network, skep.image("nginx")));
  }

  private static void awaitPage(int host, String service, String address) {
    var ask = "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | timeout 3 nc %s 80".formatted(address);
    Await.within(
        CONVERGED,
        service + " reaches " + address,
        () -> tasks.exec(host, service, ask).stdout().contains("this is"));
  }

  private static Result inSpy(String script) {
    return tasks.inNetwork(1, "spy", script);
  }
}
