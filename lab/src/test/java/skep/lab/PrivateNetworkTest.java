package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hosts that own their public addresses, as at DigitalOcean. With a public address on eth0, the
/// lab's own address there stands for the anchor address. The private network is a VXLAN device.
@Tag("slow")
@DeletesHosts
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
    var lab = Lab.recreate(2, "--systemd");
    try {
      var operator = Operator.at(home);
      var first = lab.host(1);
      var second = lab.host(2);
      first.exec("sh", "-ec", INTERFACES.formatted(1, second.address())).ok();
      second.exec("sh", "-ec", INTERFACES.formatted(2, first.address())).ok();

      operator.skep("bootstrap", "apply", "--yes", "h1").ok();
      assertThat(first.exec("skep", "info").ok()).contains("Node Address: 10.114.0.1");

      second.exec("ip", "link", "del", "eth1").ok();
      var refused = operator.skep("bootstrap", "add", "--yes", "h2");
      var readdress = "skep swarm readdress --advertise-addr 203.0.113.1";
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stdout()).contains(readdress);

      first.exec(readdress.split(" ")).ok();
      assertThat(operator.skep("bootstrap", "add", "--yes", "h2").ok())
          .contains("public addresses", "2 of 2 nodes ready");

      var exemption = first.root().resolve("etc/needrestart/conf.d/skep.conf");
      assertThat(exemption).isNotEmptyFile();
      operator.skep("bootstrap", "reset", "--confirm", "skep").ok();
      assertThat(exemption).doesNotExist();
    } finally {
      Skep.scrap(lab);
      Operator.at(home).disconnect();
    }
  }
}
