package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.state.SavedNode;

class AddressChangeTest {
  private static SavedNode manager(String listen) {
    return SavedNode.alone(listen + ":2377", new HostPort("10.9.0.1", 2377), "r", List.of("r"));
  }

  /// @param text `eth0=10.9.0.1 eth1=10.8.0.1`, or `none`
  private static SortedMap<String, String> host(String text) {
    var interfaces = new TreeMap<String, String>();
    for (var entry : text.strip().split(" +", -1)) {
      var parts = entry.split("=", -1);
      if (parts.length == 2) {
        interfaces.put(parts[1], parts[0]);
      }
    }
    return interfaces;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          eth0=10.9.0.1 > eth0=10.9.0.2                             | 10.9.0.2 | false
          eth0=10.9.0.1 > none > eth0=10.9.0.2 > eth0=10.9.0.3      | 10.9.0.3 | false
          eth0=10.9.0.1 eth0=10.7.0.1 > eth0=10.7.0.1 eth0=10.9.0.2 | 10.9.0.2 | false
          eth0=10.9.0.1 > eth0=10.9.0.1 eth0=10.9.0.2               | 10.9.0.1 | false
          eth0=10.9.0.1 > none > eth0=10.9.0.1                      | 10.9.0.1 | false
          eth0=10.9.0.1 > ens3=10.9.0.1                             | 10.9.0.1 | false
          eth0=10.7.0.1 > eth0=10.7.0.2                             | 10.9.0.1 | false
          eth0=10.9.0.1 eth0=10.7.0.1 > none > eth0=10.7.0.1        | 10.9.0.1 | true
          eth0=10.9.0.1 > eth0=10.9.0.2 eth0=10.9.0.3               | 10.9.0.1 | true
          eth0=10.9.0.1 > eth0=fd00::1                              | 10.9.0.1 | true
          vpn0=10.9.0.1 eth0=10.7.0.1 > eth0=10.7.0.2               | 10.9.0.1 | true
          """)
  void only_a_replaced_address_is_followed(String history, String advertised, boolean isLost) {
    var saved = manager("0.0.0.0");
    var states = List.of(history.split(">", -1));
    for (var state : states) {
      saved = AddressChange.followed(saved, host(state));
    }

    assertThat(saved.advertiseAddress().host()).isEqualTo(advertised);
    assertThat(AddressChange.lost(saved, host(states.getLast()))).hasSize(isLost ? 1 : 0);
  }

  @Test
  void every_use_of_the_address_moves() {
    var before =
        AddressChange.followed(manager("10.9.0.1").withDataPath("10.9.0.1"), host("eth0=10.9.0.1"));

    assertThat(AddressChange.followed(before, host("eth0=10.9.0.2")))
        .hasToString(before.toString().replace("10.9.0.1", "10.9.0.2"));
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0,10.9.0.1,10.9.0.1",
    "0.0.0.0,10.7.0.1,127.0.0.1",
    "10.7.0.1,10.7.0.1,10.7.0.1"
  })
  void a_manager_dials_itself_without_its_nat(String listen, String own, String dialled) {
    assertThat(AddressChange.followed(manager(listen), host("eth0=" + own)).selfAddress())
        .isEqualTo(dialled + ":2377");
  }
}
