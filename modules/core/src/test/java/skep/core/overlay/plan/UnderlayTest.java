package skep.core.overlay.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnderlayTest {
  private static final String HOST =
      """
      1: lo: <LOOPBACK,UP> mtu 65536 qdisc noqueue \\ link/loopback addrgenmode eui64 numtxqueues 1
      2: eth0@if9: <BROADCAST,UP> mtu 1500 qdisc noqueue \\ minmtu 68 maxmtu 65535
      3: enp7s0: <BROADCAST,UP> mtu 1450 qdisc fq_codel
      4: tailscale0: <POINTOPOINT,UP> mtu 1280 qdisc fq_codel
      2: eth0    inet 192.0.2.1/24 brd 192.0.2.255 scope global eth0
      3: enp7s0    inet 10.0.0.2/32 scope global enp7s0
      4: tailscale0    inet 100.64.0.1/32 scope global tailscale0
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          192.0.2.2 dev eth0 src 192.0.2.1 uid 0 \\ cache                     | 1500 | 192.0.2.1
          unicast 10.0.0.3 via 10.0.0.1 dev enp7s0 table main src 10.0.0.2    | 1450 | 10.0.0.2
          100.64.0.2 dev tailscale0 table 52 src 100.64.0.1 uid 0             | 1280 | 100.64.0.1
          192.0.2.2 dev eth0 src 192.0.2.1 \\ cache expires 590sec mtu 1400   | 1400 | 192.0.2.1
          192.0.2.2 dev eth0 src 192.0.2.1 \\ cache mtu lock 1300             | 1300 | 192.0.2.1
          fd00::2 from :: dev enp7s0 proto kernel src fd00::1 metric 256      | 1450 | fd00::1
          local 192.0.2.1 dev lo src 192.0.2.1 uid 0 \\ cache <local>         | 1500 | ''
          local 100.64.0.1 dev lo src 100.64.0.1 uid 0 \\ cache <local>       | 1280 | ''
          192.0.2.2 dev eth0 uid 0;10.0.0.3 dev enp7s0 uid 0                  | 1450 | ''
          ''                                                                  | 0    | ''
          """)
  void the_mtu_is_that_of_the_routes_to_nodes(String lookups, int mtu, String source) {
    var underlay = Underlay.parse(HOST + lookups.replace(';', '\n'), "");

    assertThat(underlay.mtu()).isEqualTo(mtu);
    assertThat(String.join(" ", underlay.sources())).isEqualTo(source);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10.0.0.0/16 via 10.0.0.1 dev enp7s0                | 10.0.0.0/16
          10.0.0.1 dev enp7s0;10.0.0.0/8 via 10.0.0.1        | 10.0.0.0/8
          10.9.0.7 dev tailscale0 table 52                   | 10.9.0.7/32
          fd7a:115c:a1e0::/48 dev tailscale0 table 52        | fd7a:115c:a1e0::/48
          10.8.0.0/24 dev skynet0                            | 10.8.0.0/24
          default via 192.0.2.254 dev eth0                   | ''
          0.0.0.0/1 dev tun0;128.0.0.0/1 dev tun0            | ''
          2000::/3 dev tun0;fc00::/7 dev tun0                | ''
          blackhole 10.0.0.0/8;throw 172.16.0.0/12 table 52  | ''
          local 192.0.2.1 dev eth0 table local               | ''
          fe80::/64 dev eth0 proto kernel                    | ''
          10.236.0.0/24 dev sk-10004 proto kernel            | ''
          198.18.0.0/16 via 169.254.77.2 dev skepports       | ''
          """)
  void only_specific_routes_of_the_host_count(String tables, String routes) {
    assertThat(String.join(" ", Underlay.parse(HOST, tables.replace(';', '\n')).routes()))
        .isEqualTo(routes);
  }

  @Test
  void of_very_many_routes_the_widest_are_kept() {
    var hosts =
        IntStream.range(0, 1000)
            .mapToObj(i -> "100.64.%d.%d dev tailscale0\n".formatted(i / 256, i % 256))
            .collect(Collectors.joining());

    assertThat(Underlay.parse(HOST, hosts + "10.0.0.0/16 dev eth0").routes())
        .hasSize(256)
        .contains("10.0.0.0/16");
  }

  @Test
  void a_kernel_without_ipv6_lists_no_address_generation_mode() {
    assertThat(Underlay.parse(HOST, "").hasIpv6()).isTrue();
    assertThat(Underlay.parse(HOST.replace("addrgenmode eui64 ", ""), "").hasIpv6()).isFalse();
  }
}
