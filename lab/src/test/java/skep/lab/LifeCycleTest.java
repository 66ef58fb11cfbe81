package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What `skep up` needs from a real Engine when containers start and stop: the output of health
/// checks, host names, a connection to a container's port, and a longer stop timeout. All tasks run
/// on host 2. `FirstHealthTest`, `UpChecksTest` and `StopTimeoutTest` have the rules themselves.
@Tag("slow")
@SharedSwarm("worker")
final class LifeCycleTest {
  private static final String BASE =
      """
      x-base: &base
        image: IMAGES/nginx
        restart: always
        stop_grace_period: 1s
        deploy:
          placement: {constraints: [node.hostname == docker-node02]}
          update_config: {monitor: 1ms}
          restart_policy: {delay: 1ms}
      services:
      """;

  /// Like a database's entrypoint, `db` skips its import if it finds any data.
  private static final String IMPORTER =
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
              do sleep 1; done; touch /data/b; }; touch /ready; exec sleep 9999
          healthcheck:
            test: test -e /ready || { printf 'still \\033[2Jimporting'; exit 1; }
            interval: 1s
            retries: 1
      """;

  private final Skep skep;

  LifeCycleTest(Skep skep) {
    this.skep = skep;
  }

  @Test
  void a_container_flushes_beyond_its_grace_period_under_a_longer_stop_timeout() {
    skep.shell(2, "rm -rf /var/flush; mkdir /var/flush").ok();
    var project =
        create(
            "flusher",
            """
              db:
                <<: *base
                volumes: ["/var/flush:/out"]
                entrypoint: [sh, -c]
                stop_signal: TERM
                command: ["trap 'sleep 3; echo flushed >/out/log; exit' TERM; sleep 999 & wait"]
            """);

    project.type("skep compose up --wait; skep compose down -t 60").ok();

    assertThat(skep.shell(2, "cat /var/flush/log").ok()).isEqualTo("flushed");
  }

  @Test
  void a_server_that_listens_only_on_loopback_fails_up() {
    var project =
        create(
            "loopback",
            "  web: {<<: *base, command: [httpd, -f, -p, '127.0.0.1:80'], ports: ['8003:80']}\n");
    project.type("skep up --no-wait --timeout 5s; skep service wait loopback_web").ok();

    var failed = project.type("skep up --timeout 5s");

    assertThat(failed.exit()).isEqualTo(1);
    assertThat(failed.stderr()).contains("nothing accepts connections on port 80");
  }

  @Test
  void a_slow_start_outlasts_the_daemon_and_slots_keep_their_host_names() {
    var project = create("importer", "  old: *base\n");
    project.type("skep stack deploy --detach=false -c compose.yaml importer").ok();
    var old = project.in("old", "hostname");
    assertThat(project.containers("old").getFirst()).startsWith(old);

    importAcrossRestartOfDaemon(project);
    var db = project.in("db", "hostname");
    assertThat(project.in("host", "hostname")).isEqualTo("docker-node02");
    assertThat(project.in("old", "nslookup -type=a " + db))
        .contains(project.in("db", "hostname -i"));

    var killed = project.containers("old").getFirst();
    skep.host(2).exec("docker", "kill", killed, project.containers("db").getFirst()).ok();
    eventually(() -> {
      assertThat(project.in("db", "hostname; cat /data/log")).isEqualTo(db + "\nstart\nstart");
      assertThat(project.in("old", "hostname")).isEqualTo(old);
    });
    assertThat(project.containers("old")).doesNotContain(killed);
  }

  private void importAcrossRestartOfDaemon(Project project) {
    project.write(BASE + IMPORTER);
    project.type(": >log; setsid sh -c 'skep up; echo exit $?' >log 2>&1 </dev/null &").ok();
    var output = "not healthy yet: health check exited with 1: still [2Jimporting";
    eventually(() -> assertThat(log()).contains(output));
    assertThat(skep.ok(1, "why", "importer_db")).contains(output);

    skep.killDaemon(2);
    skep.startDaemon(2);
    project.in("db", "sleep 3; touch /data/go");

    eventually(() -> assertThat(log()).containsPattern("(?m)^exit \\d"));
    assertThat(log()).endsWith("exit 0");
    assertThat(project.in("db", "cat /data/log; ls /data/b")).isEqualTo("start\n/data/b");
  }

  private String log() {
    return skep.shell(1, "cat /srv/importer/log").ok();
  }

  private Project create(String name, String services) {
    return Project.create(skep.lab(), name, BASE + services);
  }
}
