package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ClusterObject.Version;

/// Which routes the labels of a service ask for. In the tables `&` stands between labels.
class RouteLabelsTest {
  private static final String TILDE = "~";

  private static SortedMap<String, String> labels(String text) {
    var labels = new TreeMap<String, String>();
    for (var label : text.split(" & ")) {
      int equals = label.indexOf('=');
      labels.put(label.substring(0, equals).strip(), label.substring(equals + 1).strip());
    }
    return labels;
  }

  /// `a.test/api -> 80 tls strip=[/api]`.
  private static String text(RouteSpec route) {
    var text = new StringJoiner(" ");
    text.add(route.match() + " -> " + route.targetPort());
    text.add(route.tls().isEmpty() ? "plain" : route.isPlainToo() ? "both" : route.tls());
    if (route.isTaskHttp2()) {
      text.add("h2c");
    }
    add(text, "strip", String.join(",", route.strip()));
    add(text, "users", String.join(",", route.users()));
    add(text, "cookie", route.cookie());
    add(text, "with", String.join(",", route.cookieAttributes()));
    add(text, "redirect", route.redirect() + route.redirectPath());
    add(text, "gzip", route.isCompressed() ? "yes" : "");
    add(text, "log", route.isLogged() ? "yes" : "");
    add(text, "max", route.bodyMax() == 0 ? "" : String.valueOf(route.bodyMax()));
    add(text, "to", route.requestHeaders().isEmpty() ? "" : route.requestHeaders().toString());
    add(text, "from", route.responseHeaders().isEmpty() ? "" : route.responseHeaders().toString());
    route
        .guards()
        .allowLists()
        .forEach(list -> add(text, "allow", String.join(",", list.ranges())));
    route
        .guards()
        .rateLimits()
        .forEach(limit ->
            add(text, "rate", limit.average() + "/" + limit.period() + "/" + limit.burst()));
    route
        .guards()
        .forwardAuths()
        .forEach(auth -> add(text, "ask", auth.address() + auth.responseHeaders() + auth.strip()));
    add(text, "closed", route.closed().isEmpty() ? "" : "yes");
    return text.toString();
  }

  private static void add(StringJoiner text, String name, String value) {
    if (!value.isEmpty()) {
      text.add(name + "=" + value);
    }
  }

  private static String routes(String labels) {
    var routes = new StringJoiner("; ");
    RouteLabels.read(labels(labels), new TreeMap<>()).routes().forEach(r -> routes.add(text(r)));
    return routes.toString();
  }

  @Test
  void both_kinds_of_labels_name_the_cookies_of_an_auth_server() {
    var traefik =
        new TreeMap<>(Map.of("address", "http://x", "addauthcookiestoresponse", "Sid, csrf"));
    var own =
        RouteLabels.route("a.test", "80,forward-auth=http://x,auth-cookie=Sid,auth-cookie=csrf");
    var leftOut = new ArrayList<String>();

    var translated =
        TraefikGuards.add(RouteLabels.route("a.test", "80"), "forwardauth", traefik, leftOut::add);

    assertThat(List.of(own, translated))
        .allSatisfy(route ->
            assertThat(route.guards().forwardAuths().getFirst().responseCookies())
                .containsExactly("Sid", "csrf"));
    assertThat(leftOut).isEmpty();
  }

