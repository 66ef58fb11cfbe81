package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The order of `skep up` and the check of its URL, on real Engines.
@Tag("slow")
final class OrderedDeploysTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /// `web` serves its version. `migrate` waits for a file, and exits with the code in it.
  private static final String SHOP =
      """
      migrate:
        <<: *base
        command: [sh, -c, "until [ -s /tmp/exit ]; do sleep 0.2; done; echo migration %1$d ends; exit $$(cat /tmp/exit)"]
        deploy: {placement: {constraints: [node.hostname == docker-node03]}}
      web:
        <<: *base
        command: [sh, -c, "echo v%1$d >/tmp/index.html; exec httpd -f -p 80 -h /tmp"]
        ports: ["8000:80"]
        depends_on: {migrate: {condition: service_completed_successfully}}
        deploy: {placement: {constraints: [node.hostname == docker-node03]}}
      """;

  private final Skep skep = Skep.onFreshHosts();

  @Test
  void deploys_are_ordered_and_a_url_has_answered() {
    skep.form("manager", "manager");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Stream.<Runnable>of(
              this::goodUrls, this::badUrls, this::startedIsNotHealthy, this::pullOnlyForTheNamed)
          .map(scenario -> CompletableFuture.runAsync(scenario, threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
    migrations();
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

  private void startedIsNotHealthy() {
    var services =
        """
        db: {<<: *base, healthcheck: {test: [CMD, wget, -qO-, "http://setup"], interval: 2s}}
        setup: {<<: *base, depends_on: [db]}
        """;
    assertThat(up("started", services, "").ok()).endsWith("started is up");
  }

  private void pullOnlyForTheNamed() {
    var moving = skep.image("nginx:moving");
    var move = "docker pull -q %1$s && docker tag %1$s %2$s && docker push -q %2$s";
    var services =
        "db: {<<: *base, image: '%1$s'}\nweb: {<<: *base, image: '%1$s', depends_on: [db]}"
            .formatted(moving);
    skep.shell(3, move.formatted(skep.image("nginx:1"), moving)).ok();
    up("pulled", services, "").ok();
    skep.shell(3, move.formatted(skep.image("nginx:2"), moving)).ok();
    assertThat(up("pulled", services, "--pull always --dry-run web").ok())
        .contains("pulled_web")
        .doesNotContain("pulled_db");
  }

  private void migrations() {
    assertThat(release(1, 0).ok()).endsWith(":8000");
    var failed = release(2, 7);
    fails(failed, "| migration 2 ends");
    assertThat(page()).isEqualTo("v1");

    var old = skep.containers(3, "shop_web");
    skep.shell(3, "docker kill " + old.getFirst()).ok();
    Await.within(
        LIMIT,
        "web is replaced",
        () ->
            !List.of(old, List.of()).contains(skep.containers(3, "shop_web"))
                && page().startsWith("v"));
    assertThat(page()).isEqualTo("v1");

    up("shop", SHOP.formatted(3), "--no-wait").ok();
    assertThat(skep.leader()).isNotEqualTo(3);
    skep.killDaemon(skep.leader());
    endMigration(0);
    Await.within(LIMIT, "the new leader releases web", () -> page().equals("v3"));
  }

  private Result release(int version, int exit) {
    var up = CompletableFuture.supplyAsync(() -> up("shop", SHOP.formatted(version), ""));
    endMigration(exit);
    return up.join();
  }

  private void endMigration(int exit) {
    Await.within(LIMIT, "the migration runs", () -> skep.running("shop_migrate", 3) == 1);
    // The container may end before the command does.
    var _ =
        skep.shell(
            3,
            "docker exec %s sh -c 'echo %d >/tmp/exit'"
                .formatted(skep.containers(3, "shop_migrate").getFirst(), exit));
  }

  private String page() {
    return skep.shell(3, "curl -sm 3 http://%s:8000".formatted(skep.host(3).address()))
        .stdout()
        .strip();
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
