package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.spec.TmpfsOptions;
import skep.text.JsonText;

/// Addresses of ports and options of a tmpfs, from a compose file to a service's spec.
final class PortsAndTmpfsTest {
  private static StackSpecs stack(String text) throws ComposeException {
    var source =
        new Source(
            List.of("stack.yml"),
            "/work",
            new TreeMap<>(),
            List.of(),
            path -> Optional.of(text.getBytes(UTF_8)).filter(_ -> path.endsWith("stack.yml")));
    return StackSpecs.read("demo", ProjectOptions.of(source));
  }

  private static ServiceSpec service(String keys) throws ComposeException {
    var specs = stack("services: {a: {image: x, " + keys + "}}");
    assertThat(specs.warnings()).isEmpty();
    return ModelJson.read(
        ServiceSpec.class, JsonText.write(specs.services().firstEntry().getValue()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "127.0.0.1:5432:5432" | [127.0.0.1] 5432/tcp
          "127.0.0.1::5432" | [127.0.0.1] 0/tcp
          "127.0.0.2:53-54:53-54/udp" | [127.0.0.2] 53/udp; [127.0.0.2] 54/udp
          "[::1]:80:80" | [::1] 80/tcp
          "::1:80:80" | [::1] 80/tcp
          "[::1]:80:80", {target: 80, published: 80, host_ip: 127.0.0.1} | [127.0.0.1, ::1] 80/tcp
          {target: 80, published: "81", host_ip: "::1"} | [::1] 81/tcp
          {target: 80, published: 80, host_ip: 10.0.0.5, mode: host} | [10.0.0.5] 80/tcp
          """)
  void a_port_keeps_its_address(String given, String expected) throws ComposeException {
    var ports = service("ports: [" + given + "]").endpointSpec().ports();

    assertThat(ports)
        .extracting(port -> port.hostIps() + " " + port.published())
        .containsExactly(expected.split("; "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "0.0.0.0:8080:80" | [0.0.0.0] 8080/tcp
          "[::]:53:53/udp" | [::] 53/udp
          ":::80:80" | [::] 80/tcp
          "0.0.0.0::80" | [0.0.0.0] 0/tcp
          "0.0.0.0:80-81:80-81", "[::]:81:81" | [0.0.0.0] 80/tcp; [] 81/tcp
          {target: 80, published: 80, host_ip: "0:0::0", mode: host} | [::] 80/tcp
          "0.0.0.0:80:80", "[::]:80:80" | [] 80/tcp
          "80:80", "0.0.0.0:80:80", "[::]:80:80" | [] 80/tcp
          "0.0.0.0:80:80", "[::]:80:80/udp" | [0.0.0.0] 80/tcp; [::] 80/udp
          "0.0.0.0:80:80", "[::1]:80:80" | [0.0.0.0, ::1] 80/tcp
          "80:80", "0.0.0.0:80:80" | [0.0.0.0] 80/tcp
          "0.0.0.0:80:80", "80:80" | [] 80/tcp
          """)
  void a_wildcard_address_means_its_family(String given, String expected) throws ComposeException {
    var ports = service("ports: [" + given + "]").endpointSpec().ports();

    assertThat(ports)
        .extracting(port -> port.hostIps() + " " + port.published())
        .containsExactly(expected.split("; "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"[::ffff:127.0.0.1]", "[::ffff:7f00:1]", "[::ffff:0:0]", "[]", "127.1"})
  void an_unusual_address_is_refused_and_not_dropped(String address) {
    assertThatThrownBy(() -> service("ports: ['" + address + ":80:80']"))
        .isInstanceOf(ComposeException.class)
        .hasMessageContaining("127.0.0.1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ports: ["80:80", "127.0.0.1:80:80"] | | 127.0.0.1 does not restrict port 80/tcp
          ports: ["127.0.0.1:81:81", "0.0.0.0:80-82:80-82"] | | 127.0.0.1 does not restrict port 81/tcp
          ports: ["80:80", "[::]:80:80"] | | :: does not restrict port 80/tcp
          ports: ["80:80"] | driver: bridge, driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1} | write the address in each entry of ports
          init: true | driver: bridge, driver_opts: {com.docker.network.bridge.enable_icc: 'false'} | enable_icc: has no effect
          """)
  void a_restriction_without_effect_gets_a_warning(String keys, String network, String warning)
      throws ComposeException {
    var text =
        "{services: {a: {image: x, %s}}, networks: {default: {%s}}}"
            .formatted(keys, network == null ? "" : network);

    assertThat(stack(text).warnings())
        .anySatisfy(given -> assertThat(given.toString()).contains(warning));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /t | ''
          /t:rw,size=1k,mode=1777 | size=1024,mode=1777
          /t:exec | exec
          /t:exec,uid=1000,mode=700 | mode=700,exec,uid=1000
          /t:ro,nosuid,gid=5,size=10%,nr_inodes=1k,mode=0 | nosuid,gid=5,size=10%,nr_inodes=1k,mode=0,ro
          """)
  void a_tmpfs_keeps_its_options(String given, String expected) throws ComposeException {
    var template = service("tmpfs: ['" + given + "']").taskTemplate();
    var mount = template.containerSpec().mounts().getFirst();

    assertThat(mount.target()).isEqualTo("/t");
    assertThat(TmpfsOptions.text(mount.tmpfsOptions(), mount.readOnly())).isEqualTo(expected);
  }
}
