package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.HostAddresses.HostAddress;

class HostAddressesTest {
  private static final byte[] TASK = ip("10.236.2.5").getAddress();
  private static final List<HostAddress> BRIDGES =
      List.of(
          new HostAddress("docker0", ip("172.17.0.1"), 16),
          new HostAddress("sk-4097", ip("10.236.2.1"), 24),
          new HostAddress("sk-4098", ip("10.236.3.1"), 25),
          new HostAddress("skepports", ip("169.254.77.1"), 30));
  private static final HostAddresses HOST =
      new HostAddresses(
          List.of(
              BRIDGES.get(0),
              BRIDGES.get(1),
              BRIDGES.get(2),
              new HostAddress("br-lan", ip("203.0.113.7"), 24),
              new HostAddress("eth1", ip("10.0.0.11"), 16)));

  @ParameterizedTest
  @CsvSource({
    "198.51.100.9, true", // the internet
    "203.0.113.8, true", // the host's LAN
    "203.0.113.7, false", // the host
    "10.236.2.9, false", // the task's subnet
    "10.236.3.127, false", // another of its subnets
    "10.236.3.128, true",
    "172.17.0.2, false",
    "2001:db8::1, false"
  })
  void only_clients_outside_of_containers_subnets_are_shown(String client, boolean isShown) {
    assertThat(HOST.mayShow(ip(client).getAddress(), TASK)).isEqualTo(isShown);
  }

  @Test
  void nobody_is_shown_while_the_subnets_are_unknown() {
    assertThat(new HostAddresses(List.of()).mayShow(ip("198.51.100.9").getAddress(), TASK))
        .isFalse();
  }

  @Test
  void the_source_is_the_nodes_address_or_another_of_the_host_but_no_gateway() {
    assertThat(HOST.outward(TASK, "10.0.0.11")).contains(ip("10.0.0.11"));
    assertThat(HOST.outward(TASK, "198.18.0.1")).contains(ip("203.0.113.7"));
    assertThat(new HostAddresses(BRIDGES).outward(TASK, "10.236.2.1")).isEmpty();
  }

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }
}
