package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A service with a volume is updated, restarted and moved under GETs and POSTs through both nodes,
/// and no request fails or is repeated. It has no health check, and listens a second after its
/// start.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class PlannedGapTest {
  /// The server writes the id of each request to its volume, from the query or the body. It
  /// announces that it closes each connection, because the proxy would otherwise send the next POST
  /// on it.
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
              printf 'Connection: close\\r\\nContent-Length: 1\\r\\n\\r\\n%s' "$$VERSION"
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
      ask() {
        id=$1; shift
        echo "$id $(curl -sS -m 60 -H 'Host: app.test' -w ' %{http_code} %{time_total}' "$@" 2>&1 | tr '\\n' ' ')"
      }
      for node in ADDRESSES; do
        n=$((n + 1))
        ask get$n "http://$node/cgi-bin/note?get$n" &
        ask post$n -d post$n "http://$node/cgi-bin/note" &
        ask http2-$n --http2-prior-knowledge -d http2-$n "http://$node/cgi-bin/note" &
        ask tcp$n -d tcp$n "http://$node:8080/cgi-bin/note" &
        sleep 0.4
      done
      """;

  private final Skep skep;

  PlannedGapTest(Skep shared) {
    skep = shared;
  }

  @Test
  void no_request_fails_and_none_is_repeated() {
    var project = new ProjectOnHost(skep, "held").compose(COMPOSE);
    project.run("skep up").ok();
    var addresses = List.of(skep.host(1).address(), skep.host(2).address());
    addresses.forEach(address -> awaitVersion(address, "1"));

    List<String[]> sent;
    var script = CLIENT.replace("ADDRESSES", String.join(" ", addresses));
    try (var client = ShellLoop.start(skep.host(1), script)) {
      project.run("VERSION=2 skep up").ok();
      project.run("skep compose restart web").ok();
      int target = skep.running("held_web", 2) == 0 ? 2 : 1;
      project.run("skep volume mv held_data docker-node0" + target).ok();
      addresses.forEach(address -> awaitVersion(address, "2"));
      assertThat(skep.running("held_web", target)).isOne();
      sent = client.stop().stream().map(line -> line.strip().split(" ", -1)).toList();
    }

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
    assertThat(curl(addresses.getFirst() + "/taken").lines().filter(id -> !id.equals("probe")))
        .as("each was taken once")
        .containsExactlyInAnyOrderElementsOf(sent.stream().map(words -> words[0]).toList());

    project.run("skep compose stop web").ok();
    assertThat(curl(addresses.getFirst())).as("a stop holds nothing").startsWith("503 ");
  }

  private void awaitVersion(String address, String version) {
    Await.within(
        Skep.SOON,
        address + " serves",
        () -> curl(address + "/cgi-bin/note?probe").equals(version));
  }

  private String curl(String url) {
    return skep.shell(1, "curl -s -m 10 -H 'Host: app.test' 'http://" + url + "'").stdout().strip();
  }
}
