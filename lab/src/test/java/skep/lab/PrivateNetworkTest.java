package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The addresses that bootstrap chooses for hosts that own their public addresses, as at
/// DigitalOcean. With a public address on eth0, the lab's own address there stands for the anchor
/// address. The private network is a VXLAN device.
@Tag("slow")
final class PrivateNetworkTest {
  private static final String INTERFACES =
      """
      ip addr add 203.0.113.%1$d/24 dev eth0
      ip link add eth1 type vxlan id 114 dstport 4790 remote %2$s
      ip addr add 10.114.0.%1$d/24 dev eth1
      ip link set eth1 up
      """;

  @TempDir Path home;

  @Test
  void a_single_host_takes_its_private_network_and_is_readdressed_for_a_host_outside_it() {
    try (var hosts = BareHosts.withSystemd(2)) {
      var operator = Operator.at(home);
      hosts.sh(1, INTERFACES.formatted(1, hosts.host(2).address()));
      hosts.sh(2, INTERFACES.formatted(2, hosts.host(1).address()));

      operator.type("bootstrap apply --yes h1").ok();
      assertThat(hosts.sh(1, "skep info")).contains("Node Address: 10.114.0.1");

      hosts.sh(2, "ip link del eth1");
      var add = "bootstrap add --yes --label disk=ssd h2";
      var refused = operator.type(add);
      var readdress = "skep swarm readdress --advertise-addr 203.0.113.1";
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stdout()).contains(readdress);

      hosts.sh(1, readdress);
      assertThat(operator.type(add).ok()).contains("public addresses", "2 of 2 nodes ready");
      assertThat(hosts.sh(1, "skep node inspect docker-node02")).contains("\"disk\": \"ssd\"");
    }
  }
}
