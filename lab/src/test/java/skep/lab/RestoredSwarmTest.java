package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restores a swarm on another host, from a backup that is older than the project's backup. Then
/// `up --restore` restores the project's data in a clone that lacks the files which git ignores.
@Tag("slow")
final class RestoredSwarmTest {
  private static final String FILE =
      """
      services:
        db:
          image: IMAGE
          environment: {KEY: "${KEY}", TOKEN: "${TOKEN}"}
          secrets: [own, shared]
          volumes: ["data:/data"]
      volumes: {data: {}}
      secrets: {own: {file: ./own}, shared: {external: true, name: shared.key}}
      x-skep-backup: {repo: /srv/kept/repo, password-secret: pw, schedule: "0 0 29 2 *"}
      """;

  private static final String CONTENT =
      "skep exec -T db sh -c 'echo $KEY $TOKEN $(cat /run/secrets/own /run/secrets/shared /data/rows)'";

  @Test
  void the_data_gets_the_values_that_the_swarm_has_forgotten(@TempDir Path scratch) {
    DataSwarm.requireProgram("restic");
    var skep = Skep.onNewHosts(2);
    try (var _ = new ProjectSwarm(skep.lab(), scratch)) {
      skep.form();
      var file = FILE.replace("IMAGE", skep.image("nginx"));
      var first =
          """
          set -e; mkdir -p /srv/kept/shop /srv/shop; cd /srv/shop
          cat <<'END' | tee compose.yaml >/srv/kept/shop/compose.yaml
          %sEND
          echo hush >/srv/kept/pw; skep secret create pw /srv/kept/pw
          echo old | skep secret create shared.key -; echo old >own; echo KEY=old >.env
          skep env set TOKEN=old; skep up -q
          skep swarm backup --passphrase-file /srv/kept/pw /srv/kept/state
          echo new | skep secret update --roll shared.key -; echo new >own; echo KEY=new >.env
          skep env set TOKEN=new; skep up -q
          skep exec -T db sh -c 'echo 5000 >/data/rows'; skep backup
          """
              .formatted(file);
      skep.shell(1, first).ok();
      var kept = skep.host(1).root().resolve("srv/kept");
      var copy = List.of("cp", "-a", kept.toString(), skep.host(2).root() + "/srv/");
      Result.of(Operator.LIMIT, copy).ok();
      skep.host(1).kill();

      var second =
          """
          set -e; cd /srv/kept/shop
          skep swarm restore --passphrase-file ../pw --advertise-addr %s ../state
          skep node rm --force docker-node01
          """
              .formatted(skep.host(2).address());
      skep.startDaemon(2);
      skep.shell(2, second).ok();
      var restored = skep.shell(2, "cd /srv/kept/shop; skep up -y --restore").ok();

      assertThat(restored).contains("KEY, TOKEN", "secret shared.key", "secret shop_own");
      assertThat(skep.shell(2, "cd /srv/kept/shop; " + CONTENT).ok())
          .isEqualTo("new new new new 5000");
      assertThat(skep.shell(2, "cd /srv/kept/shop; skep up --restore").ok())
          .contains("nothing to restore", "up to date");
    }
  }
}
