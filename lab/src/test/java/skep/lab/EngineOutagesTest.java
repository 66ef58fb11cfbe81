package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A Docker Engine that hangs, and one that was stopped through systemd.
@Tag("lab")
@Tag("slow")
class EngineOutagesTest {
  private static final String PROJECT =
      """
      mkdir -p /srv/shop && cd /srv/shop
      printf 'FROM IMAGE\\nCOPY version /\\n' >Dockerfile
      echo 'services: {web: {build: ., stop_grace_period: 1s, deploy: {replicas: 2}}}' >compose.yaml
      """;
  private static final String UP =
      "cd /srv/shop && date +%N >version && skep up --timeout 90s 2>&1";

  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onNewHosts(2, "--systemd");
    skep.form("worker");
  }

  private static String sh(int host, String script) {
    return skep.shell(host, script).ok();
  }

  private static void awaitNodes(String text, boolean isShown) {
    Await.within(
        Skep.SOON,
        "node ls " + (isShown ? "says " : "no longer says ") + text,
        () -> sh(1, "skep node ls 2>&1").contains(text) == isShown);
  }

  /// The manager's Engine hangs, which has the layers and would get the push.
  @Test
  void a_release_goes_around_a_hung_engine() {
    sh(1, PROJECT.replace("IMAGE", skep.image("nginx")) + UP);
    sh(
        1,
        "cd /srv/shop && echo 2 >version && docker build -q -t next . && docker save next >/srv/next.tar");
    sh(1, "kill -STOP $(cat /run/docker.pid)");
    try {
      assertThat(sh(1, "skep image push --input /srv/next.tar next 2>&1")).contains("pushed next");
      awaitNodes("its Docker Engine does not answer", true);
      assertThat(sh(1, "skep node ls")).doesNotContain("Down");
      sh(1, "timeout 60 skep service update --image next shop_web 2>&1");
      assertThat(
              sh(
                      1,
                      "skep service ps -f desired-state=running --format '{{.Image}} {{.Node}}' shop_web")
                  .lines())
          .hasSize(2)
          .allMatch(row -> row.startsWith("next") && row.endsWith("node02"));
    } finally {
      sh(1, "kill -CONT $(cat /run/docker.pid)");
    }
    awaitNodes("does not answer", false);
    Await.within(
        Skep.SOON,
        "the old task has stopped",
        () -> sh(1, "docker ps -q --filter name=shop_web").isBlank());
  }

  @Test
  void a_stopped_engine_stays_stopped_until_it_is_started() {
    sh(
        1,
        "skep service create --name idle --mode global --stop-grace-period 1s "
            + skep.image("nginx"));
    assertThat(sh(2, "ls -d /run/skep-docker-runs; systemctl is-active docker.socket"))
        .contains("active");

    sh(2, "systemctl stop docker");
    awaitNodes("Down", true);
    awaitNodes("sudo systemctl start docker", true);
    assertThat(sh(2, "skep doctor 2>&1; true")).contains("the Docker Engine was stopped");
    sh(2, "systemctl restart skep; sleep 8");
    assertThat(sh(2, "systemctl show -P ActiveState docker")).isEqualTo("inactive");

    sh(2, "systemctl start docker");
    awaitNodes("Down", false);
    sh(2, "kill -9 $(cat /run/docker.pid)");
    Await.within(
        Skep.SOON,
        "the Engine is back after a crash",
        () ->
            skep.shell(2, "systemctl is-active docker && test -d /run/skep-docker-runs").exit()
                == 0);
    awaitNodes("Down", false);
  }
}
