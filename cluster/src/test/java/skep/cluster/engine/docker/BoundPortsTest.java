package skep.cluster.engine.docker;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.PortConfig;

class BoundPortsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          80/tcp | ''                      | =             | ::=32770 0.0.0.0=32771                  | ingress 32771, ingress 32770        | ''
          ''     | 8080:80/tcp             | =8080         | 0.0.0.0=8080 ::=8080                    | host 8080                           | ''
          80/tcp | 8080:80/tcp             | =8080 =       | 0.0.0.0=8080 ::=8080 0.0.0.0=32768      | ingress 32768, host 8080            | ''
          80/tcp | 8080:80/tcp,8081:80/tcp | =8080 =8081 = | 0.0.0.0=8081 0.0.0.0=8080 0.0.0.0=32768 | ingress 32768, host 8080, host 8081 | ''
          80/tcp | 0:80/tcp                | = =           | 0.0.0.0=32769 0.0.0.0=32768             | ingress 32768, host 32769           | ''
          80/tcp | 0:80/tcp                | 127.0.0.1= =  | 127.0.0.1=32768 0.0.0.0=32769           | ingress 32769, host 32768           | ''
          80/tcp | 0:80/tcp                | = =60001      | 0.0.0.0=32768 0.0.0.0=60001 ::=60001    | ingress 60001, host 32768           | ingress 60001
          80/tcp | 8080:80/tcp             | =8080 =60001  | 0.0.0.0=8080 0.0.0.0=60001              | ingress 60001, host 8080            | ingress 60001
          """)
  void a_target_port_may_be_published_both_ways(
      String ingress, String host, String requested, String bound, String running, String stopped) {
    var ports =
        BoundPorts.of(
            bindings(requested), Map.of(Labels.INGRESS_PORTS, ingress, Labels.HOST_PORTS, host));

    assertThat(text(ports.bound(bindings(bound)))).isEqualTo(running);
    assertThat(text(ports.fixed())).isEqualTo(stopped);
  }

  @Test
  void a_container_that_does_not_run_reports_its_fixed_port() throws IOException {
    var json =
        """
        {"Id": "c1", "State": {"Status": "created"},
         "Config": {"Labels": {"skep.ingress.ports": "80/tcp"}},
         "HostConfig": {"PortBindings": {"80/tcp": [{"HostIp": "", "HostPort": "60001"}]}},
         "NetworkSettings": {"Ports": {}}}
        """;
    var config = new EngineConfig(DefaultDockerClientConfig.createDefaultConfigBuilder().build());
    var detail = config.getObjectMapper().readValue(json, InspectContainerResponse.class);

    assertThat(text(DockerResponses.container(detail).ports())).isEqualTo("ingress 60001");
  }

  private static Ports bindings(String text) {
    var ports = new Ports();
    ports.bind(ExposedPort.tcp(443), null);
    for (var binding : text.split(" ", -1)) {
      var parts = binding.split("=", 2);
      ports.bind(ExposedPort.tcp(80), new Ports.Binding(parts[0], parts[1]));
    }
    return ports;
  }

  private static String text(List<PortConfig> ports) {
    return ports.stream()
        .map(port -> port.publishMode() + " " + port.publishedPort())
        .collect(joining(", "));
  }
}
