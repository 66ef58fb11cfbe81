package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Slow starts and host names under `skep up`, on real Engines. All tasks run on host 2.
@Tag("slow")
final class LifeCycleTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static final String BASE =
      """
      x-base: &base
        image: IMAGES/nginx
        restart: always
        stop_grace_period: 1s
        deploy: {placement: {constraints: [node.hostname == docker-node02]}}
      services:
      """;

  /// Like a database's entrypoint, `db` skips its import if it finds any data.
  private static final String SHOP =
      """
        old: *base
        host: {<<: *base, network_mode: host, command: [sleep, "9999"]}
        db:
          <<: *base
          volumes: [/data]
          command:
            - sh
            - -c
            - echo start >>/data/log; [ -e /data/a ] || { touch /data/a; until [ -e /data/go ];
              do sleep 1; done; touch /data/b; }; sleep 5; touch /ready; exec sleep 9999
          healthcheck:
            test: test -e /ready || { printf 'still \\033[2Jimporting'; exit 1; }
            interval: 1s
            retries: 1
      """;

  private static final String LATE =
      """
        web: {<<: *base, image: IMAGES/unhealthy, labels: [skep.compose.start-timeout=6s]}
        db:
          <<: *base
          volumes: [/data]
          labels: [skep.compose.start-timeout=6s]
          healthcheck: {test: test -e /data/ok, interval: 1s, retries: 1}
      """;

  private final Skep skep = Skep.onFreshHosts(2);

  @Test
  void a_container_that_flushes_for_20_seconds_finishes_under_a_longer_stop_timeout() {
    skep.form("worker");
    skep.host(2).exec("mkdir", "-p", "/var/flush").ok();
    write(
        "shop",
        """
          db:
            <<: *base
            volumes: ["/var/flush:/out"]
            entrypoint: [sh, -c]
            stop_signal: TERM
            command: ["trap 'sleep 20; echo flushed >/out/log; exit' TERM; sleep 999 & wait"]
        """);
    run("cd /srv/shop && skep compose up --wait").ok();

    run("cd /srv/shop && skep compose down -t 60").ok();

    assertThat(skep.host(2).exec("cat", "/var/flush/log").ok()).contains("flushed");
  }

  @Test
  void slow_starts_are_not_killed_and_slots_keep_their_host_names() {
    skep.form("worker");
    write("shop", "  old: *base\n");
    run("skep stack deploy --detach=false -c /srv/shop/compose.yaml shop").ok();
    var old = in("shop_old", "hostname");
    assertThat(skep.containers(2, "shop_old").getFirst()).startsWith(old);

    importAcrossRestartOfDaemon();
    var db = in("shop_db", "hostname");
    assertThat(in("shop_host", "hostname")).isEqualTo("docker-node02");
    var address = in("shop_db", "hostname -i");
    assertThat(in("shop_old", "nslookup -type=a " + db)).contains(address);
    exceedStartTimeout();

    skep.host(2).sync();
    skep.host(2).kill();
    skep.host(2).start();
    skep.startDaemon(2);
    Await.within(
        LIMIT,
        "the services run again",
        () ->
            skep.running("shop_old", 2) == 1
                && skep.running("shop_db", 2) == 1
                && tasks("shop_db").startsWith("Running"));
    assertThat(in("shop_db", "hostname; cat /data/log")).isEqualTo(db + "\nstart\nstart");
    assertThat(in("shop_old", "hostname")).isEqualTo(old);
  }

  private void importAcrossRestartOfDaemon() {
    write("shop", SHOP);
    run("cd /srv/shop; setsid sh -c 'skep up; echo exit $?' >/srv/up.log 2>&1 </dev/null &").ok();
    var output = "not healthy yet: health check exited with 1: still [2Jimporting";
    Await.within(LIMIT, "up shows the check", () -> run("cat /srv/up.log").ok().contains(output));
    assertThat(skep.ok(1, "why", "shop_db")).contains(output);
    skep.killDaemon(2);
    skep.startDaemon(2);
    in("shop_db", "sleep 3; touch /data/go");

    Await.within(LIMIT, "up ends", () -> run("grep -q ^exit /srv/up.log").exit() == 0);
    assertThat(run("cat /srv/up.log").ok()).endsWith("exit 0");
    assertThat(in("shop_db", "cat /data/log; ls /data/b")).isEqualTo("start\n/data/b");
  }

  private void exceedStartTimeout() {
    write("late", LATE);
    var failed = run("cd /srv/late; skep up");
    assertThat(failed.exit()).as("%s", failed).isEqualTo(1);
    assertThat(failed.stdout())
        .contains("late_web.1: not healthy within 6s", "left running because it has data");
    assertThat(run("skep doctor").stdout()).contains("late_db fails: not healthy within 6s");
    Await.within(LIMIT, "web is replaced", () -> tasks("late_web").lines().count() > 1);

    in("late_db", "touch /data/ok");
    Await.within(LIMIT, "db runs", () -> tasks("late_db").startsWith("Running"));
    assertThat(tasks("late_db")).hasLineCount(1);
    assertThat(skep.ok(1, "why", "late_db")).doesNotContain("problem");
    run("cd /srv/late; skep down").ok();
  }

  private void write(String project, String services) {
    var text = (BASE + services).replace("IMAGES/", skep.image(""));
    run("mkdir -p /srv/" + project).ok();
    run("cat >/srv/%s/compose.yaml <<'END'\n%sEND\n".formatted(project, text)).ok();
  }

  private Result run(String script) {
    return skep.host(1).exec(LIMIT, "sh", "-c", script);
  }

  /// Their states, the newest first.
  private String tasks(String service) {
    return skep.ok(1, "service", "ps", "--format", "{{.CurrentState}}", service);
  }

  private String in(String service, String script) {
    var container = skep.containers(2, service).getFirst();
    return skep.host(2).exec("docker", "exec", container, "sh", "-c", script).ok();
  }
}
