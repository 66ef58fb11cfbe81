package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Data that a rename or a promotion would leave behind, on real Engines.
@Tag("slow")
final class LeftBehindDataTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String IDLE = "trap exit TERM; sleep 9999 & wait";

  private final Skep skep = Skep.onFreshHosts();

  private Result shell(String script) {
    return skep.host(1).exec(Duration.ofMinutes(3), "sh", "-ec", script);
  }

  private String in(int host, String service, String script) {
    Await.within(TIMEOUT, service + " runs", () -> skep.running(service, host) > 0);
    var container = skep.containers(host, service).getFirst();
    return skep.host(host).exec("docker", "exec", container, "sh", "-c", script).ok();
  }

  @Test
  void renames_keep_their_data_and_diverged_data_can_be_saved() {
    skep.form("worker", "worker");
    shell(
            """
            skep volume create --node docker-node03 --label skep.standby=1h --label skep.max-pause=1m rows
            skep service create -d --name writer --mount src=rows,dst=/data %s sh -c '%s'
            """
                .formatted(skep.image("nginx"), IDLE))
        .ok();
    Await.within(
        TIMEOUT,
        "a standby copy",
        () -> shell("skep volume inspect rows").stdout().contains("\"AsOf\""));
    skep.host(3).cut();
    try {
      in(3, "writer", "echo only-here >/data/late");
      renameEverything();
      Await.within(
          TIMEOUT, "a promotion", () -> shell("skep volume promote --yes rows").exit() == 0);
    } finally {
      skep.host(3).heal();
    }
    saveDivergedData();
  }

  private void renameEverything() {
    shell(
            "mkdir -p /srv/releases/r1/uploads; cd /srv; ln -s releases/r1 shop; cd shop; cat >compose.yaml <<'E'\n"
                + """
      services:
        db:
          image: %s
          command: [sh, -c, "%s"]
          volumes: ["data:/data", "./uploads:/up", /anon]
          deploy: {placement: {constraints: [node.hostname == docker-node02]}}
      volumes: {data: {}}
      """
                    .formatted(skep.image("nginx"), IDLE)
                + "E\nskep up --timeout 60s")
        .ok();
    in(2, "shop_db", "echo 1 >/data/a; echo 2 >/up/b; echo 3 >/anon/c");
    shell(
            """
            cd /srv; mv releases/r1 store; rm shop; cd store; mv uploads media
            sed -i 's/"data:/"pg:/; s/{data:/{pg:/; s/uploads/media/' compose.yaml
            """)
        .ok();
    var stopped = shell("cd /srv/store; skep up");
    assertThat(stopped.exit()).as(stopped.stderr()).isEqualTo(9);
    System.out.println(stopped.stderr());
    shell("cd /srv/store; skep up --keep-data --timeout 60s").ok();
    assertThat(in(2, "shop_db", "cat /data/a /up/b /anon/c")).isEqualTo("1\n2\n3");

    shell("cd /srv/store; sed -i 's/db:/sql:/' compose.yaml").ok();
    assertThat(shell("cd /srv/store; skep up").exit()).isEqualTo(9);
    System.out.println(shell("cd /srv/store; skep up --keep-data --timeout 60s 2>&1").ok());
    assertThat(skep.running("shop_db", 2)).isZero();
    shell("cd /srv/store; skep down; skep up --timeout 60s").ok();
    assertThat(in(2, "shop_sql", "cat /data/a /up/b /anon/c")).isEqualTo("1\n2\n3");
  }

  private void saveDivergedData() {
    Await.within(
        TIMEOUT,
        "the old home stops, and the problem shows",
        () ->
            skep.running("writer", 3) == 0
                && shell("skep volume ls").stderr().contains("rows has diverged"));
    var read =
        "skep volume prune --yes >&2; skep volume backup --copy %s rows - | tar -xO rows/late";
    assertThat(shell(read.formatted("docker-node03")).ok()).isEqualTo("only-here");

    shell("skep volume mv rows docker-node03").ok();
    var id = "$(skep volume inspect -f '{{(index .Replaced 0).ID}}' rows)";
    assertThat(shell(read.formatted(id)).ok()).isEqualTo("only-here");
    System.out.println(shell("skep volume inspect --pretty rows shop_data").ok());
    assertThat(shell("skep volume prune --yes --diverged rows").ok()).contains("diverged");
  }
}
