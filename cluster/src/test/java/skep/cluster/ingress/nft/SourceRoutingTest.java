package skep.cluster.ingress.nft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.Subprocess;

/// The routing rules for connections that keep the client's address, in a new network namespace.
@Tag("lab")
class SourceRoutingTest {
  @Test
  void the_rules_have_the_protocol_that_networkd_spares_and_are_deleted_without_it() {
    var script =
        """
        ip link set lo up
        ip -batch -
        ip -details rule list fwmark 0x5cea
        ip rule del fwmark 0x5cea lookup 23786
        ip rule del fwmark 0x5cea lookup main
        ip rule list fwmark 0x5cea
        """;

    var result =
        Subprocess.system("unshare", "--net", "sh", "-ec", script)
            .input(Firewall.sourceRules(true))
            .run();

    assertThat(result.isOk()).as(result.stderr()).isTrue();
    assertThat(result.stdout().lines()).hasSize(2).allMatch(rule -> rule.contains("proto kernel"));
  }
}
