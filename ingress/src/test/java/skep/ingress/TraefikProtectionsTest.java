package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.ingress.LoopbackWeb.respond;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.HttpReader;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.model.ClusterObject.Version;
import skep.model.Middleware;
import skep.model.RouteLabels;
import skep.model.TrustedProxies;
import skep.text.JsonText;
import skep.text.Value;

/// Gives seeded random label sets to a real Traefik and to the proxy, and sends both the same
/// requests. A request that Traefik refuses must not reach the task here, nor a header that Traefik
/// removes. Traefik reads the labels from a stand-in for Docker's API; everything is on the
/// loopback interface.
///
/// `-Dskep.traefik=PATH` names the program of Traefik 3, `-Dskep.seed=N` the first label set and
/// `-Dskep.sets=N` their number.
@Tag("slow")
class TraefikProtectionsTest extends DataPathFixture {
  private static final long FIRST_SEED = Long.getLong("skep.seed", 1);
  private static final int SETS = Integer.getInteger("skep.sets", 300);
  private static final int REQUESTS_PER_SET = 30;
  private static final String CDN = "127.0.0.4";
  private static final String SERVER_NAME = "any.r.test";
  private static final String TASK = "task: ";
  private static final List<String> PATHS =
      List.of(
          "/",
          "/a",
          "/a/",
          "/ab",
          "/a/b",
          "/a/b/secret",
          "/a/secret",
          "/secret",
          "/b",
          "/b/x",
          "/%61/b",
          "//a/b",
          "/b/../a/b",
          "/./a",
          "/a%2fb",
          "/a;x/b");

  private @TempDir Path directory;
  private final HostCertificates certificates = new HostCertificates(JdkTls::new);
  private final Map<String, Socket> connections = new HashMap<>();

  private record Request(
      String from, boolean isTls, String host, String path, List<String> headers) {}

  private record Response(int status, String body) {
    boolean isOfTask() {
      return body.startsWith(TASK);
    }

    boolean isRefusal() {
      return status == 401 || status == 403;
    }

