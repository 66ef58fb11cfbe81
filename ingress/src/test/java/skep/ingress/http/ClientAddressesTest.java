package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.RouteGuards.IpStrategy;
import skep.model.TrustedProxies;

class ClientAddressesTest {
  private final ClientAddresses clients =
      new ClientAddresses(
          new TrustedProxies(List.of("10.0.0.0/8", "fd00::/8"), List.of()), List.of());

  /// @param headers separated by `&`; `F` stands for `X-Forwarded-For`
  private RequestOrigin origin(String peer, String headers) throws BadMessage {
    var lines = headers.replace("F:", "X-Forwarded-For:").replace(" & ", "\r\n");
    var bytes = ("GET / HTTP/1.1\r\nHost: a\r\n" + lines + "\r\n\r\n").getBytes(ISO_8859_1);
    var request = new RequestHead();
    request.read(bytes, 0, 0, bytes.length);
    return clients.origin(request, new RequestOrigin(peer, false));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          192.0.2.1 | F: 203.0.113.9 | 192.0.2.1
          10.0.0.1 | A: b | 10.0.0.1
          10.0.0.1 | F: 203.0.113.9 | 203.0.113.9
          10.0.0.1 | F: 1.1.1.1, 203.0.113.9, 10.0.0.2 | 203.0.113.9
          10.0.0.1 | F: 1.1.1.1 & F: 203.0.113.9 | 203.0.113.9
          10.0.0.1 | F: 203.0.113.9 & X_Forwarded_For: 1.1.1.1 | 203.0.113.9
          10.0.0.1 | F: 10.0.0.3, 10.0.0.2 | 10.0.0.3
          10.0.0.1 | F: 203.0.113.9:4711 | 203.0.113.9
          10.0.0.1 | F: ::ffff:203.0.113.9 | 203.0.113.9
          fd00:0:0:0:0:0:0:1 | F: [2001:DB8:0::9]:4711 | 2001:db8::9
          10.0.0.1 | F: 0:0:0:0:0:0:0:1 | ::1
          10.0.0.1 | F: 2001:0:0:1:0:0:0:1 | 2001:0:0:1::1
          10.0.0.1 | F: 2001:db8:0:0:1:0:0:1 | 2001:db8::1:0:0:1
          10.0.0.1 | F: 2001:db8::1:1:1:1:1 | 2001:db8:0:1:1:1:1:1
          10.0.0.1 | F: 2001:0db8:0:0:0:0:0:0 | 2001:db8::
          10.0.0.1 | F: 0:0:0:0:0:0:0:0 | ::
          10.0.0.1 | F: 1.1.1.1, nonsense | unknown
          10.0.0.1 | F: 1.1.1.1, | unknown
          10.0.0.1 | F: 0.0.0.0/0 | unknown
          """)
  void the_client_is_the_rightmost_entry_that_is_not_a_proxy(
      String peer, String headers, String client) throws BadMessage {
    assertThat(origin(peer, headers).address()).isEqualTo(client);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1, 0, '', 10.0.0.1",
    "10.0.0.1, 1, '', 3.3.3.3",
    "10.0.0.1, 3, '', 1.1.1.1",
    "10.0.0.1, 4, '', ''",
    "10.0.0.1, 0, 3.0.0.0/8, 2.2.2.2",
    "192.0.2.1, 1, '', ''",
    "192.0.2.1, 0, 3.0.0.0/8, ''"
  })
  void the_strategies_of_traefik(String peer, int depth, String excluded, String source)
      throws BadMessage {
    var strategy = new IpStrategy(depth, excluded.isEmpty() ? List.of() : List.of(excluded));

    assertThat(
            ClientAddresses.source(
                Optional.of(strategy), origin(peer, "F: 1.1.1.1, 2.2.2.2, 3.3.3.3")))
        .isEqualTo(source);
  }
}
