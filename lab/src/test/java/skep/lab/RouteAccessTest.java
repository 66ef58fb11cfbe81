package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Forward auth and trusted proxies with the installed program on two hosts.
@Tag("lab")
@SharedSwarm("worker")
final class RouteAccessTest {
  private static final Duration SERVED = Duration.ofMinutes(2);
  private static final String MIDDLEWARE =
      """
      [http.middlewares.sso.forwardAuth]
      address = "http://authelia:9091/verify"
      authResponseHeaders = ["Remote-User"]
      """;

  private final Skep skep;

  RouteAccessTest(Skep shared) {
    skep = shared;
  }

  @Test
  void an_imported_middleware_asks_a_service_and_a_balancer_names_the_client() {
    skep.host(1).install(Path.of("src/test/resources/https/guarded.yml"), "/root/guarded.yml");
    skep.shell(1, "cat >/root/dynamic.toml <<'END'\n" + MIDDLEWARE + "END").ok();
    assertThat(skep.ok(1, "middleware", "import", "/root/dynamic.toml")).contains("sso");
    skep.shell(
            1,
            "IMAGE=%s skep stack deploy -c /root/guarded.yml sso"
                .formatted(skep.image("real-nginx")))
        .ok();

    for (int host = 1; host <= 2; host++) {
      awaitResponse(host, "app.test/", "-H 'Cookie: session' -H 'Remote-User: root'", "user=ann");
      assertThat(curl(host, "app.test/x", "")).contains("302", "http://login.test/?to=/x");
    }

    var forwarded = "-H 'X-Forwarded-For: 203.0.113.9'";
    assertThat(curl(1, "office.test/", forwarded)).contains("403");
    var front = skep.host(2).address();
    skep.ok(1, "swarm", "update", "--trusted-proxies", front, "--proxy-protocol-from", front);
    awaitResponse(1, "office.test/", forwarded + " --haproxy-protocol", "client=203.0.113.9");
    skep.ok(1, "swarm", "update", "--trusted-proxies", "");
    awaitResponse(1, "office.test/", forwarded + " --haproxy-protocol", "403");

    skep.ok(1, "service", "scale", "sso_authelia=0");
    awaitResponse(1, "app.test/", "-H 'Cookie: session'", "503");
    assertThat(skep.ok(1, "route", "ls"))
        .contains("closed", "auth server sso_authelia: no task runs");
    skep.ok(1, "swarm", "update", "--proxy-protocol-from", "");
  }

  private void awaitResponse(int host, String url, String options, String expected) {
    Await.within(
        SERVED,
        url + " responds with " + expected,
        () -> curl(host, url, options).contains(expected));
  }

  /// From host 2.
  private String curl(int host, String url, String options) {
    return skep.shell(
            2,
            "curl -si -m 15 --connect-to ::%s:80 %s http://%s"
                .formatted(skep.host(host).address(), options, url))
        .stdout();
  }
}
