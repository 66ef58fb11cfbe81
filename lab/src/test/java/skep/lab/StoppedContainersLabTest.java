package skep.lab;

import java.time.Duration;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/// What only a real Engine shows: which ends of a container count as a stop by hand, and that the
/// same container serves again afterwards.
@Tag("lab")
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StoppedContainersLabTest {
  private static final String PRELUDE =
      """
      mkdir -p /srv/p && cd /srv/p
      within() { for _ in $(seq 80); do eval "$1" && return; sleep 0.5; done; return 1; }
      runs() { [ "$(docker inspect -f '{{.State.Running}}' p-$1-1)" = true ]; }
      same() { docker exec p-$1-1 test -e /kept; }
      serves() { bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080; printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3; timeout 2 grep -q HTTP <&3'; }
      """;

  private static final String FILE =
      """
      x-app: &app
        image: IMAGE:1
        entrypoint: [sh, -c, 'trap "exit 0" TERM USR1 HUP; sleep 999 & wait']
        deploy: {restart_policy: {delay: 100ms}}
      services:
        web: {image: "IMAGE:1", ports: ["8080:80"], stop_grace_period: 1s}
        db: {<<: *app, stop_signal: SIGUSR1}
        app: *app
      """;

  private final Skep skep = Skep.onNewHosts(1);
  private final SoftAssertions softly = new SoftAssertions();

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  private void check(String script) {
    var result =
        skep.host(1)
            .exec(
                Duration.ofMinutes(3),
                "bash",
                "-c",
                PRELUDE
                    + "{ "
                    + script
                    + "\n} && echo passed || { docker ps -a; skep stack ps p; }");
    softly.assertThat(result.stdout()).as("%s%n%s", script, result.stderr()).contains("passed");
  }

  @Test
  void only_a_stop_through_the_engine_keeps_a_container_stopped() {
    skep.form();
    check("cat >compose.yaml <<'END'\n" + FILE.replace("IMAGE", skep.image("nginx")) + "END");
    check(
        "skep compose up -d --in-place && for s in web db app; do docker exec p-$s-1 touch /kept; done");
    check("docker stop p-web-1 p-db-1 && sleep 3 && ! runs web && ! runs db && ! serves");
    check("skep compose cp -a web:/kept . && docker start p-web-1 && within serves && same web");
    check("docker restart p-web-1 && within serves && same web");
    check("skep compose pause web && skep compose unpause && skep compose restart web && same web");
    check("docker kill p-web-1 && skep compose up -d && same web && same db && within serves");
    check("skep compose kill -s HUP app && within 'runs app && ! same app'");

    skep.killDaemon(1);
    check("docker stop p-db-1");
    skep.startDaemon(1);
    check("within 'skep status | grep \"p_db was stopped by hand\"'");
    skep.host(1).stopEngine();
    skep.host(1).startEngine();
    check("within 'runs app && runs web' && ! runs db");
    skep.host(1).crashEngine();
    skep.host(1).startEngine();
    check("within 'runs app && runs web' && ! runs db");
    check("skep compose start db && same db");
    check("docker rm -f p-app-1 && sleep 3 && ! runs app && skep compose up -d && runs app");

    var run = "skep compose run -T --name build --entrypoint sh app -c 'echo %s >/out; exit %d'";
    check(run.formatted("one", 0) + " && docker cp build:/out . && grep one out");
    check("! " + run.formatted("two", 0) + " && docker cp build:/out . && grep one out");
    check("docker rm build; " + run.formatted("three", 3) + "; [ $? = 3 ]");
    check("skep status | grep 'health *ok'");
    check("docker cp build:/out . && grep three out && docker rm build");
    check("skep compose run -d --name build app && docker exec build true && docker rm -f build");
    check("skep compose run -T --rm --name build --entrypoint true app");
    check("within '! docker inspect build' && ! skep service inspect build");
    softly.assertAll();
  }
}
