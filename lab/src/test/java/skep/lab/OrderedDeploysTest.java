package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// How `skep up` checks its URL against real containers, whose ports the Engine publishes. The
/// order of a deploy needs no Engine: see `MigrationsTest` and `UpChecksTest` in the module
/// `shell`.
@Tag("slow")
final class OrderedDeploysTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private final Skep skep = Skep.onFreshHosts();

  @Test
  void a_url_has_answered() {
    skep.form("manager", "manager");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Stream.<Runnable>of(this::goodUrls, this::badUrls)
          .map(scenario -> CompletableFuture.runAsync(scenario, threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void goodUrls() {
    var slow = "web: {<<: *base, command: [sh, -c, 'sleep 8; exec serve'], ports: ['8001:80']}\n";
    var mail =
        "mail: {<<: *base, command: [nc, -ll, -p, '2626', -e, echo, '220 hello'], ports: ['8002:2626']}\n";
    assertThat(up("slow", slow + mail, "").ok()).contains(":8002/tcp").endsWith(":8001");
    assertThat(up("slow", slow + mail, "mail").ok()).endsWith("slow is up");
    assertThat(up("routed", "web: {<<: *base, labels: {skep.route.shop.test: 80/http}}", "").ok())
        .endsWith("http://shop.test");
  }

  private void badUrls() {
    var loopback = "web: {<<: *base, command: [httpd, -f, -p, '127.0.0.1:80'], ports: ['8003:80']}";
    var broken =
        "web: {<<: *base, command: [nc, -ll, -p, '80', -e, sh, -c, 'read r; echo HTTP/1.1 500 Oops; sleep 1'],"
            + " labels: {skep.route.broken.test: 80/http}}";
    up("loopback", loopback, "--no-wait").ok();
    up("broken", broken, "--no-wait").ok();
    skep.ok(3, "service", "wait", "loopback_web", "broken_web");
    fails(up("loopback", loopback, "--timeout 5s"), "nothing accepts connections on port 80");
    fails(up("broken", broken, "--timeout 5s"), "it answers with status 500");
  }

  private static void fails(Result result, String why) {
    assertThat(result.stderr()).as(result.stdout()).contains(why);
    assertThat(result.exit()).isEqualTo(1);
  }

  private Result up(String project, String services, String flags) {
    return skep.host(3)
        .exec(
            LIMIT,
            "sh",
            "-c",
            """
        mkdir -p /srv/%1$s && cd /srv/%1$s && cat >compose.yaml <<'END'
        x-base: &base {image: "%2$s", stop_grace_period: 1s}
        services:
        %3$s
        END
        skep up %4$s
        """
                .formatted(project, skep.image("nginx"), services.indent(2), flags));
  }
}
