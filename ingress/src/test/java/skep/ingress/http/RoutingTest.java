package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.TrustedProxies;

class RoutingTest {
  private static final List<RouteSpec> ROUTES =
      List.of(
          route("plain"),
          route("secure").withTls(RouteSpec.AUTOMATIC),
          route("both").withTls(RouteSpec.AUTOMATIC).withIsPlainToo(true),
          route("old").withRedirect("plain"),
          route("closed").withTls(RouteSpec.AUTOMATIC).withClosed("an unknown middleware"));

  private final Routing<RouteSpec> routing =
      new Routing<>(
          new RouteTable<>(ROUTES, spec -> spec),
          spec -> spec,
          _ -> ErrorPages.BUILT_IN,
          HttpPorts.DEFAULT,
          new ClientAddresses(TrustedProxies.NONE, ROUTES),
          path -> Optional.of("proof").filter(_ -> path.equals("/challenge")));

  @ParameterizedTest
  @CsvSource({
    "plain,   /,          false, forward to plain",
    "unknown, /,          false, 404",
    "secure,  /a?b,       false, 308 Location: https://secure/a?b",
    "secure,  /a?b,       true,  forward to secure",
    "both,    /,          false, forward to both",
    "old,     /a,         false, 308 Location: http://plain/a",
    "closed,  /,          false, 503 Retry-After: 1",
    "secure,  /challenge, false, 200",
    "secure,  /challenge, true,  200"
  })
  void decides_from_head_and_origin(String host, String target, boolean isTls, String expected)
      throws BadMessage {
    var bytes = ("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(ISO_8859_1);
    var request = new RequestHead();
    request.read(bytes, 0, 0, bytes.length);

    var decided =
        switch (routing.decide(request, new RequestOrigin("192.0.2.1", isTls))) {
          case Routing.Forward<RouteSpec> forward -> "forward to " + forward.spec().match().host();
          case Routing.Respond<RouteSpec> own ->
              own.response().status() + " " + own.response().headerLines();
        };

    assertEquals(expected, decided.strip());
  }

  @Test
  void a_plain_router_with_another_password_gets_no_request_of_a_secure_one() throws BadMessage {
    var secure =
        route("a").withTls(RouteSpec.AUTOMATIC).withUsers(List.of("ann:x")).withPriority(9);
    var plain = RouteSpec.of(new Match("a", "/x"), 80).withUsers(List.of("bob:x")).withPriority(20);
    var table = new RouteTable<>(List.of(secure, plain), spec -> spec);

    assertEquals(Optional.of(secure), table.find("a", "/x", true));
    assertEquals(Optional.of(plain), table.find("a", "/x", false));
  }

  private static RouteSpec route(String host) {
    return RouteSpec.of(new Match(host, "/"), 80);
  }
}
