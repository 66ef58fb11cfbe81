package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.DataSwarm.TIMEOUT;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `service create` keeps the data for which its command names no volume.
@Tag("slow")
@SharedSwarm("worker")
final class UnnamedDataTest {
  private static final String CREATE =
      "service create --update-monitor 1ms --stop-grace-period 1s --constraint node.role==worker ";

  private final DataSwarm swarm;

  UnnamedDataTest(Skep skep) {
    this.swarm = new DataSwarm(skep);
  }

  @Test
  void a_table_survives_an_update() {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    var created = swarm.typed(CREATE + "--name pg " + swarm.skep().image("postgres") + " 2>&1");
    assertThat(created.ok()).doesNotContain("ends with each task");
    assertThat(swarm.typed("service ps -q pg").ok().lines()).hasSize(1);
    sql("create table kept as select 42");

    var updated =
        swarm.typed("service update --env-add A=1 --constraint-rm node.role==worker pg 2>&1");

    assertThat(updated.ok()).doesNotContain("ends with each task");
    assertThat(sql("select * from kept")).isEqualTo("42");
    swarm.typed("service rm pg").ok();
  }

  @Test
  void a_bind_mount_waits_for_its_node() {
    swarm.sh(1, "mkdir -p /srv/notes").ok();
    swarm.sh(2, "mkdir -p /srv/notes/disk && mount -t tmpfs none /srv/notes/disk").ok();
    swarm.sh(2, "echo 1 >/srv/notes/disk/a; echo 2 >/srv/note").ok();
    var mounts =
        "--mount type=bind,src=/srv/notes,dst=/notes --mount type=bind,src=/srv/note,dst=/note ";
    swarm.typed(CREATE + "--name notes " + mounts + swarm.skep().image("nginx")).ok();
    assertThat(swarm.in(2, "notes", "echo 3 >/notes/b; cat /notes/disk/a /note").ok())
        .isEqualTo("1\n2");
    swarm.typed("service update --constraint-rm node.role==worker notes").ok();

    assertThat(swarm.typed("service scale notes=2").stderr())
        .contains("/srv/notes is on docker-node02");
    swarm.typed("node update --availability drain docker-node02").ok();
    swarm.awaitOutput("service ps --no-trunc notes", "which is drained");
    swarm.typed("node update --availability active docker-node02").ok();

    Await.within(TIMEOUT, "the task is back", () -> swarm.in(2, "notes", "true").exit() == 0);
    assertThat(swarm.in(2, "notes", "cat /notes/b").ok()).isEqualTo("3");
    swarm.typed("service rm notes").ok();
    Await.within(
        TIMEOUT,
        "the volume is removed",
        () -> swarm.typed("volume rm --yes host--srv--notes").exit() == 0);
    assertThat(swarm.sh(2, "cat /srv/notes/b /srv/notes/disk/a; umount /srv/notes/disk").ok())
        .isEqualTo("3\n1");
  }

  private String sql(String statement) {
    var psql = "psql -XAt -h 127.0.0.1 -c \"%s\"";
    Await.within(
        TIMEOUT,
        "PostgreSQL answers",
        () -> swarm.in(2, "pg", psql.formatted("select 1")).exit() == 0);
    return swarm.in(2, "pg", psql.formatted(statement)).ok();
  }
}
