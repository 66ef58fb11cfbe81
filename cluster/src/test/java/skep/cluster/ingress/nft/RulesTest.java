package skep.cluster.ingress.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.ProcessResult;
import skep.base.ProcessResult.Ending;
import skep.base.Subprocess;
import skep.cluster.ingress.nft.Acceleration.Destination;
import skep.cluster.ingress.nft.Acceleration.Port;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.HostAddresses;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.table.TaskSocket;
import skep.spec.ClientAddress;

class RulesTest {
  private static final Backend KEEPING =
      new Backend("b", "here", "10.0.0.11", 9, "172.17.0.2", 80, ClientAddress.KEEP);
  private static final String MASK =
      GatewayMask.rules(
          List.of(new TaskSocket("10.0.1.5", "tcp", 25), new TaskSocket("fd00::5", "udp", 53)),
          new HostAddresses(List.of()));
  private static final RouteOptions ACCELERATED =
      new RouteOptions(false, false, true, List.of(), false, false);
  private static final PublishedPort WEB = PublishedPort.tcp(8000);
  private static final List<Port> PORTS =
      List.of(
          new Port(
              WEB,
              List.of(
                  new Destination("172.17.0.2", 80, true),
                  new Destination("10.0.0.12", 30001, false))),
          new Port(
              new PublishedPort(53, "udp"), List.of(new Destination("10.0.0.12", 30002, false))));

  @Test
  void a_port_that_the_hosts_firewall_filters_is_left_to_the_proxy() {
    var acceleration = new Acceleration(PORTS, List.of()).within(WEB::equals);

    assertThat(acceleration.ports()).containsExactly(PORTS.getFirst());
    assertThat(acceleration.problems().getFirst().text()).endsWith("bypass the host's firewall");
  }

  @Test
  void rules_replace_the_table_and_send_what_opens_a_connection_on() {
    assertThat(Rules.ingress(PORTS, Set.of("docker0"), 7))
        .isEqualTo(
            """
            table ip skep_ingress
            delete table ip skep_ingress
            table ip skep_ingress {
              chain generation_7 { }
              map tcp_ports {
                type inet_service : verdict
                elements = { 8000 : goto tcp_8000 }
              }
              map udp_ports {
                type inet_service : verdict
                elements = { 53 : goto udp_53 }
              }
              chain tcp_8000 {
                ct mark set 0x5ce9
                meta l4proto tcp dnat ip to numgen inc mod 2 map { 0 : 10.0.0.12 . 30001, 1 : 172.17.0.2 . 80 }
              }
              chain udp_53 {
                ct mark set 0x5ce9
                meta l4proto udp dnat ip to numgen inc mod 1 map { 0 : 10.0.0.12 . 30002 }
              }
              chain pre {
                type nat hook prerouting priority dstnat - 10; policy accept;
                iifname { "docker0" } return
                fib daddr type local tcp flags & (fin|syn|rst|ack) == syn tcp dport vmap @tcp_ports
                fib daddr type local udp dport vmap @udp_ports
              }
              chain out {
                type nat hook output priority -110; policy accept;
                ip daddr 127.0.0.0/8 return
                fib daddr type local tcp flags & (fin|syn|rst|ack) == syn tcp dport vmap @tcp_ports
                fib daddr type local udp dport vmap @udp_ports
              }
              chain post {
                type nat hook postrouting priority srcnat - 10; policy accept;
                ct mark 0x5ce9 ip daddr { 172.17.0.2 } return
                ct mark 0x5ce9 masquerade
              }
            }
            """);
  }

  /// In a network namespace of their own, so that this machine's firewall is left alone.
  @Test
  @Tag("lab")
  void the_kernel_takes_the_rules() {
    assumeTrue(
        Subprocess.system("unshare", "-n", "nft", "list", "tables").run().isOk(),
        "root and nft are needed to load rules");

    var rules = Rules.ingress(PORTS, Set.of("docker0", "br-1"), 1);
    var empty = Rules.ingress(List.of(), Set.of(), 2);
    for (var file : List.of(rules + rules, empty, Rules.source(), MASK + MASK)) {
      assertThat(Subprocess.system("unshare", "-n", "nft", "-f", "-").input(file).run())
          .isEqualTo(new ProcessResult(Ending.EXITED, 0, "", ""));
    }
  }

