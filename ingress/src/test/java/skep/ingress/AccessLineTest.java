package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;
import skep.model.TrustedProxies;

/// The lines of the access log for requests over real sockets.
class AccessLineTest extends DataPathFixture {
  private RequestLog log = new RequestLog();

  @Override
  DataPath open(DataPathSettings settings) {
    log = settings.requests();
    return super.open(settings);
  }

  /// Serves `quiet.test` without the option, and `host` with it.
  private void serveLogged(String host, String options) throws IOException {
    var web =
        new LoopbackWeb(exchange -> {
          exchange.sendResponseHeaders(exchange.getRequestMethod().equals("ODD") ? 999 : 200, -1);
          exchange.close();
        });
    var tasks = List.of(TcpTask.backend("t1", started(web).port()));
    var routes =
        List.of(
            SampleRoutes.of(RouteLabels.route("quiet.test", "80/http"), "s1", "web", tasks),
            SampleRoutes.of(RouteLabels.route(host, options + ",access-log"), "s1", "web", tasks));
    var ports =
        new HttpPorts(
            port, port + 1, new TrustedProxies(List.of("127.0.0.1"), List.of()), List.of());
    assertThat(
            path.apply(new IngressTable(1, List.of(), ports, routes, new TreeMap<>())).problems())
        .isEmpty();
  }

  private void ask(String... lines) throws IOException {
    try (var socket = Client.connect(port)) {
      var head = String.join("\r\n", lines) + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(head.getBytes(ISO_8859_1));
      assertThat(socket.getInputStream().readAllBytes()).isNotEmpty();
    }
  }

  @Test
  void only_the_route_with_the_option_is_logged() throws Exception {
    serveLogged("a.test", "80/http");
    ask(
        "GET /a\"\\$?secret HTTP/1.1",
        "Host: a.test",
        "X-Forwarded-For: 2001:db8::7",
        "User-Agent: \"a\tb,é",
        "",
        "GET / HTTP/1.1",
        "Host: quiet.test");

    var lines = log.take().lines();
    assertThat(lines).hasSize(1);
    assertThat(lines.getFirst())
        .startsWith("a.test:" + port + " 2001:db8::7 - - [")
        .contains(" +0000] \"GET /a\\x22\\x5C$ HTTP/1.1\" 400 ", " \"-\" \"\\x22a\\x09b,\\xE9\" ");
    assertThat(AccessLine.parse(lines.getFirst())).contains(log.from(0, 0).requests().getFirst());
  }

  @ParameterizedTest
  @CsvSource({
    "https://b.test/x?secret, https://b.test/x",
    "https://b.test#secret, https://b.test",
    "https://me:se@cret@b.test/@x, https://b.test/@x",
    "https://b.test?me@secret, https://b.test",
    "me:secret@b.test, b.test",
    "?secret, -"
  })
  void the_referer_has_no_secrets(String sent, String logged) throws IOException {
    serveLogged("a.test", "80/http");
    ask("GET / HTTP/1.1", "Host: a.test", "Referer: " + sent);

    assertThat(log.take().lines().getFirst()).contains(" \"" + logged + "\" \"-\" ");
  }

  @ParameterizedTest
  @CsvSource({"80, 308", "'80/http,allow=192.0.2.1', 403", "'80/http,rate-limit=1/h', 429"})
  void responses_of_the_proxy_are_logged(String options, int status) throws IOException {
    serveLogged("a.test", options);
    ask("GET / HTTP/1.1", "Host: a.test");
    ask("GET / HTTP/1.1", "Host: a.test");

    assertThat(log.take().lines().get(1)).contains("HTTP/1.1\" " + status);
  }

  @Test
  void goaccess_rejects_no_line(@TempDir Path directory) throws IOException {
    assumeTrue(Subprocess.of("goaccess", "-V").run().isOk(), "no goaccess on the PATH");
    serveLogged("*", "80/http");
    var big = "é".repeat(2000);
    ask("GET / HTTP/1.0");
    ask("OPTIONS * HTTP/1.1", "Host: [::1]:99999999", "X-Forwarded-For: ::1");
    ask("ODD /%00%0a HTTP/1.1", "Host: .", "X-Forwarded-For: nonsense");
    ask("- /\"\\ HTTP/1.1", "Host: %00", "Referer: \" \\", "User-Agent:");
    ask(
        "M".repeat(5000) + " /" + big + " HTTP/1.1",
        "Host: " + big,
        "Referer: " + big,
        "User-Agent: " + big);
    var file = Files.write(directory.resolve("log"), log.take().lines());

    var report = Subprocess.of("goaccess", file.toString(), "--log-format=VCOMBINED", "-o", "json");
    assertThat(report.run().stdout()).contains("\"valid_requests\": 5,", "\"failed_requests\": 0,");
    assertThat(Files.readAllLines(file)).allMatch(line -> AccessLine.parse(line).isPresent());
  }
}
