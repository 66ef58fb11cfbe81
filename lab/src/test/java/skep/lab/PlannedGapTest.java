package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A service with a volume is updated, restarted and moved under GETs and POSTs through every node.
/// It has no health check, and listens a second after its start.
@Tag("lab")
@Tag("slow")
final class PlannedGapTest {
  private static final int HOSTS = 3;

  /// The server writes the id of each request to its volume, from the query or the body.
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
              cat >/w/cgi-bin/note <<'EOF'
              #!/bin/sh
              echo "$${QUERY_STRING:-$$(head -c "$$CONTENT_LENGTH")}" >>/data/taken
              printf 'Content-Length: 1\\r\\n\\r\\n%s' "$$VERSION"
              EOF
              chmod +x /w/cgi-bin/note
              ln -s /data/taken /w/taken
              sleep 1
              exec busybox httpd -f -h /w -p 80
          environment: {VERSION: "${VERSION:-1}"}
          ports: ["8080:80"]
          volumes: ["data:/data"]
          deploy: {labels: {skep.route.app.test: 80/http}}
      volumes: {data: {}}
      """;

  /// Each request has a process of its own, so that they keep coming while others wait.
  private static final String CLIENT =
      """
      rm -f /tmp/stop /tmp/done /tmp/sent
      ask() {
        id=$1; shift
        echo "$id $(curl -sS -m 60 -H 'Host: app.test' -w ' %{http_code} %{time_total}' "$@" 2>&1 | tr '\\n' ' ')" >>/tmp/sent
      }
      (
        n=0
        while [ ! -e /tmp/stop ]; do
          for node in ADDRESSES; do
            n=$((n + 1))
            case $((n % 4)) in
              0) ask get$n "http://$node/cgi-bin/note?get$n" & ;;
              1) ask post$n -d post$n "http://$node/cgi-bin/note" & ;;
              2) ask http2-$n --http2-prior-knowledge -d http2-$n "http://$node/cgi-bin/note" & ;;
              3) ask tcp$n -d tcp$n "http://$node:8080/cgi-bin/note" & ;;
            esac
          done
          sleep 0.3
        done
        wait
        touch /tmp/done
      ) >/dev/null 2>&1 &
      """;

  private final Skep skep = Skep.onFreshHosts(HOSTS);

  @Test
  void no_request_fails_and_none_is_repeated() {
    skep.form("worker", "worker");
    var file = COMPOSE.replace("IMAGE", skep.image("nginx:1"));
    skep.shell(1, "mkdir -p /srv/held; cat >/srv/held/compose.yaml <<'END'\n" + file + "END").ok();
    run("skep up");
    var addresses = List.of(skep.host(1).address(), skep.host(2).address(), skep.host(3).address());
    for (var address : addresses) {
      Await.within(
          Skep.SOON, address + " serves", () -> curl(address + "/cgi-bin/note?first").equals("1"));
    }

    skep.shell(1, CLIENT.replace("ADDRESSES", String.join(" ", addresses))).ok();
    try {
      run("VERSION=2 skep up");
      run("skep compose restart web");
      int target = skep.running("held_web", 3) == 0 ? 3 : 2;
      run("skep volume mv held_data docker-node0" + target + "; sleep 3");
      assertThat(skep.running("held_web", target)).isOne();
    } finally {
      skep.shell(1, "touch /tmp/stop").ok();
    }
    Await.within(
        Skep.SOON, "all requests have ended", () -> skep.shell(1, "test -e /tmp/done").exit() == 0);

    var sent =
        skep.shell(1, "cat /tmp/sent")
            .ok()
            .lines()
            .map(line -> line.strip().split(" ", -1))
            .toList();
    assertThat(sent.stream().map(words -> String.join(" ", words)))
        .as("failed")
        .allMatch(line -> line.matches("\\S+ [12] 200 \\S+"));
    var waits =
        sent.stream()
            .mapToDouble(words -> Double.parseDouble(words[3]))
            .filter(seconds -> seconds > 1)
            .summaryStatistics();
    System.out.printf(
        "%d requests, %d waited over 1 s, the longest %.1f s%n",
        sent.size(), waits.getCount(), waits.getMax());
    assertThat(waits.getCount()).isPositive();
    assertThat(curl(addresses.getFirst() + "/taken").lines().filter(id -> !id.equals("first")))
        .as("each was taken once")
        .containsExactlyInAnyOrderElementsOf(sent.stream().map(words -> words[0]).toList());

    run("skep compose stop web");
    assertThat(curl(addresses.getFirst())).as("a stop holds nothing").startsWith("503 ");
  }

  private String curl(String url) {
    return skep.shell(1, "curl -s -m 10 -H 'Host: app.test' 'http://" + url + "'").stdout().strip();
  }

  private void run(String line) {
    var result = skep.host(1).exec(Duration.ofSeconds(130), "sh", "-ec", "cd /srv/held; " + line);
    System.out.printf("$ %s%n%s%s", line, result.stdout(), result.stderr());
    result.ok();
  }
}
