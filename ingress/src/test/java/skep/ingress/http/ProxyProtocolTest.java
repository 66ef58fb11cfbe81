package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.http.ProxyProtocol.Header;
import skep.ingress.http.ProxyProtocol.Incomplete;
import skep.ingress.http.ProxyProtocol.Malformed;

/// A header is a line of version 1, or the bytes of version 2 after its signature.
class ProxyProtocolTest {
  private static byte[] bytes(String header) {
    return header.startsWith("PROXY")
        ? (header + "\r\n").getBytes(ISO_8859_1)
        : HexFormat.of().parseHex("0d0a0d0a000d0a515549540a" + header.replace(" ", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "PROXY TCP4 203.0.113.9 192.0.2.1 4000 443, 203.0.113.9",
    "PROXY TCP6 2001:db8::9 ::1 4000 443, 2001:db8::9",
    "PROXY TCP6 ::ffff:203.0.113.9 ::1 4000 443, 203.0.113.9",
    "PROXY UNKNOWN, ''",
    "PROXY UNKNOWN ::1 ::1 1 1, ''",
    "21 11 000c cb007109 c0000201 0fa0 01bb, 203.0.113.9",
    "21 11 0011 cb007109 c0000201 0fa0 01bb 04 0002 0000, 203.0.113.9",
    "21 21 0024 00000000000000000000ffffcb007109 00000000000000000000000000000001 0fa0 01bb, 203.0.113.9",
    "20 00 0000, ''",
    "20 11 000c cb007109 c0000201 0fa0 01bb, ''",
    "21 00 0000, ''"
  })
  void a_header_is_read_when_it_is_whole(String header, String client) {
    var bytes = bytes(header);
    var withMore = Arrays.copyOf(bytes, bytes.length + 20);

    for (int length = 1; length < bytes.length; length++) {
      assertThat(ProxyProtocol.read(withMore, length)).isEqualTo(new Incomplete());
    }
    assertThat(ProxyProtocol.read(withMore, withMore.length))
        .isEqualTo(new Header(bytes.length, client));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PROXY TCP4 203.0.113.999 192.0.2.1 1 1",
        "PROXY TCP4 203.0.113.9",
        "31 11 0000",
        "22 00 0000",
        "21 11 0004 cb007109",
        "21 11 ffff"
      })
  void a_malformed_header_is_refused(String header) {
    assertThat(ProxyProtocol.read(bytes(header), bytes(header).length)).isEqualTo(new Malformed());
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET / HTTP/1.1", "PROPFIND /", "PRI * HTTP/2.0", "\r\nGET /", "\26\3\1"})
  void other_protocols_have_no_header(String start) {
    assertThat(ProxyProtocol.read(start.getBytes(ISO_8859_1), start.length()))
        .isEqualTo(new Header(0, ""));
  }

  @Test
  void a_damaged_header_never_reaches_past_the_bytes() {
    var random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      var bytes =
          bytes(
              i % 2 == 0
                  ? "PROXY TCP6 2001:db8::9 ::1 4000 443"
                  : "21 11 000c cb007109 c0000201 0fa0 01bb");
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      if (ProxyProtocol.read(bytes, bytes.length) instanceof Header header) {
        assertThat(header.length()).isBetween(0, bytes.length);
      }
    }
  }
}
