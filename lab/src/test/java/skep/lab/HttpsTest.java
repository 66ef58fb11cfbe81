package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// HTTPS on three managers, with certificates of a {@link LabCa}: an order outlives its leader,
/// every node serves a certificate and its renewal, and open connections outlive a node and the
/// leader.
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class HttpsTest {
  private static final Duration ORDERED = Duration.ofMinutes(2);
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  private static final String NAME = "app.test.example.com";
  private static final String INTERRUPTED = "interrupted.test.example.com";

  /// Of `acme-proxy.py`, which can withhold a response of the CA.
  private static final int PROXY_PORT = 14_001;

  /// A certificate is renewed after two thirds of it.
  private static final Duration VALIDITY = Duration.ofSeconds(30);

  private static Skep skep;
  private static LabCa ca;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
    ca = LabCa.start(skep, 2, VALIDITY, List.of(NAME, INTERRUPTED));
    for (var file : List.of("acme-proxy.py", "app.py", "stack.yml", "client.py")) {
      var source = Path.of("src/test/resources/https", file);
      skep.host(file.equals("client.py") ? 3 : 1).install(source, "/root/" + file);
    }
    skep.shell(1, "setsid python3 /root/acme-proxy.py >/tmp/proxy.log 2>&1 </dev/null &").ok();
    Await.within(
        Skep.SOON,
        "the CA's proxy listens",
        () -> skep.shell(1, "ss -Hltn").ok().contains(":" + PROXY_PORT));
    ca.useAt(PROXY_PORT);
  }

  private static String certificate() {
    return skep.ok(1, "certificate", "inspect", "--format", "{{.RenewalID}}", NAME);
  }

  private static void awaitHttps(String name, List<Integer> hosts) {
    Await.within(
        ORDERED,
        "the hosts %s serve %s".formatted(hosts, name),
        () -> hosts.stream().allMatch(host -> ca.https(host, name).exit() == 0));
  }

  /// The CA has accepted the order, and the leader has not got the response. `AcmeWorkerTest` has
  /// the other states of an order.
  @Test
  @Order(1)
  void a_leader_that_is_killed_during_an_order_leaves_one_order() {
    new DataSwarm(skep).awaitLeadOfFirst();
    skep.shell(1, "rm -f /tmp/held; echo /order-plz >/tmp/hold").ok();
    skep.typed(
            1,
            "service create -d --name first -p %s:80/https %s"
                .formatted(INTERRUPTED, skep.image("nginx")))
        .ok();
    Await.within(
        ORDERED, "the order is placed", () -> skep.shell(1, "test -e /tmp/held").exit() == 0);

    skep.killDaemon(1);

    awaitHttps(INTERRUPTED, List.of(2));
    assertThat(ca.orders()).isOne();
    skep.startDaemon(1);
    awaitHttps(INTERRUPTED, HOSTS);
    skep.ok(2, "service", "rm", "first");
  }

  @Test
  @Order(2)
  void every_node_serves_https_with_a_certificate_that_is_renewed() {
    long before = ca.orders();
    long begun = System.nanoTime();
    skep.shell(
            1,
            "cd /root; IMAGE=%s skep stack deploy --detach -c stack.yml web"
                .formatted(skep.image("nginx")))
        .ok();
    awaitHttps(NAME, List.of(2));
    System.out.printf(
        "first HTTPS response after %d ms%n", (System.nanoTime() - begun) / 1_000_000);

    awaitHttps(NAME, HOSTS);
    assertThat(ca.orders()).isEqualTo(before + 1);
    var first = certificate();

    Await.within(VALIDITY, "it is renewed", () -> !certificate().equals(first));
    for (int host : HOSTS) {
      assertThat(ca.https(host, NAME).ok()).contains("WebSocket").endsWith(" by HTTP/2");
    }
    assertThat(ca.orders()).isEqualTo(before + 2);
  }

  @Test
  @Order(3)
  void a_browser_sockets_and_uploads_work_while_a_node_and_the_leader_die() {
    new DataSwarm(skep).awaitLeadOfFirst();
    if (Files.exists(Path.of("/usr/bin/chromium"))) {
      for (int host : HOSTS) {
        assertThat(browser(host)).contains("<p>the socket says hello</p>");
      }
    }

    skep.shell(
            3,
            """
            rm -f /tmp/stop-talking
            python3 /root/client.py >/tmp/talked 2>&1 </dev/null &
            truncate -s 40M /tmp/upload
            curl -sS --limit-rate 4M --cacert /tmp/root.pem -X POST -T /tmp/upload \
              --resolve app.test.example.com:443:127.0.0.1 https://app.test.example.com/ \
              >/tmp/uploaded 2>&1 </dev/null &
            """)
        .ok();
    skep.host(2).kill();
    skep.killDaemon(1);
    skep.startDaemon(1);
    Await.within(
        Duration.ofMinutes(2),
        "the upload ends",
        () -> !skep.shell(3, "cat /tmp/uploaded").stdout().isEmpty());
    skep.shell(3, "touch /tmp/stop-talking").ok();

    assertThat(skep.shell(3, "cat /tmp/uploaded").ok()).isEqualTo("41943040 bytes");
    Await.within(
        Skep.SOON,
        "the socket is closed",
        () -> !skep.shell(3, "cat /tmp/talked").stdout().isEmpty());
    assertThat(skep.shell(3, "cat /tmp/talked").ok()).matches("[0-9]{2,} messages");
  }

  /// What a browser on host 3 makes of a node's page. It has no list of CAs of its own to which the
  /// test's one could be added, so it gets the key of the issuer.
  private static String browser(int host) {
    return skep.shell(
            3,
            """
            key=$(curl -sfk https://acme.test:15000/intermediates/0 | openssl x509 -pubkey -noout \
              | openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64)
            timeout 50 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage \
              --user-data-dir=/tmp/browser --ignore-certificate-errors-spki-list=$key \
              --disable-background-networking --host-resolver-rules='MAP app.test.example.com %s' \
              --dump-dom https://app.test.example.com/ 2>/dev/null
            """
                .formatted(skep.host(host).address()))
        .ok();
  }
}
