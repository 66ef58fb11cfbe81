package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A node's own check of the volumes that deployers have taken as new, and what a reading worker
/// sees. The labels are set by hand, as the leader sets them for a deployer.
@Tag("slow")
@SharedSwarm("worker")
final class ClaimedVolumesTest {
  private static final String CLAIM = "skep.claimed-by";

  private final Skep skep;
  private final DataSwarm swarm;

  ClaimedVolumesTest(Skep skep) {
    this.skep = skep;
    this.swarm = new DataSwarm(skep);
  }

  @Test
  void a_claim_holds_only_for_a_volume_that_was_made_under_it() {
    swarm.sh(2, "docker volume create old").ok();
    swarm.awaitOutput("volume ls -q", "old");
    swarm.typed("volume update --label-add %s=ci old".formatted(CLAIM)).ok();
    swarm.typed("volume create --label %s=ci new".formatted(CLAIM)).ok();
    create("old", "--mount src=old,dst=/data");
    create("new", "--mount src=new,dst=/data");

    swarm.awaitOutput("service ls -f name=new", "1/1");
    swarm.awaitOutput("service ps --no-trunc old", "was not made for its stack");
    assertThat(skep.running("old", 1, 2)).isZero();

    swarm.typed("volume update --label-rm %s old".formatted(CLAIM)).ok();
    swarm.typed("service update -d --force old").ok();
    swarm.awaitOutput("service ls -f name=old", "1/1");
  }

  @Test
  void a_reading_worker_sees_no_password() {
    create("login", "--replicas 0 -e PASSWORD=hush");
    swarm.typed("swarm update --worker-access read").ok();

    assertThat(skep.typed(2, "service inspect login").ok())
        .contains("PASSWORD=")
        .doesNotContain("hush");
    assertThat(skep.typed(2, "events --since 1h --format json").ok())
        .contains("login")
        .doesNotContain("hush");
    swarm.typed("swarm update --worker-access none").ok();
  }

  private void create(String name, String flags) {
    swarm
        .typed("service create -d --name %s %s %s".formatted(name, flags, skep.image("nginx")))
        .ok();
  }
}
