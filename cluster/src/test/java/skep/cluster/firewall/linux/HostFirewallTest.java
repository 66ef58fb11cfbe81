package skep.cluster.firewall.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.firewall.FirewallState;
import skep.core.firewall.PortRange;
import skep.core.firewall.Ruleset;
import skep.core.firewall.Ufw;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;

class HostFirewallTest {
  private static final PublishedPort WEB = PublishedPort.tcp(8080);
  private static final IngressTable TABLE =
      new IngressTable(
          1, List.of(new PortRoute(WEB, "s1", "web", 80, RouteOptions.NONE, List.of(), 0)));

  private final FakeUfw host = new FakeUfw();
  private final HostFirewall firewall = new HostFirewall(host);
  private boolean isManager = true;

  private void inform() {
    firewall.managerPorts(2377, 7800, () -> isManager);
    firewall.publish(List.of(WEB), List.of());
    firewall.nodes(List.of("10.0.0.2", "198.18.0.2"));
    firewall.reconcile();
  }

  private List<String> faults() {
    return firewall.state().faults(TABLE, List.of()).stream().map(PortFault::kind).toList();
  }

  @Test
  void without_consent_nothing_is_changed_or_bypassed() {
    host.isManaged = false;
    assertThat(faults()).containsExactly(PortFault.PENDING);
    assertThat(firewall.state().isOpenToAll(WEB)).isFalse();

    inform();

    assertThat(host.rules).isEmpty();
    assertThat(faults()).containsExactly(PortFault.BLOCKED);
    assertThat(firewall.state().isOpenToAll(WEB)).isFalse();
  }

  @Test
  void rules_follow_ports_and_role_and_go_when_the_node_leaves() {
    inform();
    assertThat(host.rules)
        .containsExactly(
            "tcp 2377 any", "tcp 2377,7800 10.0.0.2", "tcp 8080 any", "udp 4789 10.0.0.2");
    assertThat(faults()).isEmpty();
    assertThat(host.status).isEqualTo("ok");

    isManager = false;
    firewall.publish(List.of(), List.of());
    firewall.nodes(List.of());
    firewall.reconcile();
    assertThat(host.rules).containsExactly("tcp 2377,7800 10.0.0.2", "udp 4789 10.0.0.2");

    firewall.leave();
    firewall.reconcile();
    assertThat(host.rules).isEmpty();
  }

  @Test
  void a_restarted_daemon_deletes_nothing_before_a_manager_has_answered() {
    inform();

    var restarted = new HostFirewall(host);
    restarted.managerPorts(2377, 7800, () -> true);
    restarted.publish(List.of(), List.of());
    restarted.reconcile();

    assertThat(host.rules).hasSize(4);
  }

  @Test
  void a_failed_change_is_reported_and_tried_again() {
    host.failure = "ufw: read-only file system";
    inform();
    assertThat(host.status).isEqualTo(host.failure);
    assertThat(faults()).containsExactly(PortFault.BLOCKED);

    host.failure = "";
    firewall.reconcile();
    assertThat(faults()).isEmpty();
  }

