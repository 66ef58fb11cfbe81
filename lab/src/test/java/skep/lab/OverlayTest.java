package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// An application whose parts find each other through an overlay network, on three real hosts. Host
/// 4 is in no swarm.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@Tag("slow")
final class OverlayTest {
  private static final List<Integer> HOSTS = List.of(1, 2, 3);
  private static final Duration CONVERGED = Duration.ofMinutes(2);
  private static Skep skep;

  @BeforeAll
  static void deploy() {
    skep = Skep.onFreshHosts(4);
    skep.form("manager", "manager");
    docker("network create -d overlay app");
    for (int host : HOSTS) {
      var name = List.of("web", "api", "db").get(host - 1);
      docker(
          "service create -d --no-resolve-image --network app %s --name %s --constraint"
                  .formatted(host == 1 ? "--publish 8080:80" : "", name)
              + " node.hostname==docker-node0%d %s".formatted(host, skep.image("nginx")));
    }
    Await.within(
        Duration.ofMinutes(2),
        "the application runs",
        () -> Stream.of("web", "api", "db").allMatch(name -> skep.running(name, 1, 2, 3) == 1));
  }

  /// Docker's own client, on the swarm's socket.
  private static String docker(String line) {
    return skep.shell(1, "docker -H unix:///run/skep/skep.sock " + line).ok();
  }

  /// The page that a service's container on `host` gets; empty: none.
  private static String page(int host, String service, String address) {
    var ask =
        "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | timeout 3 nc %s 80 | tail -1".formatted(address);
    return skep.host(host).exec(inside(host, service, ask)).stdout().strip();
  }

  /// The command that runs a script in a service's container on `host`.
  private static String[] inside(int host, String service, String script) {
    var container = skep.containers(host, service).getFirst();
    return new String[] {"docker", "exec", container, "sh", "-c", script};
  }

  private static void awaitPages() {
    Await.within(CONVERGED, "web reaches api", () -> page(1, "web", "api").startsWith("this is"));
    Await.within(CONVERGED, "api reaches db", () -> page(2, "api", "db").startsWith("this is"));
    Await.within(
        CONVERGED, "db reaches web", () -> page(3, "db", "tasks.web").startsWith("this is"));
  }

  @Test
  @Order(1)
  void services_reach_each_other_by_name_on_any_host() {
    awaitPages();
  }

  @Test
  @Order(1)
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
  @Order(2)
  void what_is_taken_away_from_a_node_comes_back() {
    skep.shell(1, "nft delete table bridge skep; nft delete table inet skep_vxlan").ok();
    skep.shell(2, "ip link del $(ip -br link | grep -o 'skx-[0-9]*')").ok();
    skep.killDaemon(3);
    skep.startDaemon(3);

    awaitPages();
    awaitRules();
  }

  @Test
  @Order(3)
  void a_container_reaches_nothing_of_a_network_that_it_is_not_in() {
    docker("network create -d overlay other");
    docker(
        "service create -d --no-resolve-image --network other --name spy --constraint"
            + " node.hostname==docker-node01 "
            + skep.image("nginx"));
    Await.within(CONVERGED, "the spy runs", () -> skep.running("spy", 1) == 1);

    assertThat(page(1, "spy", "spy")).startsWith("this is");
    for (var address : List.of("web", addressOf(1, "web"), addressOf(2, "api"))) {
      assertThat(page(1, "spy", address)).as(address).isEmpty();
    }

    // A container with NET_RAW can send packets for any address to the node's leg.
    var leg = inSpy("docker inspect -f '{{index .HostConfig.Dns 0}}' $spy").ok();
    var virtual =
        docker("service inspect -f '{{(index .Endpoint.VirtualIPs 0).Addr}}' web")
            .replaceFirst("/.*", "");
    for (var address : List.of(virtual, addressOf(1, "web"), addressOf(2, "api"))) {
      inSpy("$inside ip route add %s via %s".formatted(address, leg)).ok();
      assertThat(inSpy("$inside curl -sm 2 " + address).stdout()).as(address).isEmpty();
    }
  }

  /// Runs a script on host 1 that knows the container `$spy` and the prefix `$inside` for programs
  /// that have its network and all rights.
  private static Result inSpy(String script) {
    return skep.shell(
        1,
        "spy=%s; inside=\"nsenter -n -t $(docker inspect -f '{{.State.Pid}}' $spy)\"; %s"
            .formatted(skep.containers(1, "spy").getFirst(), script));
  }

  @Test
  @Order(4)
  void frames_that_a_container_forges_reach_no_network_of_other_nodes() {
    var hardware = "02:00:00:00:00:fa";
    inSpy(
            "$inside ip link add forged address %s type vxlan id %s dstport 4789 remote %s"
                    .formatted(hardware, vxlanId(), skep.host(2).address())
                + " && $inside ip addr add 10.236.0.250/24 dev forged"
                + " && $inside ip link set forged up")
        .ok();
    var learned = "bridge fdb show | grep -q " + hardware;
    inSpy("$inside curl -sm 2 10.236.0.249");
    assertThat(skep.shell(2, learned).exit()).isNotZero();

    // Without the rules they do, as packets of host 1.
    Await.within(
        CONVERGED,
        "host 2 knows the sender",
        () -> {
          skep.shell(1, "nft delete table inet skep_vxlan");
          inSpy("$inside curl -sm 1 10.236.0.249");
          return skep.shell(2, learned).exit() == 0;
        });
    inSpy("$inside ip link del forged").ok();
    awaitRules();
  }

