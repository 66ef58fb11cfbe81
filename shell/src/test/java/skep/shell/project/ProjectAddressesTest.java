package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.PortConfig;

class ProjectAddressesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          h | 5432:5432 8080:80 9000:9000 | http://h:8080
          h | 8080:80 80:3001 | http://h
          h | 8443:443 2222:22 | https://h:8443
          h | 7002:7002 7001:7001 | http://h:7001
          h | 8443:8443 8065:8065 | http://h:8065
          fd00::1 | 8080:80 | http://[fd00::1]:8080
          h | 5432:5432 | h:5432/tcp
          """)
  void the_most_likely_web_server_comes_last(String host, String ports, String last) {
    var addresses =
        Stream.of(ports.split(" "))
            .map(port -> port.split(":"))
            .map(p ->
                PortConfig.of("tcp", Integer.parseInt(p[1]), Integer.parseInt(p[0]), "ingress"))
            .map(port -> ProjectAddresses.of("web", port, host))
            .toList();

    assertThat(ProjectAddresses.sorted(addresses).getLast().address()).isEqualTo(last);
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0, h, http://h:8080",
    "::, fd00::1, http://[fd00::1]:8080",
    "::, 10.0.0.1, 8080/tcp on the nodes' IPv6 addresses",
    "0.0.0.0, fd00::1, 8080/tcp on the nodes' IPv4 addresses"
  })
  void a_url_has_an_address_of_the_ports_family(String ip, String host, String shown) {
    var port = PortConfig.of("tcp", 80, 8080, "ingress").withHostIps(List.of(ip));

    assertThat(ProjectAddresses.of("web", port, host).address()).isEqualTo(shown);
  }
}
