package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A daemon under systemd in a company's network: only a proxy with a password resolves outside
/// names, the root certificate is private, and the CA requires an external account binding.
@Tag("slow")
@DeletesHosts
final class OutgoingProxyTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String HMAC_KEY = "k".repeat(64);

  private static final String OUTSIDE =
      """
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
        -subj /CN=outside.test -addext subjectAltName=DNS:outside.test -keyout server.key -out server.pem
      echo '{"pebble": {"listenAddress": "127.0.0.1:14000", "httpPort": 80, "tlsPort": 443,
        "certificate": "server.pem", "privateKey": "server.key",
        "externalAccountBindingRequired": true, "externalAccountMACKeys": {"kid": "%s"}}}' >pebble.json
      setsid pebble-challtestsrv -defaultIPv6 '' -http01 '' -https01 '' -tlsalpn01 '' >dns.log 2>&1 </dev/null &
      PEBBLE_VA_NOSLEEP=1 setsid pebble -config pebble.json -dnsserver 127.0.0.1:8053 >pebble.log 2>&1 </dev/null &
      setsid python3 outside.py >outside.log 2>&1 </dev/null &
      echo '127.0.0.1 app.test' >>/etc/hosts
      echo https_proxy=http://ann:pw@localhost:3128 >/etc/default/skep
      """
          .formatted(HMAC_KEY);

  @Test
  void certificates_and_notices_arrive_once_the_host_trusts_the_root() {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "apt install systemd");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/pebble")), "apt install pebble");
    var lab = Lab.recreate(1, "--systemd");
    try {
      var host = lab.host(1);
      host.install(Skep.jar(), "/usr/local/lib/skep.jar");
      host.install(Skep.command(), "/usr/local/bin/skep");
      host.install(
          Path.of("src/test/resources/https/outside.py").toAbsolutePath(), "/srv/outside.py");
      run(host, OUTSIDE).ok();
      run(host, "skep swarm init --advertise-addr " + host.address()).ok();
      run(
              host,
              """
          echo %s | skep swarm update --detach --acme-url https://outside.test:14000/dir \
            --acme-eab-kid kid --acme-eab-key - --webhook https://outside.test:8443/TOKEN
          """
                  .formatted(HMAC_KEY))
          .ok();
      await(host, "skep swarm status 2>&1 | grep 'not signed by a trusted CA'");
      assertThat(run(host, "skep doctor").stdout())
          .containsPattern("acme +FAIL .*not signed by a trusted CA")
          .containsPattern("webhook +FAIL .*via proxy localhost:3128");

      run(host, "cat server.pem >>/etc/ssl/certs/ca-certificates.crt").ok();
      run(
              host,
              "skep service create -d --name web -p host=app.test,target=80 " + lab.image("nginx"))
          .ok();
      await(host, "skep certificate ls | grep 'Pebble.*valid'");
      await(host, "grep webhook-set outside.log");

      assertThat(run(host, "skep doctor; skep info --format json; journalctl -u skep").ok())
          .containsPattern("acme +ok")
          .containsPattern("webhook +ok")
          .doesNotContain(HMAC_KEY, "TOKEN", "ann:pw");
      assertThat(run(host, "grep -c POST outside.log").ok()).isEqualTo("1");
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void await(Host host, String condition) {
    run(host, "until %s; do sleep 2; done".formatted(condition)).ok();
  }

  private static Result run(Host host, String script) {
    return host.exec(LIMIT, "sh", "-c", "cd /srv\n" + script);
  }
}
