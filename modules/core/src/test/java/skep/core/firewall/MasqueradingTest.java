package skep.core.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MasqueradingTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | -A POSTROUTING -s 10.0.1.0/24 ! -o sk-1 -j MASQUERADE
          true  | -A POSTROUTING -s 10.0.0.0/8 ! -d 10.0.0.0/8 -j SNAT --to-source 192.0.2.1
          true  | oifname != "sk-1" ip saddr 10.0.1.0/24 counter masquerade comment "MASQUERADE"
          true  | meta nfproto ipv4 oifname != "lo" masquerade
          false | -P POSTROUTING ACCEPT
          false | -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
          false | -A POSTROUTING -s 10.0.1.1/32 -d 10.0.1.1/32 -p tcp --dport 80 -j MASQUERADE
          false | -A POSTROUTING -o sk-1 -m addrtype --src-type LOCAL -j MASQUERADE
          false | fib saddr type local counter masquerade
          false | fib saddr . oif type local snat to 192.0.2.1
          false | snat to ip saddr
          false | snat ip to ip saddr
          false | snat to ip6 saddr
          false | -A ts-postrouting -m mark --mark 0x40000/0xff0000 -j MASQUERADE
          """)
  void only_a_rule_for_what_containers_send_outside_counts(boolean expected, String rule) {
    assertThat(new Masquerading("\t" + rule).covers("10.0.1.1")).isEqualTo(expected);
  }
}