  @Test
  void a_port_the_proxy_does_not_hold_is_not_taken() {
    var table = table(route(ACCELERATED, remote("a")));

    assertThat(Acceleration.of(table, "here", Set.of())).isEqualTo(Acceleration.NONE);
    assertThat(Acceleration.of(table, "here", Set.of(WEB)).ports())
        .containsExactly(new Port(WEB, List.of(new Destination("10.0.0.12", 30001, false))));
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, 0", "::, 0", "0.0.0.0, 1"})
  void the_kernel_gets_a_rule_only_for_a_port_on_all_ipv4_addresses(String ip, int rules) {
    var options = new RouteOptions(false, false, true, List.of(ip), false, false);

    assertThat(Acceleration.of(table(route(options, remote("a"))), "here", Set.of(WEB)).ports())
        .hasSize(rules);
  }

  @Test
  void a_task_of_this_node_is_reached_in_its_container() {
    var table =
        table(
            route(
                ACCELERATED,
                new Backend("a", "here", "10.0.0.11", 9, "172.17.0.2", 80, ClientAddress.GATEWAY)));

    assertThat(Acceleration.of(table, "here", Set.of(WEB)).ports())
        .containsExactly(new Port(WEB, List.of(new Destination("172.17.0.2", 80, true))));
  }

  @Test
  void what_the_kernel_cannot_do_is_reported_and_left_to_the_proxy() {
    var header =
        table(route(new RouteOptions(true, false, true, List.of(), false, false), remote("a")));
    var ipv6 =
        table(
            route(
                ACCELERATED,
                new Backend("a", "there", "fd00::1", 9, "", 0, ClientAddress.GATEWAY)));
    var hidden =
        table(
            route(
                ACCELERATED,
                new Backend("a", "here", "10.0.0.11", 9, "", 0, ClientAddress.GATEWAY)));

    for (var table : List.of(header, ipv6, hidden)) {
      var acceleration = Acceleration.of(table, "here", Set.of(WEB));
      assertThat(acceleration.ports()).isEmpty();
      assertThat(acceleration.problems())
          .singleElement()
          .satisfies(problem -> assertThat(problem.kind()).isEqualTo(PortProblem.Kind.DEGRADED));
    }
  }

  @Test
  void the_kernel_prefers_a_task_that_sees_its_clients() {
    var table = table(route(ACCELERATED, remote("a"), KEEPING));

    assertThat(Acceleration.of(table, "here", Set.of(WEB)).ports())
        .containsExactly(new Port(WEB, List.of(new Destination("172.17.0.2", 80, true))));
  }

  @Test
  void without_rules_for_clients_a_task_sees_its_node_and_the_port_says_so() {
    var table = table(route(RouteOptions.NONE, KEEPING));
    assertThat(ClientSources.areNeeded(table, "here")).isTrue();
    assertThat(ClientSources.areNeeded(table, "there")).isFalse();

    var lacking = ClientSources.lacking(table, "here", "no nft");

    assertThat(lacking.table().routes().getFirst().backends())
        .extracting(Backend::source)
        .containsExactly(ClientAddress.NODE);
    assertThat(lacking.problems())
        .extracting(PortProblem::kind)
        .containsExactly(PortProblem.Kind.DEGRADED);
    var strict =
        table(route(new RouteOptions(false, true, false, List.of(), false, false), KEEPING));
    assertThat(ClientSources.lacking(strict, "here", "no nft").table().routes()).isEmpty();
  }

  @Test
  void a_host_without_an_address_masks_the_gateway_with_a_stand_in() {
    assertThat(MASK)
        .contains(
            "snat to 192.0.0.8",
            "{ 10.0.1.5 . tcp . 25 }",
            "snat to 100::8",
            "{ fd00::5 . udp . 53 }");
  }

  @Test
  void a_port_without_tasks_is_the_proxys() {
    var table = table(route(ACCELERATED));

    assertThat(Acceleration.of(table, "here", Set.of(WEB))).isEqualTo(Acceleration.NONE);
  }

  @Test
  void a_missing_program_is_named() {
    assertThat(Subprocess.system("skep-no-such-program").run().why())
        .contains("skep-no-such-program");
  }

  private static IngressTable table(PortRoute route) {
    return new IngressTable(1, List.of(route));
  }

  private static PortRoute route(RouteOptions options, Backend... backends) {
    return new PortRoute(WEB, "s1", "web", 80, options, List.of(backends), 0);
  }

  private static Backend remote(String task) {
    return new Backend(task, "there", "10.0.0.12", 30001, "", 0, ClientAddress.GATEWAY);
  }
}
