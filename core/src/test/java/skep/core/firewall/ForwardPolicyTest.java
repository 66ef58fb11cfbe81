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
    "filter, DROP, '', HARMLESS"
  })
  void only_the_nftables_backend_is_overridden(
      String table, String policy, String rule, ForwardPolicy expected) {
    assertThat(
            ForwardPolicy.of("table ip " + table + " {\n}", "-P FORWARD " + policy + "\n" + rule))
        .isEqualTo(expected);
  }
}
