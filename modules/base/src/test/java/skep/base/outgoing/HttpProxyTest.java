package skep.base.outgoing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpProxyTest {
  private static final URI TARGET = URI.create("https://ca.test/dir");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                | https://ca.test           | true
          ''                | https://localhost:1       | false
          ''                | https://127.0.0.2         | false
          ''                | https://[::1]             | false
          *                 | https://ca.test           | false
          a.test, CA.test   | https://Ca.test           | false
          ca.test           | https://www.ca.test       | false
          .ca.test          | https://ca.test           | false
          *.ca.test         | https://www.ca.test       | false
          ca.test           | https://africa.test       | true
          ca.test:443       | https://ca.test           | false
          ca.test:443       | https://ca.test:8443      | true
          192.0.2.0/25      | https://192.0.2.127       | false
          192.0.2.0/25      | https://192.0.2.128       | true
          0.0.0.0/0         | https://ca.test           | true
          2.1               | https://192.0.2.1         | true
          192.0.2.1         | https://192.0.2.1         | false
          2001:db8::/32     | https://[2001:db8::1]     | false
          [2001:db8::1]:443 | https://[2001:db8:0:0::1] | false
          ,,<local>,x/999   | https://ca.test           | true
          """)
  void no_proxy_excludes_domains_addresses_and_ranges(String noProxy, URI url, boolean isProxied)
      throws IOException {
    var environment = Map.of("HTTPS_PROXY", "proxy:3128", "no_proxy", noProxy);
    assertThat(OutgoingHttp.isProxied(environment, url)).isEqualTo(isProxied);
  }

  @ParameterizedTest
  @CsvSource({
    "http://my_proxy:3128/, my_proxy, 3128, ''",
    "proxy, proxy, 80, ''",
    "HTTP://[2001:db8::1]:8, [2001:db8::1], 8, ''",
    "http://a:%40+@proxy:8, proxy, 8, Basic YTpAKw==",
    "a:@+@proxy:8, proxy, 8, Basic YTpAKw=="
  })
  void proxy_urls_are_parsed(String value, String host, int port, String authorization)
      throws IOException {
    assertThat(HttpProxy.of(Map.of("https_proxy", value), TARGET))
        .contains(new HttpProxy(host, port, authorization));
  }

  @Test
  void the_scheme_selects_the_variable_and_upper_case_wins() throws IOException {
    var environment = Map.of("HTTP_PROXY", "upper:1", "http_proxy", "lower:1");
    assertThat(HttpProxy.of(environment, TARGET)).isEmpty();
    assertThat(HttpProxy.of(environment, URI.create("http://ca.test")))
        .contains(new HttpProxy("upper", 1, ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"socks5://a:secret@p:1", "https://p", "a:%secret@p", "p:99999", "a:secret/@p"})
  void a_malformed_variable_is_an_error_that_does_not_quote_it(String value) {
    assertThatIOException()
        .isThrownBy(() -> HttpProxy.of(Map.of("HTTPS_PROXY", value), TARGET))
        .withMessageStartingWith("invalid HTTPS_PROXY")
        .withMessageNotContaining("secret");
  }
}