  private static void awaitRules() {
    Await.within(
        CONVERGED,
        "the rules are back",
        () -> skep.shell(1, "nft list table inet skep_vxlan").exit() == 0);
  }

  private static String addressOf(int host, String service) {
    var container = skep.containers(host, service).getFirst();
    return skep.shell(
            host, "docker inspect -f '{{.NetworkSettings.Networks.app.IPAddress}}' " + container)
        .ok();
  }

  private static String vxlanId() {
    var bridge = skep.shell(1, "docker network inspect -f '{{json .Options}}' app").ok();
    return bridge.replaceFirst("(?s).*\"sk-(\\d+)\".*", "$1");
  }

  @Test
  @Order(4)
  void frames_of_a_host_outside_the_swarm_are_dropped() {
    skep.shell(
            4,
            ("ip link add forged type vxlan id %s dstport 4789 local %s remote %s;"
                    + " ip addr add 10.236.0.250/24 dev forged; ip link set forged up")
                .formatted(vxlanId(), skep.host(4).address(), skep.host(1).address()))
        .ok();
    var ask = "curl -sm 2 http://" + addressOf(1, "web");
    assertThat(skep.shell(4, ask).stdout()).isEmpty();

    // Without the rules they get in, until the rules are put back.
    Await.within(
        CONVERGED,
        "the page is there for the asking",
        () -> {
          skep.shell(1, "nft delete table inet skep_vxlan");
          return skep.shell(4, ask).stdout().startsWith("this is");
        });
    Await.within(CONVERGED, "it is not", () -> skep.shell(4, ask).stdout().isEmpty());
    skep.shell(4, "ip link del forged").ok();
  }

  @Test
  @Order(4)
  void what_an_encrypted_network_sends_cannot_be_read() {
    var programs = skep.shell(1, "command -v wg && command -v wireguard-go && command -v tcpdump");
    assumeTrue(programs.exit() == 0, "no wireguard-tools, wireguard-go or tcpdump");
    docker("network create -d overlay --opt encrypted vault");
    for (int host : List.of(1, 2)) {
      docker(
          "service create -d --no-resolve-image --network vault --name safe%d --constraint"
                  .formatted(host)
              + " node.hostname==docker-node0%d %s".formatted(host, skep.image("nginx")));
    }
    Await.within(CONVERGED, "they run", () -> skep.running("safe2", 2) == 1);
    Await.within(CONVERGED, "they meet", () -> page(1, "safe1", "safe2").startsWith("this is"));

    skep.shell(
        2, "timeout 20 tcpdump -Uni any -w /tmp/sent udp port 51871 or 4789 >/tmp/out 2>&1 &");
    Await.within(
        CONVERGED,
        "packets are seen",
        () -> {
          page(1, "safe1", "safe2");
          return skep.shell(2, "test $(stat -c %s /tmp/sent) -gt 1000").exit() == 0;
        });
    assertThat(skep.shell(2, "grep -c 'this is' /tmp/sent").stdout().strip()).isEqualTo("0");
    docker("service rm safe1 safe2");
  }

  @Test
  @Order(4)
  void an_internal_network_with_ipv6_leads_to_its_own_tasks_only() {
    docker(
        "network create -d overlay --internal --ipv6 --subnet 10.5.0.0/24 --subnet fd00:5::/64 in");
    for (int host : List.of(1, 2)) {
      docker(
          "service create -d --no-resolve-image --network in --name in%d --constraint"
                  .formatted(host)
              + " node.hostname==docker-node0%d %s".formatted(host, skep.image("nginx")));
    }
    Await.within(
        CONVERGED, "they run", () -> skep.running("in1", 1) == 1 && skep.running("in2", 2) == 1);
    Await.within(CONVERGED, "they meet", () -> page(1, "in1", "in2").startsWith("this is"));
    var ipv6 =
        skep.shell(
                2,
                "docker inspect -f '{{.NetworkSettings.Networks.in.GlobalIPv6Address}}' "
                    + skep.containers(2, "in2").getFirst())
            .ok();
    assertThat(ipv6).startsWith("fd00:5::");
    Await.within(CONVERGED, "also by IPv6", () -> page(1, "in1", ipv6).startsWith("this is"));

    // Every host answers on the published port of `web`.
    var outside = "echo | timeout 3 nc -w 2 %s 8080".formatted(skep.host(2).address());
    assertThat(skep.host(2).exec(inside(2, "api", outside)).exit()).isZero();
    assertThat(skep.host(1).exec(inside(1, "in1", outside)).exit()).isNotZero();
    docker("service rm in1 in2");
  }

  @Test
  @Order(5)
  void a_host_that_lost_its_power_has_its_networks_again() {
    skep.host(3).kill();
    skep.host(3).start();
    skep.startDaemon(3);

    awaitPages();
  }

  @Test
  @Order(6)
  void a_network_goes_with_its_last_service() {
    docker("service rm web api db spy");
    Await.within(
        Duration.ofMinutes(2),
        "no node has a bridge of it",
        () ->
            HOSTS.stream().allMatch(host -> !skep.shell(host, "ip -br link").ok().contains("sk-")));
    assertThat(HOSTS)
        .allSatisfy(
            host ->
                assertThat(skep.shell(host, "nft list tables").ok())
                    .doesNotContain("bridge skep", "skep_vxlan"));
    docker("network rm app other vault in");
  }
}
