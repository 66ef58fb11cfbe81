package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IpRangeTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.4.0/22, 10.0.7.255",
    "10.0.5.9/22, 10.0.4.1",
    "0.0.0.0/0, 255.255.255.255",
    "fd00::/48, fd00::1:2",
    "fd00::/64, fd00::ffff:1:2",
    "fd00::100/120, fd00::1ff"
  })
  void both_ways_to_an_offset_agree(String block, String address) {
    var range = IpRange.parse(block).orElseThrow();
    assertThat(range.offsetIfInside(address)).hasValue(range.offset(address));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"10.0.8.0", "fd00::1", "", "10.0.4", "10.0.4.1.", ".10.0.4", "10.0.4.256"})
  void other_and_malformed_addresses_have_no_offset(String address) {
    assertThat(IpRange.parse("10.0.4.0/22").orElseThrow().offsetIfInside(address)).isEmpty();
  }
}
