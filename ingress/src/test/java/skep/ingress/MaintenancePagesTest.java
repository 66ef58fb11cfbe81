package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.model.Certificate.Challenge;
import skep.model.Certificate.Order;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.RouteLabels;
import skep.model.TrustedProxies;
import skep.spec.RoutePage;

/// Maintenance and error pages, over real sockets.
class MaintenancePagesTest extends DataPathFixture {
  private static final String BROWSER = "Accept: application/xml, Text/HTML;q=0.9\r\n";
  private static final String HEALTH = "/.well-known/skep/health";

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));
  private final TreeMap<String, String> pages = new TreeMap<>();
  private TrustedProxies proxies = TrustedProxies.NONE;
  private int tlsPort;
  private Backend task;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates), new ListeningSockets());
  }

  @BeforeEach
  void startTask() throws IOException {
    tlsPort = Client.freePort();
    var web =
        new LoopbackWeb(exchange -> {
          exchange.sendResponseHeaders(
              exchange.getRequestURI().getPath().equals("/own") ? 503 : 204, -1);
          exchange.close();
        });
    task = TcpTask.backend("t1", started(web).port());
  }

  private static HttpRoute route(String host, String options, Backend... tasks) {
    return SampleRoutes.of(RouteLabels.route(host, options), "s1", "web", List.of(tasks));
  }

  private static Backend deadTask() throws IOException {
    return TcpTask.backend("dead", Client.freePort());
  }

  private static HttpRoute inMaintenance(HttpRoute route, String message, String... allowed) {
    var spec = new MaintenanceSpec(message, List.of(allowed), Duration.ofMinutes(2));
    return SampleRoutes.withPages(route, Optional.of(spec), route.pages());
  }

  private HttpRoute withPages(HttpRoute route, Map<String, String> own) {
    var ids = new TreeMap<String, String>();
    own.forEach((key, text) -> {
      ids.put(key, "v" + text.hashCode());
      pages.put("v" + text.hashCode(), Base64.getEncoder().encodeToString(text.getBytes(UTF_8)));
    });
    return SampleRoutes.withPages(route, route.maintenance(), ids);
  }

  private void serveRoutes(HttpRoute... routes) {
    var ports = new HttpPorts(port, tlsPort, proxies, List.of());
    path.apply(new IngressTable(1, List.of(), ports, List.of(routes), pages));
  }

  private String ask(String request) throws IOException {
    try (var socket = Client.connect(port)) {
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private String get(String host, String target, String lines) throws IOException {
    return ask("GET %s HTTP/1.0\r\nHost: %s\r\n%s\r\n".formatted(target, host, lines));
  }

  @Test
  void clients_get_503_with_the_message_as_text_until_it_ends() throws IOException {
    var route = route("a.test", "80/http", task);
    serveRoutes(
        inMaintenance(route, "<b>Zurück</b> & \"bald\" $1"), route("b.test", "80/http", task));
    var counters = path.routes();

    assertThat(get("a.test", "/", BROWSER))
        .startsWith("HTTP/1.1 503 ")
        .contains("Retry-After: 120\r\n", "Cache-Control: no-store\r\n", "text/html; charset=utf-8")
        .contains("<p>&lt;b&gt;Zurück&lt;/b&gt; &amp; &quot;bald&quot; $1</p>");
    assertThat(ask("POST / HTTP/1.0\r\nHost: a.test\r\nContent-Length: 2\r\n\r\nhi"))
        .contains("Retry-After: 120\r\n", "Cache-Control: no-store\r\n", "text/plain")
        .endsWith("\r\n\r\n503 down for maintenance: <b>Zurück</b> & \"bald\" $1\n");
    assertThat(ask("HEAD / HTTP/1.0\r\nHost: a.test\r\n\r\n"))
        .contains(" 503 ")
        .endsWith("\r\n\r\n");
    assertThat(path.routes()).as("no error is counted").isEqualTo(counters);
    assertThat(get("b.test", "/", "")).startsWith("HTTP/1.1 204");

    serveRoutes(route);
    assertThat(get("a.test", "/", BROWSER)).startsWith("HTTP/1.1 204");
  }

  @Test
  void listed_clients_get_through_and_only_a_trusted_proxy_names_them() throws IOException {
    var route = route("a.test", "80/http", task);
    var listed = "X-Forwarded-For: 192.0.2.7\r\n";
    serveRoutes(inMaintenance(route, "", "127.0.0.0/8"));
    assertThat(get("a.test", "/", "")).startsWith("HTTP/1.1 204");

    serveRoutes(inMaintenance(route, "", "192.0.2.0/24"));
    assertThat(get("a.test", "/", listed)).startsWith("HTTP/1.1 503");

    proxies = new TrustedProxies(List.of("127.0.0.1"), List.of());
    serveRoutes(inMaintenance(route, "", "192.0.2.0/24", "127.0.0.1"));
    assertThat(get("a.test", "/", listed)).startsWith("HTTP/1.1 204");
    assertThat(get("a.test", "/", "X-Forwarded-For: 192.0.2.7, 198.51.100.1\r\n"))
        .startsWith("HTTP/1.1 503");
  }

  @Test
  void the_guards_of_a_route_still_hold() throws IOException {
    var password = "80/http,auth=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=";
    serveRoutes(
        inMaintenance(route("a.test", password, task), "", "127.0.0.1"),
        inMaintenance(route("b.test", "80/http,allow=10.0.0.0/8", task), "", "127.0.0.1"));

    assertThat(get("a.test", "/", "")).startsWith("HTTP/1.1 401");
    assertThat(get("b.test", "/", "")).startsWith("HTTP/1.1 403");
  }

  @Test
  void challenges_are_answered_and_the_page_comes_over_https() throws Exception {
    var challenge = new Challenge(Challenge.HTTP, "a.test", "url", "token", "token.thumbprint");
    var order = new Order("url", "directory", "", List.of(challenge));
    certificates.replace(
        "swarm1", List.of(HttpsRoutesTest.certificate("a.test").withOrder(Optional.of(order))));
    serveRoutes(inMaintenance(route("a.test", "80", task), ""));

    assertThat(get("a.test", "/.well-known/acme-challenge/token", "")).endsWith("token.thumbprint");
    assertThat(get("a.test", HostCertificates.question("x"), "")).startsWith("HTTP/1.1 200");
    assertThat(get("a.test", "/", BROWSER)).contains("Location: https://a.test");
  }

  @Test
  void a_balancer_keeps_the_node_while_the_tasks_in_maintenance_fail() throws IOException {
    var route = route("a.test", "80/http", deadTask());
    serveRoutes(inMaintenance(route, "", "127.0.0.1"));
    assertThat(get("a.test", "/", "")).startsWith("HTTP/1.1 502");
    assertThat(get("a.test", HEALTH, "")).startsWith("HTTP/1.1 200");

    serveRoutes(route);
    assertThat(get("a.test", HEALTH, "")).startsWith("HTTP/1.1 503");
  }

  @Test
  void browsers_get_a_page_without_internals_and_others_the_reason() throws IOException {
    serveRoutes(
        route("dead.test", "80/http", deadTask()),
        route("none.test", "80/http"),
        route("auth.test", "80/http,forward-auth=http://127.0.0.1:" + Client.freePort(), task),
        SampleRoutes.of(
            RouteLabels.route("closed.test", "80/http").withClosed("a label"),
            "s1",
            "web",
            List.of()));

    for (var host : List.of("dead.test", "none.test", "auth.test", "closed.test")) {
      var status = host.equals("dead.test") ? "502" : "503";
      assertThat(get(host, "/", BROWSER))
          .startsWith("HTTP/1.1 " + status)
          .contains("Cache-Control: no-store", "<h1>Temporarily unavailable</h1>")
          .doesNotContain("task", "skep", "auth", "web");
      assertThat(get(host, "/", "Accept: */*\r\nX-Accept: text/html\r\n"))
          .contains("text/plain", "\r\n\r\n" + status + " ");
    }
  }

  @Test
  void a_project_brings_its_own_pages_but_the_responses_of_its_tasks_pass() throws IOException {
    var large = "é".repeat(RoutePage.BYTES_MAX / 2);
    var own = Map.of("maintenance", "<i>{{message}}</i>", "502", "gateway", "503", large);
    serveRoutes(
        inMaintenance(withPages(route("m.test", "80/http", task), own), "a<b"),
        withPages(route("dead.test", "80/http", deadTask()), own),
        withPages(route("none.test", "80/http"), own),
        withPages(route("up.test", "80/http", task), own));

    assertThat(get("m.test", "/", BROWSER)).contains(" 503 ").endsWith("\r\n\r\n<i>a&lt;b</i>");
    assertThat(get("dead.test", "/", BROWSER)).contains(" 502 ").endsWith("\r\n\r\ngateway");
    assertThat(get("none.test", "/", BROWSER)).contains(" 503 ").endsWith("\r\n\r\n" + large);
    assertThat(get("none.test", "/", "")).endsWith("503 no task is running\n");
    assertThat(get("up.test", "/own", BROWSER)).contains(" 503 ").endsWith("\r\n\r\n");

    serveRoutes(withPages(route("none.test", "80/http"), Map.of("503", "newer")));
    assertThat(get("none.test", "/", BROWSER)).endsWith("newer");
  }
}
