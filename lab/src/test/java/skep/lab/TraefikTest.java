package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The takeover from a real Traefik, which is the judge of what its labels mean. It serves a stack
/// and orders a certificate. Then skep must give the same responses with the same certificate.
@Tag("slow")
@SharedSwarm("worker")
final class TraefikTest {
  private static final Path FILES = Path.of("src/test/resources/https");
  private static final String ADMIN = "admin.test.example.com";
  private static final Duration SERVED = Duration.ofMinutes(2);

  /// Lines that may differ: about the proxy's own texts, its name and its wish for compression.
  private static final Pattern OWN =
      Pattern.compile(
          "(date|content-length|content-type|task accept-encoding|task x-forwarded-server):.*");

  @Test
  void every_node_answers_as_traefik_did(Skep skep) throws IOException {
    var program = System.getProperty("skep.traefik", "");
    assumeTrue(!program.isEmpty(), "-Dskep.traefik=PATH names the program of Traefik 3");
    var ca = LabCa.start(skep, 1, Duration.ofDays(90), List.of(ADMIN));
    ca.useAt(LabCa.PORT);
    deploy(skep, Path.of(program));
    Await.within(SERVED, "Traefik serves HTTPS", () -> ca.https(1, ADMIN).exit() == 0);
    assertThat(skep.ok(1, "route", "ls")).contains("sleeping").doesNotContain("serving");
    var expected = responses(skep, 1);
    var certificate = certificate(skep, 1);

    skep.ok(1, "certificate", "import", "/root/traefik/acme.json");
    skep.ok(1, "service", "rm", "old_traefik");

    for (int host : List.of(1, 2)) {
      Await.within(
          SERVED,
          "skep answers on host " + host,
          () -> ca.https(host, ADMIN).stdout().contains("user and password"));
      Await.within(
          SERVED,
          "port 80 is open",
          () -> response(skep, host, "http://paths.test/").contains("200"));
      var actual = responses(skep, host);
      assertSoftly(all ->
          expected.forEach((request, lines) ->
              all.assertThat(actual.get(request))
                  .as(request)
                  .containsExactlyInAnyOrderElementsOf(lines)));
      assertThat(certificate(skep, host)).isEqualTo(certificate);
    }
  }

  private static void deploy(Skep skep, Path program) {
    skep.shell(1, "rm -rf /root/traefik; mkdir /root/traefik").ok();
    skep.host(1).install(program, "/root/traefik/traefik");
    for (var file : List.of("traefik.yml", "echo.py")) {
      skep.host(1).install(FILES.resolve(file), "/root/" + file);
    }
    skep.shell(
            1,
            "IMAGE=%s CA=%s skep stack deploy -c /root/traefik.yml old"
                .formatted(skep.image("nginx"), skep.host(1).address()))
        .ok();
  }

  private static String certificate(Skep skep, int host) {
    return skep.shell(
            3,
            "openssl s_client -connect %s:443 -servername %s </dev/null | openssl x509"
                .formatted(skep.host(host).address(), ADMIN))
        .ok();
  }

  private static Map<String, List<String>> responses(Skep skep, int host) throws IOException {
    var responses = new LinkedHashMap<String, List<String>>();
    for (var request : Files.readAllLines(FILES.resolve("traefik-requests.txt"))) {
      var response = response(skep, host, request);
      assertThat(response).as(request).isNotEmpty();
      responses.put(request, response);
    }
    return responses;
  }

  /// Status and headers of a node's response, and what the task has got. Of the proxy's own
  /// responses, only status and location count.
  ///
  /// @param request arguments of curl
  private static List<String> response(Skep skep, int host, String request) {
    var curl =
        "curl -si -m 5 --cacert /tmp/root.pem --connect-to :443:%1$s:443 --connect-to ::%1$s:80 "
            .formatted(skep.host(host).address());
    var text = skep.shell(3, curl + request).stdout();
    boolean isOfTask = text.contains("\ntask ");
    // Traefik names each prefix that it has stripped, skep all in one.
    return text.replaceAll("(x-forwarded-prefix: .*)\ntask x-forwarded-prefix: ", "$1")
        .lines()
        .map(TraefikTest::comparable)
        .filter(line -> isOfTask ? !OWN.matcher(line).matches() : line.matches("\\d+|location:.*"))
        .toList();
  }

  /// A line without the reason of a status, the case of a name and the value of a cookie. Skep
  /// redirects every method with 308.
  private static String comparable(String line) {
    int colon = line.indexOf(':') + 1;
    return (line.substring(0, colon).toLowerCase(Locale.ROOT) + line.substring(colon))
        .replaceFirst("^HTTP/\\S+ (\\d+).*", "$1")
        .replaceFirst("^301$", "308")
        .replaceFirst("^(set-cookie: \\w+=)\\w+", "$1");
  }
}
