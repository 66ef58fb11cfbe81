package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class HostAddressesTest {
  @Test
  void a_bridge_of_docker_is_reported_by_its_subnet() {
    for (var link : List.of("docker0", "docker_gwbridge", "br-0123456789ab")) {
      assertThat(DockerResponses.reported(link, "172.17.0.1/16"))
          .as(link)
          .isEqualTo("172.17.0.0/16");
    }
  }

  @Test
  void the_hosts_own_bridges_keep_their_addresses() {
    for (var link : List.of("eth0", "br0", "br-lan", "vmbr0")) {
      assertThat(DockerResponses.reported(link, "192.0.2.7/24")).as(link).isEqualTo("192.0.2.7/24");
    }
  }
}
