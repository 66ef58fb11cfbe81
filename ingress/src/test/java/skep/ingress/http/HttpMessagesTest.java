package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.RouteLabels;
import skep.model.RouteSpec;

/// What is taken for a request and for a response, and what is refused because two programs could
/// read it differently. In the tables `|` ends a line.
class HttpMessagesTest {
  private static final RouteSpec ROUTE = RouteLabels.route("a.test", "80/http");

  /// How often the fuzz test runs; `-Dskep.seed=N` repeats one run.
  private static final int RUNS = 20_000;

  private static byte[] bytes(String text) {
    return text.replace("|", "\r\n")
        .replace("<LF>", "\n")
        .replace("<0>", "\0")
        .getBytes(ISO_8859_1);
  }

  private static String read(byte[] bytes) {
    var head = new RequestHead();
    try {
      int length = head.read(bytes, 0, 0, bytes.length);
      return length == 0
          ? "more"
          : "%s %s %s %d%s%s"
              .formatted(
                  head.method(),
                  head.host(),
                  head.path(),
                  head.length(),
                  head.isKeptAlive() ? "" : " close",
                  head.isUpgrade() ? " upgrade" : "");
    } catch (BadMessage bad) {
      return String.valueOf(bad.status());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          GET / HTTP/1.1|Host: A.test:80||  ~ GET a.test / 0
          GET /x?y=/z HTTP/1.1|Host: a.test.|Connection: close||  ~ GET a.test /x 0 close
          GET http://b.test/x HTTP/1.1|Host: a.test||  ~ GET b.test /x 0
          GET /Ã¤?q=Ã¤ HTTP/1.1|Host: a||  ~ GET a /%C3%A4 0
          GET / HTTP/1.0||  ~ GET  / 0 close
          OPTIONS * HTTP/1.1|Host: [::1]:80||  ~ OPTIONS [::1] / 0
          POST / HTTP/1.1|Host: a|Content-Length: 12||  ~ POST a / 12
          POST / HTTP/1.1|Host: a|Transfer-Encoding: Chunked||  ~ POST a / -1
          GET / HTTP/1.1|Host: a|Upgrade: websocket|Connection: x, Upgrade||  ~ GET a / 0 upgrade
          GET / HTTP/1.1|Host: a|Upgrade: websocket||  ~ GET a / 0
          GET / HTTP/1.1|Host: a|Upgrade: h2c|Connection: Upgrade, HTTP2-Settings||  ~ GET a / 0
          GET / HTTP/1.1|Host: a|Upgrade: x, H2C|Connection: Upgrade||  ~ GET a / 0
          GET / HTTP/1.1xxHost: a||  ~ 505
          GET / HTTP/1.1|Host: a|  ~ more
          GET / HTTP/1.1||  ~ 400
          GET / HTTP/1.1|Host: a|Host: a||  ~ 400
          GET / HTTP/1.1|Host: a/b||  ~ 400
          GET / HTTP/1.1|Host:||  ~ 400
          PUT http:///a HTTP/1.1|Host: a||  ~ 400
          GET / HTTP/1.1|Host: a|Content-Length: 1|Content-Length: 1||  ~ 400
          GET / HTTP/1.1|Host: a|Content-Length: 1|Transfer-Encoding: chunked||  ~ 400
          GET / HTTP/1.1|Host: a|Content-Length: +1||  ~ 400
          GET / HTTP/1.1|Host: a|Content-Length: 1,1||  ~ 400
          GET / HTTP/1.1|Host: a|Content-Length:||  ~ 400
          GET / HTTP/1.1|Host: a|Transfer-Encoding: gzip, chunked||  ~ 501
          GET / HTTP/1.1|Host: a|Transfer-Encoding: xchunked||  ~ 501
          GET / HTTP/1.0|Host: a|Transfer-Encoding: chunked||  ~ 400
          GET / HTTP/1.1|Host : a||  ~ 400
          GET / HTTP/1.1|Host: a| folded||  ~ 400
          GET / HTTP/1.1|Host: a<LF>X: y||  ~ 400
          GET / HTTP/1.1|Host: a|X: <0>||  ~ 400
          GET / HTTP/1.1|Host: a|: x||  ~ 400
          GET  / HTTP/1.1|Host: a||  ~ 400
          GET /a b HTTP/1.1|Host: a||  ~ 505
          GET / HTTP/2.0|Host: a||  ~ 505
          GET x HTTP/1.1|Host: a||  ~ 400
          CONNECT a:1 HTTP/1.1|Host: a||  ~ 405
          GET / HTTP/1.1|Host: a|Expect: tea||  ~ 417
          """)
  void requests(String text, String expected) {
    assertThat(read(bytes(text))).isEqualTo(expected);
  }

  @Test
  void large_heads_are_refused() {
    assertThat(read(bytes("GET / HTTP/1.1|Host: a|X: " + "x".repeat(RequestHead.BYTES_MAX) + "||")))
        .isEqualTo("431");
    assertThat(read(bytes("GET /" + "ä".repeat(11_000) + " HTTP/1.1|Host: a||"))).isEqualTo("414");
    assertThat(read(bytes("GET / HTTP/1.1|Host: a|" + "X: y|".repeat(199) + "|")))
        .isEqualTo("GET a / 0");
    assertThat(read(bytes("GET / HTTP/1.1|Host: a|" + "X: y|".repeat(200) + "|"))).isEqualTo("431");
  }

  @ParameterizedTest
  @CsvSource({
    "3|abc|0||                , whole",
    "3|abc|0||GET             , 3 left",
    "A;x=y|0123456789|0||     , whole",
    "3|abc|                   , more",
    "3|abcd|0||               , 400",
    "3<LF>abc|0||             , 400",
    "3;x<LF>|abc|0||          , 400",
    "3|abc<LF>0||             , 400",
    "|abc                     , 400",
    "0x3|abc|0||              , 400",
    "-1|abc|0||               , 400",
    "3 |abc|0||               , 400",
    "1000000000000000|        , 400",
    "0|X: y||                 , 400"
  })
  void chunks(String text, String expected) {
    var whole = bytes(text);
    var body = new MessageBody();
    body.begin(MessageBody.CHUNKED, false);
    assertThat(chunks(body, whole, whole.length)).isEqualTo(expected);
    body.begin(MessageBody.CHUNKED, false);
    assertThat(chunks(body, whole, 1)).as("byte by byte").isEqualTo(expected);
  }

  private static String chunks(MessageBody body, byte[] whole, int step) {
    int at = 0;
    try {
      while (at < whole.length && !body.isComplete()) {
        at += body.take(whole, at, Math.min(at + step, whole.length));
      }
    } catch (BadMessage bad) {
      return String.valueOf(bad.status());
    }
    int left = whole.length - at;
    return body.isComplete() ? (left == 0 ? "whole" : left + " left") : "more";
  }

  @ParameterizedTest
  @CsvSource({
    "HTTP/1.1 200 OK|Content-Length: 3||,                              false, 200 3",
    "HTTP/1.1 200 OK|Content-Length: 3||,                              true,  200 0",
    "HTTP/1.1 200||,                                                   false, 200 -2",
    "HTTP/1.0 200 OK||,                                                false, 200 -2 close",
    "HTTP/1.1 204 No|Content-Length: 3||,                              false, 204 0",
    "HTTP/1.1 304 Same|Content-Length: 3||,                            false, 304 0",
    "HTTP/1.1 200 OK|Transfer-Encoding: chunked|Content-Length: 3||,   false, 200 -1",
    "HTTP/1.1 200 OK|Connection: close|Content-Length: 3||,            false, 200 3 close",
    "HTTP/1.1 200 OK|Content-Length: 3|Content-Length: 4||,            false, 502",
    "HTTP/1.1 200 OK|Transfer-Encoding: gzip||,                        false, 502",
    "SSH-2.0-OpenSSH||,                                                false, 502",
    "HTTP/1.1 200 O<0>K||,                                             false, 502",
    "HTTP/1.1 20 OK||,                                                 false, 502"
  })
  void responses(String text, boolean isToHead, String expected) {
    var whole = bytes(text);
    var head = new ResponseHead();
    String read;
    try {
      assertThat(head.read(whole, 0, 0, whole.length, isToHead)).isEqualTo(whole.length);
      read = head.status() + " " + head.length() + (head.isKeptAlive() ? "" : " close");
    } catch (BadMessage bad) {
      read = String.valueOf(bad.status());
    }
    assertThat(read).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "HTTP/1.1 200 OK<LF>A: b<LF>Content-Length: 2<LF><LF>,  A: b|Content-Length: 2",
    "HTTP/1.1 200 OK|A: b|<LF>,                             A: b",
    "HTTP/1.1 200 OK|A: b<LF>|,                             A: b",
    "HTTP/1.1 200 OK|A: b|  c|D: e||,                       A: b c|D: e",
    "HTTP/1.1 200 OK|A : b||,                               A: b",
    "HTTP/1.1 200 OK|A: b| Content-Length: 2||,             A: b Content-Length: 2",
    "HTTP/1.1 200 OK<LF>A b: c<LF><LF>,                     refused",
    "HTTP/1.1 200 OK<LF>A: <0><LF><LF>,                     refused",
    "HTTP/1.1 200 OK|Content-Length: 1|Content-Length : 2||, refused",
    "HTTP/1.1 200 OK|Content-Length: 1| 2||,                refused",
    "<LF><LF>,                                              refused"
  })
  void sloppy_responses_are_repaired_and_end_their_connection(String text, String expected) {
    var whole = bytes(text + "ok\r\n\r\n");
    var head = new ResponseHead();
    var written = new HeadWriter();
    try {
      assertThat(head.read(whole, 0, 0, whole.length, false)).isEqualTo(whole.length - 6);
    } catch (BadMessage bad) {
      assertThat(expected).isEqualTo("refused");
      return;
    }
    head.write(written, false, new TreeMap<>(), List.of());

    assertThat(written.toBytes()).isEqualTo(bytes("HTTP/1.1 200 OK|" + expected + "||"));
    assertThat(head.isKeptAlive()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"3  |abc|0 ||, whole", "3 1|abc|0||, 400", "3 ;x|abc|0||, 400"})
  void a_response_may_pad_the_size_of_a_chunk(String text, String expected) {
    var body = new MessageBody();
    body.begin(MessageBody.CHUNKED, true);

    assertThat(chunks(body, bytes(text), 1)).isEqualTo(expected);
  }

  @Test
  void the_task_gets_a_head_of_its_own() throws BadMessage {
    var route =
        RouteLabels.route("a.test/api", "80/http,strip")
            .withRequestHeaders(new TreeMap<>(java.util.Map.of("X-Set", "1", "X-Gone", "")));
    var head = new RequestHead();
    var request =
        bytes(
            "POST /api/x?y HTTP/1.1|Host: a.test|X-Set: 0|X-Gone: 0|TE: trailers|X-Forwarded-Port: 1"
                + "|Proxy: x|Keep-Alive: 5|Accept: */*|Content-Length: 0||");
    head.read(request, 0, 0, request.length);
    var writer = new HeadWriter();
    head.write(writer, route, "1.2.3.4", false);

    assertThat(writer.toString().replace("\r\n", "|"))
        .isEqualTo(
            "POST /x?y HTTP/1.1|Host: a.test|Accept: */*|X-Set: 1|X-Forwarded-For: 1.2.3.4"
                + "|X-Forwarded-Proto: http|X-Forwarded-Host: a.test|X-Forwarded-Port: 80"
                + "|X-Forwarded-Prefix: /api|X-Real-IP: 1.2.3.4|Content-Length: 0||");
  }

  @ParameterizedTest
  @CsvSource({
    "a.test, /,               a.test",
    "a.test, /api,            a.test/api",
    "a.test, /api/v1,         a.test/api",
    "a.test, /apix,           a.test",
    "a.test, /static,         a.test/stat*",
    "a.test, /only,           a.test/only$",
    "a.test, /only/x,         a.test",
    "x.test, /,               *.test",
    "x.y.test, /,             none",
    "a.test, //x,             a.test",
    "a.test, //api,           400",
    "a.test, /x/../api,       400",
    "a.test, /%61pi,          400",
    "a.test, /x%2f..%2fapi,   400",
    "a.test, /api;x=1,        400",
    "a.test, //api/..;/../x,  400",
    "a.test, /;a%2fb/api,     400",
    "b.test, /x/../y,         b.test",
    "a.test, /api/a%20b,      a.test/api"
  })
  void routes(String host, String path, String expected) {
    var routes = new ArrayList<RouteSpec>();
    for (var place :
        List.of("a.test", "a.test/api", "a.test/stat*", "a.test/only$", "*.test", "b.test")) {
      routes.add(RouteLabels.route(place, "80"));
    }
    var table = new RouteTable<>(routes, route -> route);
    String found;
    try {
      found = table.find(host, path, false).map(route -> route.match().toString()).orElse("none");
    } catch (BadMessage bad) {
      found = String.valueOf(bad.status());
    }
    assertThat(found).isEqualTo(expected);
  }

  /// Priority 0 is that of skep's own labels.
  @ParameterizedTest
  @CsvSource({
    "14, a.test/admin*, 15, a.test/admin*",
    "14, a.test/admin*, 13, a.test",
    "14, */admin*,      15, */admin*",
    "14, */admin*,      13, a.test",
    "14, */admin*,       0, a.test",
    "99, a.test/admin,   0, a.test/admin",
    " 0, a.test/admin*,  1, a.test/admin*",
    " 0, */admin*,      99, a.test"
  })
  void priorities_count_between_routers_of_traefik(
      int ofHost, String place, int priority, String expected) throws BadMessage {
    var routes =
        List.of(
            RouteLabels.route("a.test", "80").withPriority(ofHost),
            RouteLabels.route(place, "80").withPriority(priority));

    var found = new RouteTable<>(routes, route -> route).find("a.test", "/admin", true);

    assertThat(found.orElseThrow().match()).hasToString(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          80,auth=a:b      ~ 80/http          ~ false ~ a.test/x
          80,auth=a:b      ~ 80/http          ~ true  ~ a.test
          80               ~ 80/http,auth=a:b ~ true  ~ a.test/x
          80/http,auth=a:b ~ 80/http          ~ true  ~ a.test/x
          """)
  void a_plain_route_opens_nothing_over_https(
      String ofHost, String ofPath, boolean isTls, String expected) throws BadMessage {
    var routes =
        List.of(RouteLabels.route("a.test", ofHost), RouteLabels.route("a.test/x", ofPath));

    var found = new RouteTable<>(routes, route -> route).find("a.test", "/x", isTls);

    assertThat(found.orElseThrow().match()).hasToString(expected);
  }

  @ParameterizedTest
  @CsvSource({"80, 0, */admin*", "80, 99, a.test/admin*", "80/http, 99, a.test/admin*"})
  void an_open_route_never_hides_the_password_of_a_longer_path(
      String open, int priority, String place) throws BadMessage {
    var guarded = RouteLabels.route(place, "80,auth=a:b").withPriority(20);
    var table =
        new RouteTable<>(
            List.of(RouteLabels.route("a.test", open).withPriority(priority), guarded),
            route -> route);

    assertThat(table.find("a.test", "/admin", true)).contains(guarded);
    assertThat(table.find("a.test", "/admin", false)).contains(guarded);
  }

  @Test
  void a_priority_does_not_lead_past_the_password_of_an_own_label() throws BadMessage {
    var guarded = RouteLabels.route("a.test/admin", "80,auth=a:b");
    var routes =
        List.of(
            RouteLabels.route("a.test", "80").withPriority(99),
            guarded,
            RouteLabels.route("a.test/admin/x", "81").withPriority(1));

    assertThat(new RouteTable<>(routes, route -> route).find("a.test", "/admin/x", true))
        .contains(guarded);
  }

  @Test
  void a_fallback_for_all_hosts_takes_no_https_from_a_plain_route() throws BadMessage {
    var plain = RouteLabels.route("a.test", "80/http").withPriority(14);
    var table =
        new RouteTable<>(
            List.of(plain, RouteLabels.route("*", "80").withPriority(1)), route -> route);

    assertThat(table.find("a.test", "/", true)).contains(plain);
  }

  @Test
  void headers_of_a_route_replace_those_of_the_node() throws BadMessage {
    var request = bytes("GET /api/x HTTP/1.1|Host: a.test:81||");
    var head = new RequestHead();
    head.read(request, 0, 0, request.length);
    var set = new TreeMap<>(Map.of("host", "b", "x-forwarded-proto", "https", "x-real-ip", ""));
    var writer = new HeadWriter();

    head.write(
        writer,
        RouteLabels.route("a.test/api", "80,strip").withRequestHeaders(set),
        "1.2.3.4",
        false);

    assertThat(writer.toString().lines())
        .containsExactly(
            "GET /x HTTP/1.1",
            "host: b",
            "x-forwarded-proto: https",
            "X-Forwarded-For: 1.2.3.4",
            "X-Forwarded-Host: a.test:81",
            "X-Forwarded-Port: 81",
            "X-Forwarded-Prefix: /api",
            "");
  }

  /// Whatever arrives is refused, or is written so that it reads as it was understood.
  @Test
  void what_is_accepted_reads_the_same_behind_the_proxy() {
    long first = Long.getLong("skep.seed", -1);
    int accepted = 0;
    for (long seed = Math.max(first, 0); seed < (first < 0 ? RUNS : first + 1); seed++) {
      var request = mutated(new Random(seed));
      var head = new RequestHead();
      try {
        int length = head.read(request, 0, 0, request.length);
        if (length == 0) {
          continue;
        }
        accepted++;
        var writer = new HeadWriter();
        head.write(writer, ROUTE, "1.2.3.4", false);
        var again = new RequestHead();
        var written = writer.toBytes();
        assertThat(again.read(written, 0, 0, written.length)).isEqualTo(written.length);
        assertThat(summary(again)).as("seed %d: %s", seed, writer).isEqualTo(summary(head));
      } catch (BadMessage refused) {
        assertThat(refused.status()).isBetween(400, 505);
      }
    }
    assertThat(first >= 0 || accepted > RUNS / 20).as("%d accepted", accepted).isTrue();
  }

  private static String summary(RequestHead head) {
    return "%s %s %s %d %s"
        .formatted(head.method(), head.host(), head.target(), head.length(), head.isUpgrade());
  }

  private static byte[] mutated(Random random) {
    var lines =
        List.of(
            "Content-Length: 5",
            "Transfer-Encoding: chunked",
            "Connection: close, content-length",
            "Connection: Upgrade",
            "Upgrade: websocket",
            "X-A: b",
            "Cookie: a=b; c",
            "Expect: 100-continue",
            "Host: b.test");
    var text = new StringBuilder("POST /a/b?c HTTP/1.1\r\nHost: a.test\r\n");
    for (int i = random.nextInt(4); i > 0; i--) {
      text.append(lines.get(random.nextInt(lines.size()))).append("\r\n");
    }
    text.append("\r\n");
    for (int i = random.nextInt(3); i > 0; i--) {
      int at = random.nextInt(text.length());
      switch (random.nextInt(3)) {
        case 0 -> text.setCharAt(at, (char) random.nextInt(256));
        case 1 -> text.deleteCharAt(at);
        default -> text.insert(at, "\r\n \t:,;\0".charAt(random.nextInt(8)));
      }
    }
    return text.toString().getBytes(ISO_8859_1);
  }
}
