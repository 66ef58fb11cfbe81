package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Stored variables reach real builds and containers, and come back from a backup.
@Tag("slow")
final class ProjectVariablesTest {
  private static String composeFile(String image) {
    return """
      services:
        web:
          build: {dockerfile_inline: "FROM %1$s\\nARG BUILT\\nRUN echo $$BUILT >/built", args: [BUILT]}
          env_file: .env
          stop_grace_period: 1s
        db:
          image: %1$s
          secrets: [token]
          volumes: ["data:/data", "./conf:/conf:ro"]
          environment: {NEEDED: "${NEEDED:?}"}
          stop_grace_period: 1s
      volumes: {data: {}}
      secrets: {token: {environment: TOKEN}, restic: {environment: RESTIC}}
      x-skep-backup: {repo: /srv/backups, password-secret: restic, schedule: "0 3 * * *", max-pause: 1m}
      """
        .formatted(image);
  }

  private final Skep skep = Skep.onFreshHosts(1);

  @Test
  void variables_are_set_from_anywhere_and_restored_with_the_project() {
    skep.form();
    sh(
        "rm -rf /srv/backups /srv/shop; mkdir -p /srv/shop/conf; cd /srv/shop; echo one >conf/file; cat >compose.yaml <<'END'\n%sEND"
            .formatted(composeFile(skep.image("nginx"))));
    sh(
        "printf 'BUILT=b1\\nNEEDED=n\\nTOKEN=hush-1\\nRESTIC=hush-r\\n' | skep env import -p shop -");
    sh("cd /srv/shop; skep up -q; echo two >conf/file");
    sh("skep service update -d --env-add BY=command shop_db");

    assertThat(sh("echo hush-2 | skep env set -q -p shop TOKEN")).doesNotContain("hush");
    assertThat(
            in("db", "cat /run/secrets/token; echo; cat /conf/file; echo $BY; touch /data/row")
                .lines())
        .containsExactly("hush-2", "one", "command");
    var db = skep.containers(1, "shop_db");
    assertThat(sh("skep env set -q -p shop BUILT=b2")).contains("only `skep up` builds");
    assertThat(in("web", "cat /built; echo $BUILT $TOKEN").lines())
        .containsExactly("b1", "b2 hush-2");
    assertThat(skep.containers(1, "shop_db")).isEqualTo(db);

    sh("skep volume backup shop_data");
    sh(
        "skep down -p shop; skep volume rm --yes shop_data; skep env rm -p shop BUILT NEEDED TOKEN RESTIC");
    assertThat(sh("cd /srv/shop; RESTIC=hush-r skep up -q --restore"))
        .contains("restored the variables BUILT, NEEDED, RESTIC, TOKEN");
    assertThat(in("db", "ls /data; cat /run/secrets/token").lines())
        .containsExactly("row", "hush-2");
    assertThat(in("web", "cat /built")).isEqualTo("b2");
    assertThat(sh("skep changes; skep env ls -p shop; cat /var/log/skep.log || true"))
        .doesNotContain("hush");
  }

  private String in(String service, String script) {
    return sh(
        "docker exec $(docker ps -qf label=com.docker.swarm.service.name=shop_%s) sh -c '%s'"
            .formatted(service, script));
  }

  private String sh(String script) {
    var result = skep.host(1).exec(Duration.ofSeconds(90), "sh", "-ec", "exec 2>&1; " + script);
    System.out.printf("$ %s%n%s%n", script, result.stdout());
    return result.ok();
  }
}
