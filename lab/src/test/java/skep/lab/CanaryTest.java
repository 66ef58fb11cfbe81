package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Under steady GETs and POSTs through two real nodes, a canary that fails half of its requests is
/// taken back, and a good one is rolled out. So is a plain update.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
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
          deploy: {replicas: 2, update_config: {monitor: 1ms}}
          x-skep-canary: {duration: 10s, share: 30}
      """;

  /// Prints a line for each response: `route` or `port`, the version and the status.
  private static final String CLIENT =
      """
      ask() { echo "$1 $(curl -s -m 20 -w ' %{http_code}' -H 'Host: shop.test' $3 localhost:$2/cgi-bin/page)"; }
      ask route 80 -da; ask route 80; ask port 8080 -da; sleep 0.05
      """;

  @Test
  void a_version_that_fails_half_of_its_requests_is_taken_back_and_a_good_one_is_not(Skep skep) {
    var project = new ProjectOnHost(skep, "trial").compose(COMPOSE);
    assertThat(project.run("skep up").stderr()).contains("nothing to compare with");
    var old = project.containers();

    var seen = new ArrayList<String>();
    try (var first = ShellLoop.start(skep.host(1), CLIENT);
        var second = ShellLoop.start(skep.host(2), CLIENT)) {
      var bad = project.run("VERSION=bad FAILING=128 skep up --canary 2m");
      assertThat(bad.exit()).isEqualTo(1);
      assertThat(bad.stdout())
          .containsPattern("failed: .*the canary failed \\d+ of \\d+ requests, the old tasks 0 of");
      assertThat(project.containers()).containsAll(old);

      assertThat(project.run("VERSION=2 skep up").ok()).contains("trial_web: the canary answered");
      Await.within(
          Skep.SOON,
          "the old tasks have stopped",
          () -> Collections.disjoint(project.containers(), old));
      seen.addAll(first.stop());
      seen.addAll(second.stop());
    }
    assertThat(seen).noneMatch(line -> line.startsWith("port bad"));
    assertThat(seen)
        .filteredOn(line -> !line.endsWith(" 200"))
        .containsOnly("route bad 500")
        .hasSizeLessThanOrEqualTo(50);
  }

  /// The URL of each version works, so only the visitors' requests reveal the bad one.
  @Test
  void a_plain_update_that_fails_half_of_its_requests_is_taken_back(Skep skep) {
    var defaults =
        COMPOSE
            .replace("shop.test", "plain.test")
            .replace(", update_config: {monitor: 1ms}", "")
            .replaceAll("(?m)^ *(x-skep-canary|ports):.*\n", "");
    var project = new ProjectOnHost(skep, "plain").compose(defaults);
    project.run("skep up").ok();
    var old = project.containers();
    // Four clients send about 20 requests a second in all.
    var client =
        "curl -s -m 20 -w ' %{http_code}\\n' -H 'Host: plain.test' localhost/cgi-bin/page; sleep 0.18";

    var seen = new ArrayList<String>();
    try (var first = ShellLoop.start(skep.host(1), client);
        var second = ShellLoop.start(skep.host(1), client);
        var third = ShellLoop.start(skep.host(2), client);
        var fourth = ShellLoop.start(skep.host(2), client)) {
      var bad = project.run("VERSION=bad FAILING=128 skep up");

      assertThat(bad.exit()).as(bad.stdout()).isEqualTo(1);
      assertThat(bad.stdout()).containsPattern("rolled back: the new version failed \\d+ of");
      assertThat(project.containers()).containsAll(old);

      project.run("VERSION=2 skep up").ok();

      project.compose(
          defaults.replace("replicas: 2", "replicas: 1, update_config: {order: stop-first}"));
      var alone = project.run("VERSION=bad FAILING=256 skep up");
      assertThat(alone.exit()).as(alone.stdout()).isEqualTo(1);
      assertThat(alone.stdout()).contains("rolled back", "fails its visitors");
      Stream.of(first, second, third, fourth).forEach(loop -> seen.addAll(loop.stop()));
    }
    assertThat(project.run("skep releases --format {{.Verdict}}").ok().lines())
        .containsExactly("succeeded", "rolled-back", "succeeded", "rolled-back");
    assertThat(seen).filteredOn(line -> !line.endsWith(" 200")).containsOnly("bad 500");
  }
}