  @Test
  void a_router_that_only_redirects_to_https_needs_no_note() {
    var labels =
        labels(
            "traefik.http.routers.all.rule=hostregexp(`{host:.+}`)"
                + " & traefik.http.routers.all.middlewares=to-tls"
                + " & traefik.http.middlewares.to-tls.redirectscheme.scheme=https");

    assertThat(RouteLabels.read(labels, new TreeMap<>()).notes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      quoteCharacter = '^',
      textBlock =
          """
          skep.route.App.test=8080 ~ app.test -> 8080 auto
          skep.route.app.test=80/http ~ app.test -> 80 plain
          skep.route.app.test/api/=80,strip ~ app.test/api -> 80 auto strip=/api
          skep.route.wiki.lan=80,tls=local,sticky,max-body=1k ~ wiki.lan -> 80 local cookie=skep-task max=1024
          skep.route.a.test=80,allow=10.0.0.0/8,allow=::1,rate-limit=5/10m ~ a.test -> 80 auto allow=10.0.0.0/8,::1 rate=5/PT10M/5
          skep.route.a.test=80,auth-header=Remote-User,forward-auth=http://x/v?a=b ~ a.test -> 80 auto ask=http://x/v?a=b[remote-user][]
          skep.route.b.test=redirect=A.test/Blog/ ~ b.test -> 0 auto redirect=a.test/Blog/
          skep.route.a.test=80, compress, access-log, hsts ~ a.test -> 80 auto gzip=yes log=yes from={strict-transport-security=max-age=31536000}
          skep.route.a.test=80,compress=false,hsts=0,header=Server: ~ a.test -> 80 auto from={server=, strict-transport-security=max-age=0}
          skep.route.a.test=80,"header=X-A: a, b=""c"";",header="X-B:1,strip" ~ a.test -> 80 auto from={x-a=a, b="c";, x-b=1,strip}
          skep.route.a.test=80,tls=off ~ a.test -> 80 plain
          skep.route.a.test=80,cert=A.test ~ a.test -> 80 a.test
          skep.route.a.test=50051,to=h2c ~ a.test -> 50051 auto h2c
          skep.route.www.a.test=redirect=a.test ~ www.a.test -> 0 auto redirect=a.test
          skep.route.a.test=80,auth=ann:$2y$x,auth=bob:$2y$y ~ a.test -> 80 auto users=ann:$2y$x,bob:$2y$y
          """)
  void own_labels(String labels, String expected) {
    assertThat(routes(labels)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      quoteCharacter = '^',
      textBlock =
          """
          skep.route.a_b!=80 ~ 'a_b!' is not a host name
          skep.route.a.test/x?y=80 ~ '/x?y' is not a path
          skep.route.a.test=80,allow=10.0.0.0/33 ~ '10.0.0.0/33' is not an IP address
          skep.route.a.test=80,allow ~ '' is not an IP address
          skep.route.a.test=80,forward-auth=authelia ~ is a URL such as
          skep.route.a.test=80,auth-header=Remote-User ~ auth-header needs forward-auth
          skep.route.a.test=80,auth-cookie=sid ~ auth-cookie needs forward-auth
          skep.route.a.test=80,forward-auth=http://x,auth-cookie=a;b ~ is not a cookie name
          skep.route.a.test=80,rate-limit=0/s ~ '0/s' is not a rate
          skep.route.a.test=redirect=https://b.test ~ without a scheme
          skep.route.a.test=redirect=/new ~ write redirect=HOST[/PATH]
          skep.route.a.test=80,compress=gzip ~ without a value
          skep.route.a.test=80/http,hsts ~ on a route with HTTPS
          skep.route.a.test=80,hsts=1y ~ hsts=SECONDS
          skep.route.a.test=80,hsts,header=Strict-Transport-Security:x ~ is set twice
          skep.route.a.test=80,header=X A:b ~ write header=NAME:VALUE
          skep.route.a.test=80,header=X:čĊY:z ~ printable ASCII
          ^skep.route.a.test=80,header=X:a\nY:z^ ~ as one line
          skep.route.a.test=80,header=Content-Length:1 ~ only the proxy
          skep.route.a.test=80,header=Cache-Control:public,max-age=1 ~ needs double quotes
          skep.route.a.test=80,header=Clear-Site-Data:"cache" ~ double those within it
          skep.route.a.test=80,"header=X:a,allow=::1 ~ around the whole option
          skep.route.a.test=0 ~ '0' is not a port
          skep.route.a.test=80,gzip ~ 'gzip' is not an option
          skep.route.a.test=tls=local ~ write PORT
          skep.route.a.test=80,to=https ~ tasks that speak https are not supported
          skep.route.a.test=80,auth=ann ~ auth wants NAME:HASH
          """)
  void a_wrong_label_is_named_with_the_reason(String label, String reason) {
    var read = RouteLabels.read(labels(label), new TreeMap<>());

    assertThat(read.routes()).isEmpty();
    assertThat(read.faults())
        .singleElement()
        .asString()
        .startsWith("label skep.route.")
        .contains(reason);
  }

  @Test
  void routers_of_tcp_are_named() {
    var labels = labels("traefik.tcp.routers.db.rule=HostSNI(`*`)");

    assertThat(RouteLabels.read(labels, new TreeMap<>()).notes())
        .singleElement()
        .asString()
        .contains("tcp router db");
  }

  /// Each line has a router `r` to port 80 of its own; `r.` and `m.` begin the labels of routers
  /// and middlewares.
  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      quoteCharacter = '^',
      textBlock =
          """
          r.rule=Host(`a.test`) ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.tls=true ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & traefik.http.services.x.loadbalancer.server.scheme=h2c ~ a.test -> 80 plain h2c
          r.rule=Host(`a.test`) & traefik.http.services.x.loadbalancer.server.scheme=https ~ ^^
          r.rule=Host(`a.test`) & r.tls.certresolver=le ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.entrypoints=websecure ~ a.test -> 80 auto
          r.rule=Host(`a.test`,`b.test`) ~ a.test -> 80 plain; b.test -> 80 plain
          r.rule=Host("a.test") && (PathPrefix(`/x`) || Path(`/y`)) ~ a.test/x* -> 80 plain; a.test/y$ -> 80 plain
          r.rule=Host(`a.test`) && PathPrefix(`/`) & r.priority=7 ~ a.test -> 80 plain
          r.rule=PathPrefix(`/x`) ~ */x* -> 80 plain
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.tls=true ~ a.test -> 80 both
          r.rule=Host(`a.test`) & r.middlewares=https-redirect & s.rule=Host(`a.test`) & s.tls=true ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.middlewares=m@docker & m.redirectscheme.scheme=https ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.users=ann:$$x ~ a.test -> 80 plain users=ann:$x
          r.rule=Host(`a.test`) & r.middlewares=m & m.stripprefix.prefixes=/x ~ a.test -> 80 plain strip=/x
          r.rule=Host(`a.test`) & r.middlewares=m & m.compress=true ~ a.test -> 80 plain gzip=yes
          r.rule=Host(`a.test`) & r.tls=true & r.middlewares=m & m.compress=true & traefik.http.routers.p.rule=Host(`a.test`) ~ a.test -> 80 both gzip=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.compress=false ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.middlewares=m & m.compress.excludedContentTypes=text/event-stream ~ a.test -> 80 plain gzip=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.headers.stsSeconds=5 & m.headers.customRequestHeaders.X-A=b ~ a.test -> 80 plain to={x-a=b} from={strict-transport-security=max-age=5}
          r.rule=Host(`a.test`) & r.middlewares=m & m.ipallowlist.sourcerange=10.0.0.0/8 ~ a.test -> 80 plain allow=10.0.0.0/8
          r.rule=Host(`a.test`) & r.middlewares=m,n & m.ipWhiteList.sourceRange=10.0.0.0/8, ::1 & n.ipallowlist.sourcerange=10.0.0.1 ~ a.test -> 80 plain allow=10.0.0.0/8,::1 allow=10.0.0.1
          r.rule=Host(`a.test`) & r.middlewares=m & m.ipallowlist.sourcerange= ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.ipallowlist=true ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.ipallowlist.sourcerange=::1 & m.ipallowlist.new=1 ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.ratelimit.average=6 & m.ratelimit.period=1m ~ a.test -> 80 plain rate=6/PT1M/1
          r.rule=Host(`a.test`) & r.middlewares=m & m.ratelimit.burst=6 ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.middlewares=m & m.forwardauth.address=http://x & m.forwardauth.forwardBody=true ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.forwardauth.address=http://x & m.forwardauth.authResponseHeadersRegex=( ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.forwardauth.address=https://x.test & m.forwardauth.tls.ca=/ca ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=n,m & m.forwardauth.address=http://x & m.forwardauth.authResponseHeaders=A, B & n.stripprefix.prefixes=/x ~ a.test -> 80 plain strip=/x ask=http://x[a, b][/x]
          r.rule=Host(`a.test`) || HostRegexp(`x`) ~ a.test -> 80 plain
          r.rule=Host(`a.test`) || HostRegexp(`x`) & r.middlewares=m & m.basicauth.users=a:b & s.rule=Host(`b.test`) ~ a.test -> 80 plain users=a:b; b.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.forwardauth.address=http://x ~ a.test -> 80 plain ask=http://x[][]
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.users=a:b & s.rule=Host(`a.test`) && Path(`/x`) ~ a.test -> 80 plain users=a:b; a.test/x$ -> 80 plain
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.users=a:b & s.rule=Host(`a.test`) && Path(`/x`) & s.entrypoints=web ~ a.test -> 80 plain users=a:b; a.test/x$ -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.new.thing=1 ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=sso ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.chain.middlewares=n & n.basicauth.users=a:b ~ a.test -> 80 plain users=a:b
          r.rule=Host(`a.test`) & r.middlewares=https-redirect & s.rule=Host(`a.test`) & s.tls=true & s.middlewares=m & m.basicauth.users=a:b ~ a.test -> 80 auto users=a:b
          r.rule=Host(`a.test`) & r.middlewares=https-redirect & s.rule=Host(`a.test`) & s.tls=true & s.middlewares=m & m.stripprefix.prefixes=/x ~ a.test -> 80 auto strip=/x
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.middlewares=m & m.basicauth.users=a:b ~ a.test -> 80 plain users=a:b
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.middlewares=sso ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.priority=99 ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) && PathRegexp(`^/x`) & s.middlewares=m & m.basicauth.users=a:b ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & s.rule=Method(`PUT`) & s.middlewares=sso ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & s.rule=Host(`b.test`) && Method(`PUT`) & s.middlewares=sso ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) && Method(`PUT`) ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.service=X ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.tls.options=mtls@file ~ a.test -> 80 auto closed=yes
          r.rule=Host(`a.test`) & r.tls.options=default & r.tls.domains[0].main=a.test ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.middleware=auth ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=redirect-https-auth@file ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=redirect-to-https@file ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.users= ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.realm=x ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m,n & m.basicauth.users=a:b & n.basicauth.users=c:d ~ a.test -> 80 plain users=a:b closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.basicauth.users=a:b & m.basicauth.removeHeader=true ~ a.test -> 80 plain users=a:b to={authorization=}
          r.rule=Host(`a.test`) & r.middlewares=m & m.headers.sslRedirect=true ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.middlewares=m & m.headers.allowedHosts=b.test ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.headers.stsSeconds=5 & m.headers.stsPreload=true & m.headers.stsIncludeSubdomains=true ~ a.test -> 80 plain from={strict-transport-security=max-age=5; includeSubDomains; preload}
          r.rule=Host(`a.test`) & r.middlewares=m & m.addprefix.prefix=/public ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m & m.buffering.maxRequestBodyBytes=1MB ~ a.test -> 80 plain closed=yes
          r.rule=Host(`a.test`) & r.middlewares=m,n & m.headers.customRequestHeaders.Authorization= & n.basicauth.users=a:b ~ a.test -> 80 plain users=a:b to={authorization=} closed=yes
          r.rule=Host(`a.test`) & r.entrypoints=web & r.middlewares=m & m.basicauth.users=a:b & s.rule=Host(`a.test`) & s.tls=true & t.rule=Host(`a.test`) & t.priority=1 ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.priority=99 & r.middlewares=m & m.basicauth.users=a:b & s.rule=Host(`a.test`) & s.tls=true ~ a.test -> 80 auto closed=yes
          r.rule=Host(`a.test`) && Path(`/x`) & r.entrypoints=web & r.middlewares=n,https-redirect & n.ipallowlist.sourcerange=::1 & s.rule=Host(`a.test`) & s.tls=true & s.middlewares=m & m.basicauth.users=a:b ~ a.test -> 80 auto users=a:b
          r.rule=HostRegexp(`.+`) ~ ^^
          r.rule=Host(`a.test`) && !Path(`/x`) ~ ^^
          r.rule=Host(`a.test`) && ClientIP(`10.0.0.1`) ~ ^^
          r.rule=Host(`a.test` ~ ^^
          r.rule=Host(`a.test`) & r.service=api@internal ~ ^^
          r.rule=Host(`a.test`) & r.service=api@internal & r.tls=true & s.rule=Host(`a.test`) & s.middlewares=https-redirect ~ ^^
          r.rule=Host(`a.test`) & r.service=api@internal & r.tls=true & s.rule=Host(`b.test`) & s.middlewares=https-redirect ~ b.test -> 80 auto
          r.rule=Host(`a.test`) & traefik.enable=false ~ ^^
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.tls=true & t.rule=Host(`a.test`) && Path(`/login`) & t.middlewares=https-redirect ~ a.test -> 80 both; a.test/login$ -> 80 auto
          r.rule=Host(`a.test`) & traefik.Enable=False ~ ^^
          r.rule=Host(`a.test`) & r.entrypoints=web-insecure ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.entrypoints=adminsecure ~ a.test -> 80 auto closed=yes
          r.rule=Host(`a.test`) & r.entrypoints=adminsecure,web ~ a.test -> 80 auto
          r.rule=Host(`a.test`) & r.entrypoints=vpn & s.rule=Host(`a.test`) & s.entrypoints=web ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & r.entrypoints=vpnsecure & s.rule=Host(`a.test`) & s.middlewares=https-redirect ~ a.test -> 80 auto closed=yes
          r.rule=Host(`a.test`) & lb.sticky=false ~ a.test -> 80 plain
          r.rule=Host(`a.test`) & lb.sticky.cookie.secure=true & lb.sticky.cookie.sameSite=none & lb.sticky.cookie.maxAge=9 ~ a.test -> 80 plain cookie=skep-task with=Max-Age=9,Secure,SameSite=None
          r.rule=Host(`a.test`) & r.middlewares=m,n & m.stripprefix.prefixes=/x & n.stripprefix.prefixes=/y ~ a.test -> 80 plain strip=/x/y,/x,/y
          r.rule=Host(`a.test`) & r.middlewares=m & m.headers.frameDeny=true & m.headers.customFrameOptionsValue=SAMEORIGIN ~ a.test -> 80 plain from={x-frame-options=SAMEORIGIN}
          r.rule=Host(`a.test`) && Path(`/x`) & r.middlewares=https-redirect & s.rule=Host(`a.test`) & s.tls=true & s.middlewares=m & m.basicauth.users=a:b ~ a.test -> 80 auto users=a:b
          """)
  void labels_of_traefik(String text, String expected) {
    assertThat(routes(ofTraefik(text))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      textBlock =
          """
          ^https?://www\\.(.+) ~ https://${1} ~ www.a.test>a.test
          ^https://www\\.(.*)$ ~ https://$1 ~ www.a.test>a.test
          ^https?://www.a.test/(.*) ~ https://a.test/${1} ~ www.a.test>a.test
          ^https?:\\/\\/www\\.a\\.test(.*) ~ https://a.test$1 ~ www.a.test>a.test
          ^(http|https)://www\\.(.+) ~ ${1}://${2} ~ www.a.test>a.test
          ^https?://(?:www\\.)?(.+) ~ https://${1} ~ www.a.test>a.test
          ^(https?)://(www\\.)?([^/]+)/(.*) ~ $1://$3/$4 ~ www.a.test>a.test
          ^(http|https)://(?:www\\.)?(.+) ~ ${1}://www.${2} ~ a.test>www.a.test
          ^https?://a.test/(.*) ~ https://www.a.test/${1} ~ a.test>www.a.test
          ^http://www\\.(.+) ~ https://${1} ~ ''
          ^https?://www.b.test/(.*) ~ https://b.test/${1} ~ ''
          ^https?://www\\.(.+) ~ https://b.test/ ~ left out
          ^https?://www.a.test/(.*) ~ https://a.test/new/${1} ~ left out
          ^https?://www\\.(.+) ~ http://${1} ~ left out
          ^https?://www\\.(.+) ~ https://${7} ~ left out
          ^https?://www.a.test/old/(.*) ~ https://a.test/old/${1} ~ left out
          ^https?://((a+)+)+x ~ https://${1} ~ left out
          """)
  void redirects_from_and_to_www_are_read(String regex, String replacement, String expected) {
    var text =
        "r.rule=Host(`a.test`) || Host(`www.a.test`) & r.tls=true & r.middlewares=n & n.chain.middlewares=m"
            + " & m.redirectregex.permanent=true & m.redirectregex.regex="
            + regex
            + " & m.redirectregex.replacement="
            + replacement
            + " & s.rule=Host(`www.c.test`) & s.tls=true";

    var read = RouteLabels.read(labels(ofTraefik(text)), new TreeMap<>());

    var seen = new StringJoiner(" ");
    read.routes().stream()
        .filter(route -> !route.redirect().isEmpty())
        .forEach(route -> seen.add(route.match() + ">" + route.redirect()));
    read.notes().stream()
        .map(note -> note.replaceFirst(".*redirectregex.* and ", ""))
        .distinct()
        .forEach(seen::add);
    assertThat(seen).hasToString(expected);
    assertThat(read.routes()).extracting(RouteSpec::targetPort).containsExactly(80, 80, 80);
  }

  private static String ofTraefik(String text) {
    return (text + " & lb.server.port=80")
        .replaceAll("(^| )([rst])\\.", "$1traefik.http.routers.$2.")
        .replaceAll("(^| )([mn])\\.", "$1traefik.http.middlewares.$2.")
        .replace(" lb.", " traefik.http.services.x.loadbalancer.");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      textBlock =
          """
          r.rule=Host(`a.test`) ~ 14
          r.rule=Host(`a.test`) || Host(`b.test`) ~ 32
          r.rule=PathPrefix(`/x`) & r.priority=0 ~ 16
          r.rule=Host(`a.test`) & r.priority=7 ~ 7
          r.rule=Host(`a.test`) & r.priority=-5 ~ 1
          r.rule=Host(`a.test`) & r.priority=9999999999 ~ 2147483647
          r.rule=Host(`a.test`) & s.rule=Host(`a.test`) & s.priority=99 ~ 99
          r.rule=Host(`a.test`) & r.priority=99 & r.middlewares=https-redirect ~ 14
          """)
  void a_router_has_traefiks_priority(String text, int expected) {
    var read = RouteLabels.read(labels(ofTraefik(text)), new TreeMap<>());

    assertThat(read.routes()).extracting(RouteSpec::priority).containsOnly(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      textBlock =
          """
          r.entrypoints=web,web-secured & lb.passHostHeader=true & lb.sticky.cookie.httpOnly=true ~ ''
          r.entrypoints=vpn ~ entry point vpn may be private, so its router is closed: to serve it to everybody, set traefik.http.routers.r.entrypoints=web
          r.tls=true & traefik.frontend.rule=Host:b.test & traefik.port=80 & traefik.frontend.entryPoints=vpn ~ entry point vpn may be private, so its router is closed: to serve it to everybody, set traefik.frontend.entrypoints=web
          r.tls=true & traefik.a.frontend.rule=Host:b.test & traefik.port=80 & traefik.a.frontend.entryPoints=vpn ~ entry point vpn may be private, so its router is closed: to serve it to everybody, set traefik.a.frontend.entrypoints=web
          r.rule=Host(`a.test`) ~ router r has plain HTTP only: if Traefik's entry point adds TLS, set traefik.http.routers.r.tls=true
          r.tls=true & r.priority=high ~ traefik.http.routers.r.priority=high is not supported and left out
          r.tls=true & lb.passHostHeader=false ~ passhostheader is not supported and left out
          r.tls=true & lb.healthcheck.path=/up ~ healthcheck.path is not supported and left out
          """)
  void what_differs_from_traefik_is_named(String text, String expected) {
    var read =
        RouteLabels.read(labels(ofTraefik("r.rule=Host(`a.test`) & " + text)), new TreeMap<>());

    assertThat(String.join("; ", read.notes()).replaceFirst("traefik.*balancer.", ""))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = TILDE,
      quoteCharacter = '^',
      textBlock =
          """
          f.rule=Host:a.test,b.test ~ a.test -> 80 both; b.test -> 80 both
          f.rule=Host:a.test;PathPrefixStrip:/x & f.entryPoints=https ~ a.test/x* -> 80 auto strip=/x
          f.rule=Host:a.test & f.entryPoints=http ~ a.test -> 80 plain
          f.rule=Host:a.test & traefik.protocol=h2c ~ a.test -> 80 both h2c
          f.rule=Host:a.test & f.auth.basic=ann:x ~ a.test -> 80 both users=ann:x
          f.rule=Host:a.test & f.whiteList.sourceRange=10.0.0.0/8 ~ a.test -> 80 both allow=10.0.0.0/8
          f.rule=Host:a.test & f.auth.forward.address=http://x ~ a.test -> 80 both ask=http://x[][]
          f.rule=Host:a.test & traefik.protocol=ws ~ a.test -> 80 both
          f.rule=Host:a.test & f.auth.basic= ~ a.test -> 80 both closed=yes
          f.rule=Host:a.test & f.headers.SSLRedirect=true ~ a.test -> 80 auto
          traefik.web.frontend.rule=Host:a.test & traefik.admin.frontend.rule=Host:b.test & traefik.admin.port=81 & traefik.admin.frontend.auth.basic=ann:x ~ a.test -> 80 both; b.test -> 81 both users=ann:x
          f.rule=Host:a.test;Path:/ ~ a.test/$ -> 80 both
          f.rule=HostRegexp:x ~ ^^
          """)
  void labels_of_traefik_1(String text, String expected) {
    var labels = text.replaceAll("(^| )f\\.", "$1traefik.frontend.") + " & traefik.port=80";

    assertThat(routes(labels)).isEqualTo(expected);
  }

  @Test
  void a_wrong_word_for_tls_is_a_fault_and_a_stored_route_stays() {
    var read = RouteLabels.read(labels("skep.route.a.test=80,tls=true"), new TreeMap<>());

    assertThat(read.faults())
        .singleElement()
        .asString()
        .contains("tls is auto, local or off, not 'true'");
    assertThat(read.routes()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"m@file, file:x", "m, label:x", "m@swarm, label:x", "both@file, file:x"})
  void a_reference_prefers_its_provider(String reference, String user) {
    var shared = imported("m", "basicauth.users", "file:x");
    shared.putAll(imported("both", "chain.middlewares", "m"));
    var labels =
        labels(
            ofTraefik(
                "r.rule=Host(`a.test`) & m.basicauth.users=label:x & r.middlewares=" + reference));

    assertThat(RouteLabels.read(labels, shared).routes().getFirst().users()).containsExactly(user);
  }

  @Test
  void chains_that_multiply_close_their_route_at_once() {
    var shared = imported("m", "chain.middlewares", "m,".repeat(200));

    var read =
        RouteLabels.read(labels(ofTraefik("r.rule=Host(`a.test`) & r.middlewares=m@file")), shared);

    assertThat(read.routes().getFirst().closed()).contains("chain");
  }

  private static SortedMap<String, String> imported(String name, String option, String value) {
    return new Middleware(name, Version.NONE, Instant.EPOCH, new TreeMap<>(Map.of(option, value)))
        .asLabels();
  }
}
