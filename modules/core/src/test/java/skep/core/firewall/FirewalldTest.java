package skep.core.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.table.IngressTable.PublishedPort;

class FirewalldTest {
  private static final String ZONES =
      """
      docker (active)
        target: ACCEPT
        interfaces: docker0
        sources:\s

      external (active)
        target: default
        interfaces: eth0
        sources:\s
        services: web
        ports: 8000-8010/tcp 53/udp
        source-ports: 81/tcp
        rich rules:\s
      \trule port port="8005" protocol="tcp" reject
      \trule family="ipv4" source address="192.0.2.9" port port="8006" protocol="tcp" drop
      \trule family="ipv4" source address="192.0.2.0/24" port port="5432" protocol="tcp" accept
      \trule port port="82" protocol="tcp" log prefix=" accept "
      \trule port port="83" protocol="tcp" accept limit value="1/s"
      \trule priority="23770" port port="9000" protocol="tcp" accept

      home
        target: default
        interfaces:\s
        sources:\s
        ports: 84/tcp

      public (default, active)
        target: default
        interfaces:\s
        sources:\s
        ports: 85/tcp
      """;

  private static Firewalld firewalld(String zones) {
    return Firewalld.parse(
            zones,
            "public",
            "eth0",
            name ->
                name.equals("web")
                    ? "web\n  ports: 80/tcp\n  includes: https"
                    : "https\n  ports: 443/tcp")
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "80,OPEN",
    "443,OPEN",
    "8001,OPEN",
    "9000,OPEN",
    "53,CLOSED",
    "81,CLOSED",
    "82,CLOSED",
    "84,CLOSED",
    "83,FILTERED",
    "8006,FILTERED",
    "8005,DENIED",
    "5432,RESTRICTED",
    "85,RESTRICTED"
  })
  void the_zone_of_the_default_route_decides(int port, PortAccess.Kind expected) {
    assertThat(firewalld(ZONES).access(PublishedPort.tcp(port)).kind()).isEqualTo(expected);
  }

  @Test
  void the_command_names_that_zone_and_needs_no_reload() {
    assertThat(firewalld(ZONES).openCommand(new PublishedPort(5353, "udp")))
        .isEqualTo(
            "sudo firewall-cmd --zone=external --add-port=5353/udp"
                + " && sudo firewall-cmd --permanent --zone=external --add-port=5353/udp");
  }

  @Test
  void only_own_rules_change_and_banned_sources_get_none() {
    var firewalld = firewalld(ZONES + "\ndrop (active)\n  target: DROP\n  sources: 192.0.2.7\n");
    var ports = List.of(PublishedPort.tcp(80), PublishedPort.tcp(81), PublishedPort.tcp(5432));
    var add = " --add-rich-rule=rule priority=\"23770\" port port=\"81\" protocol=\"tcp\" accept";
    var remove = add.replace("add", "remove").replace("81", "9000");

    assertThat(UfwTest.changes(firewalld, new Needs(ports, List.of(), List.of())))
        .containsExactly(
            "firewall-cmd --permanent --zone=external" + add,
            "firewall-cmd --zone=external" + add,
            "firewall-cmd --permanent --zone=public" + add,
            "firewall-cmd --zone=public" + add,
            "firewall-cmd --permanent --zone=external" + remove,
            "firewall-cmd --zone=external" + remove);
    assertThat(firewalld.access(PublishedPort.tcp(80)).kind()).isEqualTo(PortAccess.Kind.FILTERED);
  }
}
