package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.DataSwarm.node;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/// A task starts only on its newest data when the log and the disks disagree about its volume: with
/// several copies, a deleted volume, a restored swarm and a host that joins again.
///
/// The methods run in order on two hosts with systemd. Host 2 has Docker's data root below `/home`,
/// which the daemon's unit hides.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class VolumeRecoveryTest {
  private static final String TAR = "tar -C $(docker volume inspect -f {{.Mountpoint}} data) ";

  private final Skep skep = DataSwarm.hostsWithSystemd(2, "--systemd");
  private final DataSwarm swarm = new DataSwarm(skep);

  @BeforeAll
  void form() {
    var moveDataRoot =
        """
        set -e; systemctl stop docker; mkdir /home/docker; mount --bind /var/lib/docker /home/docker
        sed -i '1s|{|{"data-root": "/home/docker",|' /etc/docker/daemon.json
        systemctl start docker
        """;
    swarm.sh(2, moveDataRoot).ok();
    skep.lab().hosts().forEach(host -> host.exec("docker", "volume", "create", "data").ok());
    skep.form("worker");
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void the_task_waits_until_one_of_two_copies_is_chosen() {
    swarm.awaitOutput("volume ls", node(2));
    var create = "service create -d --name db --restart-delay 100ms --mount src=data,dst=/data ";
    swarm.typed(create + skep.image("nginx")).ok();
    awaitWaiting("is on several nodes");

    swarm.typed("volume home data %s --confirm data".formatted(node(1))).ok();
    assertThat(onlyOn(1, "echo one >/data/rows; cat /data/rows")).isEqualTo("one");
  }

  @Test
  @Order(2)
  void neither_a_deleted_volume_nor_an_empty_one_in_its_place_starts_the_task() {
    stop();
    swarm
        .sh(1, TAR + "-cf /root/data.tar . && docker container prune -f && docker volume rm data")
        .ok();
    swarm.typed("scale --detach db=1").ok();
    awaitWaiting("missing");
    assertThat(swarm.sh(1, "docker volume ls -q").ok()).doesNotContain("data");

    swarm.sh(1, "docker volume create data").ok();
    awaitWaiting("replaced");

    swarm.sh(1, TAR + "-xf /root/data.tar && skep volume home data " + node(1)).ok();
    assertThat(onlyOn(1, "cat /data/rows")).isEqualTo("one");
  }

  @Test
  @Order(3)
  void data_that_was_copied_by_hand_gets_a_marker_beside_a_hidden_data_root() {
    swarm
        .sh(
            1,
            "head -c 32 /dev/urandom >/root/key; skep swarm backup --key-file /root/key /root/state")
        .ok();
    stop();
    skep.host(2).install(skep.host(1).root().resolve("root/data.tar"), "/root/data.tar");
    swarm.sh(2, TAR + "-xf /root/data.tar").ok();

    swarm
        .typed("volume home data %s --confirm data && skep scale --detach db=1".formatted(node(2)))
        .ok();
    assertThat(onlyOn(2, "echo two >>/data/rows; cat /data/rows")).isEqualTo("one\ntwo");
    assertThat(swarm.sh(2, "docker volume ls").ok()).contains("skep-marker-");
  }

  @Test
  @Order(4)
  void a_swarm_that_is_restored_from_before_that_waits_for_the_host_with_newer_data() {
    skep.host(2).cut();
    try {
      swarm
          .typed("swarm leave --force && skep swarm restore --key-file /root/key /root/state")
          .ok();
      awaitWaiting("may have newer data on " + node(2));
    } finally {
      skep.host(2).heal();
    }

    swarm.awaitOutput("service ls", "1/1");
    assertThat(onlyOn(2, "cat /data/rows")).isEqualTo("one\ntwo");
  }

  @Test
  @Order(5)
  void a_host_that_joins_under_a_new_id_is_the_home_again() {
    swarm.sh(2, "skep swarm leave && systemctl restart docker").ok();
    swarm.awaitOutput("service ls", "0/1");
    swarm.awaitOutput("service why db", node(2));
    assertThat(skep.running("db", 1)).isZero();

    skep.join(2, "worker");
    assertThat(onlyOn(2, "cat /data/rows")).isEqualTo("one\ntwo");
  }

  @Test
  @Order(6)
  void all_copies_are_deleted_only_after_the_service() {
    assertThat(swarm.typed("volume rm --yes data").exit()).isNotZero();
    stop();

    // The manager from before the restore is still listed, with its copy.
    var removal = "node rm --force " + node(1);
    assertThat(swarm.typed("service rm db && skep volume rm --yes data").stderr())
        .contains(removal);
    swarm.typed(removal + " && skep volume rm --yes data").ok();
    assertThat(swarm.sh(1, "docker volume ls -q").ok()).doesNotContain("data");
    assertThat(swarm.sh(2, "docker volume ls -q").ok().lines()).doesNotContain("data");
  }

  /// The task says why it waits for its volume, and does not run on host 1.
  private void awaitWaiting(String reason) {
    swarm.awaitOutput("service ps --no-trunc db | grep 'volume data'", reason);
    assertThat(skep.running("db", 1)).isZero();
  }

  /// Waits for the task on this host, and runs a script in it.
  private String onlyOn(int host, String script) {
    Await.within(
        TIMEOUT,
        "the task runs only on h" + host,
        () -> skep.running("db", host) == 1 && skep.running("db", 3 - host) == 0);
    return swarm.in(host, "db", script).ok();
  }

  private void stop() {
    swarm.typed("scale db=0").ok();
    Await.within(TIMEOUT, "the task stops", () -> skep.running("db", 1, 2) == 0);
  }
}
