package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Canaries on real Engines, under steady GETs and POSTs through every node.
@Tag("lab")
@Tag("slow")
final class CanaryTest {
  /// The server fails `FAILING` of 256 requests.
  private static final String COMPOSE =
      """
      services:
        web:
          image: IMAGE
          init: true
          entrypoint: [sh, -c]
          command:
            - |
              mkdir -p /w/cgi-bin
              cat >/w/cgi-bin/page <<'PAGE'
              #!/bin/sh
              [ $$((0x$$(head -c 2 /proc/sys/kernel/random/uuid))) -lt ${FAILING:-0} ] && echo 'Status: 500 Oops'
              printf 'Content-Type: text/plain\\n\\n${VERSION:-1}'
              PAGE
              chmod +x /w/cgi-bin/page
              echo ok >/w/index.html
              exec busybox httpd -f -h /w -p 80
          ports: ["8080:80"]
          labels: {skep.route.shop.test: 80/http}
          deploy: {replicas: 2}
          x-skep-canary: {duration: 15s, share: 30}
      """;

  /// Writes a line for each response: `route` or `port`, the version and the status.
  private static final String CLIENT =
      """
      rm -f /tmp/stop /tmp/seen
      ask() { echo "$1 $(curl -s -m 20 -w ' %{http_code}' -H 'Host: shop.test' $3 ADDRESS:$2/cgi-bin/page)" >>/tmp/seen; }
      (while [ ! -e /tmp/stop ]; do ask route 80 -da; ask route 80; ask port 8080 -da; sleep 0.05; done) \
        >/dev/null 2>&1 &
      """;

  private final Skep skep = Skep.onFreshHosts(2);

  @Test
  void a_version_that_fails_half_of_its_requests_is_taken_back_and_a_good_one_is_not() {
    skep.form("worker");
    var file = COMPOSE.replace("IMAGE", skep.image("nginx:1"));
    skep.shell(1, "mkdir -p /srv/shop; cat >/srv/shop/compose.yaml <<'END'\n" + file + "END").ok();
    assertThat(up("", "").stderr()).contains("nothing to compare with");
    var old = containers();
    for (int host = 1; host <= 2; host++) {
      skep.shell(host, CLIENT.replace("ADDRESS", skep.host(host).address())).ok();
    }
    try {
      var bad = up("VERSION=bad FAILING=128", "--canary 2m");
      assertThat(bad.exit()).isEqualTo(1);
      assertThat(bad.stdout())
          .containsPattern("failed: .*the canary failed \\d+ of \\d+ requests, the old tasks 0 of");
      assertThat(containers()).containsAll(old);
      assertThat(seen()).noneMatch(line -> line.startsWith("port bad"));

      assertThat(up("VERSION=2", "").ok()).contains("shop_web is no worse than before");
      assertThat(containers()).doesNotContainAnyElementsOf(old);
    } finally {
      IntStream.of(1, 2).forEach(host -> skep.shell(host, "touch /tmp/stop").ok());
    }
    var failed = seen().stream().filter(line -> !line.endsWith(" 200")).toList();
    System.out.printf("%d of %d requests failed%n", failed.size(), seen().size());
    assertThat(failed).containsOnly("route bad 500").hasSizeLessThanOrEqualTo(50);
  }

  private List<String> seen() {
    return IntStream.of(1, 2)
        .boxed()
        .flatMap(host -> skep.shell(host, "cat /tmp/seen").ok().lines())
        .toList();
  }

  private List<String> containers() {
    return IntStream.of(1, 2)
        .boxed()
        .flatMap(
            host ->
                skep.host(host)
                    .exec("docker", "ps", "-qf", "label=com.docker.stack.namespace=shop")
                    .ok()
                    .lines())
        .toList();
  }

  private Result up(String variables, String flags) {
    var line = "%s skep up %s".formatted(variables, flags);
    var result = skep.host(1).exec(Duration.ofMinutes(3), "sh", "-c", "cd /srv/shop; " + line);
    System.out.printf("$ %s%n%s%s", line, result.stdout(), result.stderr());
    return result;
  }
}
