package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Deploys by `skep up` on real Engines: old tasks stay until new ones are prepared and listen.
@Tag("slow")
final class UpHandoverTest {
  private static final String COMPOSE =
      """
      services:
        web:
          image: IMAGE
          init: true
          entrypoint: [sh, -c]
          command: ["mkdir /w; echo $${VERSION} >/w/index.html; ${RUN:-exec busybox httpd -f -h /w -p 80}"]
          environment: {VERSION: "${VERSION:-1}"}
          ports: ["8080:${PORT:-80}"]
          deploy: {replicas: 2, labels: {skep.compose.start-timeout: "${LIMIT:-1m}"}}
        db:
          image: IMAGE
          runtime: ${RUNTIME:-runc}
          environment: {VERSION: "${DB:-1}"}
          stop_grace_period: 1s
          ports: [{target: 80, published: 8090, mode: host}]
          volumes: ["data:/data"]
      volumes: {data: {}}
      """;

  private static final String CLIENT =
      """
      rm -f /tmp/stop
      (while [ ! -e /tmp/stop ]; do curl -sSf -m 10 ADDRESS:8080 2>&1; sleep 0.1; done >/tmp/seen) \
        >/dev/null 2>&1 &
      """;

  private static final String TASKS =
      "curl -s -H 'Skep-Scope: swarm' --unix-socket /run/skep/skep.sock http://skep/tasks";

  private final Skep skep = Skep.onFreshHosts(2);

  @Test
  void no_request_fails_and_no_task_is_lost() {
    skep.form("worker");
    var file = COMPOSE.replace("IMAGE", skep.image("nginx:1"));
    skep.shell(1, "mkdir -p /srv/hand; cat >/srv/hand/compose.yaml <<'END'\n" + file + "END").ok();
    up("").ok();
    skep.shell(1, CLIENT.replace("ADDRESS", skep.host(1).address())).ok();
    try {
      badVersionsReplaceNothing();
      var slow = "VERSION=2 RUN='sleep 3; exec busybox httpd -f -h /w -p 80' ";
      assertThat(up(slow + "DB=2").ok())
          .contains("start-first: it has a published port", "stop-first: it has a writable volume");
      up("VERSION=3 PORT=90 RUN='sleep 2; exec busybox httpd -f -h /w -p 90' DB=2").ok();
    } finally {
      skep.shell(1, "sleep 1; touch /tmp/stop").ok();
    }
    assertThat(skep.shell(1, "sort -u /tmp/seen").ok().lines()).containsExactly("1", "2", "3");
    assertThat(skep.shell(1, TASKS).ok())
        .containsPattern(
            "\"Ports\":\\[\"80/tcp\"],\"MemoryBytes\":[1-9]\\d*,\"AvailableBytes\":[1-9]");
  }

  private void badVersionsReplaceNothing() {
    var before = containers();

    var loopback = "LIMIT=4s RUN='exec busybox httpd -f -h /w -p 127.0.0.1:80' ";
    var failed = up(loopback + "VERSION=bad RUNTIME=absent");
    assertThat(failed.exit()).isEqualTo(1);
    assertThat(failed.stdout() + failed.stderr()).contains("not listening on 80/tcp", "absent");

    assertThat(up("VERSION=bad RUN='exit 3'").exit()).isEqualTo(1);
    assertThat(up("VERSION=bad RUN='sleep 1; exit 0'").stdout()).contains("instead of serving");
    skep.ok(1, "service", "rollback", "hand_web");
    assertThat(containers()).isEqualTo(before);
    up("").ok();
    assertThat(containers()).isEqualTo(before);
  }

  private List<String> containers() {
    return IntStream.of(1, 2)
        .mapToObj(
            host ->
                skep.host(host)
                    .exec("docker", "ps", "-qf", "label=com.docker.stack.namespace=hand")
                    .ok())
        .toList();
  }

  private Result up(String variables) {
    var result =
        skep.host(1)
            .exec(Duration.ofSeconds(130), "sh", "-c", "cd /srv/hand; " + variables + " skep up");
    System.out.printf("$ %s skep up%n%s%s", variables, result.stdout(), result.stderr());
    return result;
  }
}
