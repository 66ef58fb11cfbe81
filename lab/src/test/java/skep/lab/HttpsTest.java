package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// HTTPS on three real hosts, with certificates of Let's Encrypt's authority for tests: it runs on
/// host 1 and has a DNS server, by which all names lead to host 2.
@Tag("slow")
final class HttpsTest {
  private static final Duration ORDERED = Duration.ofSeconds(40);
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  /// Seconds; renewed after two thirds.
  private static final int LIFE = 45;

  private static Optional<Skep> hosts = Optional.empty();

  @BeforeAll
  static void form() {
    assumeTrue(Files.exists(Path.of("/usr/bin/pebble")), "apt install pebble");
    var skep = Skep.onFreshHosts();
    hosts = Optional.of(skep);
    skep.form("manager", "manager");
    startPebble();
    var settings = "swarm update --acme-url https://acme.test:14000/dir --acme-ca /tmp/pebble.pem";
    skep.typed(1, settings).ok();
  }

  private static Skep skep() {
    return hosts.orElseThrow();
  }

  private static void startPebble() {
    var authority = skep().host(1).address();
    var node = skep().host(2).address();
    for (int host : HOSTS) {
      skep()
          .shell(
              host,
              "echo '%s acme.test' >>/etc/hosts; echo '%s app.test.example.com late.test.example.com admin.test.example.com' >>/etc/hosts"
                  .formatted(authority, node))
          .ok();
    }
    var config =
        """
        {"pebble": {"listenAddress": "0.0.0.0:14000", "managementListenAddress": "0.0.0.0:15000",
          "certificate": "/tmp/pebble.pem", "privateKey": "/tmp/pebble.key", "httpPort": 80,
          "tlsPort": 443, "ocspResponderURL": "", "externalAccountBindingRequired": false,
          "certificateValidityPeriod": %d}}
        """
            .formatted(LIFE);
    skep()
        .shell(
            1,
            """
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
              -subj /CN=acme.test -addext subjectAltName=DNS:acme.test \
              -keyout /tmp/pebble.key -out /tmp/pebble.pem
            echo '%s' >/tmp/pebble.json
            setsid pebble-challtestsrv -defaultIPv4 %s -defaultIPv6 '' -http01 '' -https01 '' \
              -tlsalpn01 '' >/tmp/dns.log 2>&1 </dev/null &
            PEBBLE_VA_NOSLEEP=1 setsid pebble -config /tmp/pebble.json -dnsserver 127.0.0.1:8053 \
              >/tmp/pebble.log 2>&1 </dev/null &
            """
                .formatted(config, node))
        .ok();
    Await.within(
        Skep.SOON,
        "pebble answers",
        () ->
            skep().shell(1, "curl -sfk https://acme.test:15000/roots/0 >/tmp/root.pem").exit()
                == 0);
    skep().shell(3, "curl -sfk https://acme.test:15000/roots/0 >/tmp/root.pem").ok();
  }

  /// What a client that trusts the authority gets from a node.
  private static Result https(int host, String name) {
    return skep()
        .shell(
            1,
            "curl -sS -m 3 -w ' by HTTP/%%{http_version}' --cacert /tmp/root.pem --resolve %1$s:443:%2$s https://%1$s/"
                .formatted(name, skep().host(host).address()));
  }

  private static long orders() {
    return skep()
        .shell(1, "cat /tmp/pebble.log")
        .ok()
        .lines()
        .filter(line -> line.contains("Added order"))
        .count();
  }

  private static String certificate(String name) {
    return skep().ok(1, "certificate", "inspect", "--format", "{{.RenewalID}}", name);
  }

  @Test
  void every_node_serves_https_with_a_certificate_that_is_renewed() {
    long before = orders();
    var image = skep().image("nginx");
    long begun = System.nanoTime();
    skep()
        .ok(
            1,
            "service",
            "create",
            "-d",
            "--name",
            "web",
            "-p",
            "app.test.example.com:80/https",
            image);
    Await.within(ORDERED, "HTTPS answers", () -> https(2, "app.test.example.com").exit() == 0);
    System.out.printf("first HTTPS answer after %d ms%n", (System.nanoTime() - begun) / 1_000_000);

    Await.within(
        ORDERED,
        "every node serves HTTPS",
        () -> HOSTS.stream().allMatch(host -> https(host, "app.test.example.com").exit() == 0));
    assertThat(orders()).isEqualTo(before + 1);
    var first = certificate("app.test.example.com");

    Await.within(
        Duration.ofSeconds(LIFE),
        "it is renewed",
        () -> !certificate("app.test.example.com").equals(first));
    for (int host : HOSTS) {
      assertThat(https(host, "app.test.example.com").ok())
          .contains("index page")
          .endsWith(" by HTTP/2");
    }
    assertThat(orders()).isEqualTo(before + 2);
    skep().ok(1, "service", "rm", "web");
  }

