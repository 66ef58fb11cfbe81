package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A manager and a worker that `bootstrap` has set up with systemd. The unit takes most rights from
/// the daemon, and everything must still work: also through a crash, a stop, a shutdown and a power
/// cut that damages its files.
@Tag("slow")
@OrderedSteps
final class SystemdTest {
  /// The worker saves its work some seconds after SIGTERM, through an encrypted network.
  private static final String STACK =
      """
      services:
        db:
          image: IMAGE
          deploy: {placement: {constraints: [node.role == manager]}, update_config: {monitor: 1ms}}
        worker:
          image: IMAGE
          depends_on: [db]
          entrypoint: [sh, -c]
          command:
            - trap 'sleep 5; timeout 4 wget -qO- http://db >/out/saved 2>&1; exit' TERM; sleep 999 & wait
          stop_grace_period: 15s
          volumes: [/srv:/out]
          deploy: {placement: {constraints: [node.role == worker]}, update_config: {monitor: 1ms}}
      networks:
        default: {driver_opts: {encrypted: ""}}
      """;

  /// As a power cut left them after a release up to level 18 had installed them.
  private static final String EMPTY_FILES =
      """
      systemctl stop skep
      truncate -s 0 /opt/skep/current/skep.jar /opt/skep/current/java/.complete \
        /opt/skep/current/java/lib/libnet.so /usr/local/bin/skep \
        /etc/systemd/system/skep-netns.service /root/.docker/contexts/meta/*/meta.json
      sync -f /
      """;

  private static final String IN_TASK = "docker exec $(docker ps -qf name=web) ";
  private static final String STANDBY_LISTENS = "ip netns exec skep ss -ltn | grep :15353";
  private static final String STOP = "systemctl kill -s KILL skep; systemctl stop skep";
  private static final String UNITS =
      "systemctl list-units --all --no-legend 'skep-proxy-*' 'skep-resolver-*'";

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(2);
  private final String image = hosts.lab().image("nginx");

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeAll
  void bootstrap(@TempDir Path home) {
    operator = Operator.at(home);
    operator
        .type("bootstrap apply --yes -f " + operator.write("hosts.yaml", hosts.inventory(1)))
        .ok();
  }

  @Test
  @Order(1)
  void the_unit_allows_all_that_a_daemon_does() {
    assertThat(hosts.sh(1, "systemctl show skep -p ActiveState,UnitFileState,NoNewPrivileges"))
        .isEqualTo("NoNewPrivileges=yes\nActiveState=active\nUnitFileState=enabled");
    operator.type("network create front").ok();
    operator.type("network create back").ok();
    operator
        .type(
            "service create --name web --mode global --network front --network back -p 8080:80"
                + " -p published=8081,target=80,accelerate=nft"
                + " -p published=8082,target=80,client-address=keep --update-monitor 1ms "
                + image)
        .ok();

    awaitPortsAndNames();
    assertThat(hosts.sh(1, "nft list table ip skep_ingress")).contains("8081 : goto tcp_8081");
    assertThat(hosts.sh(1, IN_TASK + "cat /etc/resolv.conf")).doesNotContain("127.0.0.11");
    var pid = "$(docker inspect -f {{.State.Pid}} $(docker ps -q))";
    assertThat(hosts.sh(1, "nsenter -n -t " + pid + " nft list tables")).contains("skep_ports");
    assertThat(operator.type("service exec web echo inside").ok()).isEqualTo("inside");
    assertThat(operator.type("doctor").ok()).contains("\n0 problems");
  }

  @Test
  @Order(2)
  void names_resolve_while_the_daemon_is_stopped_and_a_crashed_one_restarts() {
    hosts.await(1, STANDBY_LISTENS);
    hosts.sh(1, STOP);

    assertThat(hosts.sh(1, IN_TASK + "timeout 4 wget -qO- http://web")).contains("index page");
    assertThat(hosts.sh(1, UNITS)).containsPattern("skep-resolver-.* active running");

    hosts.sh(1, "systemctl start skep");
    hosts.sh(2, "systemctl kill -s KILL skep");
    hosts.await(2, "systemctl show skep -p NRestarts | grep -x NRestarts=1");
    awaitSession(2);
  }

