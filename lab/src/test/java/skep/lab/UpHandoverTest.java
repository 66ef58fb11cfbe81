package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Under `skep up`, old tasks stay until a real Engine has prepared the new ones and the kernel
/// shows that they listen. `SteadyTrafficTest` has the other ways in which a version can be bad.
@Tag("slow")
@SharedSwarm("worker")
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
          ports: ["8080:80"]
          deploy:
            update_config: {monitor: 1ms}
            labels: {skep.compose.start-timeout: "${LIMIT:-1m}"}
        db:
          image: IMAGE
          runtime: ${RUNTIME:-runc}
          environment: {VERSION: "${DB:-1}"}
          ports: [{target: 80, published: 8090, mode: host}]
          volumes: ["data:/data"]
      volumes: {data: {}}
      """;

  private static final String TASKS =
      "curl -s -H 'Skep-Scope: swarm' --unix-socket /run/skep/skep.sock http://skep/tasks";

  @Test
  void no_request_fails_and_no_task_is_lost(Skep skep) {
    var project = new ProjectOnHost(skep, "hand").compose(COMPOSE);
    project.run("skep up").ok();
    var before = project.containers();

    try (var client = ShellLoop.start(skep.host(1), "curl -sSf -m 10 localhost:8080; sleep 0.1")) {
      var loopback = "RUN='exec busybox httpd -f -h /w -p 127.0.0.1:80'";
      var failed = project.run(loopback + " LIMIT=4s VERSION=bad RUNTIME=absent skep up");
      assertThat(failed.exit()).isEqualTo(1);
      assertThat(failed.stdout() + failed.stderr()).contains("not listening on 80/tcp", "absent");
      assertThat(project.containers()).containsAll(before);

      var slow = "RUN='sleep 2; exec busybox httpd -f -h /w -p 80'";
      assertThat(project.run(slow + " VERSION=2 DB=2 skep up").ok())
          .contains("start-first: it has a published port", "stop-first: it has a writable volume");
      Await.within(Skep.SOON, "the new version responds", () -> client.lines().contains("2"));
      assertThat(client.stop()).containsOnly("1", "2");
    }
    assertThat(skep.shell(1, TASKS).ok())
        .containsPattern(
            "\"Ports\":\\[\"80/tcp\"],\"MemoryBytes\":[1-9]\\d*,\"AvailableBytes\":[1-9]");
  }
}
