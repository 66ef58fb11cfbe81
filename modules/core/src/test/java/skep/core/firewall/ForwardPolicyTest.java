package skep.core.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForwardPolicyTest {
  @ParameterizedTest
  @CsvSource({
    "docker-bridges, DROP, -A ufw-before-forward -p icmp -j ACCEPT, DROPS_ALL",
    "docker-bridges, DROP, -A FORWARD -j ufw-before-forward, DROPS_ALL",
    "docker-bridges, DROP, -A ufw-user-forward -i docker0 -j ACCEPT, DROPS_SOME",
    "docker-bridges, DROP, -A DOCKER-USER -i sk-+ -j ACCEPT, DROPS_ALL",
    "docker-bridges, ACCEPT, '', HARMLESS",
    "filter, DROP, -A FORWARD -j DOCKER-FORWARD, HARMLESS",
    "filter, DROP, -A FORWARD -o docker0 -j DOCKER, HARMLESS",
    "filter, ACCEPT, '', HARMLESS",
    "filter, DROP, '', DROPS_ALL",
    "filter, DROP, -A DOCKER-USER -i sk-+ -j ACCEPT, DROPS_ALL",
    "filter, DROP, -A FORWARD -i wg0 -j ACCEPT, DROPS_SOME"
  })
  void a_drop_harms_the_nftables_backend_and_a_chain_without_dockers_rules(
      String table, String policy, String rule, ForwardPolicy expected) {
    assertThat(
            ForwardPolicy.of("table ip " + table + " {\n}", "-P FORWARD " + policy + "\n" + rule))
        .isEqualTo(expected);
  }
}
