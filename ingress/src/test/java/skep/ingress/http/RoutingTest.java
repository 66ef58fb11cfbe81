package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.TrustedProxies;

class RoutingTest {
  private static final List<RouteSpec> ROUTES =
      List.of(
          route("plain"),
          RouteLabels.route("blog", "redirect=site/blog"),
          RouteLabels.route("blog/old", "redirect=site/new/"),
          RouteLabels.route("blog/kept", "redirect=site"),
          RouteLabels.route("blog/shop", "redirect=shop/"),
          RouteLabels.route("blog/wiki", "redirect=wiki,strip"),
          RouteLabels.route("blog/one$", "redirect=site/page.html"),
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
    "blog,    /?a,        true,  308 Location: https://site/blog?a",
    "blog,    /a/?b,      true,  308 Location: https://site/blog/a/?b",
    "blog,    /old,       true,  308 Location: https://site/new/",
    "blog,    /old/a,     true,  308 Location: https://site/new/a",
    "blog,    /kept/a,    true,  308 Location: https://site/kept/a",
    "blog,    /shop/a,    true,  308 Location: https://shop/a",
    "blog,    /wiki,      true,  308 Location: https://wiki/",
    "blog,    /one,       true,  308 Location: https://site/page.html",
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

  @ParameterizedTest
  @CsvSource({
    "/ADMIN/users,      a/admin",
    "/aDmin,            a/admin",
    "/ADMINS,           a",
    "/admin/open,       a/admin/open",
    "/ADMIN/open,       a/admin",
    "/admin/OPEN,       a/admin",
    "/%41DMIN,          400",
    "//ADMIN,           400",
    "/ADMIN/a%20b,      a/admin",
    "/ADMIN/BOTH,       a/admin/both",
    "/admin/OTHER,      400",
    "/keys,             a/Keys$",
    "/%E2%84%AAeys,     400",
    "/LOGIN2,           a/login*",
    "/UPLOAD/x,         a/upload",
    "/upload/BIG,       a/upload",
    "/upload/SMALL,     a/upload/small",
    "/admin/FILES,      400",
    "/API,              a"
  })
  void a_protected_path_is_protected_in_every_letter_case(String path, String expected) {
    var routes =
        List.of(
            route("a"),
            RouteLabels.route("a/api", "80"),
            RouteLabels.route("a/admin", "80,allow=::1"),
            RouteLabels.route("a/admin/open", "80"),
            RouteLabels.route("a/admin/both", "80,allow=::1,auth=ann:x"),
            RouteLabels.route("a/admin/other", "80,auth=ann:x"),
            RouteLabels.route("a/upload", "80,max-body=2m"),
            RouteLabels.route("a/upload/big", "80,max-body=3m"),
            RouteLabels.route("a/upload/small", "80,max-body=1m"),
            RouteLabels.route("a/admin/files", "80,max-body=1m"),
            RouteLabels.route("a/Keys$", "80,forward-auth=http://x"),
            RouteLabels.route("a/login*", "80,rate-limit=1/s"));
    String found;
    try {
      found =
          new RouteTable<>(routes, spec -> spec)
              .find("a", path, true)
              .orElseThrow()
              .match()
              .toString();
    } catch (BadMessage refused) {
      found = String.valueOf(refused.status());
    }

    assertEquals(expected, found);
  }

  @ParameterizedTest
  @CsvSource({"auth=ann:x", "forward-auth=http://x", "rate-limit=1/s"})
  void a_redirect_refuses_an_option_that_it_would_ignore_but_a_stored_one_serves(String option) {
    var value = "redirect=b,allow=::1," + option;
    var stored =
        RouteLabels.read(new TreeMap<>(Map.of(RouteLabels.PREFIX + "a", value)), new TreeMap<>());

    assertThrows(IllegalArgumentException.class, () -> RouteLabels.route("a", value));
    assertEquals("b", stored.routes().getFirst().redirect());
    assertEquals(1, stored.faults().size());
  }

  private static RouteSpec route(String host) {
    return RouteSpec.of(new Match(host, "/"), 80);
  }
}