  @Test
  void a_browser_sockets_and_uploads_work_while_a_node_and_the_leader_die() throws IOException {
    for (var file : List.of("app.py", "stack.yml", "client.py")) {
      var source = Path.of("src/test/resources/https", file);
      skep().host(file.equals("client.py") ? 3 : 1).install(source, "/root/" + file);
    }
    skep()
        .shell(
            1,
            "cd /root; IMAGE=%s skep stack deploy -c stack.yml web"
                .formatted(skep().image("nginx")))
        .ok();
    Await.within(
        ORDERED,
        "every node serves HTTPS",
        () -> HOSTS.stream().allMatch(host -> https(host, "app.test.example.com").exit() == 0));
    if (Files.exists(Path.of("/usr/bin/chromium"))) {
      for (int host : HOSTS) {
        assertThat(browser(host)).contains("<p>the socket says hello</p>");
      }
    }

    skep()
        .shell(
            3,
            """
            rm -f /tmp/stop-talking
            python3 /root/client.py >/tmp/talked 2>&1 </dev/null &
            truncate -s 60M /tmp/upload
            curl -sS --limit-rate 4M --cacert /tmp/root.pem -X POST -T /tmp/upload \
              --resolve app.test.example.com:443:127.0.0.1 https://app.test.example.com/ \
              >/tmp/uploaded 2>&1 </dev/null &
            """)
        .ok();
    skep().host(2).kill();
    skep().killDaemon(1);
    skep().startDaemon(1);
    skep().host(2).start();
    skep().startDaemon(2);
    Await.within(
        Duration.ofSeconds(60),
        "the upload ends",
        () -> !skep().shell(3, "cat /tmp/uploaded").stdout().isEmpty());
    skep().shell(3, "touch /tmp/stop-talking").ok();

    assertThat(skep().shell(3, "cat /tmp/uploaded").ok()).isEqualTo("62914560 bytes");
    Await.within(
        Skep.SOON,
        "the socket is closed",
        () -> !skep().shell(3, "cat /tmp/talked").stdout().isEmpty());
    assertThat(skep().shell(3, "cat /tmp/talked").ok()).matches("[0-9]{2,} messages");
    skep().ok(1, "stack", "rm", "web");
  }

  /// What a browser on host 3 makes of a node's page. It has no list of authorities of its own to
  /// which the test's one could be added, so it gets the key of the issuer.
  private static String browser(int host) {
    return skep()
        .shell(
            3,
            """
            key=$(curl -sfk https://acme.test:15000/intermediates/0 | openssl x509 -pubkey -noout \
              | openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64)
            timeout 50 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage \
              --user-data-dir=/tmp/browser --ignore-certificate-errors-spki-list=$key \
              --disable-background-networking --host-resolver-rules='MAP app.test.example.com %s' \
              --dump-dom https://app.test.example.com/ 2>/dev/null
            """
                .formatted(skep().host(host).address()))
        .ok();
  }

  @Test
  void routes_of_traefik_are_served_with_their_password_when_it_is_gone() {
    skep().host(1).install(Path.of("src/test/resources/https/traefik.yml"), "/root/traefik.yml");
    var deploy =
        "IMAGE=%s skep stack deploy -c /root/traefik.yml old".formatted(skep().image("nginx"));
    skep().shell(1, deploy).ok();
    assertThat(skep().ok(1, "route", "ls")).contains("sleeping");

    skep().ok(1, "service", "rm", "old_traefik");

    var name = "admin.test.example.com";
    Await.within(
        ORDERED,
        "every node asks for the password",
        () -> HOSTS.stream().allMatch(host -> https(host, name).stdout().startsWith("401 ")));
    var curl = "curl -sS --location-trusted -u ann:password --cacert /tmp/root.pem http://" + name;
    assertThat(skep().shell(1, curl).ok()).contains("index page");
    skep().ok(1, "stack", "rm", "old");
  }

  @Test
  void a_leader_that_is_killed_while_it_orders_leaves_one_order() {
    long before = orders();
    var image = skep().image("nginx");
    skep()
        .ok(
            1,
            "service",
            "create",
            "--name",
            "late",
            "-p",
            "late.test.example.com:80/https",
            image);
    Await.within(ORDERED, "it is ordered", () -> orders() > before);
    skep().killDaemon(1);

    Await.within(
        ORDERED, "HTTPS by the next leader", () -> https(3, "late.test.example.com").exit() == 0);

    assertThat(orders()).isEqualTo(before + 1);
    skep().startDaemon(1);
    skep().ok(1, "service", "rm", "late");
  }
}
