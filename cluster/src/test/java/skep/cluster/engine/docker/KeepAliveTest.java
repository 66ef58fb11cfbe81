package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeepAliveTest {
  @ParameterizedTest
  @CsvSource({
    "shop_default,  kernel.shmmax,               team, time intvl retries2",
    "bridge,        net.ipv4.tcp_keepalive_time, team, intvl retries2",
    "bridge,        net/ipv4/tcp_retries2,       team, time intvl",
    "host,          kernel.shmmax,               team, ''",
    "container:abc, kernel.shmmax,               team, ''",
    "shop_default,  kernel.shmmax,               com.docker.compose.project.working_dir, ''"
  })
  void only_a_namespace_of_its_own_gets_the_keys_that_its_file_leaves_open(
      String mode, String sysctl, String label, String expected) throws IOException {
    var response =
        """
        {"Config": {"Labels": {"%s": "/srv"}},
         "HostConfig": {"CapAdd": ["CAP_OF_THE_FUTURE"], "NetworkMode": "%s", "Sysctls": {"%s": "5"}}}
        """
            .formatted(label, mode, sysctl);
    var config = new EngineConfig(DefaultDockerClientConfig.createDefaultConfigBuilder().build());

    var keys =
        KeepAlive.settings(
                config.getObjectMapper().readValue(response, InspectContainerResponse.class))
            .stream()
            .map(setting -> setting.replaceAll(".*_|=.*", ""))
            .toList();

    assertThat(String.join(" ", keys)).isEqualTo(expected);
  }
}
