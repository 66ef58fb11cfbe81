package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.ingress.LoopbackWeb.respond;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.AuthService;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteLabels;
import skep.model.TrustedProxies;

/// Trusted proxies, allow lists, rate limits and forward auth over real sockets.
class GuardedRoutesTest extends DataPathFixture {
  private static final String UNTRUSTED = "127.0.0.2";
  private static final String CDN = "127.0.0.3";
  private static final String BALANCER = "127.0.0.4";
  private static final String AUTH = "http://sso_auth:9091/verify?rd=x";
  private static final String PROTECTED =
      "80/http,forward-auth=" + AUTH + ",auth-header=Remote-User,auth-header=Remote-Groups";

  private final HostCertificates certificates = new HostCertificates(JdkTls::new);
  private final List<String> seenByTask = new CopyOnWriteArrayList<>();
  private final List<String> seenByAuth = new CopyOnWriteArrayList<>();
  private Backend task;
  private Backend auth;
  private String host = "a.test";
  private int tlsPort;
  private long tables;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates), new ListeningSockets());
  }

  @BeforeEach
  void servers() throws IOException {
    tlsPort = Client.freePort();
    var web =
        new LoopbackWeb(exchange -> {
          seenByTask.add(LoopbackWeb.request(exchange));
          respond(exchange, 200, seenByTask.getLast());
        });
    task = TcpTask.backend("t1", started(web).port());
    var sso =
        new LoopbackWeb(exchange -> {
          seenByAuth.add(LoopbackWeb.request(exchange));
          switch (exchange.getRequestHeaders().getOrDefault("Cookie", List.of("")).getFirst()) {
            case "ann" ->
                respond(exchange, 200, "ok", "Remote-User: ann", "Set-Cookie: ann", "X-Other: 1");
            case "old" ->
                respond(
                    exchange,
                    200,
                    "",
                    "Set-Cookie: sid=new; Path=/; HttpOnly",
                    "Set-Cookie: sid2=private",
                    "Set-Cookie: csrf=; Max-Age=0");
            case "challenge" -> respond(exchange, 401, "", "WWW-Authenticate: Basic realm=\"sso\"");
            case "huge" -> respond(exchange, 200, "x".repeat(1 << 20));
            case "crash" -> exchange.close();
            default ->
                respond(
                    exchange,
                    302,
                    "<a>login</a>",
                    "Location: /login",
                    "Content-Type: text/html",
                    "Set-Cookie: a=1",
                    "Set-Cookie: b=2");
          }
        });
    auth = TcpTask.backend("a1", started(sso).port());
  }

  private void serve(String label, Backend... authTasks) {
    var services = List.of(new AuthService(AUTH, "s2", List.of(authTasks)));
    var route =
        SampleRoutes.of(RouteLabels.route(host, label), "s1", "web", List.of(task), services, 0);
    var ports =
        new HttpPorts(
            port, tlsPort, new TrustedProxies(List.of(CDN), List.of(BALANCER)), List.of());
    assertThat(
            path.apply(
                    new IngressTable(++tables, List.of(), ports, List.of(route), new TreeMap<>()))
                .problems())
        .isEmpty();
  }

  private static Socket connect(String from, int to) throws IOException {
    var socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), to, InetAddress.ofLiteral(from), 0);
    socket.setSoTimeout((int) Await.LIMIT.toMillis());
    socket.setTcpNoDelay(true);
    return socket;
  }

  private static String request(String... headers) {
    var lines = new ArrayList<>(List.of("GET /x?y HTTP/1.1", "Host: a.test", "Connection: close"));
    lines.addAll(List.of(headers));
    return String.join("\r\n", lines) + "\r\n\r\n";
  }

  private static String exchange(Socket socket, String request) throws IOException {
    try (socket) {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private String get(String from, String... headers) throws IOException {
    return exchange(connect(from, port), request(headers));
  }

  @Test
  void only_a_trusted_proxy_tells_client_and_scheme() throws IOException {
    serve("80");
    String[] headers = {
      "X-Forwarded-For: 10.0.0.1, 203.0.113.9",
      "X-Forwarded-Proto: https",
      "X-Forwarded-Host: b.test"
    };

    assertThat(get(UNTRUSTED, headers)).startsWith("HTTP/1.1 308 ");
    assertThat(get(CDN, headers))
        .contains(
            "x-forwarded-for: 203.0.113.9\n",
            "x-real-ip: 203.0.113.9\n",
            "x-forwarded-proto: https\n",
            "x-forwarded-port: 443\n",
            "x-forwarded-host: a.test\n");
  }

  @Test
  void an_allow_list_checks_the_client() throws IOException {
    serve("80/http,allow=203.0.113.0/24,allow=127.0.0.9");

    assertThat(get(UNTRUSTED, "X-Forwarded-For: 203.0.113.9")).startsWith("HTTP/1.1 403 ");
    assertThat(get(CDN, "X-Forwarded-For: 203.0.113.9, 198.51.100.1")).startsWith("HTTP/1.1 403 ");
    assertThat(seenByTask).isEmpty();
    assertThat(get(CDN, "X-Forwarded-For: 203.0.113.9")).startsWith("HTTP/1.1 200 ");
    assertThat(get("127.0.0.9")).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void a_rate_limit_counts_each_client() throws IOException {
    serve("80/http,rate-limit=2/h");

    assertThat(get(UNTRUSTED) + get(UNTRUSTED)).doesNotContain("HTTP/1.1 429");
    assertThat(get(UNTRUSTED, "X-Forwarded-For: 10.0.0.1"))
        .startsWith("HTTP/1.1 429 ")
        .contains("Retry-After: 1");
    assertThat(get("127.0.0.9")).startsWith("HTTP/1.1 200 ");
    assertThat(seenByTask).hasSize(3);
  }

  @Test
  void only_a_listed_balancer_may_send_the_proxy_protocol() throws IOException {
    serve("80/http");
    var header = "PROXY TCP4 203.0.113.9 192.0.2.1 4000 80\r\n";

    assertThat(exchange(connect(BALANCER, port), header + request("X-Forwarded-For: 10.0.0.1")))
        .contains("x-forwarded-for: 203.0.113.9\n");
    assertThat(get(BALANCER)).contains("x-forwarded-for: " + BALANCER);
    assertThat(exchange(connect(CDN, port), header + request())).doesNotStartWith("HTTP/1.1 200");
    assertThatThrownBy(
            () -> exchange(connect(BALANCER, port), "PROXY TCP4 nonsense\r\n" + request()))
        .hasMessage("Connection reset");
    assertThat(seenByTask).hasSize(2);
  }

  @Test
  void tls_follows_a_header_that_arrives_in_pieces() throws Exception {
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate("a.test")));
    serve("80");
    var client = new ProxyHeader.End(InetAddress.ofLiteral("2001:db8::9").getAddress(), 4000);
    var socket = connect(BALANCER, tlsPort);
    for (byte each : ProxyHeader.of(client, client)) {
      socket.getOutputStream().write(each);
      Thread.sleep(1);
    }
    var tls =
        HttpsRoutesTest.trusting().getSocketFactory().createSocket(socket, "a.test", tlsPort, true);

    assertThat(exchange(tls, request()))
        .contains("x-forwarded-for: 2001:db8::9\n", "x-forwarded-proto: https\n");
  }

  @Test
  void the_auth_server_hears_the_request_and_vouches_for_headers() throws IOException {
    serve(PROTECTED, auth);
    var post =
        request(
                "Cookie: ann",
                "Content-Length: 4",
                "Remote-User: root",
                "remote_user: root",
                "Remote-Groups: admins",
                "X-Forwarded-Uri: /public",
                "X-Original-URL: /public")
            .replace("GET", "POST")
            .replace("a.test", "A.test.");

    var response = exchange(connect(UNTRUSTED, port), post + "body");

    assertThat(response)
        .contains("POST /x?y\n", "remote-user: ann\n")
        .endsWith("\nbody")
        .doesNotContain("root", "admins", "x-other");
    assertThat(seenByAuth)
        .containsExactly(
            """
            GET /verify?rd=x
            cookie: ann
            host: sso_auth:9091
            remote-groups: admins
            remote-user: root
            remote_user: root
            x-forwarded-for: 127.0.0.2
            x-forwarded-host: a.test
            x-forwarded-method: POST
            x-forwarded-port: 80
            x-forwarded-proto: http
            x-forwarded-uri: /x?y
            x-real-ip: 127.0.0.2
            """);
  }

  @Test
  void the_client_gets_the_named_cookies_of_a_granted_request() throws IOException {
    serve(PROTECTED, auth);
    assertThat(get(UNTRUSTED, "Cookie: old")).startsWith("HTTP/1.1 200").doesNotContain("sid");

    serve(PROTECTED + ",auth-cookie=sid,auth-cookie=csrf", auth);
    assertThat(get(UNTRUSTED, "Cookie: old"))
        .contains("Set-Cookie: sid=new; Path=/; HttpOnly\r\n", "Set-Cookie: csrf=; Max-Age=0\r\n")
        .doesNotContain("private");
    assertThat(get(UNTRUSTED, "Cookie: ann")).doesNotContainIgnoringCase("set-cookie");
  }

  @Test
  void a_renewed_cookie_arrives_although_no_task_responds() throws IOException {
    task = TcpTask.backend("t1", Client.freePort());
    serve(PROTECTED + ",auth-cookie=sid", auth);

    assertThat(get(UNTRUSTED, "Cookie: old")).startsWith("HTTP/1.1 50").contains("sid=new");
  }

  @Test
  void the_client_gets_the_refusal_of_the_auth_server() throws IOException {
    serve(PROTECTED, auth);
    get(UNTRUSTED, "Cookie: ann");
    seenByTask.clear();

    assertThat(get(UNTRUSTED))
        .startsWith("HTTP/1.1 302 ")
        .containsIgnoringCase("Location: /login\r\n")
        .containsIgnoringCase("Content-Type: text/html\r\n")
        .contains("a=1\r\n", "b=2\r\n")
        .doesNotContain("text/plain")
        .endsWith("\r\n\r\n<a>login</a>");
    assertThat(get(UNTRUSTED, "Cookie: challenge"))
        .startsWith("HTTP/1.1 401 ")
        .contains("realm=\"sso\"");
    assertThat(seenByTask).isEmpty();
  }

  @Test
  void forward_auth_fails_closed() throws IOException {
    var dead = TcpTask.backend("a0", Client.freePort());
    serve(PROTECTED);
    assertThat(get(UNTRUSTED, "Cookie: ann")).startsWith("HTTP/1.1 503 ");
    serve(PROTECTED, dead);
    assertThat(get(UNTRUSTED, "Cookie: ann")).startsWith("HTTP/1.1 503 ");
    serve(PROTECTED, auth);
    assertThat(get(UNTRUSTED, "Cookie: crash")).startsWith("HTTP/1.1 503 ");
    assertThat(get(UNTRUSTED, "Cookie: huge")).startsWith("HTTP/1.1 503 ");
    assertThat(seenByTask).isEmpty();

    serve(PROTECTED, dead, auth);
    assertThat(List.of(get(UNTRUSTED, "Cookie: ann"), get(UNTRUSTED, "Cookie: ann")))
        .allMatch(response -> response.startsWith("HTTP/1.1 200 "));
  }

  @Test
  void an_auth_server_outside_the_swarm_is_dialled() throws IOException {
    var address = "http://127.0.0.1:" + auth.port();
    serve("80/http,forward-auth=" + address);

    assertThat(get(UNTRUSTED, "Cookie: ann", "X-Long: " + "x".repeat(20_000)))
        .startsWith("HTTP/1.1 200 ");
    assertThat(get(UNTRUSTED)).contains(": " + address + "/login\r\n");
  }

  @Test
  void http2_requests_are_checked_one_by_one() throws Exception {
    host = "localhost";
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate(host)));
    serve(PROTECTED.replace("/http,", ",") + ",auth-cookie=sid,auth-cookie=csrf", auth);
    var client = started(HttpClient.newBuilder().sslContext(HttpsRoutesTest.trusting()).build());
    var request =
        HttpRequest.newBuilder(URI.create("https://localhost:" + tlsPort))
            .header("Remote-User", "root");

    var granted =
        client.send(request.copy().header("Cookie", "ann").build(), BodyHandlers.ofString());
    var renewed =
        client.send(request.copy().header("Cookie", "old").build(), BodyHandlers.ofString());
    var denied = client.send(request.build(), BodyHandlers.ofString());

    assertThat(granted.version()).isEqualTo(HttpClient.Version.HTTP_2);
    assertThat(granted.body()).contains("remote-user: ann\n");
    assertThat(renewed.headers().allValues("set-cookie"))
        .containsExactly("sid=new; Path=/; HttpOnly", "csrf=; Max-Age=0");
    assertThat(denied.statusCode()).isEqualTo(302);
    assertThat(denied.headers().allValues("set-cookie")).containsExactly("a=1", "b=2");
    assertThat(denied.body()).isEqualTo("<a>login</a>");
  }
}