  @Test
  @Order(3)
  void a_task_reaches_its_database_until_it_has_ended_at_a_removal_and_at_a_shutdown() {
    var deploy =
        "stack deploy -c %s shop"
            .formatted(operator.write("shop.yml", STACK.replace("IMAGE", image)));
    var takeSaved = "cat /srv/saved; rm /srv/saved";
    operator.type(deploy).ok();
    operator.type("stack rm shop").ok();
    assertThat(hosts.sh(2, takeSaved)).as("at a removal").contains("index page");

    operator.type(deploy).ok();
    assertEarlierTunnelIsOrdered();
    hosts.await(2, STANDBY_LISTENS);
    hosts.host(2).shutDown();
    hosts.host(2).start();
    assertThat(hosts.sh(2, takeSaved)).as("at a shutdown").contains("index page");
    awaitSession(2);
  }

  /// Only a kernel without WireGuard has such a unit. This one is named as earlier releases did.
  private void assertEarlierTunnelIsOrdered() {
    if (hosts.host(2).exec("pgrep", "-x", "wireguard-go").exit() == 0) {
      hosts.sh(2, "systemd-run --description=\"tunnel of skep's encrypted networks\" sleep 999");
      hosts.sh(2, "systemctl restart skep");
      hosts.await(2, "systemctl show -p After docker | grep skep-wireguard-order");
    }
  }

  @Test
  @Order(4)
  void apply_replaces_empty_files_and_the_swarm_stays() {
    var nodes = hosts.sh(1, "skep node ls -q").lines().toList();
    hosts.sh(1, EMPTY_FILES);
    hosts.host(1).kill();
    hosts.host(1).start();

    operator.type("bootstrap apply --yes").ok();

    assertThat(hosts.sh(1, "docker --context skep node ls -q").lines()).hasSameElementsAs(nodes);
    assertThat(hosts.sh(1, "systemctl is-active skep-netns")).isEqualTo("active");
    assertThat(operator.type("bootstrap apply").ok()).contains("0 changes");
    awaitPortsAndNames();
  }

  @Test
  @Order(5)
  void apply_shows_the_message_of_a_daemon_that_does_not_start() {
    // Bootstrap counts its wait of two minutes with `seq`.
    hosts.sh(
        2,
        """
        echo JDK_JAVA_OPTIONS=-XX:+NoSuchOption >/etc/default/skep; systemctl stop skep
        printf '#!/bin/sh\\nexec /usr/bin/seq 30\\n' | install /dev/stdin /usr/local/bin/seq
        """);

    var apply = operator.type("bootstrap apply --yes");

    assertThat(apply.exit()).isNotZero();
    assertThat(apply.stderr()).contains("journalctl -u skep", "NoSuchOption");
    hosts.sh(2, "rm /etc/default/skep /usr/local/bin/seq; systemctl restart skep");
    awaitSession(2);
  }

  @Test
  @Order(6)
  void the_proxy_has_a_unit_of_its_own() throws IOException {
    operator.type("node pause docker-node02").ok();

    ProxyProcessTest.assertProxyIsIndependent(
        hosts.host(1),
        image,
        new ProxyProcessTest.DaemonControl() {
          @Override
          public void kill() {
            hosts.sh(1, STOP);
          }

          @Override
          public void start(String variable) {
            hosts.sh(1, "echo %s >/etc/default/skep; systemctl start skep".formatted(variable));
            awaitSession(1);
          }
        });

    assertThat(hosts.sh(1, UNITS)).containsPattern("skep-proxy-.* active running");
  }

  @Test
  @Order(7)
  void a_reset_ends_all_units_although_connections_are_open() throws IOException {
    try (var _ = new LongConnections(hosts.host(1))) {
      operator.type("bootstrap reset --confirm lab").ok();
      assertThat(hosts.host(1).exec("pgrep", "-f", "skep.Main (daemon|__proxy)").stdout())
          .isEmpty();
    }

    assertThat(hosts.sh(1, "systemctl show skep -P LoadState")).isEqualTo("not-found");
    hosts.await(1, "! " + UNITS + " | grep .");
    hosts.sh(1, "test ! -e /run/skep-proxy; test ! -e /etc/needrestart/conf.d/skep.conf");
  }

  private void awaitSession(int number) {
    hosts.await(
        number, "journalctl -b _PID=$(systemctl show -P MainPID skep) | grep 'session with'");
  }

  /// The three ports are served by the proxy, by nftables, and with the client's own address.
  private void awaitPortsAndNames() {
    for (int number : List.of(1, 2)) {
      for (int port : List.of(8080, 8081, 8082)) {
        var url = "http://%s:%d/".formatted(hosts.host(number).address(), port);
        var request = List.of("curl", "-sf", "-m", "3", "--noproxy", "*", url);
        Await.within(Skep.SOON, url + " answers", () -> Result.of(Skep.SOON, request).exit() == 0);
      }
      hosts.await(number, IN_TASK + "timeout 4 wget -qO- http://web");
    }
  }
}
