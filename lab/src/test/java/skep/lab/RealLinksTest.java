package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import skep.base.testing.Obeys;

/// Networks on hosts like rented ones: a VPN, a small MTU, routed subnets, 1:1 NAT, addresses that
/// change. Hosts 1 to 3 are nodes; host 4 is the NAT. Each test forms its own swarm on them.
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class RealLinksTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final String BYTES = "300000";

  /// Lists the networks' devices with their indexes, which change when one is created again.
  private static final String DEVICES = "ip -o link | grep -E '^[0-9]+: sk[xl]-'";

  /// The lab's hosts share one kernel, so this `ip` answers as it would with `ipv6.disable=1`.
  private static final String WITHOUT_IPV6 =
      """
      sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
      cat >/usr/local/sbin/ip <<'END'
      #!/bin/bash
      set -o pipefail
      [[ $* != *-batch* ]] || input=$(cat)
      if [[ "$* $input" == *addrgenmode* ]]; then
        echo 'RTNETLINK answers: Address family not supported by protocol' >&2
        exit 2
      fi
      /sbin/ip "$@" <<<"$input" | sed 's/ addrgenmode [a-z0-9_]*//'
      END
      chmod 755 /usr/local/sbin/ip
      """;

  private static Optional<Lab> used = Optional.empty();

  private final Skep skep = Skep.onFreshHosts(4);

  @AfterEach
  void restoreAddresses() {
    used = Optional.of(skep.lab());
    for (int host : NODES) {
      skep.shell(host, "nft delete table ip cloud");
      sh(
          host,
          "ip -4 addr flush dev eth0; ip addr add %s/24 dev eth0".formatted(address(10 + host)));
    }
  }

  @AfterAll
  static void deleteHosts() {
    used.ifPresent(Skep::scrap);
  }

  @Test
  @Order(Integer.MAX_VALUE) // it does not undo its changes to the hosts
  void networks_fit_the_routes_of_their_nodes() {

    sh(
        1,
        """
        ip link add vpn0 mtu 1280 type veth peer name vpn1
        ip addr add 100.64.0.1/32 dev vpn0; ip link set vpn1 up; ip link set vpn0 up
        ip route add 10.236.0.0/16 dev vpn0 table 52; ip route add 0.0.0.0/1 dev vpn0 table 52
        """);
    // A virtual link lets oversized packets pass as long as they are not segmented.
    NODES.forEach(host -> sh(host, "ip link set eth0 gso_max_segs 1"));
    sh(2, WITHOUT_IPV6);
    sh(3, "ip link set eth0 mtu 1280");
    init(address(11));
    sh(1, "skep swarm update --encrypt=false");
    deploy("app", "", "");
    deploy("vault", "--opt encrypted", "--publish 8080:80");
    assertThat(sh(1, "skep network inspect app")).contains("10.237.0.0/24", "mtu\": \"1450\"");
    assertThat(skep.typed(1, "network create --subnet 10.236.5.0/24 x").stderr())
        .contains("overlaps the route to 10.236.0.0/16 of node docker-node01");
    join(2, "worker", 12, 11);
    awaitTransfers("app", 1, 2);

    var before = sh(1, DEVICES);

    join(3, "worker", 13, 11);

    awaitTransfers("app", 1, 3);
    awaitTransfers("vault", 2, 3);
    assertThat(sh(1, DEVICES)).isEqualTo(before);
    sh(3, "nft flush chain bridge skep clamp");
    assertThat(downloads("app", 3, 2)).as("without the MSS clamp").isFalse();
    sh(3, "nft delete table bridge skep");
    awaitTransfers("app", 3, 2);
    assertThat(skep.typed(1, "doctor").stdout())
        .contains("network app has MTU 1450, but the routes of docker-node03 carry only 1230");

    assertThat(skep.typed(1, "swarm update --default-addr-pool 10.99.0.0/25").stderr())
        .contains("no room for a subnet of /24");
    sh(1, "skep swarm update --default-addr-pool 10.99.0.0/16 --encrypt-ports");
    deploy("small", "", "");
    deploy("tiny", "--opt encrypted", "");
    assertThat(sh(1, "skep network inspect app small tiny"))
        .contains("10.237.0.0/24", "10.99.0.0/24", "mtu\": \"1230\"", "mtu\": \"1150\"");
    awaitTransfers("small", 1, 3);
    awaitTransfers("tiny", 2, 3);
    NODES.forEach(this::awaitPublishedPort);

    deploy("six", "--ipv6 --subnet fd00:6::/64", "");
    awaitTransfers("six", 1, 3);
    assertThat(sh(1, "skep service ps --no-trunc six")).contains("network six needs IPv6");
  }

  @Test
  void nodes_that_reach_only_public_addresses_form_a_swarm() {
    for (int host : NODES) {
      sh(
          host,
          "nft 'add table ip cloud; add chain ip cloud in { type filter hook prerouting priority -450; };"
              + " add rule ip cloud in iifname eth0 ip saddr { %s-%s, %s } drop'"
                  .formatted(address(11), address(13), address(110 + host)));
    }
    nat(111, 112, 113);
    init(address(111) + " --listen-addr " + address(11));
    join(2, "manager", 112, 111);
    join(3, "worker", 113, 111);
    deploy("app", "", "--publish 8080:80");
    deploy("vault", "--opt encrypted", "");
    awaitTransfers("app", 1, 2, 3);
    awaitTransfers("vault", 1, 3);
    NODES.forEach(this::awaitPublishedPort);
    assertThat(sh(1, "skep service logs app").lines()).hasSizeGreaterThanOrEqualTo(3);

    // Unlike the first addresses, these lead a host back to itself.
    nat(111, 122, 123);

    // The change may cause an election, and a manager's new address is recorded only while another
    // manager leads.
    Await.within(
        TIMEOUT,
        "h2 has its new address",
        () -> {
          var _ = skep.typed(2, "swarm transfer-leader docker-node01");
          return skep.typed(1, "node inspect docker-node02")
              .stdout()
              .contains(address(122) + ":2377");
        });
    awaitManagerAt(2, 122);
    awaitTransfers("app", 1, 2, 3);
    awaitTransfers("vault", 1, 3);

    nat(121, 122, 123);
    assertThat(skep.typed(1, "swarm readdress --advertise-addr " + address(14)).stderr())
        .contains("does not answer at");
    sh(1, "skep swarm readdress --advertise-addr " + address(121));

    awaitManagerAt(1, 121);
    awaitTransfers("app", 1, 2, 3);
  }

  @Test
  void nodes_follow_their_addresses() {
    init(address(11));
    join(2, "worker", 12, 11);
    join(3, "worker", 13, 11);
    deploy("app", "", "--publish 8080:80");
    awaitTransfers("app", 1, 2, 3);
    var ping = "ping -i 0.2 %s >/tmp/pings".formatted(ip("app", 2));
    sh(1, "docker exec -d %s sh -c '%s'".formatted(container("app", 1), ping));

    renumber(3, 13, 23);

    awaitTransfers("app", 1, 3);
    awaitPublishedPort(1);
    var replies =
        sh(1, "docker exec %s grep -o 'seq=[0-9]*' /tmp/pings".formatted(container("app", 1)))
            .lines()
            .toList();
    assertThat(replies)
        .as("no packet between the others is lost")
        .isEqualTo(IntStream.range(0, replies.size()).mapToObj(i -> "seq=" + i).toList());

    // Nobody can tell the workers where their only manager is.
    renumber(1, 11, 21);
    awaitManagerAt(1, 21);
    assertThat(skep.typed(2, "swarm readdress --manager " + address(14)).stderr())
        .contains("no manager of this swarm answers");
    sh(2, "skep swarm readdress --manager " + address(21));
    sh(3, "skep swarm readdress --manager " + address(21));
    awaitTransfers("app", 1, 2, 3);

    sh(1, "skep node promote docker-node02 docker-node03");
    awaitManagerAt(2, 12);
    awaitManagerAt(3, 23);
    skep.stopDaemon(2);
    renumber(2, 12, 22);
    skep.startDaemon(2);

    awaitManagerAt(2, 22);
    awaitTransfers("app", 1, 2, 3);
    awaitPublishedPort(1);
    skep.killDaemon(1);
    Await.within(
        TIMEOUT,
        "the two that moved have a quorum",
        () -> skep.typed(2, "node update --label-add a=b self").exit() == 0);
  }

  @Obeys("data-path-lost")
  @Test
  void the_advice_for_a_lost_data_path_address_reconnects_the_tasks() {
    sh(1, "ip addr add %s/24 dev eth0".formatted(address(31)));
    init(address(11) + " --data-path-addr " + address(31));
    join(2, "worker", 12, 11);
    deploy("app", "", "");
    awaitTransfers("app", 1, 2);

    sh(1, "ip addr del %s/24 dev eth0".formatted(address(31)));

    var advice = Pattern.compile("on docker-node01: (skep swarm readdress .*)").matcher("");
    Await.within(
        TIMEOUT, "doctor advises", () -> advice.reset(skep.typed(1, "doctor").stdout()).find());
    assertThat(downloads("app", 2, 1)).isFalse();
    sh(1, advice.group(1).replace("ADDRESS", address(11)));

    awaitTransfers("app", 1, 2);
    assertThat(skep.typed(1, "doctor").stdout()).doesNotContain("data path address");
  }

  private String sh(int host, String script) {
    return skep.host(host).exec(TIMEOUT, "sh", "-ec", script).ok();
  }

  /// The address of the lab's subnet with this last octet; host N begins at 10 + N.
  private String address(int octet) {
    return skep.host(1).address().replaceFirst("\\d+$", String.valueOf(octet));
  }

  private void init(String advertised) {
    sh(1, "skep swarm init --dispatcher-heartbeat 3s --advertise-addr " + advertised);
  }

  private void join(int host, String role, int advertised, int manager) {
    sh(
        host,
        "skep swarm join --token %s --advertise-addr %s %s:2377"
            .formatted(
                sh(1, "skep swarm join-token -q " + role), address(advertised), address(manager)));
  }

  private void renumber(int host, int from, int to) {
    sh(
        host,
        "ip addr del %s/24 dev eth0; ip addr add %s/24 dev eth0"
            .formatted(address(from), address(to)));
  }

  /// Makes host 4 a stateless 1:1 NAT with these public addresses for the nodes.
  private void nat(int... octets) {
    var script =
        new StringBuilder(
            """
            sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0
            iptables -P FORWARD ACCEPT
            nft 'add table ip cloud; flush table ip cloud'
            nft 'add chain ip cloud in { type filter hook prerouting priority raw; }'
            nft 'add chain ip cloud out { type filter hook postrouting priority 0; }'
            """);
    for (int host : NODES) {
      script.append(
          """
          ip addr replace %1$s/32 dev eth0
          nft add rule ip cloud in ip daddr %1$s ip daddr set %2$s notrack
          nft add rule ip cloud out ip saddr %2$s ip saddr set %1$s
          """
              .formatted(address(octets[host - 1]), address(10 + host)));
    }
    sh(4, script.toString());
  }

  /// A network, and in it a service of the same name that serves a large file on every node.
  private void deploy(String name, String networkFlags, String serviceFlags) {
    sh(1, "skep network create %s %s".formatted(networkFlags, name));
    sh(
        1,
        ("skep service create -d --no-resolve-image --mode global --name %1$s --network %1$s %2$s %3$s"
                + " sh -c 'head -c %4$s /dev/zero >/usr/share/nginx/html/large; exec serve'")
            .formatted(name, serviceFlags, skep.image("nginx"), BYTES));
  }

  private String container(String service, int host) {
    return skep.containers(host, service).stream().findFirst().orElse("none");
  }

  /// The task's address as the host of a URL; that of IPv6 if it has one.
  private String ip(String service, int host) {
    var format = "{{range .NetworkSettings.Networks}}{{or .GlobalIPv6Address .IPAddress}}{{end}}";
    var ip =
        skep.shell(host, "docker inspect -f '%s' %s".formatted(format, container(service, host)))
            .stdout()
            .strip();
    return ip.contains(":") ? "[" + ip + "]" : ip;
  }

  /// Each of these hosts' tasks downloads the file of each other.
  private void awaitTransfers(String service, int... hosts) {
    for (int from : hosts) {
      for (int to : hosts) {
        Await.within(
            TIMEOUT,
            "%s on h%d downloads from h%d".formatted(service, from, to),
            () -> from == to || downloads(service, from, to));
      }
    }
  }

  private boolean downloads(String service, int from, int to) {
    var pid = "$(docker inspect -f '{{.State.Pid}}' %s)".formatted(container(service, from));
    var download =
        "nsenter -n -t %s curl -sm 4 --connect-timeout 2 '%s:80/large' | wc -c"
            .formatted(pid, ip(service, to));
    return skep.shell(from, download).stdout().strip().equals(BYTES);
  }

  /// Tasks take turns, so three requests in a row reach all nodes.
  private void awaitPublishedPort(int host) {
    var script =
        """
        for i in 1 2 3; do curl -sm 10 127.0.0.1:8080; done | sort -u | wc -l
        for i in 1 2 3; do curl -sm 8 127.0.0.1:8080/large | wc -c; done | sort -u
        """;
    Await.within(
        TIMEOUT,
        "h%d reaches the tasks of all nodes".formatted(host),
        () -> skep.shell(host, script).stdout().equals("3\n" + BYTES + "\n"));
  }

  private void awaitManagerAt(int host, int octet) {
    var status =
        "node inspect -f {{.ManagerStatus.Addr}},{{.ManagerStatus.Voter}},{{.Status.State}} docker-node0"
            + host;
    Await.within(
        TIMEOUT,
        "h%d votes at %s".formatted(host, address(octet)),
        () -> skep.typed(1, status).stdout().strip().equals(address(octet) + ":2377,true,ready"));
  }
}