  @Test
  void a_databases_port_is_closed_again_and_nobody_is_advised_to_open_it() {
    var options = new RouteOptions(false, false, false, List.of(), true, true);
    var table =
        TABLE.withRoutes(List.of(new PortRoute(WEB, "s1", "db", 5432, options, List.of(), 0)));
    inform();

    firewall.publish(FirewallState.toOpen(table, List.of()), List.of());
    assertThat(firewall.state().faults(table, List.of()))
        .extracting(PortFault::kind)
        .containsExactly(PortFault.PENDING);
    firewall.reconcile();

    assertThat(host.rules).doesNotContain("tcp 8080 any");
    var lesser = new PortFault(WEB, PortFault.DEGRADED, "it is not accelerated");
    assertThat(firewall.state().faults(table, List.of(lesser)))
        .containsExactly(
            new PortFault(
                WEB, PortFault.DATABASE_CLOSED, "ufw blocks 8080/tcp, which is a private port"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', true",
    "allow tcp 8080 0.0.0.0/0 any 203.0.113.0/24 in, '', false",
    "allow tcp 8080 0.0.0.0/0 any 203.0.113.0/24 in, unreadable, true",
    "allow any any 0.0.0.0/0 any 203.0.113.0/24 in, '', true",
    "allow tcp 8080 0.0.0.0/0 any 0.0.0.0/0 in, '', false",
    "allow tcp 1:65535 0.0.0.0/0 any 0.0.0.0/0 in, '', true",
    "deny tcp 8080 0.0.0.0/0 any 0.0.0.0/0 in, '', true"
  })
  void a_confined_port_leaves_loopback_only_for_the_owners_clients(
      String rule, String error, boolean isLoopback) {
    var options =
        new RouteOptions(false, false, false, List.of("127.0.0.1"), true, true, List.of("0.0.0.0"));
    var table =
        TABLE.withRoutes(List.of(new PortRoute(WEB, "s1", "db", 5432, options, List.of(), 0)));
    var state =
        new FirewallState(
            true,
            Optional.of(Ufw.parse(rule.isEmpty() ? "" : "### tuple ### " + rule, "", "eth0")),
            true,
            List.of(),
            error);

    var served = state.served(table);

    assertThat(served.routes().getFirst().options().hostIps())
        .containsExactly(isLoopback ? "127.0.0.1" : "0.0.0.0");
    assertThat(FirewallState.toOpen(served, List.of())).isEmpty();
    assertThat(
            state.faults(table, List.of()).stream()
                .anyMatch(it -> it.kind().equals(PortFault.DATABASE_OPENED)))
        .isEqualTo(rule.startsWith("allow tcp 8080 0.0.0.0/0 any 0.0.0.0/0"));
    assertThat(FirewallState.NONE.served(table)).isEqualTo(table);
    assertThat(FirewallState.UNREAD.served(table)).isEqualTo(table);
  }

  @Test
  void a_private_port_of_an_earlier_version_stays_closed() {
    var options = new RouteOptions(false, false, false, List.of(), true, false);
    var table =
        TABLE.withRoutes(List.of(new PortRoute(WEB, "s1", "app", 9229, options, List.of(), 0)));

    firewall.publish(FirewallState.toOpen(table, List.of()), FirewallState.privatePorts(table));
    firewall.reconcile();

    assertThat(host.rules).isEmpty();
    assertThat(firewall.state().faults(table, List.of()))
        .extracting(PortFault::kind)
        .containsExactly(PortFault.DATABASE_CLOSED);
  }

  @Test
  void a_private_port_that_skep_has_opened_stays_open_and_returns_after_a_fault() {
    inform();
    var upgraded = new HostFirewall(host);
    upgraded.managerPorts(2377, 7800, () -> true);
    upgraded.nodes(List.of("10.0.0.2"));

    for (var ports : List.of(List.of(WEB), List.<PublishedPort>of(), List.of(WEB))) {
      upgraded.publish(ports, List.of(WEB));
      upgraded.reconcile();
      assertThat(host.rules.contains("tcp 8080 any")).isEqualTo(!ports.isEmpty());
    }
  }

  @Test
  void a_port_that_another_program_holds_is_not_opened() {
    assertThat(FirewallState.listening(TABLE, List.of())).containsExactly(WEB);
    assertThat(FirewallState.listening(TABLE, List.of(new PortFault(WEB, "ADDRESS_IN_USE", ""))))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, 0", "0.0.0.0, 1", "::, 1"})
  void only_a_port_for_other_hosts_is_opened(String ip, int opened) {
    var options = new RouteOptions(false, false, false, List.of(ip), false, false);
    var table =
        TABLE.withRoutes(List.of(new PortRoute(WEB, "s1", "web", 80, options, List.of(), 0)));

    assertThat(FirewallState.listening(table, List.of())).hasSize(opened);
  }

  private static final class FakeUfw implements FirewallHost {
    /// `PROTOCOL PORTS SOURCE`
    final TreeSet<String> rules = new TreeSet<>();

    boolean isManaged = true;
    String failure = "";
    String status = "";

    @Override
    public boolean mayFilter() {
      return true;
    }

    @Override
    public Optional<Ruleset> read() {
      var file =
          String.join("\n", rules)
              .replace("any", "0.0.0.0/0")
              .replaceAll(
                  "(.+) (.+)",
                  "### tuple ### allow $1 0.0.0.0/0 any $2 in comment=6d616e616765642d62792d736b6570");
      return Optional.of(Ufw.parse(file, "", "eth0"));
    }

    @Override
    public boolean isManaged() {
      return isManaged;
    }

    @Override
    public void run(List<String> command) throws IOException {
      if (!failure.isEmpty()) {
        throw new IOException(failure);
      }
      var rule =
          String.join(" ", command)
              .replaceFirst(".* proto (.+) from (.+) to any port (\\S+) .*", "$1 $3 $2");
      assertThat(command.contains("delete") ? rules.remove(rule) : rules.add(rule)).isTrue();
    }

    @Override
    public List<PortRange> dataPorts() {
      return List.of(new PortRange("udp", 4789, 4789));
    }

    @Override
    public List<String> others(List<String> addresses) {
      return addresses;
    }

    @Override
    public void report(String text) {
      status = text;
    }
  }
}