    boolean hasForgedUser() {
      return isOfTask() && body.contains("forged");
    }
  }

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates), new ListeningSockets());
  }

  @Test
  void no_request_passes_a_protection_that_traefik_enforces() throws Exception {
    compare(false);
  }

  /// Labels do not show this setting, which gives TLS to routers that do not ask for it.
  @Test
  void nor_when_the_entry_point_adds_tls() throws Exception {
    compare(true);
  }

  private void compare(boolean isTlsOfEntryPoint) throws Exception {
    var program = System.getProperty("skep.traefik", "");
    assumeTrue(!program.isEmpty(), "-Dskep.traefik=PATH names the program of Traefik 3");
    var task =
        started(
            new LoopbackWeb(exchange ->
                respond(exchange, 200, TASK + exchange.getRequestHeaders().get("Remote-User"))));
    var auth = started(new LoopbackWeb(TraefikProtectionsTest::authorize));
    var sets = new TreeMap<Long, SortedMap<String, String>>();
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SETS; seed++) {
      sets.put(seed, RandomTraefikLabels.of(seed, task.port(), auth.port(), isTlsOfEntryPoint));
    }
    var ours = serve(sets, task.port());
    var theirs = startTraefik(program, sets, task.port(), isTlsOfEntryPoint);

    var violations = new TreeMap<Long, String>();
    int refused = 0;
    int passed = 0;
    int passedByBoth = 0;
    for (var set : sets.entrySet()) {
      var random = new Random(set.getKey());
      for (int i = 0; i < REQUESTS_PER_SET; i++) {
        var request = request(random, RandomTraefikLabels.host(set.getKey()));
        var expected = send(theirs, request);
        var actual = send(ours, request);
        refused += expected.isRefusal() ? 1 : 0;
        passed += expected.isOfTask() ? 1 : 0;
        passedByBoth += expected.isOfTask() && actual.isOfTask() ? 1 : 0;
        if ((expected.isRefusal() && actual.isOfTask())
            || (expected.isOfTask() && !expected.hasForgedUser() && actual.hasForgedUser())) {
          violations.putIfAbsent(
              set.getKey(),
              "%s%n  Traefik: %s%n  skep: %s%n  %s"
                  .formatted(request, expected, actual, set.getValue()));
        }
      }
    }

    System.out.printf(
        "%d label sets: Traefik refused %d requests and passed %d, skep %d of those%n",
        SETS, refused, passed, passedByBoth);
    violations.forEach((seed, text) -> System.out.println("seed " + seed + ": " + text));
    assertThat(violations.keySet()).as("seeds").isEmpty();
    if (SETS >= 100) {
      assertThat(refused).as("requests that Traefik refuses").isGreaterThan(SETS);
      assertThat(passedByBoth)
          .as("refusing everything would be safe, too")
          .isGreaterThan(passed / 5);
    }
  }

  /// `/cookie` wants a session; `/path` guards paths that begin with `/secret`.
  private static void authorize(HttpExchange exchange) throws IOException {
    var headers = exchange.getRequestHeaders();
    boolean isAllowed =
        exchange.getRequestURI().getPath().equals("/cookie")
            ? "session".equals(headers.getFirst("Cookie"))
            : !headers.getFirst("X-Forwarded-Uri").startsWith("/secret");
    respond(exchange, isAllowed ? 200 : 403, "");
  }

  private static Request request(Random random, String host) {
    var headers = new ArrayList<>(List.of("Remote-User: forged"));
    var user = oneOf(random, List.of("", "ann:password", "bob:password", "ann:wrong"));
    if (!user.isEmpty()) {
      headers.add(
          "Authorization: Basic " + Base64.getEncoder().encodeToString(user.getBytes(ISO_8859_1)));
    }
    headers.add(oneOf(random, List.of("Cookie: session", "Cookie: other")));
    headers.add(
        oneOf(
            random,
            List.of(
                "Accept: */*",
                "X-Forwarded-For: 203.0.113.9",
                "X-Forwarded-For: 203.0.113.9, 198.51.100.7")));
    var path = oneOf(random, random.nextInt(4) == 0 ? PATHS : PATHS.subList(0, 10));
    return new Request(
        oneOf(random, List.of("127.0.0.2", "127.0.0.3", CDN)),
        random.nextBoolean(),
        host,
        path,
        headers);
  }

  private static String oneOf(Random random, List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private HttpPorts serve(SortedMap<Long, SortedMap<String, String>> sets, int taskPort)
      throws Exception {
    var shared = imported("lan", "ipallowlist.sourcerange", "127.0.0.3");
    shared.putAll(imported("staff", "basicauth.users", "bob:" + RandomTraefikLabels.HASH));
    var routes = new ArrayList<HttpRoute>();
    for (var labels : sets.values()) {
      for (var spec : RouteLabels.read(labels, shared).routes()) {
        routes.add(SampleRoutes.of(spec, "s1", "web", List.of(TcpTask.backend("t1", taskPort))));
      }
    }
    routes.add(SampleRoutes.of(RouteLabels.route(SERVER_NAME, "80"), "s2", "opens-tls", List.of()));
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate(SERVER_NAME)));
    var ports =
        new HttpPorts(
            port, Client.freePort(), new TrustedProxies(List.of(CDN), List.of()), List.of());
    assertThat(
            path.apply(new IngressTable(1, List.of(), ports, routes, new TreeMap<>())).problems())
        .isEmpty();
    return ports;
  }

  private static SortedMap<String, String> imported(String name, String option, String value) {
    return new Middleware(name, Version.NONE, Instant.EPOCH, new TreeMap<>(Map.of(option, value)))
        .asLabels();
  }

  private HttpPorts startTraefik(
      String program,
      SortedMap<Long, SortedMap<String, String>> sets,
      int taskPort,
      boolean isTlsOfEntryPoint)
      throws Exception {
    var all = new TreeMap<>(sets);
    all.put(
        0L,
        new TreeMap<>(
            Map.of(
                "traefik.http.routers.ready.rule", "Host(`" + SERVER_NAME + "`)",
                "traefik.http.routers.ready.middlewares", "lan@file",
                "traefik.http.services.ready.loadbalancer.server.port", "" + taskPort)));
    var docker = started(new LoopbackWeb(exchange -> dockerApi(exchange, all)));
    var certificate = HttpsRoutesTest.certificate(SERVER_NAME);
    Files.writeString(directory.resolve("chain.pem"), certificate.chainPem());
    Files.writeString(directory.resolve("key.pem"), certificate.keyPem());
    Files.writeString(
        directory.resolve("dynamic.yml"),
        """
        http:
          middlewares:
            lan: {ipAllowList: {sourceRange: [127.0.0.3]} }
            staff: {basicAuth: {users: ["bob:%s"]} }
        tls:
          certificates: [{certFile: chain.pem, keyFile: key.pem}]
        """
            .formatted(RandomTraefikLabels.HASH));
    var ports = new HttpPorts(Client.freePort(), Client.freePort());
    var log = directory.resolve("traefik.log");
    var builder =
        new ProcessBuilder(
                program,
                "--global.checkNewVersion=false",
                "--global.sendAnonymousUsage=false",
                "--entryPoints.web.address=127.0.0.1:" + ports.plain(),
                "--entryPoints.web.forwardedHeaders.trustedIPs=" + CDN,
                "--entryPoints.websecure.address=127.0.0.1:" + ports.tls(),
                "--entryPoints.websecure.forwardedHeaders.trustedIPs=" + CDN,
                "--providers.file.filename=dynamic.yml",
                "--providers.swarm.endpoint=tcp://127.0.0.1:" + docker.port(),
                "--providers.swarm.refreshSeconds=3600")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().clear();
    if (isTlsOfEntryPoint) {
      builder.command().add("--entryPoints.websecure.http.tls=true");
    }
    var traefik = builder.start();
    started(() -> traefik.destroyForcibly().waitFor());
    long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
    while (!isReady(ports)) {
      assertThat(traefik.isAlive() && System.nanoTime() < deadline)
          .as("Traefik starts: %s", Files.readString(log))
          .isTrue();
      Thread.sleep(200);
    }
    return ports;
  }

  private boolean isReady(HttpPorts ports) throws Exception {
    try {
      return send(ports, new Request("127.0.0.3", false, SERVER_NAME, "/", List.of())).isOfTask();
    } catch (IOException _) {
      return false;
    }
  }

  /// As much of Docker's API as Traefik's provider for swarms asks for.
  private static void dockerApi(
      HttpExchange exchange, SortedMap<Long, SortedMap<String, String>> sets) throws IOException {
    var body =
        switch (exchange.getRequestURI().getPath().replaceFirst("^/v[0-9.]+", "")) {
          case "/version" -> "{\"Version\":\"28.0.0\",\"ApiVersion\":\"1.48\"}";
          case "/networks" -> "[{\"Id\":\"n1\",\"Name\":\"proxy\",\"Scope\":\"swarm\"}]";
          case "/services" ->
              JsonText.write(
                  Value.list(sets.entrySet(), set -> service(set.getKey(), set.getValue())));
          default -> "";
        };
    respond(exchange, 200, body, "Content-Type: application/json", "Api-Version: 1.48");
  }

  private static Value service(long seed, SortedMap<String, String> labels) {
    var fields = new TreeMap<String, Value>();
    labels.forEach((name, value) -> fields.put(name, Value.of(value)));
    fields.put("traefik.swarm.lbswarm", Value.of("true"));
    return Value.noFields()
        .with("ID", "s" + seed)
        .with("Spec.Name", "s" + seed)
        .with("Spec.Labels", new Value.Fields(fields))
        .with("Spec.EndpointSpec.Mode", "vip")
        .with(
            "Endpoint.VirtualIPs",
            JsonText.read("[{\"NetworkID\":\"n1\",\"Addr\":\"127.0.0.1/8\"}]"));
  }

  /// Over a connection that stays open as long as the server lets it.
  private Response send(HttpPorts ports, Request request) throws Exception {
    int to = request.isTls() ? ports.tls() : ports.plain();
    var key = request.from() + " " + to;
    var socket = connections.remove(key);
    if (socket == null) {
      socket =
          started(
              new Socket(
                  InetAddress.ofLiteral("127.0.0.1"),
                  to,
                  InetAddress.ofLiteral(request.from()),
                  0));
      socket.setSoTimeout(20_000);
      socket.setTcpNoDelay(true);
      if (request.isTls()) {
        socket =
            HttpsRoutesTest.trusting()
                .getSocketFactory()
                .createSocket(socket, SERVER_NAME, to, true);
      }
    }
    var head =
        new StringBuilder(
            "GET " + request.path() + " HTTP/1.1\r\nHost: " + request.host() + "\r\n");
    request.headers().forEach(header -> head.append(header).append("\r\n"));
    socket.getOutputStream().write((head + "\r\n").getBytes(ISO_8859_1));
    var reader = new HttpReader(socket.getInputStream());
    var response =
        new Response(reader.status(), new String(reader.stream().readAllBytes(), ISO_8859_1));
    if ("close".equals(reader.headers().get("Connection"))) {
      socket.close();
    } else {
      connections.put(key, socket);
    }
    return response;
  }
}
