package skep.core.firewall;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;

class UfwTest {
  private static final PublishedPort HTTP = PublishedPort.tcp(80);
  private static final Needs ONLY_HTTP = new Needs(List.of(HTTP), List.of(), List.of());

  /// Tuples are separated by `;`. `*` is any IPv4 address, `OWN` the comment of skep.
  private static Ufw ufw(String tuples) {
    var file =
        Stream.of(tuples.split("; *"))
            .map(tuple -> "### tuple ### " + tuple)
            .collect(joining("\n"));
    return Ufw.parse(
        file.replace("*", "0.0.0.0/0").replace("OWN", "comment=6d616e616765642d62792d736b6570"),
        "IPV6=yes\nDEFAULT_INPUT_POLICY=\"DROP\"\n",
        "eth0");
  }

  static List<String> changes(Ruleset firewall, Needs needs) {
    var wanted = needs.openings(firewall);
    return Stream.concat(firewall.additions(wanted).stream(), firewall.removals(wanted).stream())
        .map(command -> String.join(" ", command))
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          CLOSED     | allow tcp 22 * any * in
          CLOSED     | allow udp 80 * any * in
          CLOSED     | allow tcp 80 * any * out
          CLOSED     | route:allow tcp 80 * any * in
          CLOSED     | allow any any * any 10.0.0.2 in
          CLOSED     | allow any any * any * in_tailscale0
          OPEN       | allow any 80 * any * in
          OPEN       | allow_log tcp 70:90 * any * in comment=6869
          OPEN       | allow tcp 80,443 * any * Nginx%20Full - in
          OPEN       | allow tcp 80 * any * in_eth0
          OPEN       | allow tcp 80 * any * in; deny any 80 * any * in
          FILTERED   | limit tcp 80 * any * in
          FILTERED   | reject any any * any 192.0.2.9 in; allow tcp 80 * any * in
          RESTRICTED | allow tcp 80 * any 192.0.2.0/24 in
          RESTRICTED | allow tcp 80 * any * in_tailscale0; deny tcp 80 * any * in
          RESTRICTED | allow tcp 80 ::/0 any ::/0 in
          DENIED     | deny any 80 * any * in; allow tcp 80 * any * in
          """)
  void the_first_rule_that_matches_decides(PortAccess.Kind expected, String tuples) {
    assertThat(ufw(tuples).access(HTTP).kind()).isEqualTo(expected);
  }

  @Test
  void a_policy_that_accepts_needs_no_rule() {
    var ufw = Ufw.parse("", "DEFAULT_INPUT_POLICY=\"ACCEPT\"", "eth0");

    assertThat(ufw.fault(HTTP)).isEmpty();
    assertThat(changes(ufw, ONLY_HTTP)).isEmpty();
  }

  @Test
  void a_closed_port_comes_with_the_command_that_opens_it() {
    assertThat(ufw("").fault(HTTP))
        .contains(
            new PortFault(HTTP, PortFault.BLOCKED, "ufw blocks 80/tcp: sudo ufw allow 80/tcp"));
    assertThat(ufw("allow tcp 80 * any 192.0.2.1 in").fault(HTTP))
        .contains(new PortFault(HTTP, PortFault.DEGRADED, "ufw allows 80/tcp only from 192.0.2.1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "allow tcp 80 * any * in",
        "limit tcp 80 * any * in",
        "deny tcp 80 * any * in",
        "deny tcp 80 ::/0 any ::/0 in",
        "allow tcp 80 * any 192.0.2.0/24 in"
      })
  void a_port_with_a_rule_of_the_owner_is_left_alone(String tuple) {
    assertThat(changes(ufw(tuple), ONLY_HTTP)).isEmpty();
    assertThat(ufw(tuple).removals(List.of())).isEmpty();
  }

  @Test
  void a_restriction_that_the_owner_adds_replaces_the_rule_of_skep_but_a_ban_does_not() {
    var own = "allow tcp 80 * any * in OWN; allow tcp 80 ::/0 any ::/0 in OWN";

    assertThat(changes(ufw("deny tcp 80 * any 192.0.2.9 in;" + own), ONLY_HTTP)).isEmpty();
    assertThat(changes(ufw(own + "; allow tcp 80 * any 192.0.2.1 in"), ONLY_HTTP))
        .containsExactly(
            "ufw delete allow proto tcp from any to any port 80 comment managed-by-skep");
  }

  @Test
  void rules_follow_the_nodes_and_admit_only_single_addresses() {
    var ufw =
        ufw(
            "allow tcp 2377,32768:60999 ::/0 any fd00::2 in OWN;"
                + "allow tcp 2377,32768:60999 * any 10.0.0.9 in OWN;"
                + "allow any any * any 10.1.0.0/16 in");
    var nodes =
        List.of("10.0.0.3", "10.1.0.4", "fd00:0:0:0:0:0:0:2", "any", "0.0.0.0", "10.0.0.0/8", "::");

    assertThat(
            changes(
                ufw, new Needs(List.of(), PortRange.parse("tcp", "32768:60999,2377,40000"), nodes)))
        .containsExactly(
            "ufw allow proto tcp from 10.0.0.3 to any port 2377,32768:60999 comment managed-by-skep",
            "ufw delete allow proto tcp from 10.0.0.9 to any port 2377,32768:60999 comment managed-by-skep");
  }
}
