package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Bootstrap on hosts that begin without WireGuard. The second also lacks nftables.
@Tag("slow")
@OrderedSteps
final class WireGuardBootstrapTest {
  @AutoClose private final BareHosts hosts = BareHosts.many(2);

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeAll
  void prepare(@TempDir Path home) {
    operator = Operator.at(home);
    hosts.sh(1, BareHosts.WITHOUT_WIREGUARD);
    hosts.sh(2, BareHosts.WITHOUT_WIREGUARD + "mv /usr/sbin/nft /var/packages");
  }

  @Test
  @Order(1)
  void one_host_needs_nothing_and_keeps_its_setting() {
    var apply = operator.type("bootstrap apply --yes --encrypt=false " + hosts.login(1));

    assertThat(apply.ok()).doesNotContain("WireGuard");
    assertThat(operator.type("bootstrap add --dry-run " + hosts.login(2)).ok())
        .contains("install nftables on docker-node02")
        .doesNotContain("WireGuard");
    assertThat(operator.type("bootstrap apply --yes --encrypt").ok()).contains("1 changes");
    hosts.sh(1, "! command -v wg");
  }

  @Test
  @Order(2)
  void a_host_that_cannot_load_the_guard_is_refused() {
    hosts.sh(
        2,
        "printf '#!/bin/sh\\necho Error: Not supported >&2; exit 1' >/usr/sbin/nft; chmod +x /usr/sbin/nft");
    var add = operator.type("bootstrap add --yes " + hosts.login(2));
    hosts.sh(2, "rm /usr/sbin/nft");

    assertThat(add.stdout()).contains("guard the ports of tasks: Not supported");
    assertThat(add.exit()).isEqualTo(4);
  }

  @Test
  @Order(3)
  void a_host_that_cannot_get_wireguard_does_not_join() {
    hosts.sh(2, "mv /var/packages/wg /root");
    var add = operator.type("bootstrap add --yes " + hosts.login(2));
    hosts.sh(2, "mv /root/wg /var/packages");

    assertThat(add.stdout()).contains("install WireGuard on docker-node01 docker-node02");
    assertThat(add.stderr()).contains("wireguard-tools", "--encrypt=false");
    assertThat(add.exit()).isEqualTo(8);
    assertThat(operator.type("node ls -q").ok().lines()).hasSize(1);
  }

  @Test
  @Order(4)
  void with_the_packages_it_joins_and_the_tunnel_connects_both() {
    hosts.sh(1, "rm /usr/bin/wg");

    assertThat(operator.type("bootstrap add --yes " + hosts.login(2)).ok())
        .contains("2 of 2 nodes ready");

    hosts.await(1, "nsenter --net=/run/netns/skep wg show skepwg | grep handshake");
    assertThat(operator.type("bootstrap plan").ok()).endsWith("0 changes");
  }
}
