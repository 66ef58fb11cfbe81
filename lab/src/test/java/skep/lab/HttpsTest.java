package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// HTTPS on three real hosts, with certificates of a {@link LabCa}.
@Tag("slow")
final class HttpsTest {
  private static final Duration ORDERED = Duration.ofMinutes(2);
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  /// A certificate is renewed after two thirds of it.
  private static final Duration VALIDITY = Duration.ofSeconds(45);

  private static LabCa ca;

  @BeforeAll
  static void form() {
    var skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
    var started = LabCa.start(skep, 2, VALIDITY, List.of("app.test.example.com"));
    started.useAt(LabCa.PORT);
    ca = started;
  }

  private static Skep skep() {
    return ca.skep();
  }

  private static Result https(int host, String name) {
    return ca.https(host, name);
  }

  private static long orders() {
    return ca.orders();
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
    System.out.printf(
        "first HTTPS response after %d ms%n", (System.nanoTime() - begun) / 1_000_000);

    Await.within(
        ORDERED,
        "every node serves HTTPS",
        () -> HOSTS.stream().allMatch(host -> https(host, "app.test.example.com").exit() == 0));
    assertThat(orders()).isEqualTo(before + 1);
    var first = certificate("app.test.example.com");

    Await.within(
        VALIDITY, "it is renewed", () -> !certificate("app.test.example.com").equals(first));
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
        Duration.ofMinutes(2),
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

  /// What a browser on host 3 makes of a node's page. It has no list of CAs of its own to which the
  /// test's one could be added, so it gets the key of the issuer.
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
}
