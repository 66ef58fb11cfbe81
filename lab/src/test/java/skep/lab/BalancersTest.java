package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The recipes of `balancers.md` for HAProxy, keepalived and lego keep a site up through a drain
/// and the death of its only manager. Host 1 is outside the swarm and has the CA, HAProxy and the
/// client. Host 2 is the manager, host 3 a worker.
@Tag("slow")
@Timeout(600)
final class BalancersTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String NAME = "shop.apps.example.com";
  private static final String HEALTH = "/.well-known/skep/health";

  /// The recipe is for lego 5, and Debian has lego 4. This translates the one command that it uses.
  private static final String LEGO_5 =
      """
      #!/bin/sh
      [ "$1 $2 $3" = "run --accept-tos --no-random-sleep" ] || exit 2
      shift 3
      [ -e .lego/certificates/_.apps.example.com.crt ] || exec /usr/bin/lego --accept-tos "$@" run
      exec /usr/bin/lego "$@" renew --days 30 --no-random-sleep
      """;

  private final Skep skep = Skep.onFreshHosts();
  private final String floating = skep.host(1).address().replaceFirst("\\d+$", "200");

  @Test
  void the_site_survives_a_drain_and_the_death_of_its_only_manager() throws IOException {
    for (var program : List.of("/usr/sbin/haproxy", "/usr/sbin/keepalived", "/usr/bin/lego")) {
      assumeTrue(Files.exists(Path.of(program)), "apt install haproxy keepalived lego");
    }
    try {
      var ca = LabCa.start(skep, 2, Duration.ofDays(10), List.of(NAME));
      skep.ok(2, "swarm", "init", "--advertise-addr", skep.host(2).address());
      var token = skep.ok(2, "swarm", "join-token", "-q", "worker");
      skep.ok(3, "swarm", "join", "--token", token, skep.host(2).address() + ":2377");
      wildcard(ca);
      assertThat(skep.run(2, "rehearse").stderr()).contains(NAME + " leads only to docker-node02");
      assertThat(skep.run(2, "doctor").stdout()).contains(NAME + " leads only to docker-node02");

      startBalancers();
      int holder = holder();
      skep.shell(
              2, "sed '/%s/d' /etc/hosts >/tmp/hosts; cat /tmp/hosts >/etc/hosts".formatted(NAME))
          .ok();
      skep.shell(2, "echo '%s %s' >>/etc/hosts".formatted(floating, NAME)).ok();
      assertThat(skep.run(2, "rehearse").stderr()).doesNotContain("leads only");

      setAvailability(holder, "drain");
      awaitOnly(5 - holder);
      assertThat(health("https", holder)).isEqualTo("503");
      setAvailability(holder, "active");
      if (holder == 2) {
        setAvailability(3, "drain");
        awaitOnly(2);
        setAvailability(3, "active");
      }
      Await.within(
          LIMIT, "a task runs on each node", () -> skep.ok(2, "service", "ls").contains("2/2"));
      Await.within(
          LIMIT,
          "both are healthy",
          () -> (health("http", 2) + health("https", 3)).equals("200200"));
      assertThat(skep.ok(2, "route", "logs")).contains(NAME).doesNotContain(HEALTH);

      skep.host(2).kill();
      Await.within(LIMIT, "the address has moved", () -> hasAddress(3));
      awaitServed();
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  /// The certificate is issued, served, and replaced by its renewal.
  private void wildcard(LabCa ca) throws IOException {
    var dns = skep.host(1).address();
    write(
        2,
        "/etc/lego/dns",
        """
        #!/bin/sh
        [ "$1" != present ] || curl -sf -d "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" http://%s:8055/set-txt
        """
            .formatted(dns));
    write(2, "/etc/lego/pebble.pem", skep.shell(1, "cat /tmp/pebble.pem").ok());
    write(
        2,
        "/etc/lego/settings",
        """
        OPTIONS="--email admin@example.com --dns exec --server https://acme.test:%d/dir \
        --dns.resolvers %s:8053 --dns.disable-cp"
        EXEC_PATH=/etc/lego/dns
        LEGO_CA_CERTIFICATES=/etc/lego/pebble.pem
        LEGO_DISABLE_CNAME_SUPPORT=true
        """
            .formatted(LabCa.PORT, dns));
    // Whatever skep might order goes to the lab's CA too.
    skep.typed(
            2,
            "swarm update --acme-url https://acme.test:%d/dir --acme-ca /etc/lego/pebble.pem"
                .formatted(LabCa.PORT))
        .ok();
    write(2, "/usr/local/bin/lego", LEGO_5);
    install(2, "/etc/cron.daily/wildcard");
    skep.host(2).exec(LIMIT, "/etc/cron.daily/wildcard").ok();
    skep.typed(
            2,
            "service create --name web --mode global --update-monitor 1ms --label skep.route.%s=80 %s"
                .formatted(NAME, skep.image("nginx")))
        .ok();
    Await.within(LIMIT, "HTTPS works", () -> ca.https(3, NAME).exit() == 0);
    var first = serial();

    skep.host(2).exec(LIMIT, "/etc/cron.daily/wildcard").ok();
    Await.within(LIMIT, "the renewed certificate is served", () -> !serial().equals(first));
    ca.https(3, NAME).ok();
    assertThat(ca.orders()).as("orders, all by lego").isEqualTo(2);
  }

  private String serial() {
    return skep.shell(
            1,
            "openssl s_client -connect %s:443 -servername %s </dev/null | openssl x509 -noout -serial"
                .formatted(skep.host(3).address(), NAME))
        .ok();
  }

  private void startBalancers() throws IOException {
    install(1, "/etc/haproxy/haproxy.cfg");
    skep.shell(
            1, "setsid haproxy -db -f /etc/haproxy/haproxy.cfg >/tmp/haproxy.log 2>&1 </dev/null &")
        .ok();
    for (int host : List.of(2, 3)) {
      install(host, "/etc/keepalived/keepalived.conf");
      skep.shell(
              host,
              "chmod 644 /etc/keepalived/keepalived.conf; setsid keepalived -n -l >/tmp/keepalived.log 2>&1 </dev/null &")
          .ok();
    }
    awaitServed();
  }

  private void setAvailability(int host, String availability) {
    skep.ok(2, "node", "update", "--availability", availability, "docker-node0" + host);
  }

  /// Both recipes have left the other node.
  private void awaitOnly(int host) {
    var other = "skep/n%d is DOWN, reason: Layer7 wrong status, code: 503".formatted(4 - host);
    Await.within(LIMIT, other, () -> skep.shell(1, "cat /tmp/haproxy.log").ok().contains(other));
    Await.within(
        LIMIT, "h" + host + " has the address", () -> hasAddress(host) && !hasAddress(5 - host));
    awaitServed();
  }

  private void awaitServed() {
    for (var address : List.of(skep.host(1).address(), floating)) {
      var script =
          "for i in 1 2 3 4 5 6; do curl -sSf -m 3 --cacert /tmp/root.pem --resolve %1$s:443:%2$s https://%1$s/ || exit; done"
              .formatted(NAME, address);
      Await.within(LIMIT, address + " serves", () -> skep.shell(1, script).exit() == 0);
    }
  }

  private String health(String scheme, int host) {
    var url = scheme + "://" + skep.host(host).address() + HEALTH;
    return skep.shell(1, "curl -sk -m 10 -o /dev/null -w '%{http_code}' " + url).stdout().strip();
  }

  private int holder() {
    return hasAddress(2) ? 2 : 3;
  }

  private boolean hasAddress(int host) {
    return skep.shell(host, "ip -o address").ok().contains(floating + "/");
  }

  /// Copies the page's code block that names this file.
  private void install(int host, String file) throws IOException {
    try (var pages =
        Files.find(Path.of("../docs"), 2, (path, _) -> path.endsWith("balancers.md"))) {
      var blocks = List.of(Files.readString(pages.findFirst().orElseThrow()).split("```\n", -1));
      var text = blocks.stream().filter(block -> block.contains("# " + file + "\n")).findFirst();
      write(
          host,
          file,
          text.orElseThrow()
              .replace("192.0.2.100", floating)
              .replace("192.0.2.11", skep.host(2).address())
              .replace("192.0.2.12", skep.host(3).address()));
    }
  }

  private void write(int host, String file, String text) {
    var script =
        "mkdir -p \"$(dirname \"$1\")\" && printf '%s\\n' \"$2\" >\"$1\" && chmod 755 \"$1\"";
    skep.host(host).exec("sh", "-c", script, "sh", file, text).ok();
  }
}
