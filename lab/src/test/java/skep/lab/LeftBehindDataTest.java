package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The files of a volume, a directory and an anonymous volume are still there after `up
/// --keep-data` has followed renames of them, of the project and of the service.
@Tag("slow")
@SharedSwarm("worker")
final class LeftBehindDataTest {
  private static final String FILE =
      """
      services:
        db:
          image: IMAGE
          volumes: ["data:/data", "./uploads:/up", /anon]
          deploy: {placement: {constraints: [node.role == worker]}, update_config: {monitor: 1ms}}
      volumes: {data: {}}
      """;

  private static final String READ = "cat /data/a /up/b /anon/c";

  private final DataSwarm swarm;

  LeftBehindDataTest(Skep skep) {
    this.swarm = new DataSwarm(skep);
  }

  @Test
  void renames_keep_their_data() {
    var file = FILE.replace("IMAGE", swarm.skep().image("nginx"));
    swarm
        .sh(1, "rm -rf /srv/renames; mkdir -p /srv/renames/r1/uploads; ln -s r1 /srv/renames/attic")
        .ok();
    in("attic", "cat >compose.yaml <<'END'\n" + file + "END\nskep up").ok();
    swarm.in(2, "attic_db", "echo 1 >/data/a; echo 2 >/up/b; echo 3 >/anon/c").ok();

    in("", "mv r1 loft; rm attic; mv loft/uploads loft/media").ok();
    in("loft", "sed -i 's/\"data:/\"pg:/; s/{data:/{pg:/; s/uploads/media/' compose.yaml").ok();
    assertThat(in("loft", "skep up").exit()).isEqualTo(9);
    in("loft", "skep up --keep-data").ok();
    assertThat(swarm.in(2, "attic_db", READ).ok()).isEqualTo("1\n2\n3");

    assertThat(in("loft", "sed -i 's/db:/sql:/' compose.yaml; skep up").exit()).isEqualTo(9);
    in("loft", "skep up --keep-data").ok();
    assertThat(swarm.skep().running("attic_db", 2)).isZero();
    in("loft", "skep down; skep up").ok();
    assertThat(swarm.in(2, "attic_sql", READ).ok()).isEqualTo("1\n2\n3");
  }

  private Result in(String directory, String script) {
    return swarm.sh(1, "set -e; cd /srv/renames/" + directory + "; " + script);
  }
}
